/** An edit reaches everything that it should: overlays, the whole selection, a batch and its files. */
import { execSync } from "node:child_process";
import { expect, test as unit } from "@playwright/test";
import { addEffect, addMotion } from "../play/commands/catalogue";
import { withFile } from "../play/commands/files";
import { repaired } from "../play/commands/overlays";
import { retimed } from "../play/commands/retime";
import { retype } from "../play/commands/typed-times";
import { estimate } from "../play/document/estimate";
import { landingOf } from "../play/timeline/lanes";
import {
  button,
  choose,
  dragBy,
  dropOn,
  dropRows,
  expectDraft,
  post,
  replace,
  seededRandom,
  settled,
  test,
  title,
} from "./fixtures";

const CANVAS = { width: 320, height: 180, frame_rate: 10 };
const PHOTO = { type: "image", source_url: "photo", duration: 2, fit: "cover" };
const SOURCE_SECONDS = 20;
const FONT = "../../config/fonts/noto/NotoSans-Bold.ttf";

/** A command's context without a server: every source lasts `SOURCE_SECONDS`. */
function contextOf(composition, ...indices) {
  const selection = indices.map((index) => `elements[${index}]`);
  const inspect = (text) => ({
    layout: { ...estimate(JSON.parse(text), undefined, 0, () => SOURCE_SECONDS), frame_rate: CANVAS.frame_rate },
    isValid: true,
    problems: [],
  });
  return {
    text: JSON.stringify({ ...CANVAS, ...composition }),
    selection,
    selected: selection.at(-1),
    time: 0,
    inspect,
  };
}

const elementsAfter = (command, ...scope) => JSON.parse(command(contextOf(...scope)).text).elements;

function chained(clips) {
  return clips.map((clip, index) => ({ ...clip, id: `c${index}`, time: index ? { after: `c${index - 1}` } : 0 }));
}

unit("a clip's trim gives the same document whether it is typed or dragged", () => {
  const random = seededRandom(Number(process.env.FRAMELANE_SEED ?? 1));
  const pick = (values) => values[Math.floor(random() * values.length)];
  const tenths = (from, to) => Math.round(10 * (from + random() * (to - from))) / 10;
  const video = () => ({
    type: "video",
    source_url: pick(["a", "b"]),
    in_point: pick([undefined, 4, 6]),
    out_point: pick([undefined, 12, 14]),
    speed: pick([undefined, 0.5, 2]),
  });
  const overlay = () => ({ type: pick(["text", "shape", "audio"]), time: tenths(0, 12), duration: tenths(0.5, 4) });
  for (let index = 0; index < (Number(process.env.FRAMELANE_CASES) || 200); index++) {
    const clips = chained([0, 1, 2].map(() => pick([video(), video(), PHOTO])));
    const chosen = pick([0, 1, 2]);
    const context = contextOf({ elements: [...clips, overlay(), overlay()] }, chosen);
    const { layout } = context.inspect(context.text);
    const element = clips[chosen];
    const span = layout.elements.find(({ path }) => path === context.selected);
    const grip = element === PHOTO || element.type === "image" ? "end" : pick(["start", "end"]);
    const mayGrow = grip === "start" ? element.in_point : element.out_point || element.duration;
    const by = tenths(0.1, 1.5) * (mayGrow ? pick([1, -1]) : { start: 1, end: -1 }[grip]);
    const pull = { bar: { span, element }, grip, by, playhead: 0, reach: 0 };
    const landing = landingOf(JSON.parse(context.text), layout, pull);
    const dragged = JSON.parse(repaired((context) => retimed(context, span, grip, landing[grip]))(context).text);
    const field = element.type === "image" ? "duration" : { start: "in_point", end: "out_point" }[grip];
    const value = dragged.elements[chosen][field];
    expect(value, context.text).not.toBe(element[field]);
    expect(JSON.parse(retype(field, value)(context).text), `${field} ${value}: ${context.text}`).toEqual(dragged);
  }
});

unit("at another speed, a cover keeps its frames and audio only moves", () => {
  const clip = { type: "video", source_url: "a", out_point: 4 };
  const keyframes = (last) => ({ x: [0, last].map((time) => ({ time, value: 1 })) });
  const overlays = [
    { type: "shape", width: 9, time: 1, duration: 2, keyframes: keyframes(1) },
    { type: "shape", width: 9, duration: 5 },
    { type: "audio", source_url: "b", time: 1, duration: 2 },
  ];
  const elements = elementsAfter(retype("speed", 0.5), { elements: [...chained([clip, clip]), ...overlays] }, 0);
  expect(elements.slice(2)).toEqual([
    {
      ...overlays[0],
      time: { with: "c0", source_time: 1 },
      duration: { until: "c0", source_time: 3 },
      keyframes: keyframes(2),
    },
    { ...overlays[1], time: { with: "c0" }, duration: { until: "c1", source_time: 1 } },
    { ...overlays[2], time: { with: "c0", source_time: 1 } },
  ]);
  const spans = estimate({ elements }, undefined, 0, () => SOURCE_SECONDS).elements.slice(2);
  expect(spans.map(({ start, end }) => [start, end])).toEqual([
    [2, 6],
    [0, 9],
    [2, 4],
  ]);
});

