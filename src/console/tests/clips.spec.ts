/** Clips are visible when they are added, and touch whatever is done to them. */
import { execSync } from "node:child_process";
import { expect } from "@playwright/test";
import {
  choose,
  corner,
  draft,
  dragBy,
  dragSeconds,
  dropOn,
  expectDraft,
  replace,
  seek,
  settled,
  test,
  title,
} from "./fixtures";

const CANVAS = { width: 64, height: 36, frame_rate: 10 };
const button = (page, name) => page.getByRole("button", { name, exact: true });
const bar = (page, name) => page.locator(".bar", { hasText: name });

/** A clip of 2 s in one colour. */
function clip(color) {
  const path = test.info().outputPath(`${color}.mp4`);
  execSync(`ffmpeg -v error -y -f lavfi -i color=${color}:64x36:d=2:r=10 '${path}'`);
  return path;
}

/** Polls the clips in the order of play, as in `red 0-2`. */
function expectClips(page) {
  return expect.poll(async () => {
    await settled(page);
    const titles = await page.locator(".bar[data-type=video]").evaluateAll((bars) => bars.map(({ title }) => title));
    return titles
      .map((text) => /(\w+)\.mp4: (\S+) to (\S+)/.exec(text))
      .sort((one, other) => one[2] - other[2])
      .map(([, name, start, end]) => `${name} ${Number(start)}-${Number(end)}`)
      .join(", ");
  });
}

test("an added clip is selected and shows, whatever the composition has", async ({ page, browserCopy }) => {
  const red = browserCopy(clip("red"));
  const design = { type: "box", width: "100%", height: "100%", background_color: "blue" };
  const scenes = { type: "scene", repeat: { over: "[1, 2, 3]", as: "n" }, duration: 1, background_color: "blue" };
  await page.goto("/play");
  for (const [fields, expected, restored] of [
    [{}, "red 0-2"],
    [{ duration: 5, elements: [design] }, "red 5-7", 5],
    [{ duration: 1, elements: [{ ...design, width: 64, height: "100vh" }] }, "red 1-3", 1],
    [{ variables: {}, duration: 3, elements: [scenes] }, "red 3-5"],
    [{ variables: {}, duration: "{{ 2 + 2 }}", elements: [design] }, "red 4-6", "{{ 2 + 2 }}"],
  ]) {
    await replace(page, { ...CANVAS, ...fields });
    await page.locator("[type=file]").setInputFiles(red);
    await expectClips(page).toBe(expected);
    await corner(page).toBe("1001");
    await expect(page.locator(".bar[data-type=video]")).toHaveAttribute("data-selected", "true");
    await button(page, "Delete").click();
    await expectDraft(page).toEqual({ ...CANVAS, elements: [], ...fields, duration: restored });
  }
});

