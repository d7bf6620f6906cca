import { expect } from "@playwright/test";
import {
  MARKUP,
  audit,
  choose,
  corner,
  draft,
  draftText,
  editor,
  expectDraft,
  expectDraftText,
  replace,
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
  await expect(field(page, "font_family")).toHaveAttribute("placeholder", "Poppins");
  await field(page, "font_size").press("ArrowUp");
  await expectDraftText(page).toBe(original.replace("9vmin", "10vmin"));
  await field(page, "font_size").clear();
  await page.keyboard.type("20.05");
  await expectDraftText(page).toBe(text(`"font_size": 20.05, "duration": 1.0`));
  await page.keyboard.press("Control+z");
  await expectDraftText(page).toBe(original);
  await expect(field(page, "font_size")).toHaveValue("9vmin");

  await field(page, "Pick text_color").fill("#ff0000");
  await field(page, "text_align").selectOption("left");
  await button(page, "Reset font_size").click();
  await expectDraftText(page).toBe(text(`"duration": 1.0, "text_color": "#ff0000", "text_align": "left"`));
  await field(page, "visible").clear();
  await page.keyboard.type("false");
  await field(page, "opacity").fill("200");
  await expectDraft(page).toHaveProperty("elements.0.visible", false);
  await field(page, "visible").check();
  await expect(field(page, "opacity")).toHaveAccessibleDescription(/100/);
  await field(page, "opacity").clear();

  await page.getByRole("button", { name: /Show all/ }).click();
  await expect(field(page, "novelty").locator("option")).toHaveText(["", "new"]);
  await field(page, "Find a field").fill("motion");
  await expect(page.locator(".property label")).toHaveText(["motion"]);
  await button(page, "Edit motion in JSON").click();
  await expect(editor(page)).toBeFocused();
  await page.keyboard.insertText("[]");
  await expectDraft(page).toMatchObject({ elements: [{ motion: [], visible: true }] });

  for (const elements of [7, [null, 7, { type: {}, text: {} }], [{ type: "text", text: [], x: {}, name: MARKUP }]]) {
    await replace(page, { elements, groups: [null] });
    if (elements.length) await row(page).click();
    await page.keyboard.press("Control+d");
    await button(page, "Add text").click();
    await expect(row(page, "Your text")).toBeVisible();
  }
  await expect(row(page, MARKUP)).toBeVisible();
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
  await button(page, "Make variable from fill").click();
  await field(page, "Variable name").fill("my paint");
  await page.keyboard.press("Enter");
  await expect(page.getByRole("alert")).toContainText("letters, digits and underscores");
  await audit(page);
  await field(page, "Variable name").fill("paint");
  await button(page, "Make variable").click();
  await expect(field(page, "fill")).toHaveValue("{{paint}}");
  await expectDraft(page).toHaveProperty("variables", { paint: { type: "color", default: "red" } });
  await page.getByLabel("Pick paint").fill("#0000ff");
  await corner(page).toBe("0011");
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
  await expect(rows).toHaveText(["tagline", "hello", "hint", "hello-2"]);
  await button(page, "Delete").click();
  for (const key of ["Home", "Control+d", "Alt+ArrowDown", "ArrowUp", "Delete"])
    await page.getByRole("tree").press(key);
  await expect(rows).toHaveText(["tagline", "tagline-2", "hint"]);
  await expect(page.getByText("Deleted “hello”. Removed it from the transitions")).toBeVisible();
  await expectValid(page);
  for (let step = 0; step < 7; step++) await page.keyboard.press("Control+z");
  await expectDraftText(page).toBe(original);

  await replace(page, { width: 320, height: 180 });
  for (const type of ["shape", "scene", "scene", "box", "text", "image"])
    await button(page, `Add ${type}`).press("Enter");
  // The playhead has moved to the second scene.
  await expect(box(page, "elements[2].elements[0].elements[2]")).toHaveAttribute("data-selected", "true");
  const sample = await field(page, "source_url").inputValue();
  const [chooser] = await Promise.all([page.waitForEvent("filechooser"), button(page, "Upload source_url").click()]);
  await chooser.setFiles(browserCopy("../../docs/examples/media/logo.svg"));
  await expect(field(page, "source_url")).not.toHaveValue(sample);
  await expectValid(page);
});

test("a drag reorders within its copy of a box that fills the canvas", async ({ page }) => {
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
  await child("elements[0].elements[0]").dragTo(child("elements[1]"));
  await expectDraft(page).toEqual(composition([bars, card, shape("last")]));
});

test("on a phone, the ad's headline is reordered and edited with the preview in view", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 800 });
  await page.goto("/play");
  await choose(page, "Examples", "Product ad");
  await row(page, "{{product}}").click();
  const expected = await draft(page);
  const column = expected.elements[0].elements[0].elements;
  column.push(...column.splice(1, 1));
  const child = (index) => box(page, `elements[0].elements[0].elements[${index}]`);
  await child(1).dragTo(child(column.length - 1));
  await expectDraft(page).toEqual(expected);
  for (const input of [field(page, "opacity"), page.getByLabel("price", { exact: true }), field(page, "text")]) {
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
