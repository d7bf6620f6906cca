import { expect } from "@playwright/test";
import {
  MARKUP,
  audit,
  choose,
  corner,
  draft,
  draftText,
  dragBy,
  expectDraft,
  expectDraftText,
  pick,
  replace,
  settled,
  showTab,
  test,
  title,
} from "./fixtures";

const field = (page, name) => page.getByRole("region", { name: "Properties" }).getByLabel(name, { exact: true });
const button = (page, name) => page.getByRole("button", { name, exact: true });
const row = (page, name) => page.getByRole("treeitem", { name }).first();
const box = (page, path) => page.locator(`svg[data-current=true] [data-path="${path}"]`);

async function expectValid(page) {
  await expect(page.locator(".frame[data-stale=false] svg[data-current=true]")).toBeVisible();
}

test("fields come from the schema, keep the formatting, and undo", async ({ page }) => {
  await page.route("**/schemas/composition.json", async (route) => {
    const json = await (await route.fetch()).json();
    json.$defs.text.properties.novelty = { enum: ["old", "new"], "x-unsupported": ["old"] };
    await route.fulfill({ json });
  });
  const text = (fields) => `{"width": 320, "height": 180,   "font_family": "Poppins", "variables": {}, "elements": [
    {"type": "text", "text": "Hi", "visible": "{{ 1 < 2 }}",
       ${fields}}]}`;
  const original = text(`"font_size": "9vmin", "duration": 1.0`);
  await page.goto("/play");
  await replace(page, original);
  await row(page, "Hi").click();
  await expect(field(page, "Font family")).toHaveText("Poppins");
  await field(page, "Font size").press("ArrowUp");
  await expectDraftText(page).toBe(original.replace("9vmin", "10vmin"));
  await field(page, "Font size").clear();
  await page.keyboard.type("20.05");
  await expectDraftText(page).toBe(text(`"font_size": 20.05, "duration": 1.0`));
  await page.keyboard.press("Control+z");
  await expectDraftText(page).toBe(original);
  await expect(field(page, "Font size")).toHaveValue("9vmin");

  await field(page, "Pick Text color").fill("#ff0000");
  await field(page, "Text align").selectOption("left");
  await button(page, "Reset Font size").click();
  await expectDraftText(page).toBe(text(`"duration": 1.0, "text_color": "#ff0000", "text_align": "left"`));
  await expect(field(page, "Visible")).toBeChecked();
  await button(page, "Formula of Visible").click();
  await field(page, "Visible").clear();
  await page.keyboard.type("false");
  await button(page, "Formula of Visible").click();
  await field(page, "Opacity").fill("200");
  await expectDraft(page).toHaveProperty("elements.0.visible", false);
  await field(page, "Visible").check();
  await expect(field(page, "Opacity")).toHaveAccessibleDescription(/100/);
  await field(page, "Opacity").clear();

  await button(page, "More").click();
  await page.getByRole("button", { name: /Show all/ }).click();
  await expect(field(page, "Novelty").locator("option")).toHaveText(["", "New"]);
  await field(page, "Find a field").fill("motion");
  await expect(page.locator(".properties .caption")).toHaveText(["Motion", "Motion blur"]);
  await button(page, "Add Motion").click();
  await expectDraft(page).toMatchObject({ elements: [{ motion: [{ type: "fade" }], visible: true }] });

  for (const elements of [7, [null, 7, { type: {}, text: {} }], [{ type: "text", text: [], x: {}, name: MARKUP }]]) {
    await replace(page, { elements, groups: [null] });
    if (elements.length) await row(page).click();
    await page.keyboard.press("Control+d");
    await button(page, "Add text").click();
    await expect(row(page, "Your text")).toBeVisible();
  }
  await expect(row(page, MARKUP)).toBeVisible();
});

