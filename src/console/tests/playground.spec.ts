import { execSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect } from "@playwright/test";
import {
  MARKUP,
  audit,
  button,
  choose,
  corner,
  draft,
  editor,
  expectDraft,
  expectDraftText,
  expectPlayback,
  replace,
  seek,
  saveAs,
  test,
  title,
} from "./fixtures";

test("editing completes fields, marks errors and updates the preview", async ({ page, server, request }) => {
  await page.goto(server.playground);
  await corner(page).toBe("0001");
  await expect(page.getByRole("log")).toContainText("No problems");
  await choose(page, "Transition", "Dip to white");
  await expectDraft(page).toMatchObject({ transitions: [{ type: "dip_to_white", duration: 0.8 }] });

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
  await choose(page, "Motion", "Fade");
  await expectDraft(page).toMatchObject({ elements: [{ text_align: "right", motion: [{ type: "fade" }] }] });

  for (const name of ["Use template", "Without a project", "Copy the call"]) await button(page, name).click();
  const clipboard = () => page.evaluate(() => navigator.clipboard.readText());
  await expect.poll(clipboard).toMatch(/^curl /);
  const { id } = JSON.parse(execSync(await clipboard(), { stdio: "pipe" }));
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

test("a voice adds a narrated scene, whose length the preview estimates", async ({ page }) => {
  await page.route("**/v1/capabilities", async (route) => {
    await route.fulfill({ json: { ...(await (await route.fetch()).json()), voices: ["af_heart"] } });
  });
  await page.goto("/play");
  await replace(page, title());
  await choose(page, "Voice", "af_heart");
  await expectDraft(page).toHaveProperty("elements.1.elements.0.speech.voice", "af_heart");
  await page.getByRole("group", { name: "Speech" }).getByLabel("Text", { exact: true }).fill("Good morning.");
  await expectDraft(page).toHaveProperty("elements.1.elements.0.speech.text", "Good morning.");
  await expect(page.getByRole("log")).toContainText("word times are estimated");
});

test("a dropped file is uploaded, scrubbed, rendered and played", async ({ page, browserCopy }, testInfo) => {
  const clip = testInfo.outputPath("clip.mp4");
  execSync(`ffmpeg -v error -filter_complex 'color=red:64x36:d=2[a];color=blue:64x36:d=1[b];[a][b]concat' '${clip}'`);
  const logo = testInfo.outputPath("mark.png");
  execSync(`ffmpeg -v error -f lavfi -i color=red@0.5:800x600,format=rgba -frames:v 1 '${logo}'`);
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
  const grip = await page.locator(".tracks[data-current=true] [data-type=video] .start").boundingBox();
  await page.mouse.move(grip.x + 2, grip.y + 5);
  await page.mouse.down();
  await page.mouse.move(grip.x + 2 + (await page.locator(".tracks").boundingBox()).width / 3, grip.y + 5);
  await page.mouse.up();
  await expectDraft(page).toMatchObject({ elements: [{}, { in_point: 1 }] });
  await expect(page.getByLabel("Timeline")).toContainText("/ 2.00 s");
  await page.keyboard.press("Control+z");
  await expect(page.getByLabel("Timeline")).toContainText("/ 3.00 s");
  await page.keyboard.press("ArrowRight");
  await expect(page.getByLabel("Timeline")).toContainText("2.60 /");
  await choose(page, "Effect", "Invert");
  await corner(page).toBe("1101");
  await choose(page, "Effect", "Glow");
  await expectDraft(page).toHaveProperty("elements.1.effects", [{ type: "invert" }, { type: "glow" }]);

  const media = ["teal-orange.cube", "captions.srt", "photo-3.jpg"].map((name) => `../../docs/examples/media/${name}`);
  await page.locator("[type=file]").setInputFiles([...media, logo].map(browserCopy));
  const uploaded = expect.stringContaining("/upload_");
  await expect
    .poll(() => draft(page))
    .toMatchObject({
      elements: [
        {},
        { lut_url: uploaded },
        { type: "image", time: { after: "video" } },
        { duration: "end", z_index: 10 },
        { captions_url: uploaded, follow: "video" },
      ],
    });
  await editor(page).press("Control+Enter");
  await expectPlayback(page);
  await audit(page);
});

test("an effect on the starter adds a photo, and an example opens with its media", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 800 });
  await page.goto("/play");
  await corner(page).toBe("0001");
  await expect(page.getByAltText("Preview")).toBeInViewport({ ratio: 1 });
  await choose(page, "Effect", "Sepia");
  await expect(page.locator(".track [data-type=image]")).toBeVisible();
  await page.getByRole("button", { name: "Examples" }).click();
  await expect
    .poll(() =>
      page
        .locator("dialog img")
        .first()
        .evaluate((image) => image.naturalWidth),
    )
    .toBe(288);
  await audit(page);
  await page.getByRole("button", { name: "Year in review" }).click();
  await expect(page.locator(".track [data-type=audio]").first()).toBeAttached();
  await expect(page.getByRole("log")).toContainText("No problems");
  await expect(page.getByLabel("Photo", { exact: true }).first()).toHaveText(/\.(jpg|webp)$/);
  await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
  await audit(page);
});

