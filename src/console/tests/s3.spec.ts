/** With S3 storage, the browser sends a file straight to the bucket, which is another origin. */
import { execSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { expect } from "@playwright/test";
import { BINARY, test as base, button, corner, expectPlayback, replace, title } from "./fixtures";

const test = base.extend({
  // eslint-disable-next-line no-empty-pattern -- Playwright requires the pattern.
  bucket: async ({}, use) => {
    const directory = await mkdtemp(`${tmpdir()}/framelane-`);
    const child = spawn(`${dirname(BINARY)}/s3`, [directory], { stdio: ["ignore", "pipe", "inherit"] });
    await once(child, "spawn");
    const exit = once(child, "exit");
    const [line] = await once(createInterface(child.stdout), "line");
    await use(JSON.parse(line));
    child.kill("SIGKILL");
    await exit;
    await rm(directory, { recursive: true, maxRetries: 5 });
  },
  settings: ({ bucket }, use) =>
    use({
      AWS_ACCESS_KEY_ID: bucket.id,
      AWS_SECRET_ACCESS_KEY: bucket.secret,
      AWS_EC2_METADATA_DISABLED: "true",
      FRAMELANE__STORAGE__URL: "s3://media",
      FRAMELANE__STORAGE__ENDPOINT: bucket.endpoint,
      FRAMELANE__STORAGE__REGION: "us-east-1",
    }),
});

test("a file is uploaded to the bucket, previewed, rendered and played", async ({
  page,
  server,
  bucket,
  browserCopy,
}) => {
  const clip = test.info().outputPath("clip.mp4");
  execSync(`ffmpeg -v error -f lavfi -i color=blue:64x36:d=1 '${clip}'`);
  const toBucket = (method) =>
    page.waitForResponse((one) => one.url().startsWith(`${bucket.endpoint}/`) && one.request().method() === method);
  await page.goto("/play");
  await replace(page, title());
  const [put] = await Promise.all([toBucket("PUT"), page.locator("[type=file]").setInputFiles(browserCopy(clip))]);
  expect(put.status()).toBe(200);
  expect(put.url()).toContain("X-Amz-Signature=");
  // The mock admits every header, but the manual's CORS rule only `content-type`.
  const headers = await put.request().allHeaders();
  const ofBrowser = /^(accept|connection|content-length|host|origin|referer|sec-|user-agent)/;
  expect(Object.keys(headers).filter((name) => !ofBrowser.test(name))).toEqual(["content-type"]);
  expect(headers.origin).toBe(server.edge);
  await corner(page).toBe("0011");

  const [download] = await Promise.all([toBucket("GET"), button(page, "Render").click()]);
  expect(download.ok()).toBe(true);
  await expectPlayback(page);
});
