import { execSync } from "node:child_process";
import { existsSync, mkdirSync } from "node:fs";
import { availableParallelism, homedir, totalmem } from "node:os";
import { defineConfig } from "@playwright/test";

// The headless shell needs the least CPU time. On GitHub's runners, `chromium` is a snapshot build without H.264.
const browsers = ["chromium-headless-shell", "google-chrome", "chromium", "chromium-browser"];
const lookup = browsers.map((name) => `command -v ${name}`).join(" || ");

// A snap has a private /tmp, so the profile, downloads and uploads go into its own directory.
if (existsSync("/snap/bin/chromium")) {
  process.env.TMPDIR = `${homedir()}/snap/chromium/common`;
  mkdirSync(process.env.TMPDIR, { recursive: true });
}

// The Rust tests run concurrently, and have most of the machine.
const memory = Math.min(totalmem(), process.constrainedMemory?.() || Infinity);
const workers = Math.floor(Math.min(availableParallelism() / 4, memory / (8 * 2 ** 30)));

export default defineConfig({
  testDir: "tests",
  testMatch: process.env.BENCH ? "*.bench.ts" : "*.spec.ts",
  outputDir: "../../target/playwright",
  reporter: "list",
  workers: process.env.BENCH ? 1 : Math.max(1, workers),
  // These timeouts only end a hang.
  timeout: 600_000,
  expect: { timeout: 120_000 },
  use: {
    actionTimeout: 120_000,
    viewport: { width: 1440, height: 900 },
    permissions: ["clipboard-read", "clipboard-write"],
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath: process.env.CHROMIUM ?? execSync(lookup).toString().trim(),
      // A test's page lives for seconds, too briefly to repay V8's optimising compilers.
      args: process.env.BENCH ? [] : ["--js-flags=--no-turbofan --no-maglev --min-semi-space-size=32"],
    },
  },
});