unit("a motion, an effect, a duration and a font reach every selected element", () => {
  const slideshow = { elements: chained([PHOTO, PHOTO, PHOTO]) };
  const fieldsAfter = (command, field) => elementsAfter(command, slideshow, 0, 2).map((element) => element[field]);
  const fade = [expect.objectContaining({ type: "fade" })];
  expect(fieldsAfter(addMotion("fade", "entrance", { fade: ["entrance"] }), "motion")).toEqual([fade, undefined, fade]);
  const sepia = [{ type: "sepia" }];
  expect(fieldsAfter(addEffect("sepia"), "effects")).toEqual([sepia, undefined, sepia]);
  expect(fieldsAfter(retype("duration", 3), "duration")).toEqual([3, 2, 3]);
  const font = (context) => withFile(context, { content_type: "font/ttf", source_url: "font" });
  const texts = { elements: ["a", "b", "c"].map((text) => ({ type: "text", text })) };
  expect(elementsAfter(font, texts, 1, 2).map(({ font_url }) => font_url)).toEqual([undefined, "font", "font"]);
});

unit("music fades out once a shortened slideshow cuts it off", () => {
  const photos = chained([PHOTO, { ...PHOTO, duration: 30 }]);
  const musicAfter = (seconds, fields) =>
    elementsAfter(retype("duration", seconds), { elements: [...photos, { type: "audio", ...fields }] }, 1)[2];
  expect(musicAfter(25)).toEqual({ type: "audio" });
  expect(musicAfter(5)).toEqual({ type: "audio", fade_out_duration: 1 });
  expect(musicAfter(5, { duration: 12, fade_out_duration: 2 })).toMatchObject({ duration: 7, fade_out_duration: 2 });
});

test("a cover hides the same frames after a typed speed", async ({ page, request, browserCopy }) => {
  const path = test.info().outputPath("secret.mp4");
  const secret = "drawbox=color=red:t=fill:enable='between(n,10,19)'";
  execSync(`ffmpeg -v error -y -f lavfi -i "color=blue:320x180:d=3:r=10,${secret}" '${path}'`);
  const cover = { type: "shape", shape: "rectangle", fill: "lime", width: "99%", time: 1, duration: 1, z_index: 1 };
  await page.goto("/play");
  await replace(page, { ...CANVAS, elements: [cover] });
  await page.locator("[type=file]").setInputFiles(browserCopy(path));
  await page.getByLabel("Speed", { exact: true }).pressSequentially("0.4");
  await settled(page);
  await button(page, "Render").click();
  const url = await page.getByRole("link", { name: /^Download MP4/ }).getAttribute("href");
  const video = await (await request.get(url)).body();
  const output = test.info().outputPath("output.mp4");
  execSync(`cat >'${output}'`, { input: video });
  const pixels = execSync(`ffmpeg -v error -i '${output}' -vf scale=1:1 -f rawvideo -pix_fmt rgb24 -`);
  const colours = Array.from({ length: pixels.length / 3 }, (_, frame) => {
    const rgb = [...pixels.subarray(3 * frame, 3 * frame + 3)];
    return "rgb"[rgb.indexOf(Math.max(...rgb))];
  });
  expect(colours.join("")).toBe("b".repeat(25) + "g".repeat(25) + "b".repeat(25));
});

const CARD = {
  ...CANVAS,
  duration: 1,
  font_family: "{{font}}",
  variables: {
    name: { type: "text", example: "Ana" },
    font: { type: "text", default: "Noto Sans" },
    brand: { type: "color", default: "#0000ff", example: "#ff0000" },
  },
  elements: [
    {
      type: "box",
      background_color: "{{brand}}",
      padding: 20,
      elements: [
        { type: "text", text: "{{name}}" },
        { type: "text", text: "Welcome", font_family: "{{font}}" },
      ],
    },
  ],
};

