/** Box elements against Chromium's flexbox, and in the playground. */
import { readFileSync } from "node:fs";
import { expect } from "@playwright/test";
import { expectDraft, post, replace, seededRandom, test } from "./fixtures";

const TREES = 200;
const TREES_PER_REQUEST = 8;
const TOLERANCE = 0.5;
const CANVAS = { width: 640, height: 480 };
const FONT = readFileSync("../../config/fonts/inter/Inter-Regular.otf", "base64");
const DISTRIBUTIONS = "flex-start flex-end start end center space-between space-around space-evenly".split(" ");
const ALIGNMENTS = "stretch flex-start flex-end start end center baseline".split(" ");
const IMAGE_SIZES = [
  { width: 720, height: 480 },
  { width: 120, height: 240 },
  { width: 40, height: 30 },
];
const WORDS = "Your kitchen light just went on again".split(" ");

/** The trees that meet one of the other differences in docs/elements/box.md. */
const KNOWN = Object.values({
  percentages: [23, 30, 41, 53, 165],
  overflow: [38, 93, 132, 157, 182, 191, 192, 193],
  wrappingColumn: [90, 110, 141, 158, 162, 189],
  heightAndBasis: [5, 25, 50, 75, 195],
  baselineRounding: [46],
}).flat();
const KNOWN_GALLERIES = Object.values({
  stretchedInRow: [14, 16, 25, 28, 31, 81, 91, 141, 166, 170],
  widthAroundSource: [22, 70, 83, 84, 143, 184],
  contentOfRatio: [1, 44],
}).flat();

function generator(seed) {
  const random = seededRandom(seed);
  const between = (min, max) => min + Math.floor(random() * (max - min + 1));
  const pick = (values) => values[between(0, values.length - 1)];
  const maybe = (chance, value) => (random() < chance ? value : undefined);
  const pixels = (min, max) => `${between(min, max)}px`;
  const length = (min, max) => pick([pixels(min, max), pixels(min, max), `${between(10, 100)}%`]);
  return { random, between, pick, maybe, pixels, length };
}

/** A tree of boxes and texts with random fields. */
function tree(seed) {
  const { random, between, pick, maybe, pixels, length } = generator(seed);
  const shorthand = (most, side) => Array.from({ length: between(1, most) }, side).join(" ");
  const sizes = (chance, max) => ({
    width: maybe(chance, length(10, max)),
    height: maybe(chance, length(10, max)),
    min_width: maybe(0.1, length(0, 80)),
    min_height: maybe(0.1, length(0, 80)),
    max_width: maybe(0.15, length(40, 300)),
    max_height: maybe(0.1, length(40, 300)),
  });
  const item = () => ({
    flex_grow: maybe(0.3, between(1, 3)),
    flex_shrink: maybe(0.2, between(0, 3)),
    flex_basis: maybe(0.15, length(0, 150)),
    align_self: maybe(0.2, pick(ALIGNMENTS)),
    margin: maybe(
      0.25,
      shorthand(4, () => maybe(0.15, "auto") ?? pixels(-5, 20)),
    ),
  });
  const text = () => ({
    type: "text",
    text_fit: "none",
    text: WORDS.slice(between(0, 6)).join(" "),
    font_size: 20,
    vertical_align: "top",
  });
  const box = (depth) => ({
    type: "box",
    ...sizes(depth ? 0.4 : 0.8, depth ? 500 : 120),
    flex_direction: pick(["row", "column", "row", "column", "row-reverse", "column-reverse"]),
    flex_wrap: maybe(0.25, "wrap"),
    justify_content: maybe(0.5, pick(DISTRIBUTIONS)),
    align_items: maybe(0.5, pick(ALIGNMENTS)),
    align_content: maybe(0.3, pick(DISTRIBUTIONS)),
    // An empty box would be missing from the layout.
    padding: shorthand(4, () => pixels(1, 16)),
    gap: maybe(
      0.5,
      shorthand(2, () => pixels(0, 20)),
    ),
    clip: maybe(0.1, true),
    elements: Array.from({ length: depth && between(1, 4) }, () => ({
      ...(random() < 0.25 ? text() : box(between(0, depth - 1))),
      ...item(),
    })),
  });
  return portable(box(3));
}

/** A tree of images and of boxes with an aspect ratio, which are limited, grown and shrunk. */
function gallery(seed, urls) {
  const { random, between, pick, maybe, pixels, length } = generator(seed);
  const child = () => {
    const widths = { min_width: maybe(0.3, pick(["0px", pixels(10, 80)])), max_width: maybe(0.5, length(80, 300)) };
    const heights = { min_height: maybe(0.3, pick(["0px", pixels(10, 80)])), max_height: maybe(0.4, pixels(80, 300)) };
    const ratio = pick([0.5, 1, 1.5, 2]);
    return {
      ...(random() < 0.7
        ? { type: pick(["image", "media"]), source_url: pick(urls), fit: "fill", aspect_ratio: maybe(0.2, ratio) }
        : { type: "box", aspect_ratio: ratio, elements: [{ type: "box", padding: "2px" }] }),
      // Browsers do not apply the limits of one axis to a given size on the other.
      ...pick([
        { ...widths, ...heights },
        { ...widths, width: length(20, 400) },
        { ...heights, height: pixels(20, 300) },
      ]),
      flex_grow: maybe(0.3, between(1, 3)),
      flex_shrink: maybe(0.2, between(0, 3)),
      align_self: maybe(0.2, pick(["stretch", "center", "end"])),
      margin: maybe(0.2, pixels(1, 10)),
    };
  };
  const box = (depth) => ({
    type: "box",
    width: maybe(0.7, pixels(150, 600)),
    height: maybe(0.3, pixels(150, 450)),
    flex_direction: pick(["row", "column"]),
    align_items: pick(["stretch", "center", "start"]),
    padding: pixels(1, 16),
    gap: maybe(0.5, pixels(0, 20)),
    elements: Array.from({ length: between(1, 3) }, () => (depth && random() < 0.25 ? box(depth - 1) : child())),
  });
  return box(1);
}