test("clips touch after a split, a trim, a move and a change of speed, and a gap closes", async ({
  page,
  browserCopy,
}) => {
  await page.goto("/play");
  await replace(page, CANVAS);
  await page.locator("[type=file]").setInputFiles(["red", "blue"].map(clip).map(browserCopy));
  await expectClips(page).toBe("red 0-2, blue 2-4");
  await choose(page, "Transition", "Cross dissolve");
  await bar(page, "red").click();
  await button(page, "Add captions").click();
  await bar(page, "red").click();
  await seek(page, 0.5);
  await page.keyboard.press("s");
  await expectClips(page).toBe("red 0-0.5, red 0.5-2, blue 2-4");
  await expect(bar(page, "Captions")).toHaveCount(2);
  await expect(button(page, "Cross dissolve at 2.0 s")).toBeVisible();
  await bar(page, "red").first().click();
  await page.keyboard.press("Delete");
  await expectClips(page).toBe("red 0-1.5, blue 1.5-3.5");
  expect((await draft(page)).elements).toMatchObject([{ in_point: 0.5 }, {}, { name: "Captions" }]);

  await dragSeconds(page, bar(page, "red").locator(".end"), -0.5);
  await expectClips(page).toBe("red 0-1, blue 1-3");
  await dragSeconds(page, bar(page, "red").locator(".end"), 1.5);
  await expectClips(page).toBe("red 0-1.5, blue 1.5-3.5");
  await dragSeconds(page, bar(page, "blue"), -1);
  await expectClips(page).toBe("blue 0-2, red 2-3.5");
  await page.getByLabel("Speed", { exact: true }).fill("2");
  await expectClips(page).toBe("blue 0-1, red 1-2.5");
  await expect(button(page, "Cross dissolve at 1.0 s")).toBeVisible();

  await dragSeconds(page, bar(page, "red"), 0.5);
  await expectClips(page).toBe("blue 0-1, red 1.5-3");
  await expect(page.getByText("Removed a transition")).toBeVisible();
  await button(page, "Close gap").click();
  await expectClips(page).toBe("blue 0-1, red 1-2.5");
  await page.keyboard.press("Control+c");
  await page.keyboard.press("Control+v");
  await expectClips(page).toBe("blue 0-1, red 1-2.5, red 2.5-4");
  await button(page, "Overlay").click();
  await expectClips(page).toBe("blue 0-1, red 1-2.5, red 1-2.5");
  const { width } = await bar(page, "blue").boundingBox();
  await button(page, "Zoom in").click();
  expect((await bar(page, "blue").boundingBox()).width).toBeCloseTo(2 * width, 0);
  await page.locator(".lanes").hover();
  await page.keyboard.down("Control");
  await page.mouse.wheel(0, -50);
  await expect.poll(async () => (await bar(page, "blue").boundingBox()).width).toBeGreaterThan(2.2 * width);
});

test("a double click edits a variable's value, and handles lie outside a small text", async ({ page }) => {
  const template = { variables: { name: { type: "text", example: "Bo" } }, ...title({ text: "{{name}}" }) };
  await page.goto("/play");
  await replace(page, template);
  await page.setViewportSize({ width: 390, height: 800 });
  const text = page.locator("svg[data-current=true] polygon");
  await text.dblclick();
  await expect(page.getByLabel("Edit text")).toHaveValue("Bo");
  await page.keyboard.type("Al\ns\n");
  await page.keyboard.press("Escape");
  await expect(page.getByLabel("Name", { exact: true })).toHaveValue("Al\ns");
  expect(await draft(page)).toEqual(template);
  await expect(page.locator("[data-handle=se]")).toBeVisible();
  const covering = await text.evaluate((polygon) => {
    const { left, top, right, bottom } = polygon.getBoundingClientRect();
    return [document.elementFromPoint(left + 2, top + 2), document.elementFromPoint(right - 2, bottom - 2)].map(
      (one) => one.tagName,
    );
  });
  expect(covering).toEqual(["polygon", "polygon"]);
});

test("titles stay with their footage, and a split clip's captions are styled and corrected as one", async ({
  page,
  browserCopy,
}) => {
  await page.route("**/v1/tasks/**", (route) => route.fulfill({ json: { status: "completed", text: "Hello Anna." } }));
  // In place of a model, the preview shows a text where the captions will be.
  await page.route("**/v1/preview", (route) =>
    route.continue({
      postData: route
        .request()
        .postData()
        .replace(/"transcript_source":("[\w-]+").*?"color"}/g, '"text":"Hi","duration":{"of":$1}'),
    }),
  );
  await page.goto("/play");
  await replace(page, { ...CANVAS, elements: title({ time: 1.5, duration: 0.5, y: "10%", font_size: 4 }).elements });
  await page.locator("[type=file]").setInputFiles(browserCopy(clip("red")));
  await expectClips(page).toBe("red 0-2");
  await button(page, "Add captions").click();
  await seek(page, 1);
  await bar(page, "red").click();
  await button(page, "Split").click();
  await expectClips(page).toBe("red 0-1, red 1-2");
  await dragSeconds(page, bar(page, "red").first().locator(".end"), -0.5);
  await expect(bar(page, "Title")).toHaveAttribute("title", "Title: 1.00 to 1.50 s");
  await bar(page, "Captions").last().click();
  await page.getByLabel("Font size", { exact: true }).fill("9");
  await page.locator("svg[data-current=true] polygon[data-selected=true]").dblclick();
  await expect(page.getByLabel("Transcript", { exact: true })).toHaveValue("Hello Anna.");
  await page.getByLabel("Transcript", { exact: true }).fill("Hello Ana.");
  await button(page, "Apply").click();
  const captions = { font_size: 9, script: "Hello Ana." };
  await expectDraft(page).toMatchObject({ elements: [{ font_size: 4 }, {}, {}, captions, captions] });
  await button(page, "Undo").click();
  await dragSeconds(page, bar(page, "red").last(), -0.4);
  await expect(bar(page, "Title")).toHaveAttribute("title", "Title: 0.50 to 1.00 s");
  await button(page, "Delete").click();
  await expect(page.getByLabel("Timeline")).toContainText("/ 0.50 s");
});