test("objects and lists are edited to any depth, also those of a new field", async ({ page }) => {
  await page.route("**/schemas/composition.json", async (route) => {
    const json = await (await route.fetch()).json();
    const items = { type: "object", required: ["tone"], properties: { tone: { enum: ["warm", "cold"] } } };
    json.properties.moods = { type: "array", items };
    await route.fulfill({ json });
  });
  const group = (name) => page.getByRole("group", { name, exact: true });
  await page.goto("/play");
  await replace(page, { duration: 2, elements: [{ type: "shape", shape: "rectangle", duration: 2 }] });
  await row(page, "shape").click();
  await button(page, "Advanced Fill").click();
  await group("Fill").getByRole("button", { name: "Add Stops" }).click();
  await group("Stops 3").getByLabel("Color", { exact: true }).fill("lime");
  await expectDraft(page).toHaveProperty("elements.0.fill.stops.2.color", "lime");
  await button(page, "Remove Stops 2").click();
  await group("Fill").getByLabel("Angle", { exact: true }).fill("north");
  await expect(group("Fill").getByLabel("Angle", { exact: true })).toHaveAttribute("aria-invalid", "true");
  await audit(page);
  await button(page, "Remove Fill").click();

  await button(page, "Canvas").click();
  await field(page, "Width").fill("400");
  await field(page, "Background color").fill("red");
  await field(page, "Output format").selectOption("gif");
  await button(page, "More").click();
  await page.getByRole("button", { name: /Show all/ }).click();
  await button(page, "Add Metadata").click();
  await field(page, "New key of Metadata").fill('a "b"');
  await button(page, "Add key").click();
  await field(page, 'A "b"').fill("c");
  await expectValid(page);
  await button(page, "Add Moods").click();
  await field(page, "Tone").selectOption("cold");
  await expectDraft(page).toEqual({
    duration: 2,
    elements: [{ type: "shape", shape: "rectangle", duration: 2 }],
    ...{ width: 400, height: 720, background_color: "red", output_format: "gif" },
    metadata: { 'a "b"': "c" },
    moods: [{ tone: "cold" }],
  });
});

test("blurs and targets are set in the panel, and a target follows a copy", async ({ page }) => {
  const group = (name) => page.getByRole("group", { name, exact: true });
  const shape = (id, x) => ({ type: "shape", id, shape: "ellipse", duration: 2, width: 30, height: 30, x });
  const elements = [{ ...shape("goal", 200), y: 50 }, shape("dot", 50)];
  await page.goto("/play");
  await replace(page, { width: 320, height: 180, elements: [{ type: "scene", id: "stage", zoom: 150, elements }] });
  await row(page, /^dot/).click();
  await field(page, "X").focus();
  await button(page, "Advanced X").click();
  await expect(group("X").getByLabel("Of", { exact: true })).toHaveValue("goal");
  await field(page, "Find a field").fill("blur");
  await field(page, "Filter blur").fill("4");
  await field(page, "Motion blur").check();
  const dot = { x: { of: "goal" }, filter_blur: 4, motion_blur: true };
  await expectDraft(page).toMatchObject({ elements: [{ elements: [{}, dot] }] });
  await expectValid(page);
  await dragBy(page, box(page, "elements[0].elements[1]"), 30, 30);
  await expectDraft(page).toHaveProperty("elements.0.elements.1.y");
  await expectDraft(page).toHaveProperty("elements.0.elements.1.x", dot.x);

  await row(page, /^stage/).click();
  await field(page, "Find a field").fill("focus");
  await field(page, "Focus").focus();
  await button(page, "Advanced Focus").click();
  await group("Focus").getByLabel("Of", { exact: true }).selectOption("dot");
  await button(page, "Duplicate").click();
  const copy = { focus: { of: "dot-2" }, elements: [{}, { x: { of: "goal-2" } }] };
  await expectDraft(page).toMatchObject({ elements: [{ focus: { of: "dot" } }, copy] });
  await expectValid(page);
});

