/** Components in the editor: making, detaching, copying and deleting them, and their parameters. The server judges the frames. */
import { expect, test as unit } from "@playwright/test";
import { detach, makeComponent } from "../play/commands/components";
import { onEffectiveFields } from "../play/commands/effective";
import { withFontFor } from "../play/commands/fonts";
import { withPairs } from "../play/commands/morph";
import { addParameter, changeParameter, detachParameter } from "../play/commands/parameters";
import { paste } from "../play/commands/paste";
import { withVariableRenamed } from "../play/commands/renaming";
import { duplicate, remove } from "../play/commands/sequence";
import { flattened } from "../play/document/flat";
import { joined } from "../play/document/layout";
import { audit, button, draft, dragBy, expectDraft, post, replace, settled, test } from "./fixtures";

const TIMES = [0.3, 0.7, 1.5];
const shape = (fields) => ({ type: "shape", shape: "rectangle", duration: "end", width: 20, height: 20, ...fields });
const text = (text, fields) => ({ type: "text", text, duration: "end", ...fields });
const DESIGN = {
  variables: {
    ratio: { type: "enum", options: ["1:1", "16:9"], default: "16:9" },
    name: { type: "text", default: "Menu" },
    dishes: {
      type: "list",
      fields: { name: { type: "text" }, tint: { type: "color" }, left: { type: "number", default: null } },
      default: [
        { name: "Soup", tint: "red", left: 0 },
        { name: "It's fish", tint: "blue" },
      ],
    },
  },
  let: { loud: "name|upper" },
  aspect_ratio: "{{ratio}}",
  height: 180,
  frame_rate: 10,
  duration: 2,
  font_size: 14,
  text_color: "white",
  elements: [
    text("{{loud}}", {
      id: "title",
      x: "20%",
      y: "10%",
      time: 0.2,
      motion: [{ type: "fade", time: 0.2, duration: 1 }],
    }),
    shape({ id: "rule", fill: "gold", x: "25%", y: "12%", width: "30%", time: 0.5, z_index: 1 }),
    shape({ id: "pin", fill: "lime", x: { of: "dot.2" }, y: "90%", time: { with: "dot" } }),
    {
      type: "box",
      id: "row",
      repeat: { over: "dishes", as: "dish" },
      let: { rank: "loop.index", label: "rank ~ '. ' ~ dish.name ~ loud" },
      y: "{{ 20 + 20 * loop.index }}%",
      gap: 4,
      variants: [
        { if: "canvas.landscape", gap: 30, x: "60%" },
        { if: "loop.first", background_color: "gray" },
      ],
      elements: [
        text("{{label}}", { id: "words", time: { with: "rule" } }),
        shape({ id: "dot", fill: "{{dish.tint}}", time: { with: "words", offset: 0.1 } }),
        text("{{ dish.left }}/{{ step }}", { if: "dish.left", repeat: { over: "range(2)", as: "step" } }),
      ],
    },
  ],
};

function preview(request, composition, fields) {
  const options = { data: { ...composition, ...fields }, headers: { accept: "application/json" } };
  return request.post("/v1/preview", options).then((response) => response.json());
}

/** The frames of both shapes, and the warnings. */
async function framesOf(request, composition) {
  const shapes = composition.variables?.ratio ? [{ ratio: "1:1" }, { ratio: "16:9" }] : [undefined];
  const previews = await Promise.all(shapes.map((values) => preview(request, composition, { values, at: TIMES })));
  return previews.map(({ frame_digests, warnings, error }) => {
    expect(error).toBeUndefined();
    return [frame_digests, warnings.map(({ code }) => code)];
  });
}

/** Runs a command with the layout of `composition`, which is all that these need. */
async function applied(request, command, composition, ...selection) {
  const { layout } = await preview(request, composition, { at: 1, layout: true });
  const inspect = () => ({ layout: joined(layout, composition, {}, 1), isValid: true, problems: [] });
  const context = { text: JSON.stringify(composition), selection, selected: selection.at(-1) ?? "", time: 1, inspect };
  return JSON.parse(command(context).text);
}

const asInEditor = (command) => onEffectiveFields(command, {}, { reach: "automatic" });

