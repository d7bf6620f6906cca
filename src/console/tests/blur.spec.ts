/** Blur hides a region of a source in every frame, whatever is done to the clip. */
import { execSync } from "node:child_process";
import { expect, test as unit } from "@playwright/test";
import { detach, makeComponent } from "../play/commands/components";
import { onEffectiveFields } from "../play/commands/effective";
import { group } from "../play/commands/grouping";
import { repaired } from "../play/commands/overlays";
import { paste } from "../play/commands/paste";
import { addRegion, draggedArea, placeRegion, removeRegion, trimRegion } from "../play/commands/redact";
import { freeze, retimed, split } from "../play/commands/retime";
import { displace, duplicate, overlay, remove } from "../play/commands/sequence";
import { restacked } from "../play/commands/stacking";
import { retype } from "../play/commands/typed-times";
import { elementsOf } from "../play/document/composition";
import { estimate } from "../play/document/estimate";
import { effective } from "../play/document/layers";
import { areaOf, fieldsOfArea, projectionOf } from "../play/document/regions";
import { shapesOf } from "../play/document/shapes";
import { uploaded } from "./commands";
import { audit, button, draft, dragBy, expectDraft, finished, replace, seek, settled, test } from "./fixtures";

const CANVAS = { width: 160, height: 90, frame_rate: 10 };
const MIDDLE = { x: "35%", y: "40%", width: "30%", height: "20%" };
/** Where `footage` is red, in fractions. */
const SECRET = { left: 0.55, top: 0.2, right: 0.75, bottom: 0.4 };

const video = (name, fields) => ({ type: "video", name, source_url: `https://media.invalid/${name}`, ...fields });
const chain = (fields) => [video("a", { id: "a", ...fields }), video("b", { id: "b", time: { after: "a" } })];
const splitHere = (context) => split(context, {});
const freezeHere = (context) => freeze(context, {});
const typed = (name, value) => Object.assign(retype(name, value), { isVerbatim: true });
const dragged = (grip, by) => (context) => {
  const span = context.inspect(context.text).layout.elements.find(({ path }) => path === context.selected);
  return retimed(context, span, grip, (grip === "end" ? span.end : span.start) + by);
};

/** With the playground's own estimate of the times. Every source lasts 5 s. */
function contextOf(composition, { index, time = 0 } = {}) {
  const selected = index === undefined ? "" : `elements[${index}]`;
  const inspect = (text) => ({
    layout: estimate(effective(JSON.parse(text)), undefined, time, () => 5),
    isValid: true,
    problems: [],
  });
  const text = JSON.stringify({ ...CANVAS, ...composition });
  return { text, selected, selection: selected ? [selected] : [], time, inspect };
}

function edited(elements, command, where) {
  return JSON.parse((command.isVerbatim ? command : repaired(command))(contextOf({ elements }, where)).text).elements;
}

const cutAndPasted = (context) =>
  paste({ text: context.text, selection: context.selection, hasOriginals: false })({
    ...context,
    text: JSON.stringify(CANVAS),
    selected: "",
  });

/** A blue video of 3 s, which is red within `SECRET`. */
function footage() {
  const path = test.info().outputPath("card.mp4");
  const source = "color=blue:320x240:d=3:r=10,drawbox=176:48:64:48:red:t=fill";
  execSync(`ffmpeg -v error -y -f lavfi -i "${source}" -crf 5 '${path}'`);
  return path;
}

/** For each frame of a file or URL, whether each pixel is red. */
function redPixelsOf(input, options) {
  const rgb = execSync(`ffmpeg -v error -i '${input}' -pix_fmt rgb24 -f rawvideo -`, {
    ...options,
    maxBuffer: 2 ** 26,
  });
  const pixels = CANVAS.width * CANVAS.height;
  const isRed = (at) => rgb[at] > 160 && rgb[at + 2] < 96;
  return Array.from({ length: rgb.length / 3 / pixels }, (_, frame) =>
    Array.from({ length: pixels }, (_, pixel) => isRed(3 * (frame * pixels + pixel))),
  );
}