test.describe(() => {
  test.use({ provoked: /status of 422/ });
  test("a background is removed with one switch, which a scene does not have", async ({ page }) => {
    const video = { type: "video", id: "talk", source_url: "https://example.invalid/talk.mp4", duration: 1 };
    await page.goto("/play");
    await replace(page, { width: 320, height: 180, elements: [{ type: "scene", id: "stage", elements: [video] }] });
    await row(page, /^talk/).click();
    await field(page, "Find a field").fill("cutout");
    await field(page, "Remove background").check();
    await expectDraft(page).toMatchObject({ elements: [{ elements: [{ remove_background: true }] }] });
    await expect(page.getByText("framelane models pull people").first()).toBeVisible();
    await row(page, /^stage/).click();
    await field(page, "Find a field").fill("background");
    await expect(field(page, "Background color").first()).toBeVisible();
    await expect(field(page, "Remove background")).toHaveCount(0);
  });
});

test("a value becomes a variable, and literal braces stay literal", async ({ page }) => {
  const { elements, ...canvas } = title({ text: "{{ braces" });
  await page.goto("/play");
  await replace(page, {
    ...canvas,
    elements: [...elements, { type: "shape", shape: "rectangle", fill: "red", duration: 1 }],
  });
  const original = await draftText(page);
  await row(page, "shape").click();
  await button(page, "Make variable from Fill").click();
  await field(page, "Variable name").fill("?");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toContainText("letters, digits and underscores");
  await audit(page);
  await field(page, "Variable name").fill("paint");
  await button(page, "Make variable").click();
  await expect(field(page, "Fill")).toHaveValue("red");
  await expectDraft(page).toHaveProperty("variables", { paint: { type: "color", default: "red" } });
  await page.getByLabel("Pick Fill").fill("#0000ff");
  await corner(page).toBe("0011");
  await expect(page.getByLabel("Paint", { exact: true })).toHaveValue("#0000ff");
  await button(page, "Undo").click();
  await corner(page).toBe("1001");
  await expectDraft(page).toHaveProperty("elements.1.fill", "{{paint}}");
  await button(page, "Undo").click();
  await expectDraftText(page).toBe(original);
});

test("elements are added, duplicated, reordered and deleted by mouse and keyboard", async ({ page, browserCopy }) => {
  const rows = page.getByRole("treeitem").locator("span");
  await page.goto("/play");
  await row(page, "hello").dragTo(row(page, "hint"));
  await expect(rows).toHaveText(["tagline", "hint", "hello"]);
  const original = await draftText(page);
  for (const name of ["Move up", "Duplicate", "Move down"]) await button(page, name).click();
  await expect(rows).toHaveText(["tagline", "hello-2", "hello", "hint"]);
  await button(page, "Delete").click();
  for (const key of ["Home", "Control+d", "Alt+ArrowDown", "ArrowDown", "Delete"])
    await page.getByRole("tree").press(key);
  await expect(rows).toHaveText(["tagline", "tagline-2", "hint"]);
  await expect(page.getByText("Deleted “hello”. Removed it from the transitions")).toBeVisible();
  await expectValid(page);
  for (let step = 0; step < 7; step++) await page.keyboard.press("Control+z");
  await expectDraftText(page).toBe(original);

  await replace(page, { width: 320, height: 180 });
  await choose(page, "Add shape", "Arrow");
  for (const type of ["scene", "scene", "box", "text"]) {
    await settled(page);
    await button(page, `Add ${type}`).press("Enter");
  }
  await pick(page, "Add image", browserCopy("../../docs/examples/media/photo-1.jpg"));
  // The playhead has moved to the second scene.
  await expect(box(page, "elements[2].elements[0].elements[2]")).toHaveAttribute("data-selected", "true");
  await expect(field(page, "Source")).toHaveText("photo-1.jpg");
  await pick(page, "Upload Source", browserCopy("../../docs/examples/media/logo.svg"));
  await expect(field(page, "Source")).toHaveText("logo.svg");
  await expectValid(page);
});