test("a component, and a detached use, render the same frames", async ({ request }) => {
  const frames = await framesOf(request, DESIGN);
  expect(new Set(frames.flatMap(([digests]) => digests)).size).toBe(2 * TIMES.length);
  for (const selection of [["elements[3]"], ["elements[3].elements[2]"], ["elements[0]", "elements[1]"]]) {
    const made = await applied(request, makeComponent("My part"), DESIGN, ...selection);
    expect(Object.keys(made.define)).toEqual(["my_part"]);
    expect(await framesOf(request, made), selection.join()).toEqual(frames);
    const detached = await applied(request, detach, made, selection[0]);
    expect(detached.define).toEqual({});
    expect(await framesOf(request, detached), `detached ${selection.join()}`).toEqual(frames);
  }
  const literal = { width: 320, height: 180, duration: 2, elements: [text("{{ a }}", { font_family: "monospace" })] };
  const made = await applied(request, makeComponent("code"), literal, "elements[0]");
  expect((await preview(request, made)).frame_digests[0]).toBe((await preview(request, literal)).frame_digests[0]);
});

test("a selection whose video would change is rejected", async ({ request }) => {
  const design = {
    width: 320,
    height: 180,
    duration: 2,
    elements: [
      ...["a", "between", "c"].map((id) => shape({ id })),
      shape({ id: "follower", x: { of: "a" }, y: 10 }),
      { type: "box", y: 160, elements: ["x", "y", "z"].map((id) => shape({ id })) },
    ],
  };
  for (const [selection, message] of [
    [["elements[0]", "elements[2]"], "“between” is stacked between"],
    [["elements[2]", "elements[3]"], "“follower” follows"],
    [["elements[4].elements[0]", "elements[4].elements[1]"], "Group them first"],
    [["elements[0]", "elements[4].elements[1]"], "same box or scene"],
  ])
    await expect(applied(request, makeComponent("part"), design, ...selection)).rejects.toThrow(message);
  await expect(applied(request, makeComponent("?"), design, "elements[0]")).rejects.toThrow("letters and digits");
});

const CARDS = {
  variables: { name: { type: "text", default: "Ana" }, tint: { type: "color", default: "teal" } },
  let: { ink: "tint|contrast_color" },
  width: 320,
  height: 180,
  frame_rate: 10,
  define: {
    rise: { type: "slide_up", duration: 1 },
    card: {
      variables: { name: { type: "text", default: "Bo" } },
      type: "box",
      background_color: "{{tint}}",
      elements: [text("{{ name|upper }}", { id: "who", text_color: "{{ink}}", motion: [{ use: "rise" }] })],
    },
    marker: shape({ fill: "red", x: { of: "first/who" }, y: 20 }),
  },
  elements: [
    {
      type: "scene",
      duration: 2,
      elements: [{ use: "card", id: "first", x: 80, values: { name: "{{name}}" } }, { use: "marker" }],
    },
  ],
};
const CARD = "elements[0].elements[0]";

test("uses are duplicated, pasted into other designs and deleted with their definitions", async ({ request }) => {
  const [[original]] = await framesOf(request, CARDS);
  const twice = await applied(request, asInEditor(duplicate), CARDS, "elements[0]");
  expect(Object.keys(twice.define)).toEqual(["rise", "card", "marker", "marker-2"]);
  // The second marker follows the second card, wherever the first is.
  twice.elements[0].elements[0].x = 200;
  expect((await preview(request, twice, { at: TIMES.map((time) => time + 2) })).frame_digests).toEqual(original);

  const { layout } = await preview(request, CARDS, { layout: true });
  const copied = {
    text: flattened(JSON.stringify(CARDS), {}),
    selection: ["elements[0]"],
    layout,
    hasOriginals: false,
  };
  const plain = {
    width: 320,
    height: 180,
    frame_rate: 10,
    elements: [{ type: "scene", duration: 2, elements: [shape()] }],
  };
  for (const target of [plain, { ...plain, define: { rise: { type: "fade" }, card: shape() } }]) {
    const pasted = await applied(request, asInEditor(paste(copied)), target, "elements[0]");
    expect(pasted.define).toMatchObject(target.define ?? {});
    expect((await preview(request, pasted, { at: TIMES.map((time) => time + 2) })).frame_digests).toEqual(original);
  }

  const fewer = await applied(request, asInEditor(remove), CARDS, CARD);
  expect(fewer.define).toEqual({ marker: shape({ fill: "red", y: 20 }) });
  expect((await post(request, "/v1/preview", { ...fewer, dry_run: true })).valid).toBe(true);
});