test("footage is reframed by a drag, and frozen at the playhead", async ({ page, browserCopy }) => {
  await page.goto("/play");
  await replace(page, { ...CANVAS, width: 32 });
  await page.locator("[type=file]").setInputFiles(browserCopy(clip("red")));
  await expect(page.locator(".bar img")).toBeVisible();
  await dragBy(page, page.locator("svg[data-current=true] polygon"), 400);
  await expectDraft(page).toHaveProperty("elements.0.focus", { x: 0.25, y: 0.5 });
  await seek(page, 0.5);
  await button(page, "Freeze").click();
  await expectDraft(page).toMatchObject({
    elements: [{ out_point: 0.5 }, { freeze_at: 0.5, focus: { x: 0.25 } }, { in_point: 0.5 }],
  });
  await expect(page.getByLabel("Timeline")).toContainText("/ 4.00 s");
  await expect(page.getByRole("log")).toHaveText("No problems.");

  await page.getByLabel("Mask shape", { exact: true }).selectOption("circle");
  const picture = page.locator("svg[data-current=true] polygon[data-selected=true]");
  await picture.dblclick();
  await dragBy(page, picture, -400);
  await expectDraft(page).toMatchObject({ elements: [{}, { height: "100vmin", focus: { x: 0.719 } }, {}] });
});

test("a longer voice lengthens the video, and longer music fades out", async ({ page, browserCopy }) => {
  const add = (name) => page.locator("[type=file]").setInputFiles(browserCopy(`../../docs/examples/media/${name}`));
  await page.goto("/play");
  await replace(page, CANVAS);
  await page.locator("[type=file]").setInputFiles(browserCopy(clip("red")));
  await expectClips(page).toBe("red 0-2");
  await add("voice-over.mp3");
  await expect(page.getByText("voice-over.mp3 is a voice")).toBeVisible();
  await settled(page);
  await expect(page.getByLabel("Timeline")).not.toContainText("/ 2.00 s");
  await button(page, "Undo").click();
  await add("music.mp3");
  await expectDraft(page).toHaveProperty("elements.1.name", "music.mp3");
  await settled(page);
  await expectDraft(page).toHaveProperty("elements.1.fade_out_duration", 1);
  await expect(page.getByLabel("Timeline")).toContainText("/ 2.00 s");
});

test("own audio drops the audiogram's sample captions, and a transcript takes their place", async ({
  page,
  browserCopy,
}) => {
  await page.goto("/play");
  await choose(page, "Examples", "Audiogram");
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), button(page, "Upload Audio").click()]);
  await chooser.setFiles(browserCopy("../../docs/examples/media/voice-over.mp3"));
  await expect(page.getByLabel("Entered values")).toContainText("Captions");
  await button(page, "Add captions").click();
  await button(page, "More").click();
  await expect(page.getByLabel("Unless", { exact: true })).toHaveValue("captions");
  await expect(button(page, "Generate captions")).toBeEnabled();
  await expect(page.getByRole("log").getByRole("button")).toHaveCount(1);
});