test("a source's corners map the canvas to the source under every framing", async ({ request }) => {
  const clip = (fields) => ({ type: "video", source_url, ...fields });
  const source_url = await uploaded(request, footage());
  const crop = { crop_left: 0.2, crop_top: 0.1, crop_bottom: 0.3 };
  for (const element of [
    clip({ fit: "contain" }),
    clip({ fit: "fill", ...crop }),
    clip({ letterbox: "blur", flip_vertical: true }),
    clip({ zoom: 200, focus: { x: 0.7, y: 0.3 }, flip_horizontal: true, ...crop }),
    clip({ width: "60%", height: "auto", z_rotation: 130, x_anchor: "30%" }),
    clip({ fit: "contain", y_rotation: 50, x_rotation: 20 }),
    clip({ fit: "contain", motion: [{ type: "ken_burns_in" }] }),
    { type: "scene", zoom: 150, z_rotation: 20, elements: [clip({ fit: "contain", y: "70%" })] },
  ]) {
    const data = { ...CANVAS, elements: [element], at: 2, layout: true };
    const preview = await (await request.post("/v1/preview", { data })).json();
    const what = JSON.stringify(element);
    expect(preview.layout, `${what}: ${JSON.stringify(preview.error)}`).toBeDefined();
    const { source } = preview.layout.boxes.at(-1);
    expect.soft(source.time, what).toBe(2);
    const { toCanvas, toSource } = projectionOf(source);
    const [red] = redPixelsOf("-", { input: Buffer.from(preview.image, "base64") });
    const counts = { inside: 0, wrong: 0 };
    for (const [pixel, isRed] of red.entries()) {
      const point = [(pixel % CANVAS.width) + 0.5, Math.floor(pixel / CANVAS.width) + 0.5];
      const [x, y] = toSource(point);
      const depth = Math.min(x - SECRET.left, SECRET.right - x, y - SECRET.top, SECRET.bottom - y);
      // A letterbox's background has a blurred copy.
      const isOnSource = Math.min(x, y) > 0 && Math.max(x, y) < 1;
      if (depth > 0) counts.inside++;
      if (isOnSource && Math.abs(depth) > 0.02 && isRed !== depth > 0) counts.wrong++;
    }
    expect.soft(counts.wrong, what).toBe(0);
    expect.soft(counts.inside, what).toBeGreaterThan(100);
    expect.soft(toSource(toCanvas([0.2, 0.9])), what).toEqual([expect.closeTo(0.2), expect.closeTo(0.9)]);
  }
});