test("a renamed variable, and an added, renamed or detached parameter, change no frame", async ({ request }) => {
  const frames = await framesOf(request, CARDS);
  let design = JSON.parse(
    withVariableRenamed(withVariableRenamed(JSON.stringify(CARDS), "name", "host"), "tint", "brand"),
  );
  expect(await framesOf(request, design)).toEqual(frames);
  const colour = { field: "background_color", variable: { type: "color" } };
  for (const command of [
    addParameter(["define", "card"], "paper", colour),
    changeParameter("card", "name", "speaker", {}),
    detachParameter(["elements", 0, "elements", 0], "speaker"),
    detachParameter(["elements", 0, "elements", 0], "paper"),
  ]) {
    design = await applied(request, command, design, CARD);
    expect(await framesOf(request, design)).toEqual(frames);
  }
  expect(design.elements[0].elements[0]).toEqual({ use: "card", id: "first", x: 80 });
  await expect(applied(request, addParameter(["define", "card"], "ink", colour), CARDS, CARD)).rejects.toThrow(
    "is taken",
  );
});

unit("a font file reaches the texts of definitions and variants that read its variable", () => {
  const font_family = "{{font}}";
  const define = {
    card: { type: "box", elements: [text("A", { font_family })] },
    passed: { variables: { face: { type: "text" } }, ...text("B", { font_family: "{{face}}" }) },
    hiding: { variables: { font: { type: "text", default: "Inter" } }, ...text("C", { font_family }) },
  };
  const varied = text("D", { variants: [{ if: "canvas.square", font_family }] });
  const elements = [{ use: "card" }, { use: "passed", values: { face: font_family } }, { use: "hiding" }, varied];
  const after = JSON.parse(withFontFor(JSON.stringify({ define, elements }), "font", "file"));
  const places = [
    after.define.card.elements[0],
    after.define.passed,
    after.define.hiding,
    after.elements[3].variants[0],
  ];
  expect(places.map(({ font_url }) => font_url)).toEqual(["file", "file", undefined, "file"]);
});

unit("a morph pairs what two scenes share, apart from masks and existing pairs", () => {
  const scene = (...elements) => ({ type: "scene", elements });
  const masked = [shape({ id: "hole" }), text("Cut", { mask: "hole" })];
  const design = {
    elements: [
      scene(text("A"), text("B", { morph_name: "b" }), text("C", { morph_name: "x" }), ...masked),
      scene(text("B"), text("New", { morph_name: "x" }), text("C"), text("A", { x: 5 }), ...masked),
    ],
  };
  const { elements } = JSON.parse(withPairs(JSON.stringify(design), "elements[0]", "elements[1]"));
  const names = elements.map((scene) => scene.elements.map(({ morph_name = "" }) => morph_name).join());
  expect(names).toEqual(["a,b,x,,", "b,x,,a,,"]);
});

test("the parts of a scaled component morph as those of a group do", async ({ request }) => {
  const part = shape({ fill: "red", x: 10, position: "absolute" });
  const group = { type: "box", width: 60, height: 40, elements: [part] };
  const define = { inner: group, outer: { ...group, elements: [{ use: "inner" }] } };
  const scene = (...elements) => ({ type: "scene", duration: 0.7, elements });
  function design(item) {
    const elements = [scene({ ...item, name: "Gone", y: 20 }, item), scene({ ...item, x: 250, scale: 200 })];
    const written = { width: 320, height: 180, define, transitions: [{ type: "morph", duration: 0.4 }], elements };
    return JSON.parse(withPairs(JSON.stringify(written), "elements[0]", "elements[1]"));
  }
  const frames = await framesOf(request, design({ ...group, elements: [group] }));
  const paired = design({ use: "outer" });
  expect(await framesOf(request, paired)).toEqual(frames);
  for (const path of ["elements[0].elements[0]", "elements[1].elements[0]"])
    expect(await framesOf(request, await applied(request, detach, paired, path)), path).toEqual(frames);
});

test("a dropped design asks for the files that its uses and definitions name", async ({ page }) => {
  const variables = { photo: { type: "url", default: "default.jpg" } };
  const define = { tile: { variables, type: "image", source_url: "{{photo}}", duration: 1 } };
  const buffer = Buffer.from(JSON.stringify({ define, elements: [{ use: "tile", values: { photo: "own.jpg" } }] }));
  await page.goto("/play");
  await page.locator("[type=file]").setInputFiles({ name: "design.json", mimeType: "application/json", buffer });
  await expect(page.getByText("this composition names: default.jpg and own.jpg.")).toBeVisible();
});

