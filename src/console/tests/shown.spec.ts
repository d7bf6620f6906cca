/** The output is what the playground has shown, with 500 ms of latency. */
import { spawnSync } from "node:child_process";
import { expect, test as unit } from "@playwright/test";
import { declared } from "../play/commands/declare";
import { withField } from "../play/commands/seeds";
import { successorsOf } from "../play/document/matching";
import {
  addLatency,
  audit,
  button,
  draft,
  dragBy,
  dragSeconds,
  dropOn,
  expectDraft,
  seek,
  settled,
  test,
  title,
} from "./fixtures";

const SHAPE = { type: "shape", shape: "rectangle", fill: "red", width: 40, height: 40 };
const text = (text, fields) => ({ type: "text", text, font_size: 30, duration: "end", ...fields });
const scene = (...elements) => ({ type: "scene", duration: 2, background_color: "navy", elements });
const box = (page, path) => page.locator(`polygon[data-path="${path}"]`);

async function open(page, fields) {
  await addLatency(page.context());
  await page.goto(`/play#${encodeURIComponent(JSON.stringify({ ...title(), ...fields }))}`);
  await settled(page);
}

async function layoutAt(page, request, at, values) {
  await settled(page);
  const data = { ...(await draft(page)), at, values, layout: true };
  const { layout, warnings } = await (
    await request.post("/v1/preview", { data, headers: { accept: "application/json" } })
  ).json();
  expect(warnings).toEqual([]);
  return layout;
}

test.describe(() => {
  test.use({ settings: { FRAMELANE__STORAGE__URL_TTL: "6s" }, provoked: /40[13]/ });

  test("a PNG is the frame in view, and its link stays valid", async ({ page, request }) => {
    await open(page, { output_format: "png", elements: [{ ...SHAPE, time: 1, duration: 1 }] });
    await seek(page, 2);
    await button(page, "Render").click();
    const download = async (url) => request.get(url ?? (await page.getByText("Download PNG").getAttribute("href")));
    const first = (await download()).url();
    await expect.poll(async () => (await download(first)).ok()).toBe(false);
    await expect(async () => {
      const input = await (await download()).body();
      expect([
        ...spawnSync("ffmpeg", "-i - -vf crop=1:1 -pix_fmt rgb24 -f rawvideo -".split(" "), { input }).stdout,
      ]).toEqual([255, 0, 0]);
    }).toPass({ timeout: 120_000 });
    await button(page, "Use this frame for all").click();
    await expectDraft(page).toHaveProperty("encoding.at", 1.9);
  });
});

unit("the thumbnail's time becomes the frame of an image, and returns with the video", () => {
  const video = { output_format: "mp4", thumbnail_time: 4, encoding: {} };
  const image = withField(JSON.stringify(video), ["output_format"], "png");
  expect(JSON.parse(image)).toEqual({ output_format: "png", encoding: { at: 4 } });
  expect(JSON.parse(withField(image, ["output_format"], "mp4"))).toEqual(video);
  expect(JSON.parse(withField(image, ["output_format"], "mp3"))).toEqual({ output_format: "mp3", encoding: {} });
});

test("a scene without a name is labelled with its first text", async ({ page }) => {
  const card = { type: "box", elements: [text("Prices")] };
  const named = { ...scene(text("Goodbye")), name: "Outro" };
  // The playground generates such IDs, as when it adds a transition.
  const generated = [
    { ...scene(card), id: "scene-2" },
    { ...scene(), id: "scene-3" },
  ];
  await open(page, { elements: [scene(text("Welcome")), ...generated, scene(), named] });
  const labels = ["scene: Welcome", "scene: Prices", "scene-3", "scene", "Outro"];
  await expect(page.locator(".bar[data-type=scene]")).toHaveText(labels);
});

unit("a scene keeps its identity when its first text changes", () => {
  const before = { elements: [scene(text("Welcome"))] };
  const after = { elements: [SHAPE, scene(text("Hello"))] };
  expect(successorsOf(before, after).get("elements[0]")).toBe("elements[1]");
});

unit("a clip that becomes a variable loses the name of its file, but not a given one", () => {
  const declaration = { field: "source_url", variable: { type: "url" } };
  for (const [name, expected] of Object.entries({ "clip.mp4": "Main clip", Intro: "Intro" })) {
    const original = JSON.stringify({ elements: [{ type: "video", name, source_url: "https://a.example/a" }] });
    const { text } = declared(original, "elements[0]", "main_clip", declaration);
    expect(JSON.parse(text).elements[0].name).toBe(expected);
  }
});

