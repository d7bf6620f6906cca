/** One design in several shapes: what an edit of a use or a variant writes, and what the other shapes then show. */
import { expect, test as unit } from "@playwright/test";
import { align, nudge, place } from "../play/commands/align";
import { addKeyframe } from "../play/commands/animate";
import { onEffectiveFields } from "../play/commands/effective";
import { group, ungroup } from "../play/commands/grouping";
import { withField } from "../play/commands/seeds";
import { withPreset } from "../play/commands/presets";
import { withVariableRenamed } from "../play/commands/renaming";
import { duplicate } from "../play/commands/sequence";
import { steps } from "../play/document/composition";
import { flattened, restored } from "../play/document/flat";
import { withFields, withItem } from "../play/document/json";
import { keptIn } from "../play/document/kept";
import { effective } from "../play/document/layers";
import { joined } from "../play/document/layout";
import { placementsOf } from "../play/document/placement";
import { shapesOf } from "../play/document/shapes";
import { audit, button, draft, dragBy, expectDraft, post, settled, test } from "./fixtures";

const RATIOS = ["9:16", "1:1", "16:9"];
const DESIGN = {
  variables: {
    ratio: { type: "enum", options: RATIOS, default: "9:16" },
    dish: { type: "text", default: "Soup" },
  },
  aspect_ratio: "{{ratio}}",
  height: 240,
  duration: 2,
  background_color: "navy",
  define: {
    sheet: {
      type: "box",
      width: "100%",
      height: "100%",
      flex_direction: "column",
      justify_content: "center",
      align_items: "center",
      gap: 10,
      variants: [{ if: "canvas.landscape", flex_direction: "row" }],
    },
    line: { type: "text", font_size: 20, text_color: "white", motion: [{ use: "enter" }] },
    heading: { variables: { words: { type: "text" } }, use: "line", text: "{{words}}", font_weight: 700 },
    plate: { type: "shape", shape: "ellipse", fill: "orange", duration: "end", width: 50, height: 50 },
    dots: { type: "scene", duration: "end", elements: [{ use: "plate", y: "90%", width: 20, height: 20 }] },
    enter: { type: "fade", duration: 0.1 },
  },
  elements: [
    { use: "plate", name: "Seal", x: "30%", y: "15%", variants: [{ if: "canvas.portrait", y: "20%" }] },
    {
      use: "sheet",
      elements: [
        { use: "heading", values: { words: "Menu" } },
        { use: "line", name: "Dish", text: "{{dish}}", variants: [{ if: "dish|length > 8", font_size: 10 }] },
      ],
    },
    { use: "dots" },
  ],
};
const SEAL = "elements[0]";
const HEADING = "elements[1].elements[0]";
const DISH = "elements[1].elements[1]";

async function preview(request, composition, values) {
  const data = { ...composition, values, at: 1, layout: true };
  const headers = { accept: "application/json" };
  return (await request.post("/v1/preview", { data, headers, failOnStatusCode: true })).json();
}

function digestsOf(request, composition, values) {
  const digest = async (ratio) => (await preview(request, composition, { ...values, ratio })).frame_digests[0];
  return Promise.all(RATIOS.map(digest));
}

/** The ratios whose pixels differ. */
async function changedShapes(request, before, after, values) {
  const [previous, next] = await Promise.all([before, after].map((one) => digestsOf(request, one, values)));
  return RATIOS.filter((_, index) => previous[index] !== next[index]);
}

/** Runs a command as the playground does. `commandOf` gets the placement of the selected element. */
async function edited(request, composition, selected, commandOf, { values = {}, reach = "automatic" } = {}) {
  const { expanded } = await post(request, "/v1/preview", { ...composition, values, dry_run: true });
  const layout = joined((await preview(request, composition, values)).layout, composition, expanded, 1);
  const shapes = shapesOf(composition, values);
  const kept = keptIn(composition, { composition, layout }, { shapes, time: 1, copyIndex: 0 });
  const placements = placementsOf(effective(composition, kept), layout);
  const command = commandOf(
    placements.find(({ box }) => box.path === selected),
    placements,
  );
  const inspect = () => ({ layout, isValid: true, problems: [] });
  const context = { text: JSON.stringify(composition), selected, selection: [selected], time: 1, inspect };
  return JSON.parse(onEffectiveFields(command, kept, { shapes, reach })(context).text);
}