const row = (page, name) => page.getByRole("treeitem", { name });
const field = (scope, name) => scope.getByLabel(name, { exact: true });

test("a selection becomes a component, which gets a parameter and a second use", async ({ page, request }) => {
  const elements = [text("Ana", { y: "70%" }), shape({ name: "Bar", fill: "teal", y: "70%", width: "40%" })];
  const design = { width: 320, height: 180, duration: 2, font_size: 16, elements };
  const dialog = page.getByRole("dialog");
  const section = page.getByRole("region", { name: "Component" });
  const texts = async () => {
    const { expanded } = await post(request, "/v1/preview", { ...(await draft(page)), dry_run: true });
    return expanded.elements.map(({ elements }) => `${elements[0].text} ${elements[1].fill}`);
  };
  await page.goto("/play");
  await replace(page, design);
  await settled(page);
  await row(page, "Ana").click();
  await row(page, "Bar").click({ modifiers: ["Control"] });
  await button(page, "Make component").click();
  await field(dialog, "Component name").fill("Lower third");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("treeitem")).toHaveText(["Lower thirdcomponent"]);
  expect(await framesOf(request, await draft(page))).toEqual(await framesOf(request, design));

  await field(section, "Add a parameter").selectOption("Ana: Text");
  await field(dialog, "Parameter name").fill("Speaker");
  await audit(page);
  await page.keyboard.press("Enter");
  await button(page, "Duplicate").click();
  await field(section, "Speaker").fill("Bo");
  await button(section, "Edit all uses").click();
  await field(section, "Part").selectOption("Bar");
  await field(section, "Fill").fill("red");
  await expect.poll(texts).toEqual(["Ana red", "Bo red"]);
  await audit(page);

  await settled(page);
  const before = (await draft(page)).elements[1];
  await dragBy(page, page.locator("polygon[data-selected=true]"), 0, -100);
  await expectDraft(page).not.toHaveProperty("elements.1.y", before.y);
  await expectDraft(page).toHaveProperty("elements.1.values", before.values);

  await button(section, "Edit parameter Speaker").click();
  await button(dialog, "Detach parameter").click();
  await expect.poll(texts).toEqual(["Bo red", "Bo red"]);
  await button(section, "Detach").click();
  await expect(page.getByRole("treeitem")).toHaveCount(4);
});

test("a duplicated scene morphs to what is moved in it", async ({ page, request }) => {
  const dot = shape({ name: "Dot", fill: "red", x: 60, motion: [{ type: "fade", duration: 0.3 }] });
  await page.goto("/play");
  await replace(page, {
    width: 320,
    height: 180,
    elements: [{ type: "scene", name: "Page", duration: 2, elements: [dot] }],
  });
  await row(page, "Page").click();
  await button(page, "Duplicate").click();
  await settled(page);
  await page.getByLabel(/^Add a transition/).click();
  await button(page.getByRole("dialog"), "Morph").click();
  await button(page, "Keep them in view").click();
  await settled(page);
  await dragBy(page, page.locator("polygon[data-path='elements[1].elements[0]']"), 150, 0);
  await expectDraft(page).not.toHaveProperty("elements.1.elements.0.x", 60);
  const design = await draft(page);
  const [first, second] = design.elements.map(({ elements: [dot] }) => dot);
  expect([first.motion?.length, second.motion]).toEqual([1, undefined]);
  const columns = await page.evaluate(
    async (body) => {
      const response = await fetch("/v1/preview", {
        method: "POST",
        body,
        headers: { "content-type": "application/json", accept: "image/png" },
      });
      const context = new OffscreenCanvas(320, 180).getContext("2d");
      context.drawImage(await createImageBitmap(await response.blob()), 0, 0);
      const { data } = context.getImageData(0, 90, 320, 1);
      return [...Array(320).keys()].filter((x) => data[4 * x] > 200);
    },
    JSON.stringify({ ...design, at: 2 }),
  );
  // At the cut, there is one opaque dot, and it is about halfway.
  expect(columns.length).toBeGreaterThan(17);
  expect((columns[10] - 60) / (second.x - 60)).toBeCloseTo(0.5, 1);
  expect((await preview(request, design, { at: 2 })).warnings).toEqual([]);
});