test.describe(() => {
  test.use({ hasTouch: true, viewport: { width: 390, height: 800 } });
  test("a finger drags a text", async ({ page, context }) => {
    await page.goto(`/play#${encodeURIComponent(JSON.stringify(title({ font_size: 40 })))}`);
    await expect(bar(page, "Title")).toBeVisible();
    const { x, y } = await page.locator("polygon").boundingBox();
    const session = await context.newCDPSession(page);
    const touch = (type, ...touchPoints) => session.send("Input.dispatchTouchEvent", { type, touchPoints });
    for (const step of [0, 1, 2, 3])
      await touch(step ? "touchMove" : "touchStart", { x: x + 20, y: y + 20 + 15 * step });
    await touch("touchEnd");
    await expectDraft(page).toHaveProperty("elements.0.y", expect.stringMatching(/^7\d/));
  });
});

test.describe(() => {
  test.use({ provoked: /status of 503/ });
  test("clips and texts are added while previews fail", async ({ page, browserCopy }) => {
    await page.route("**/v1/preview", (route) => route.fulfill({ status: 503 }));
    await page.goto("/play");
    await replace(page, CANVAS);
    await page.locator("[type=file]").setInputFiles(["red", "blue"].map(clip).map(browserCopy));
    await expect(bar(page, "blue")).toHaveAttribute("title", "blue.mp4: 2.00 to 4.00 s");
    await button(page, "Add text").click();
    await expectDraft(page).toMatchObject({ elements: [{ type: "text" }, { name: "red.mp4" }, { name: "blue.mp4" }] });
  });
});

test("a drag keeps a phrase, and a deleted source leaves its format", async ({ page, browserCopy }) => {
  await page.goto("/play");
  await replace(page, CANVAS);
  await page.locator("[type=file]").setInputFiles(browserCopy(clip("red")));
  await expectClips(page).toBe("red 0-2");
  const [video] = (await draft(page)).elements;
  const word_animation = { style: "color", words: [{ text: "now", start: 0.5, end: 1 }] };
  const time = { with: "clip", phrase: "now" };
  const elements = [
    { type: "text", text: "Sale", time, duration: 0.5 },
    { type: "text", text: "now", follow: "clip", word_animation },
    { ...video, id: "clip" },
  ];
  await replace(page, { format_source: "clip", elements });
  await dragSeconds(page, bar(page, "Sale"), 0.5);
  await expectDraft(page).toHaveProperty("elements.0.time", { ...time, offset: 0.5 });
  await settled(page);
  await bar(page, "red").click();
  await button(page, "Delete").click();
  await expectDraft(page).toEqual({ ...CANVAS, elements: [{ ...elements[0], time: 1 }] });
});

test("a clip that is dropped on another replaces it, or on request covers or follows it", async ({
  page,
  browserCopy,
}) => {
  const [red, blue] = ["red", "blue"].map(clip).map(browserCopy);
  await page.goto("/play");
  await replace(page, CANVAS);
  await dropOn(page.locator(".frame"), red);
  await seek(page, 0);
  for (const [offer, expected] of [
    ["Put it on top", "blue 0-2, red 0-2"],
    ["Play it afterwards", "red 0-2, blue 2-4"],
  ]) {
    await expectClips(page).toBe("red 0-2");
    await dropOn(page.locator(".frame"), blue);
    await expectClips(page).toBe("blue 0-2");
    await button(page, offer).click();
    await expectClips(page).toBe(expected);
    await button(page, "Undo").click();
  }
});

test.describe("a phrase that is not spoken", () => {
  test.use({ provoked: /422/ });
  test("is quoted when the render fails", async ({ page, browserCopy }) => {
    await page.goto("/play");
    await replace(page, CANVAS);
    await page.locator("[type=file]").setInputFiles(browserCopy(clip("red")));
    await expectClips(page).toBe("red 0-2");
    const [video] = (await draft(page)).elements;
    const word_animation = { style: "color", words: [{ text: "now", start: 0.5, end: 1 }] };
    const elements = [
      { type: "text", text: "now", follow: "clip", word_animation },
      { ...video, id: "clip", duration: { until: "clip", phrase: "later" } },
    ];
    await replace(page, { ...CANVAS, elements });
    await button(page, "Render").click();
    await expect(page.getByRole("dialog").getByRole("alert")).toContainText("“later”: the phrase was not found");
  });
});