const nudged = (placement, placements) => nudge(placements, [placement.box.path], [12, 8]);
const typed = (fields) => () => (context) => ({
  text: withFields(context.text, steps(context.selected), fields),
  selected: context.selected,
  kind: "field",
});

test("a gesture changes the pixels of its own shape alone", async ({ request }) => {
  const formulas = {
    ...DESIGN,
    aspect_ratio: undefined,
    width: "{{ 426 if ratio == '16:9' else 240 if ratio == '1:1' else 136 }}",
    elements: [{ use: "plate", x: "{{ 70 if ratio == '1:1' else 30 }}%" }],
  };
  for (const [composition, path, commandOf, ratio] of [
    [DESIGN, DISH, nudged, "9:16"],
    [DESIGN, SEAL, () => align("right"), "1:1"],
    [DESIGN, HEADING, (placement) => place(placement, { z_rotation: 20 }), "16:9"],
    [formulas, SEAL, nudged, "9:16"],
  ]) {
    const after = await edited(request, composition, path, commandOf, { values: { ratio } });
    expect(await changedShapes(request, composition, after), `${path} in ${ratio}`).toEqual([ratio]);
  }
  // The keyframes record a position that only this shape has.
  const animated = await edited(request, DESIGN, SEAL, () => addKeyframe);
  expect(animated.elements[0].variants[1].keyframes.y).toEqual([{ time: 1, value: "20%" }]);
  expect(await changedShapes(request, DESIGN, animated)).toEqual([]);
});

test("a group holds together in every shape, and can be ungrouped after a drag", async ({ request }) => {
  const pair = [
    { use: "plate", x: "30%", y: "30%", variants: [{ if: "canvas.landscape", x: "5%" }] },
    { use: "plate", x: "70%", y: "60%", variants: [{ if: "canvas.portrait", y: "50%" }] },
  ];
  const grouped = await edited(
    request,
    { ...DESIGN, elements: pair },
    SEAL,
    () => (context) => group({ ...context, selection: [SEAL, "elements[1]"] }),
  );
  async function distanceIn(ratio) {
    const [, one, other] = (await preview(request, grouped, { ratio })).layout.boxes;
    return [0, 1].map((axis) => Math.round(one.corners[axis] - other.corners[axis]));
  }
  // These two have the same shorter side.
  expect(await distanceIn("16:9")).toEqual(await distanceIn("1:1"));
  const ungrouped = await edited(request, await edited(request, grouped, SEAL, nudged), SEAL, () => ungroup);
  expect(ungrouped.elements).toMatchObject([{ use: "plate" }, { use: "plate" }]);
});

test("a resize keeps the variants for other data", async ({ request }) => {
  const long = { dish: "Mushroom soup" };
  const resize = (placement) => place(placement, { font_size: 14 });
  const ofShort = await edited(request, DESIGN, DISH, resize);
  expect(await changedShapes(request, DESIGN, ofShort)).toEqual(["9:16"]);
  expect(await changedShapes(request, DESIGN, ofShort, long)).toEqual([]);
  const ofLong = await edited(request, DESIGN, DISH, resize, { values: long });
  expect(await changedShapes(request, DESIGN, ofLong)).toEqual([]);
  expect(await changedShapes(request, DESIGN, ofLong, long)).toEqual(["9:16"]);
});

/** Runs a command in 9:16 on one element, whose variants with these indices are kept, and returns the elements. */
function written(element, command, { reach = "automatic", keeps = [0] } = {}) {
  const composition = { ...DESIGN, elements: [element] };
  const kept = { [SEAL]: keeps.map((index) => `${SEAL}.variants[${index}]`) };
  const layout = { duration: 2, frame_rate: 30, elements: [{ path: SEAL, start: 0, end: 2 }], boxes: [] };
  const inspect = () => ({ layout, isValid: true, problems: [] });
  const context = { text: JSON.stringify(composition), selected: SEAL, selection: [SEAL], time: 0, inspect };
  const coverage = { shapes: shapesOf(composition, {}), reach };
  return JSON.parse(onEffectiveFields(command, kept, coverage)(context).text).elements;
}