test("a region is placed, styled, timed and deleted, and hides its frames after any edit", async ({
  page,
  request,
}) => {
  const source_url = await uploaded(request, footage());
  const framing = { fit: "contain", crop_left: 0.2, flip_horizontal: true, z_rotation: 90, scale: 80 };
  const region = page.locator(".regions polygon");
  const field = (name) => page.getByRole("group", { name: "Redact 1" }).getByLabel(name, { exact: true });
  const drawn = () => page.locator(".frame[aria-busy=false]").waitFor();
  /** The number of frames, and those that show red. */
  async function rendered() {
    await settled(page);
    const render = await finished(request, await draft(page));
    const frames = redPixelsOf(render.output.url);
    return { count: frames.length, red: frames.flatMap((red, index) => (red.includes(true) ? [index] : [])) };
  }
  /** The bounds of the preview's red pixels, in CSS pixels. */
  const secretOnScreen = () =>
    page.getByAltText("Preview").evaluate(async (image) => {
      await image.decode();
      const { x, y, width, height } = image.getBoundingClientRect();
      const context = new OffscreenCanvas(width, height).getContext("2d");
      context.drawImage(image, 0, 0, width, height);
      const pixels = context.getImageData(0, 0, width, height);
      const bounds = { left: Infinity, top: Infinity, right: 0, bottom: 0 };
      for (let pixel = 0; pixel < pixels.data.length / 4; pixel++) {
        if (pixels.data[4 * pixel] < 160) continue;
        bounds.left = Math.min(bounds.left, x + (pixel % pixels.width));
        bounds.right = Math.max(bounds.right, x + (pixel % pixels.width));
        bounds.top = Math.min(bounds.top, y + pixel / pixels.width);
        bounds.bottom = Math.max(bounds.bottom, y + pixel / pixels.width);
      }
      return bounds;
    });
  await page.goto("/play");
  await replace(page, { ...CANVAS, background_color: "black", elements: [video("card", { source_url, ...framing })] });
  await button(page, "JSON").click();
  await settled(page);
  await drawn();
  const secret = await secretOnScreen();
  await button(page, "Add blur").click();
  await settled(page);

  // The source's top left corner is at the bottom right of the canvas, and its opposite at the top left.
  const margin = 12;
  let box = await region.boundingBox();
  await dragBy(page, region, secret.right + margin - box.x - box.width, secret.bottom + margin - box.y - box.height);
  await settled(page);
  box = await region.boundingBox();
  await dragBy(page, page.locator("[data-handle=se]"), secret.left - margin - box.x, secret.top - margin - box.y);
  await settled(page);
  const [placed] = (await draft(page)).elements[0].redact;
  expect(areaOf(placed, {}).centre).toEqual([expect.closeTo(0.65, 1.5), expect.closeTo(0.3, 1.5)]);
  expect(Math.max(parseFloat(placed.width), parseFloat(placed.height))).toBeLessThan(32);

  await field("Color").fill("black");
  await expectDraft(page).toHaveProperty("elements.0.redact", [{ ...placed, style: "fill", color: "black" }]);
  await field("Style").selectOption("blur");
  await expectDraft(page).toHaveProperty("elements.0.redact", [{ ...placed, style: "blur" }]);
  await field("Style").selectOption("fill");
  await seek(page, 0.2);
  await drawn();
  await button(page, "Start here").click();
  await seek(page, 2.7);
  await drawn();
  await button(page, "End here").click();
  expect(await rendered()).toEqual({ count: 30, red: [0, 1, 28, 29] });
  await audit(page);

  await seek(page, 1);
  await button(page, "Split").click();
  await seek(page, 2);
  await button(page, "Freeze").click();
  await settled(page);
  await page.locator(".bar").first().click();
  await page.getByLabel("In point", { exact: true }).fill("0.2");
  await page.getByLabel("Speed", { exact: true }).fill("0.5");
  await settled(page);
  await button(page, "Duplicate").click();
  expect(await rendered()).toEqual({ count: 72, red: [70, 71] });
  await expect(page.getByRole("log")).toHaveText("No problems.");

  await button(page, "Add Redact").click();
  await expect(region).toHaveCount(2);
  await settled(page);
  await region.last().click();
  await page.keyboard.press("Delete");
  await expect(region).toHaveCount(1);
  await button(page, "Remove Redact 1").click();
  await expectDraft(page).toMatchObject({ elements: [{}, { redact: [] }, {}, {}, {}] });
});

unit("a region is added to the footage in view", () => {
  const [a, b] = chain();
  const inset = video("inset", { width: "30%", z_index: 2 });
  const logo = { type: "image", name: "logo", source_url: "https://media.invalid/logo", width: "9%", duration: "end" };
  const late = { ...b, time: 7 };
  for (const [what, elements, where, expected] of [
    ["the first frame", [a, b], { time: 0 }, "a"],
    ["a cut", [a, b], { time: 5 }, "b"],
    ["the end", [a, b], { time: 10 }, "b"],
    ["another clip is selected", [a, b], { time: 7, index: 0 }, "b"],
    ["an inset and a logo", [logo, a, inset], {}, "a"],
    ["a selected inset", [a, inset], { index: 1 }, "inset"],
    ["a selected logo", [logo, a], { index: 0 }, "logo"],
    ["no clip", [{ ...logo, z_index: 3 }, inset], {}, "inset"],
    ["a scene", [{ type: "scene", elements: chain() }], { time: 6 }, "b"],
    ["a box", [{ type: "box", duration: 2, elements: [logo] }], {}, "logo"],
    ["a gap with a selection", [a, late], { time: 6, index: 1 }, "b"],
  ]) {
    const redacted = [...elementsOf({ elements: edited(elements, addRegion, where) }).values()].filter(
      (one) => one.redact,
    );
    expect.soft(redacted, what).toMatchObject([{ name: expected, redact: [MIDDLE] }]);
  }
  expect(() => edited([a, late], addRegion, { time: 6 })).toThrow("a video or an image");
  expect(() => edited(chain({ redact: "{{regions}}" }), addRegion)).toThrow("A formula sets");
});