test("a lengthened group keeps its content, and an overlay at the end stays there", async ({ page, request }) => {
  const group = {
    type: "box",
    width: 100,
    height: 100,
    duration: 2,
    elements: [2, 1].map((duration) => ({ ...SHAPE, position: "absolute", x: 30 * duration, duration })),
  };
  const variables = { seconds: { type: "number", example: 5 } };
  await open(page, {
    variables,
    elements: [text("Mark", { duration: 2, y: 20 }), group, { ...SHAPE, x: 30, duration: "{{seconds}}" }],
  });
  await dragSeconds(page, page.locator('[data-path="elements[0]"] .end'), 3);
  await dragSeconds(page, page.locator('[data-path="elements[1]"] .end'), 2);
  const { elements } = await layoutAt(page, request, 0, { seconds: 9 });
  expect(elements.map(({ end }) => end)).toEqual([9, 4, 4, 1, 9]);
  await page.keyboard.press("Control+z");
  await page.locator('.bar[data-path="elements[1]"]').click();
  await page.getByLabel("Duration", { exact: true }).fill("3");
  expect((await layoutAt(page, request, 0)).elements.map(({ end }) => end)).toEqual([5, 3, 3, 1, 5]);
});

test("scenes are pages", async ({ page, browserCopy }) => {
  const pages = () =>
    expect.poll(async () =>
      (await draft(page)).elements.map(({ elements }) =>
        elements
          ?.map((one) => one.text ?? one.type)
          .sort()
          .join(),
      ),
    );
  await open(page, { elements: [scene(text("One", { id: "one", y: 40 })), scene(text("Two"))] });
  const { x, y, width, height } = await box(page, "elements[0].elements[0]").boundingBox();
  await page.getByRole("treeitem").first().click();
  await page.keyboard.press("Control+d");
  await page.mouse.dblclick(x + width / 2, y + height / 2);
  await page.keyboard.type("Copyy");
  await page.keyboard.press("Backspace");
  await page.keyboard.press("Escape");
  await pages().toEqual(["One", "Copy", "Two"]);

  await page.keyboard.press("Control+c");
  await seek(page, 5);
  await page.keyboard.press("Control+v");
  await pages().toEqual(["One", "Copy", "Copy,Two"]);
  await page.keyboard.press("Control+x");
  await seek(page, 1);
  await page.keyboard.press("Control+v");
  await seek(page, 3);
  await dropOn(page.locator(".frame"), browserCopy("../../docs/examples/media/photo-1.jpg"));
  await seek(page, 5);
  await pages().toEqual(["Copy,One", "Copy,image", "Two"]);
});

test("a keyframe takes the present values, and later edits animate them", async ({ page, request }) => {
  await open(page, { elements: [{ ...SHAPE, x: 40, y: 30, opacity: 80, time: 1, duration: 4 }] });
  await box(page, "elements[0]").click();
  await seek(page, 2);
  await button(page, "Add keyframe").click();
  await seek(page, 4);
  await dragBy(page, box(page, "elements[0]"), (await page.locator(".boxes").boundingBox()).width / 2);
  await expectDraft(page).toHaveProperty("elements.0.keyframes.opacity.1", { time: 3, value: 80 });
  await page.getByLabel("Opacity", { exact: true }).fill("20");
  await page.keyboard.press("Tab");
  await expectDraft(page).toHaveProperty("elements.0.keyframes.opacity", [
    { time: 1, value: 80 },
    { time: 3, value: 20 },
  ]);
  await seek(page, 3);
  await expect(page.getByLabel("Opacity", { exact: true })).toHaveValue("50");
  await button(page, "Add keyframe").click();
  expect((await layoutAt(page, request, 2.5)).boxes[0].corners.slice(0, 2)).toEqual([60, 10]);
  await audit(page);

  await dragSeconds(page, button(page, "Keyframe of shape at 4.00 s"), 0.5);
  await button(page, "Keyframe of shape at 3.00 s").click();
  await page.keyboard.press("Delete");
  await seek(page, 4.5);
  await page.locator(".frame").press("ArrowRight");
  await expectDraft(page).toHaveProperty("elements.0.keyframes.x", [
    { time: 1, value: 40 },
    { time: 3.5, value: 201 },
  ]);
});

test("the picker has an uploaded font", async ({ page, browserCopy }) => {
  await open(page, { duration: 2, elements: [text("One", { y: 40 }), text("Two")] });
  await page.locator("[type=file]").setInputFiles(browserCopy("../../config/fonts/inter/Inter-Black.otf"));
  await expectDraft(page).toHaveProperty("elements.0.font_url");
  await box(page, "elements[1]").click();
  await page.getByLabel("Font family", { exact: true }).click();
  await button(page.getByRole("dialog"), "Inter-Black.otf").click();
  await expectDraft(page).toHaveProperty("elements.1.font_url", (await draft(page)).elements[0].font_url);
});