unit("a field goes to its last kept variant, to the item, or where the user has chosen", () => {
  const tall = { if: "canvas.tall", x: 1 };
  const wide = { if: "canvas.landscape", x: 2 };
  const here = (fields) => ({ if: "ratio == '9:16'", ...fields });
  const plate = (fields) => ({ use: "plate", ...fields });
  const varied = plate({ variants: [tall, wide] });
  for (const [element, fields, reach, expected] of [
    [varied, { x: 5 }, "automatic", plate({ variants: [{ ...tall, x: 5 }, wide] })],
    [varied, { width: 5 }, "automatic", { ...varied, width: 5 }],
    [varied, { x: 5, name: "A" }, "shape", plate({ name: "A", variants: [tall, wide, here({ x: 5 })] })],
    [varied, { x: 5 }, "all", plate({ x: 5 })],
    [{ type: "shape", x: 1 }, { x: 5 }, "shape", { type: "shape", x: 1, variants: [here({ x: 5 })] }],
    [plate({ x: "{{ 1 if canvas.tall else 2 }}" }), { x: "{{ 5 if canvas.tall else 2 }}" }, "all", plate({ x: 5 })],
    // A reset drops one layer, and null removes what the definition has.
    [plate({ x: 3, variants: [here({ x: 5 })] }), { x: undefined }, "automatic", plate({ x: 3 })],
    [plate({ fill: "red" }), { fill: undefined }, "automatic", plate()],
    [plate(), { fill: undefined }, "automatic", plate({ fill: null })],
    [plate({ fill: null }), { fill: undefined }, "automatic", plate()],
    [plate({ x: 3 }), { x: undefined }, "shape", plate({ x: 3, variants: [here({ x: null })] })],
    [{ use: "heading" }, { text: "Tea" }, "shape", { use: "heading", values: { words: "Tea" } }],
  ])
    expect(written(element, typed(fields)(), { reach }), JSON.stringify([element, fields, reach])).toEqual([expected]);
});

unit("other commands see effective fields, and leave a use as short as it was", () => {
  const seal = DESIGN.elements[0];
  // The copy is moved off its original, from the position that the variant gives.
  expect(written(seal, duplicate)).toEqual([
    seal,
    { ...seal, z_index: expect.any(Number), variants: [{ if: "canvas.portrait", y: "25%" }] },
  ]);
  const edit = (change) => (context) => ({ text: change(context.text), selected: SEAL });
  const exit = { type: "fade", reversed: true };
  const withExit = edit((text) => withItem(text, [...steps(SEAL), "motion"], 1, JSON.stringify(exit)));
  expect(written({ use: "line" }, withExit)).toEqual([{ use: "line", motion: [{ use: "enter" }, exit] }]);
  const slower = edit((text) => withFields(text, [...steps(SEAL), "motion", 0], { duration: 2 }));
  expect(written({ use: "line" }, slower)).toEqual([{ use: "line", motion: [{ use: "enter", duration: 2 }] }]);
  const cleared = edit((text) => withFields(text, steps(SEAL), { fill: undefined }));
  expect(written({ use: "plate", fill: "red" }, cleared)).toEqual([{ use: "plate", fill: null }]);
  const named = (name) => ({ use: "line", text: `{{${name}}}`, variants: [{ if: name, text: `{{${name}}}!` }] });
  const renamed = edit((text) => withVariableRenamed(text, "dish", "meal"));
  expect(written(named("dish"), renamed)).toEqual([named("meal")]);

  // Children of its own would replace those of the definition.
  const added = written({ use: "dots" }, (context) => withPreset(context, { type: "shape" }));
  expect(added).toEqual([expect.objectContaining({ type: "shape" }), { use: "dots" }]);
  const filled = edit((text) => withFields(text, steps(SEAL), { elements: [] }));
  expect(() => written({ use: "dots" }, filled)).toThrow("has its own content");
});

unit("a width beside an aspect ratio gets no height", () => {
  expect(JSON.parse(withField('{"aspect_ratio": 2}', ["width"], 640))).toEqual({ aspect_ratio: 2, width: 640 });
});