test("a dropped font reaches a whole card, or every use of its variable", async ({ page, browserCopy }) => {
  const font_url = expect.stringContaining("/sources/upload_");
  const texts = [{ ...CARD.elements[0].elements[0] }, { ...CARD.elements[0].elements[1], font_url }];
  await page.goto("/play");
  await replace(page, CARD);
  await settled(page);
  await dropOn(page.getByLabel("Font", { exact: true }), browserCopy(FONT));
  await expectDraft(page).toEqual({ ...CARD, font_url, elements: [{ ...CARD.elements[0], elements: texts }] });
  await expect(page.getByLabel("Font", { exact: true })).toHaveText("NotoSans-Bold.ttf");
  await page.getByLabel("Font", { exact: true }).click();
  await button(page.getByRole("dialog"), "Noto Sans").click();
  await expectDraft(page).toEqual(CARD);
  await settled(page);
  await dropOn(page.locator('polygon[data-path="elements[0].elements[0]"]'), browserCopy(FONT));
  await expectDraft(page).toEqual({ ...CARD, elements: [{ ...CARD.elements[0], font_url, elements: texts }] });
});

test("a batch gets a saved brand only on request, and names its files", async ({ page, request }) => {
  const { id } = await post(request, "/v1/projects", { render_request: CARD });
  await page.goto(`/play?project=${id}`);
  await dropRows(page, "name\nBo\nBo\nintro.mp4\n");
  const shown = page.getByRole("region", { name: "Shown values" });
  await expect(shown.getByRole("checkbox")).toHaveCount(1);
  await expect(shown.getByLabel("Use Brand")).not.toBeChecked();
  await expect(shown.getByRole("button")).toHaveCount(0);
  await shown.getByLabel("Use Brand").click();
  await expect(shown.getByLabel("Use Brand")).toBeChecked();
  await button(page, "Start 3 renders").click();
  await button(page, "Download ZIP").waitFor();
  const { data } = await (await request.get("/v1/renders")).json();
  expect(data.map(({ output }) => output.filename).sort()).toEqual(["Bo-2.mp4", "Bo.mp4", "intro mp4.mp4"]);
  const video = await (await request.get(data[0].output.url)).body();
  const pixel = execSync("ffmpeg -v error -i - -frames:v 1 -vf scale=1:1 -f rawvideo -pix_fmt rgb24 -", {
    input: video,
  });
  expect(pixel[0] - pixel[2], "it is red, not blue").toBeGreaterThan(15);
  await expect(page.getByText("Unsaved")).toHaveCount(0);
});

test("typing the output's file name leaves its variable alone", async ({ page }) => {
  await page.goto("/play");
  await replace(page, { ...CARD, output_filename: "{{name}}" });
  await button(page, "Canvas").click();
  await page.getByLabel("Output filename", { exact: true }).fill("card-{{name}}");
  await expectDraft(page).toHaveProperty("output_filename", "card-{{name}}");
  await page.getByRole("tab", { name: "Variables" }).click();
  await expect(page.getByLabel("Name", { exact: true })).toHaveValue("Ana");
});

test("a shape's handle rotates it", async ({ page }) => {
  await page.goto("/play");
  await replace(page, title());
  await choose(page, "Add shape", "Rectangle");
  await expectDraft(page).toHaveProperty("elements.0.shape");
  await settled(page);
  const region = await page.locator("polygon[data-selected=true]").boundingBox();
  const knob = await page.getByTitle("Rotate").boundingBox();
  const radius = region.y + region.height / 2 - (knob.y + knob.height / 2);
  await dragBy(page, page.getByTitle("Rotate"), radius, radius);
  await expectDraft(page).toHaveProperty("elements.0.z_rotation", 90);
});

test("Render offers to fit the pictures to a script's spoken length", async ({ page, browserCopy }) => {
  const speech = { text: "Only $1,299.99. Call 555-0134." };
  await page.goto("/play");
  await replace(page, { ...CANVAS, elements: [{ type: "scene", time: 0, elements: [{ type: "audio", speech }] }] });
  await page.locator("[type=file]").setInputFiles(browserCopy("../../docs/examples/media/photo-1.jpg"));
  await expectDraft(page).toHaveProperty("elements.1.duration", 5);
  await page.getByLabel("Duration", { exact: true }).fill("3");
  await page.route("**/v1/renders", (route) => route.fulfill({ json: {}, status: 202 }));
  await page.route("**/v1/renders/*", () => {});
  await button(page, "Render").click();
  const submitted = page.waitForRequest("**/v1/renders");
  await button(page, "Fit the pictures and render").click();
  expect((await submitted).postDataJSON().elements[1].duration).toHaveProperty("until");
});

test("a search finds aiming, and a motion of another role", async ({ page }) => {
  await page.goto("/play");
  await replace(page, title());
  await choose(page, "Add shape", "Rectangle");
  await page.getByLabel("Find a field").fill("aim");
  await expect(page.getByLabel("X", { exact: true })).toBeVisible();
  await button(page, "Motion").click();
  await page.getByLabel("Filter").fill("loop wiggle");
  await page.getByRole("dialog").getByRole("button", { name: "Loop wiggle" }).click();
  await expectDraft(page).toHaveProperty("elements.0.motion.0.type", "loop_wiggle");
});