/** Removes the common differences from browsers that docs/elements/box.md lists. */
function portable(box) {
  const isColumn = box.flex_direction?.startsWith("column");
  if (isColumn && box.align_items === "baseline") delete box.align_items;
  for (const child of box.elements ?? []) {
    if (isColumn && child.align_self === "baseline") delete child.align_self;
    for (const name of ["height", "min_height", "max_height", ...(isColumn ? ["flex_basis"] : [])])
      if (!box.height) child[name] = child[name]?.replace("%", "px");
    portable(child);
  }
  return box;
}

function html({ type, elements = [], text = "", clip, source_url, ...fields }, path, images) {
  const given = Object.entries(fields).filter(([name, value]) => value !== undefined && name !== "font_size");
  const style = given
    .map(([name, value]) => `${name.replace("_", "-")}: ${value}`)
    .concat(clip ? "overflow: hidden" : []);
  const children = elements.map((child, index) => html(child, `${path}.elements[${index}]`, images));
  if (source_url) return `<img id="${path}" src="${images[source_url]}" style="${style.join(";")}">`;
  return `<div class="${type}" id="${path}" style="${style.join(";")}">${text}${children.join("")}</div>`;
}

/** The seeds for which `generate` gives a tree whose layout is not Chromium's. `images` are data URLs by source URL. */
async function differences(page, request, generate, images = {}) {
  await page.setContent(`<!doctype html><style>
    @font-face { font-family: Bundled; src: url(data:font/otf;base64,${FONT}) }
    body { font: 20px/24px Bundled; font-optical-sizing: none; text-rendering: geometricPrecision }
    main { position: absolute; inset: 0; width: ${CANVAS.width}px; height: ${CANVAS.height}px }
    main > .box { width: fit-content }
    .box { display: flex; box-sizing: border-box }
  </style>`);
  await page.evaluate(() => document.fonts.load("20px Bundled"));
  const different = new Set();
  for (let first = 0; first < TREES; first += TREES_PER_REQUEST) {
    const trees = Array.from({ length: TREES_PER_REQUEST }, (_, index) => generate(first + index));
    const expected = await page.evaluate(
      async (markup) => {
        document.body.innerHTML = markup;
        await Promise.all([...document.images].map((image) => image.decode()));
        return [...document.querySelectorAll(".box, img")].map((box) => ({
          path: box.id,
          ...box.getBoundingClientRect().toJSON(),
        }));
      },
      trees.map((root, index) => `<main>${html(root, `elements[${index}]`, images)}</main>`).join(""),
    );
    const elements = trees.map((root) => ({ ...root, x: 0, y: 0, x_anchor: 0, y_anchor: 0 }));
    const body = { ...CANVAS, render_scale: 0.25, duration: 0.1, elements, at: 0, layout: true };
    const { layout } = await post(request, "/v1/preview", body);
    // An element without area is missing from the layout, with its children.
    const empty = expected.filter(({ width, height }) => width * height === 0);
    for (const { path, left, top, right, bottom } of expected) {
      const corners = layout.boxes.find((box) => box.path === path)?.corners ?? [];
      if (!corners.length && empty.some((box) => path.startsWith(box.path))) continue;
      const errors = [corners[0] - left, corners[1] - top, corners[4] - right, corners[5] - bottom];
      if (!errors.every((error) => Math.abs(error) <= TOLERANCE)) different.add(first + Number(/\d+/.exec(path)));
    }
  }
  return [...different];
}

test("random trees of boxes have Chromium's layout", async ({ page, request }) => {
  const different = await differences(page, request, tree);
  expect(different.filter((seed) => !KNOWN.includes(seed))).toEqual([]);
});

test("images, limits and aspect ratios have Chromium's layout", async ({ page, request }) => {
  const images = {};
  for (const size of IMAGE_SIZES) {
    const url = await page.evaluate((size) => Object.assign(document.createElement("canvas"), size).toDataURL(), size);
    const upload = await post(request, "/v1/uploads", { content_type: "image/png" });
    await request.put(upload.upload_url, { data: Buffer.from(url.split(",")[1], "base64"), headers: upload.headers });
    await expect.poll(async () => (await (await request.get(`/v1/uploads/${upload.id}`)).json()).status).toBe("ready");
    images[upload.source_url] = url;
  }
  const different = await differences(page, request, (seed) => gallery(seed, Object.keys(images)), images);
  expect(different.filter((seed) => !KNOWN_GALLERIES.includes(seed))).toEqual([]);
});

test("dragging the child of a box moves the box", async ({ page }) => {
  const child = { type: "shape", shape: "rectangle", width: 40, height: 40 };
  const composition = (x) => ({
    width: 200,
    height: 100,
    duration: 1,
    elements: [{ type: "box", x, elements: [child] }],
  });
  await page.goto("/play");
  await replace(page, composition(50));
  const path = '[data-path="elements[0].elements[0]"]';
  const { x, y, width } = await page.locator(`svg[data-current=true] ${path}`).boundingBox();
  const canvas = await page.locator("svg[data-current=true]").boundingBox();
  await page.mouse.move(x + width / 2, y + width / 2);
  await page.mouse.down();
  await page.mouse.move(x + width / 2 + canvas.width / 4, y + width / 2, { steps: 3 });
  await page.mouse.up();
  await expectDraft(page).toEqual(composition(100));
});
