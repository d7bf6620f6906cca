/** A real server for each test, and a page that fails the test on any console error. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { test as base, expect } from "@playwright/test";
import axe from "axe-core";

export const BINARY = process.env.FRAMELANE_BINARY ?? "../../target/debug/framelane";
export const MARKUP = `<img id="injected" src=x onerror="alert('x')">`;

/** Starts a server on loopback, and returns the addresses that it prints. */
export async function startServer(settings) {
  const data = await mkdtemp(`${tmpdir()}/framelane-`);
  const child = spawn(BINARY, ["serve", "--listen", "127.0.0.1:0", "--data-dir", data], {
    env: {
      // Otherwise every server would load the models that this user has pulled.
      FRAMELANE__SPEECH__DIRECTORY: "/nonexistent",
      ...process.env,
      FRAMELANE__LOG__FILTER: "error",
      FRAMELANE__RENDER__SLOTS: "1",
      FRAMELANE__RENDER__WORKER_MEMORY: "1 GiB",
      ...settings,
    },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exit = once(child, "exit");
  const [line] = await once(createInterface(child.stdout), "line");
  const kill = () => child.kill("SIGKILL");
  async function remove() {
    kill();
    await exit;
    await rm(data, { recursive: true, maxRetries: 5 });
  }
  return { ...JSON.parse(line), kill, remove };
}

export const test = base.extend({
  /** Matches the failed requests that the test provokes. The browser logs them as errors. */
  provoked: [undefined, { option: true }],
  settings: [{}, { option: true }],
  server: async ({ settings }, use) => {
    const server = await startServer(settings);
    await use(server);
    await server.remove();
  },
  /** Copies a file to where the browser can read it. A snap cannot read the build cache, which is in a hidden directory. */
  // eslint-disable-next-line no-empty-pattern -- Playwright requires the pattern.
  browserCopy: async ({}, use) => {
    const directory = await mkdtemp(`${tmpdir()}/framelane-`);
    await use((path) => {
      const copy = `${directory}/${basename(path)}`;
      copyFileSync(path, copy);
      return copy;
    });
    await rm(directory, { recursive: true });
  },
  baseURL: ({ server }, use) => use(server.edge),
  page: async ({ page, provoked }, use) => {
    const errors = [];
    page.on("pageerror", (error) => errors.push(error.message));
    page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
    page.on("dialog", (dialog) => dialog.accept());
    await use(page);
    expect(errors.filter((error) => !provoked?.test(error))).toEqual([]);
  },
});

/** Checks the page with axe in both themes, and that no markup was interpreted. */
export async function audit(page) {
  await expect(page.locator("#injected")).toHaveCount(0);
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe.source);
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme });
    const { violations } = await page.evaluate("axe.run({preload: false, resultTypes: ['violations']})");
    const serious = violations.filter(({ impact }) => ["serious", "critical"].includes(impact));
    expect(serious.flatMap(({ id, nodes }) => nodes.map((node) => `${id} (${colorScheme}): ${node.html}`))).toEqual([]);
  }
}

export async function expectPlayback(page) {
  const video = page.locator("video");
  await video.evaluate((video) => {
    video.muted = true;
    return video.play();
  });
  await expect
    .poll(() => video.evaluate((video) => video.getVideoPlaybackQuality().totalVideoFrames))
    .toBeGreaterThan(3);
}

export async function post(request, path, data) {
  return (await request.post(path, { data, failOnStatusCode: true })).json();
}

export async function finished(request, composition) {
  const { id } = await post(request, "/v1/renders", composition);
  for (;;) {
    const render = await (await request.get(`/v1/renders/${id}?wait=20`)).json();
    if (!["queued", "processing"].includes(render.status)) return render;
  }
}

export async function signIn(page, key) {
  await page.getByLabel(/^(Admin|API) key$/).fill(key);
  await page.getByRole("button", { name: "Continue" }).click();
}

export function title(fields = {}) {
  return {
    width: 320,
    height: 180,
    frame_rate: 10,
    elements: [{ type: "text", text: "Title", duration: 1, ...fields }],
  };
}

export const editor = (page) => page.getByRole("textbox", { name: "Composition" });
export const button = (scope, name) => scope.getByRole("button", { name, exact: true });

/** The text that a reload would show. */
export async function draftText(page) {
  await page.locator(".playground").waitFor();
  return page.evaluate(
    () => JSON.parse(localStorage.getItem(history.state.id))?.work.text ?? history.state.origin.base,
  );
}