unit("a drag keeps a region on its source, and sets a keyframe of a field that has some", () => {
  const area = areaOf(MIDDLE, {});
  for (const [grip, by, expected] of [
    [undefined, [0.1, -9], { x: "45%", y: "-10%" }],
    [[0, 0.5], [-9, 0.1], { x: "0%", width: "65%" }],
    [[1, 1], [0.1, -9], { width: "40%", height: "0.2%" }],
  ])
    expect.soft(fieldsOfArea(draggedArea(area, grip, by))).toEqual({ ...MIDDLE, ...expected });

  const track = (...points) => ({ x: points.map(([time, value]) => ({ time, value: `${value}%` })) });
  const moving = { ...MIDDLE, x: undefined, start: 1, end: 3, keyframes: track([1, 10], [3, 30]) };
  const after = (command) => edited(chain({ redact: [moving] }), command, { index: 0 })[0].redact[0];
  const movedAt = (time) => placeRegion(0, { time }, draggedArea(areaOf(moving, { time }), undefined, [0.05, 0.1]));
  expect(after(movedAt(2))).toEqual({ ...moving, y: "50%", keyframes: track([1, 10], [2, 25], [3, 30]) });
  expect(after(movedAt(3))).toEqual({ ...moving, y: "50%", keyframes: track([1, 10], [3, 35]) });
  expect(after(trimRegion(0, "start", 3))).toEqual({ ...moving, start: 3, end: undefined });
  expect(after(trimRegion(0, "end", 1))).toEqual({ ...moving, end: 1.001 });
  expect(after(trimRegion(0, "end", 0.9))).toEqual({ ...moving, start: undefined, end: 0.901 });
});

unit("regions go with a pasted clip and into a component, and are the same in all shapes", () => {
  const redact = [{ ...MIDDLE, x: "0%", start: 1 }];
  expect(edited(chain({ redact }), cutAndPasted, { index: 0 })).toMatchObject([{ redact }]);

  const variables = { ratio: { type: "enum", options: ["9:16", "16:9"], default: "9:16" } };
  const design = { variables, width: undefined, aspect_ratio: "{{ratio}}", elements: chain({ redact }) };
  const run = (composition, command) => JSON.parse(command(contextOf(composition, { index: 0 })).text);
  const inOneShape = (command) => (context) =>
    onEffectiveFields(
      (context) => ({ ...command(context), kind: "field" }),
      {},
      { shapes: shapesOf(JSON.parse(context.text), {}), reach: "shape" },
    )(context);
  expect(run(design, inOneShape(addRegion)).elements).toEqual(chain({ redact: [...redact, MIDDLE] }));

  const component = run(design, makeComponent("card"));
  expect(component.define.card.redact).toEqual(redact);
  expect(run(component, detach).elements[0].redact).toEqual(redact);
  expect(run(component, inOneShape(addRegion)).elements[0].redact).toEqual([...redact, MIDDLE]);
  expect(run(component, inOneShape(removeRegion(0))).elements[0].redact).toBeNull();
});

unit("an edit that would take a clip from under a saved design's blur shape is rejected", () => {
  const tie = (start, length) => ({ time: { with: "a", offset: start }, duration: { of: "a", offset: length } });
  const blur = (fields) => ({ type: "shape", name: "Blur", width: "40vmin", backdrop_blur: "4vmin", ...fields });
  const whole = blur(tie());
  const partial = [blur(tie(1, -3)), blur({ ...tie(1), duration: 2 }), { ...whole, keyframes: { x: [] } }];
  const clip = { index: 1, time: 2 };
  const raise = ({ text }) => restacked(text, "elements[1]", "elements[0]");
  const reorder = ({ text }) => displace(text, "elements[1]", "elements[2]");
  const retimings = [dragged("start", 1), dragged("end", -1), typed("speed", 2), typed("in_point", 2)];
  const separations = [splitHere, freezeHere, duplicate, cutAndPasted, overlay, raise, group];
  for (const cover of [whole, ...partial]) {
    const after = (command) => edited([cover, ...chain()], command, clip);
    for (const command of [...separations, ...(cover === whole ? [] : retimings)])
      expect.soft(() => after(command), `${command} under ${JSON.stringify(cover)}`).toThrow("“Blur”");
    for (const command of [reorder, addRegion, ...(cover === whole ? retimings : [])])
      expect.soft(after(command)[0], String(command)).toEqual(cover);
    expect(edited([cover, ...chain()], splitHere, { time: 7 })).toHaveLength(4);
    expect(edited([cover, ...chain()], remove, { index: 0 })).toEqual(chain());
  }
  // A shape below its clip hides nothing.
  expect(edited([...chain(), whole], duplicate, { index: 0 })).toHaveLength(4);
});