unit("each copy of a repeat has its own variants, which stay known when its path changes", () => {
  const variants = [{ if: "loop.first", x: 1 }];
  const repeated = { type: "shape", repeat: { over: "range(2)", as: "step" }, variants };
  const spans = [[`${SEAL}.variants[0]`], undefined].map((variants) => ({ path: SEAL, start: 0, end: 1, variants }));
  const known = { composition: { elements: [repeated] }, layout: { elements: spans } };
  const keptOf = (elements, copyIndex) => keptIn({ elements }, known, { time: 0, copyIndex });
  expect(keptOf([repeated], 0)).toEqual({ [SEAL]: [`${SEAL}.variants[0]`] });
  expect(keptOf([repeated], 1)).toEqual({ [SEAL]: [] });
  expect(keptOf([{ type: "text" }, repeated], 0)).toEqual({ "elements[1]": ["elements[1].variants[0]"] });
});

unit("flattening keeps the text, and no formula leaves its definition", () => {
  const kept = { [SEAL]: [`${SEAL}.variants[0]`] };
  const rules = { reach: "shape", shapes: shapesOf(DESIGN, {}) };
  for (const text of [JSON.stringify(DESIGN), JSON.stringify(DESIGN, null, 2)]) {
    expect(JSON.parse(flattened(text, kept)).elements[0]).toMatchObject({ type: "shape", y: "20%" });
    expect(restored(flattened(text, kept), text, kept, rules)).toBe(text);
  }
  const late = { variables: { step: { type: "number" } }, type: "text", motion: [{ delay: "{{ step / 2 }}" }] };
  const text = JSON.stringify({ define: { late }, elements: [{ use: "late" }] });
  const longer = withItem(flattened(text, {}), [...steps(SEAL), "motion"], 1, "{}");
  expect(() => restored(longer, text, {}, { reach: "automatic" })).toThrow("computed in the component “late”");
});

test("a use is one element, and the other shapes show what an edit did", async ({ page, request }) => {
  const box = (path) => page.locator(`polygon[data-path="${path}"]`);
  const panel = page.getByRole("region", { name: "Properties" });
  const field = (label) => panel.getByLabel(label, { exact: true });
  const problems = page.getByRole("log");
  const small = { running: 0, most: 0 };
  await page.route("**/v1/preview", async (route) => {
    if (route.request().postDataJSON().preview_width !== 160) return route.continue();
    small.most = Math.max(small.most, ++small.running);
    const response = await route.fetch();
    small.running--;
    return route.fulfill({ response });
  });
  await page.goto(`/play#${encodeURIComponent(JSON.stringify(DESIGN))}`);
  await expect(problems).toHaveText("No problems.");
  await expect(page.locator(".shapes img")).toHaveCount(3);
  await expect(page.getByRole("treeitem").locator("span")).toHaveText(["sheet", "Menu", "Dish", "Seal", "dots"]);

  // A click on an element of a definition selects the use.
  await page.locator("polygon:not([data-path])").click();
  await expect(panel.getByRole("heading", { level: 2 })).toHaveText("dots");

  await dragBy(page, box(DISH), 30, 20);
  await dragBy(page, box(SEAL), 40, 30);
  await settled(page);
  expect(await changedShapes(request, DESIGN, await draft(page))).toEqual(["9:16"]);
  await expect(panel.locator(".property", { has: page.getByLabel("X", { exact: true }) })).toContainText("9:16");
  await expect(field("Width")).toHaveValue("50");
  await audit(page);
  await button(page, "Apply to all shapes").click();
  await expectDraft(page).not.toHaveProperty("elements.0.variants");
  expect(await changedShapes(request, DESIGN, await draft(page))).toEqual(RATIOS);

  await box(HEADING).dblclick();
  await page.getByLabel("Edit text").fill("Lunch");
  await page.keyboard.press("Escape");
  await expectDraft(page).toHaveProperty("elements.1.elements.0", { use: "heading", values: { words: "Lunch" } });

  // An error in one shape is not hidden by looking at another.
  await button(page, "Show 16:9").click();
  await button(page, "16:9 only").click();
  await field("Font size").fill("huge");
  await expect(field("Font size")).toHaveAttribute("aria-invalid", "true");
  await button(page, "Show 1:1").click();
  await expect(problems).toHaveText(/^In 16:9: “Lunch”/);
  await expect(button(page, "Show 16:9, 1 problem")).toBeVisible();
  await expect(field("Font size")).toHaveValue("20");
  await problems.getByRole("button").click();
  await button(panel, "Reset Font size").click();
  await expectDraft(page).not.toHaveProperty("elements.1.elements.0.variants");
  await expect(problems).toHaveText("No problems.");
  expect(small.most, "small previews at a time").toBe(1);
});