test("Space plays a draft with audio in a loop, and an edit cancels an unfinished one", async ({
  page,
  request,
  browserCopy,
}) => {
  await page.goto("/play");
  await replace(page, { ...title(), width: 1280, height: 720, webhook_url: "https://receiver.invalid/" });
  await page.locator("[type=file]").setInputFiles(browserCopy("../../docs/examples/media/music.mp3"));
  await page.locator(".track [data-type=audio]").click();
  await page.keyboard.press("Space");
  const video = page.getByLabel("Draft");
  const state = () =>
    video.evaluate((one) => [one.videoWidth, one.loop, one.muted, one.webkitAudioDecodedByteCount > 0]);
  await expect.poll(state).toEqual([640, true, false, true]);
  await expect(page.getByLabel("Timeline")).toContainText(/0\.[5-9]\d \/ 1\.00 s/);
  await page.keyboard.press("Space");
  await expect(video).toHaveCount(0);
  await page.getByRole("button", { name: "Play" }).click();
  await expect(video).toBeVisible();

  await replace(page, {
    ...title({ duration: 3600, motion: [{ type: "rotate_cw", duration: 3600 }] }),
    frame_rate: 60,
  });
  await page.getByRole("button", { name: "Play" }).click();
  const statuses = async () => (await (await request.get("/v1/renders")).json()).data.map(({ status }) => status);
  await expect.poll(statuses).toEqual(["processing", "completed"]);
  await replace(page, title());
  await expect.poll(statuses).toEqual(["cancelled", "completed"]);
  expect((await (await request.get("/v1/webhooks/deliveries")).json()).data).toEqual([]);
});

