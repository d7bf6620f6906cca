import { execSync } from "node:child_process";
import { defineConfig } from "@playwright/test";

const lookup = "command -v chromium || command -v google-chrome || command -v chromium-browser";

export default defineConfig({
  testDir: "tests",
  testMatch: process.env.BENCH ? "*.bench.ts" : "*.spec.ts",
  outputDir: "../../target/playwright",
  reporter: "list",
  workers: 1,
  timeout: 180_000,
  expect: { timeout: 40_000 },
  use: {
    actionTimeout: 40_000,
    viewport: { width: 1440, height: 900 },
    permissions: ["clipboard-read", "clipboard-write"],
    screenshot: "only-on-failure",
    launchOptions: { executablePath: process.env.CHROMIUM ?? execSync(lookup).toString().trim() },
  },
});