test("a drag in a layout moves a box by its only content, and leaves its siblings", async ({ page }) => {
  const shape = (id) => ({ type: "shape", shape: "rectangle", id, width: 40, height: 40 });
  const card = { type: "box", elements: [shape("only")] };
  const bars = { ...shape("bar"), repeat: { over: "[1, 2]", as: "column" } };
  function composition(elements) {
    const line = { type: "box", repeat: { over: "[1, 2]", as: "line" }, flex_direction: "row_reverse", elements };
    const root = { type: "box", width: "100%", height: "100%", flex_direction: "column", elements: [line] };
    return { variables: {}, width: 200, height: 100, duration: 1, elements: [root] };
  }
  const child = (path) => box(page, `elements[0].elements[0].${path}`).first();
  await page.goto("/play");
  await replace(page, composition([card, bars, shape("last")]));
  const others = await child("elements[1]").getAttribute("points");
  const before = await child("elements[0]").boundingBox();
  await page.keyboard.down("Alt");
  await dragBy(page, child("elements[0].elements[0]"), -before.width / 2, before.width / 4);
  await expectDraft(page).toEqual(
    composition([{ ...card, margin: "10vmin 20vmin -10vmin -20vmin" }, bars, shape("last")]),
  );
  expect((await child("elements[0]").boundingBox()).x).toBeCloseTo(before.x - before.width / 2, 0);
  await expect(child("elements[1]")).toHaveAttribute("points", others);
});

test("on a phone, the ad's headline is reordered and edited with the preview in view", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 800 });
  await page.goto("/play");
  await choose(page, "Examples", "Product ad");
  await expectDraft(page).toHaveProperty("variables");
  await showTab(page, "Elements");
  await row(page, "Product heading · unless").click();
  const expected = await draft(page);
  const offer = expected.elements[2].elements[0].elements.find(({ name }) => name === "Offer");
  offer.elements.find(({ name }) => name === "Heading").elements.reverse();
  await row(page, "Product heading · unless").dragTo(row(page, "Part"), { targetPosition: { x: 150, y: 3 } });
  await expectDraft(page).toEqual(expected);
  for (const [tab, name] of [
    ["Properties", "Opacity"],
    ["Variables", "Price"],
    ["Properties", "Text"],
  ]) {
    const input = page.getByLabel(name, { exact: true });
    await showTab(page, tab);
    await input.fill("50");
    await expectValid(page);
    await expect(page.getByAltText("Preview")).toBeInViewport({ ratio: 1 });
    await expect(input).toBeInViewport();
    const gap = async () => (await input.boundingBox()).y - (await page.locator(".frame").boundingBox()).height;
    await expect.poll(gap).toBeGreaterThan(0);
  }
  await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
  await audit(page);
});

test("words are styled, a typed placeholder is declared and renamed, and a gradient is picked", async ({ page }) => {
  await page.goto("/play");
  await choose(page, "New", "1:1 Square");
  await field(page, "Background color").fill("black");
  await field(page, "Pick start of Background gradient").fill("#0000ff");
  await button(page, "Add text").click();
  await page.keyboard.type("Go, go now");
  for (const key of ["Control+ArrowLeft", "Control+Shift+ArrowLeft", "Control+b"]) await page.keyboard.press(key);
  await page.getByLabel("Pick Word color").fill("#ffd400");
  await expectDraft(page).toHaveProperty("elements.0.words", [
    { word: "Go" },
    { word: "go", style: { bold: true, color: "#ffd400" } },
  ]);
  await corner(page).toBe("0011");
  await page.getByLabel("Edit text").fill("Hi {{First name}}!");
  await page.keyboard.press("Escape");
  await showTab(page, "Variables");
  await page.getByLabel("First name", { exact: true }).fill("Ana");
  await button(page, "Edit variable").click();
  await page.keyboard.type("Guest\n");
  await expect(page.getByLabel("Guest", { exact: true })).toHaveValue("Ana");
  await expectDraft(page).toMatchObject({ elements: [{ text: "Hi {{guest}}!", text_fit: "shrink" }] });
  await settled(page);
  await expect(page.getByRole("log")).toHaveText("No problems.");
});