test("drags keep formatting and units, set keyframes, and can be undone", async ({ page }) => {
  const source = (fields) => `{"width": 200, "height": 100, "frame_rate": 10, "duration": 4, "elements": [
  {"type": "shape", "shape": "rectangle", "id": "a", "width": 20, "height": 20,   ${fields}},
  {"type": "scene", "id": "s", "time": {"with": "a"}, "duration": 3, "scale": 50, "elements": [
    {"type": "shape", "shape": "rectangle", "width": 40, "height": 40, "duration": "end", "x": "100px",
     "keyframes": {"y": [{"time": 0, "value": 50}]}}]}]}`;
  /** Drags by fractions of the preview or the tracks. */
  async function drag(area, selector, right, down = 0) {
    const within = page.locator(`${area}[data-current=true]`);
    const [{ width, height }, box] = [await within.boundingBox(), await within.locator(selector).boundingBox()];
    const [x, y] = [box.x + box.width / 2, box.y + box.height / 2];
    await page.mouse.move(x, y);
    await page.mouse.down();
    await page.mouse.move(x + right * width, y + down * height, { steps: 3 });
    await page.mouse.up();
  }
  const [first, inner] = ['[data-path="elements[0]"]', '[data-path="elements[1].elements[0]"]'];
  await page.goto("/play");
  await replace(page, source(`"x": "10%", "y": 20, "duration": 3`));
  await drag("svg", first, 0.1, 0.3);
  await drag(".tracks", first, 0.13);
  await drag(".tracks", `${first} .end`, -0.25);
  await drag(".tracks", `${first} .start`, 0.05);
  const edited = source(`"x": "20%", "y": 50, "duration": 1.8, "time": 0.7`);
  await expectDraftText(page).toBe(edited);

  await drag(".tracks", '[data-path="elements[1]"]', 0.1);
  await expectDraftText(page).toBe(edited.replace('"a"}', '"a", "offset": 0.4}'));
  await page.keyboard.press("Control+z");
  await expect(page.locator(`.tracks ${inner}`)).toHaveCount(0);
  await page.keyboard.press("Escape");
  await seek(page, 1.7);
  await drag("svg", inner, 0.1, 0.2);
  await expectDraftText(page).toBe(edited.replace("100px", "140px").replace("50}]", '50}, {"time": 1, "value": 90}]'));
  await expect(page.locator(`.tracks ${inner}`)).toHaveAttribute("data-selected", "true");
  await audit(page);
  await page.getByRole("button", { name: "Elements of s" }).click();
  await expect(page.locator(`.tracks ${inner}`)).toHaveCount(0);
  await page.keyboard.press("Control+z");
  await expectDraftText(page).toBe(edited);
  await page.getByRole("button", { name: "Undo" }).click();
  await expectDraftText(page).toBe(source(`"x": "20%", "y": 50, "duration": 2, "time": 0.5`));
  await page.getByRole("button", { name: "Redo" }).click();
  await expectDraftText(page).toBe(edited);
});

test("a template has a form, is saved and opened, and renders a CSV file", async ({ page, request }) => {
  const variables = {
    name: { type: "text", example: MARKUP, description: MARKUP },
    tint: { type: "enum", options: ["red", "blue"], default: "red" },
  };
  await page.goto("/play");
  await replace(page, { variables, background_color: "{{tint}}", ...title({ text: "{{name}}", font_size: 8 }) });
  await corner(page).toBe("1001");
  await expect(page.getByLabel("Name", { exact: true })).toHaveValue(MARKUP);
  await page.getByLabel("Tint").selectOption("blue");
  await corner(page).toBe("0011");

  await saveAs(page, MARKUP);
  await choose(page, "New", "1:1 Square");
  await page.getByRole("button", { name: "Projects" }).click();
  await button(page, MARKUP).waitFor();
  await audit(page);
  await button(page, MARKUP).click();
  await expect(page.getByRole("dialog")).toHaveCount(0);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(MARKUP);
  await expectDraft(page).toHaveProperty("variables", {
    ...variables,
    tint: { ...variables.tint, example: "blue" },
  });

  const drop = (rows) =>
    page
      .locator("[type=file]")
      .setInputFiles({ name: "rows.csv", mimeType: "text/csv", buffer: Buffer.from(`name;tint\n${rows}`) });
  await drop(`Ana;${MARKUP}`);
  await expect(page.getByRole("dialog")).toContainText('Row 2, column “tint”: unknown option "<img');
  await page.getByRole("button", { name: "Close" }).click();
  await page.locator("[type=file]").setInputFiles("../../tests/fixtures/people.xlsx");
  await button(page, "Start 2 renders").waitFor();
  await page.getByRole("button", { name: "Close" }).click();
  await drop(`${MARKUP};blue\nBo;`);
  await page.getByRole("button", { name: "Start 2 renders" }).click();
  await expect(page.getByRole("status")).toHaveText("completed 2 of 2 completed");
  await expect(page.getByRole("link", { name: "Download" })).toHaveCount(2);
  await audit(page);
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: "Download manifest" }).click(),
  ]);
  expect(readFileSync(await download.path(), "utf8")).toContain("Bo,,2,render_");
  expect((await (await request.get("/v1/projects")).json()).data).toHaveLength(1);
});