export const draft = async (page) => JSON.parse(await draftText(page));

/** Polls the editor's composition, which may be absent or invalid JSON until an edit arrives. */
export function expectDraft(page, message = "the draft") {
  return expect.poll(() => draft(page).catch(String), { message });
}

/** Polls the editor's text. */
export function expectDraftText(page) {
  return expect.poll(() => draftText(page));
}

export async function replace(page, composition) {
  const text = typeof composition === "string" ? composition : JSON.stringify(composition);
  if ((await button(page, "JSON").getAttribute("aria-pressed")) === "false") await button(page, "JSON").click();
  await editor(page).press("Control+a");
  await page.keyboard.insertText(text);
  await expectDraftText(page).toBe(text);
}

/** Opens a dialog of the playground, and clicks a button that closes it. */
export async function choose(page, dialog, name) {
  await page.getByRole("button", { name: dialog, exact: true }).click();
  await page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
  await expect(page.getByRole("dialog")).toHaveCount(0);
  if (dialog === "Examples") await expect(page.getByRole("heading", { level: 1 })).toHaveText(name);
}

export async function downloadRows(page) {
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByText("Download CSV").click()]);
  return readFile(await download.path());
}

export function dropRows(page, rows) {
  const file = { name: "rows.csv", mimeType: "text/csv", buffer: Buffer.from(rows) };
  return page.locator("[type=file]").setInputFiles(file);
}

/** Polls the top left pixel of the preview. */
export function corner(page) {
  return expect.poll(() =>
    page.getByAltText("Preview").evaluate((image) => {
      const context = new OffscreenCanvas(1, 1).getContext("2d");
      context.drawImage(image, 0, 0);
      return [...context.getImageData(0, 0, 1, 1).data].map((value) => Math.round(value / 255)).join("");
    }),
  );
}

/** Shows a pane of the playground, if it is in a tab. */
export async function showTab(page, name) {
  await page.locator(".playground").waitFor();
  for (const tab of await page.getByRole("tab", { name }).all()) await tab.click();
}

/** Waits until the playground has applied and drawn every edit. */
export function settled(page) {
  return page.locator("main[aria-busy=false] .tracks[data-current=true]").waitFor({ state: "attached" });
}

/** Drags by CSS pixels. */
export async function dragFrom(page, { x, y }, right, down = 0) {
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.mouse.move(x + right, y + down, { steps: 2 });
  await page.mouse.up();
}

export async function dragBy(page, locator, right, down) {
  await locator.scrollIntoViewIfNeeded();
  const { x, y, width, height } = await locator.boundingBox();
  await dragFrom(page, { x: x + width / 2, y: y + height / 2 }, right, down);
}

/** Drags a bar of the timeline, or its grip. */
export async function dragSeconds(page, locator, seconds) {
  await settled(page);
  const duration = Number(await page.getByRole("slider").getAttribute("max"));
  await dragBy(page, locator, ((await page.locator(".tracks").boundingBox()).width * seconds) / duration);
}

/** Moves the playhead to the nearest frame. */
export async function seek(page, seconds) {
  await settled(page);
  await page.getByRole("slider").evaluate((slider, seconds) => {
    slider.value = seconds;
    slider.dispatchEvent(new Event("input"));
  }, seconds);
}

export async function saveAs(page, name) {
  await button(page, "Save").click();
  await page.getByLabel("Project name").fill(name);
  await page.keyboard.press("Enter");
  await expect(page.locator(".title")).toHaveText(`${name}Version 1`);
}

export async function pick(page, name, files) {
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), button(page, name).click()]);
  await chooser.setFiles(files);
}

/** Drops files on the middle of an element, as a file manager does. */
export async function dropOn(locator, ...files) {
  await locator.scrollIntoViewIfNeeded();
  const { x, y, width, height } = await locator.boundingBox();
  const session = await locator.page().context().newCDPSession(locator.page());
  const data = { items: [], files, dragOperationsMask: 1 };
  for (const type of ["dragEnter", "dragOver", "drop"])
    await session.send("Input.dispatchDragEvent", { type, x: x + width / 2, y: y + height / 2, data });
  await session.detach();
}

export function addLatency(context) {
  return context.route("**/v1/**", (route) => setTimeout(500).then(() => route.continue()));
}

export function seededRandom(seed) {
  let state = Math.imul(seed + 1, 0x9e3779b1);
  return () => (state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32;
}
