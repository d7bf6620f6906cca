import { execSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect } from "@playwright/test";
import { MARKUP, audit, expectPlayback, test, title } from "./fixtures";

const editor = (page) => page.getByRole("textbox", { name: "Composition" });
const draft = (page) => page.evaluate(() => JSON.parse(sessionStorage.draft));

async function replace(page, composition) {
  await editor(page).press("Control+a");
  await page.keyboard.insertText(typeof composition === "string" ? composition : JSON.stringify(composition));
}

/** Polls the top left pixel of the preview. */
function corner(page) {
  return expect.poll(() =>
    page.getByAltText("Preview").evaluate((image) => {
      const context = new OffscreenCanvas(1, 1).getContext("2d");
      context.drawImage(image, 0, 0);
      return [...context.getImageData(0, 0, 1, 1).data].map((value) => Math.round(value / 255)).join("");
    }),
  );
}

test("editing completes fields, marks errors and updates the preview", async ({ page, server, request }) => {
  await page.goto(server.playground);
  await corner(page).toBe("0001");
  await expect(page.getByRole("log")).toContainText("No problems");
  await page.getByLabel("Transition").selectOption("dip_to_white");
  expect((await draft(page)).transitions).toMatchObject([{ type: "dip_to_white", duration: 0.8 }]);

  await replace(page, "{,");
  await expect(page.getByRole("log")).toContainText("Invalid JSON");
  await replace(page, title({ font_sise: 40, [MARKUP]: 1 }));
  await expect(page.locator(".cm-lintRange-error").first()).toHaveText('"font_sise":40');
  await expect(page.getByRole("log")).toContainText("font_size");
  await expect(page.getByRole("log")).toContainText(JSON.stringify(MARKUP));
  await audit(page);

  await replace(page, { background_color: "red", ...title({ id: MARKUP, text: "It's $HOME" }) });
  await corner(page).toBe("1001");
  await expect(page.getByLabel("Timeline")).toContainText(MARKUP);
  for (let step = 0; step < "}]}".length; step++) await page.keyboard.press("ArrowLeft");
  await page.keyboard.type(',"text_al');
  await page.getByRole("listbox").getByRole("option", { name: "text_align" }).click();
  await page.keyboard.type('"ri');
  await page.getByRole("listbox").getByRole("option", { name: "right" }).click();
  await page.getByLabel("Motion").selectOption("fade");
  expect((await draft(page)).elements[0]).toMatchObject({ text_align: "right", motion: [{ type: "fade" }] });

  await page.getByRole("button", { name: "Copy as curl" }).click();
  const { id } = JSON.parse(execSync(await page.evaluate(() => navigator.clipboard.readText()), { stdio: "pipe" }));
  expect(await (await request.get(`/admin/v1/jobs/${id}/composition`)).json()).toEqual(await draft(page));
});

test("the timeline resolves relative times", async ({ page }) => {
  await page.goto("/play");
  const shape = { type: "shape", path: "M0 0H100V100H0Z" };
  const elements = [
    { ...shape, id: "a", fill: "red", duration: 2 },
    { ...shape, id: "b", fill: "blue", time: { after: "a", offset: 0.5 }, duration: { of: "a", factor: 0.5 } },
  ];
  await replace(page, { width: 64, height: 36, duration: { until: "b", offset: 1.5 }, elements });
  await expect(page.getByLabel("Timeline")).toContainText("/ 5.00 s");
  await expect(page.locator("[data-type=shape]").last()).toHaveAttribute("style", /left: 50%; right: 30%/);
  await page.getByRole("slider").fill("3");
  await corner(page).toBe("0011");
});

test("scenes are timed, and a warning of the preview has its message", async ({ page, server }) => {
  await page.goto(server.playground);
  const scene = (duration) => ({
    type: "scene",
    elements: [{ type: "text", text: "Hi", duration, font_family: "Absent" }],
  });
  await replace(page, { elements: [scene(2), scene(3)] });
  await expect(page.getByRole("log")).toContainText("font family `Absent` is not installed");
  await expect(page.getByRole("slider")).toHaveAttribute("max", "5");
});

test("a dropped file is uploaded, scrubbed, rendered and played", async ({ page }, testInfo) => {
  const clip = testInfo.outputPath("clip.mp4");
  execSync(`ffmpeg -v error -filter_complex 'color=red:64x36:d=2[a];color=blue:64x36:d=1[b];[a][b]concat' '${clip}'`);
  await page.goto("/play");
  await replace(page, title());
  const dataTransfer = await page.evaluateHandle(
    (bytes) => {
      const transfer = new DataTransfer();
      transfer.items.add(new File([new Uint8Array(bytes)], "clip.mp4"));
      return transfer;
    },
    [...readFileSync(clip)],
  );
  await editor(page).dispatchEvent("drop", { dataTransfer });
  await corner(page).toBe("1001");
  await expect(page.getByLabel("Timeline")).toContainText("/ 3.00 s");
  await page.getByRole("slider").fill("2.5");
  await corner(page).toBe("0011");
  await page.getByLabel("Effect").selectOption("invert");
  await corner(page).toBe("0111");

  await page
    .locator("[type=file]")
    .setInputFiles(
      ["teal-orange.cube", "captions.srt", "photo-3.jpg"].map((name) => `../../docs/examples/media/${name}`),
    );
  const uploaded = expect.stringContaining("/upload_");
  await expect
    .poll(() => draft(page))
    .toMatchObject({ elements: [{}, { lut_url: uploaded }, { captions_url: uploaded }, { type: "image", time: 3 }] });
  await editor(page).press("Control+Enter");
  await expectPlayback(page);
  await audit(page);
});
