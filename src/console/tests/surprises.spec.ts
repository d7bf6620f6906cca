/** An edit changes what the user meant, and looking changes nothing. */
import { writeFileSync } from "node:fs";
import { expect } from "@playwright/test";
import { nudge, place } from "../play/commands/align";
import { onEffectiveFields } from "../play/commands/effective";
import { rotate } from "../play/commands/gestures";
import { estimate } from "../play/document/estimate";
import { placementsOf } from "../play/document/placement";
import { shapesOf } from "../play/document/shapes";
import { audit, button, dragBy, dropOn, expectDraft, post, saveAs, settled, test } from "./fixtures";

const PATH = "elements[0]";
const RATIO = { type: "enum", options: ["16:9", "1:1"], default: "16:9" };
const design = (element) => ({ width: 640, height: 360, duration: 2, elements: [{ duration: 2, ...element }] });
const track = (...values) => values.map((value, index) => ({ time: 2 * index, value }));

async function placed(request, composition) {
  const { layout } = await post(request, "/v1/preview", { ...composition, at: 1, layout: true });
  return placementsOf(composition, { ...layout, time: 1 })[0];
}

function applied(command, composition, scope = {}) {
  const edit = command({ text: JSON.stringify(composition), selected: PATH, selection: [PATH], time: 1, ...scope });
  return { ...edit, composition: JSON.parse(edit.text) };
}

function expectNear(actual, expected) {
  expect(Math.max(...expected.map((value, index) => Math.abs(value - actual[index])))).toBeLessThan(2);
}

test("a gesture between keyframes keeps the animation's shape, and offers a keyframe", async ({ request }) => {
  const keyframes = { scale: track(80, 120), x: track("20%", "40%") };
  const before = design({ type: "shape", shape: "ellipse", width: 50, height: 50, keyframes });
  const command = place(await placed(request, before), { scale: 50, x: "35%" });
  const whole = applied(command, before);
  expect(whole.composition.elements[0].keyframes).toEqual({ scale: track(40, 60), x: track("25%", "45%") });
  for (const one of [applied(whole.offers[0].command, before), applied(command, before, { isKeyframing: true })]) {
    expect(one.composition.elements[0].keyframes.scale.map(({ value }) => value)).toEqual([80, 50, 120]);
    expect(one.note).toBe("Added a keyframe at the playhead.");
  }
});

test("what fits its words keeps its margin at an edge, and turns about its centre", async ({ request }) => {
  const words = { type: "text", text: "Ada", font_size: 30 };
  for (const element of [
    {
      type: "box",
      padding: 10,
      background_color: "red",
      elements: [words],
      motion: [{ type: "zoom_in", duration: 0.5 }],
    },
    { ...words, max_width: "88vw", background: true, x_padding: 10, y_padding: 5 },
    { ...words, max_width: "88vw" },
  ]) {
    const before = design(element);
    const start = await placed(request, before);
    const { composition, text } = applied(nudge([start], [PATH], [-260, 130]), before);
    const moved = await placed(request, composition);
    const target = start.box.corners.map((value, index) => value + (index % 2 ? 130 : -260));
    expectNear(moved.box.corners, target);
    const known = { composition: before, layout: start.layout };
    expectNear(estimate(composition, known, 1, () => 2).boxes[0].corners, target);
    const longer = await placed(request, JSON.parse(text.replace("Ada", "Ada King Lovelace")));
    expectNear(longer.box.corners, target.slice(0, 1));

    const { fields } = rotate(moved, [0, 0], [300, 0], { others: [], distance: 0 });
    const turned = await placed(request, applied(place(moved, fields), composition).composition);
    expectNear(turned.quad.centre, moved.quad.centre);
  }
});

test("a move during a motion that scales the element leaves it where it was dropped", async ({ request }) => {
  const box = { type: "box", padding: 10, background_color: "red", elements: [{ type: "text", text: "Ada Lovelace" }] };
  const before = design({ ...box, motion: [{ type: "zoom_in", duration: 2, easing: "linear" }] });
  const { composition } = applied(nudge([await placed(request, before)], [PATH], [-230, 0]), before);
  const atRest = await placed(request, design({ ...composition.elements[0], motion: undefined }));
  expectNear(atRest.quad.centre, [90, 180]);
});

test("a position for all shapes takes its anchor along", async ({ request }) => {
  const own = { x: "5%", x_anchor: "0%" };
  const shape = { type: "shape", shape: "ellipse", width: 50, height: 50 };
  const condition = "ratio == '16:9'";
  const before = {
    variables: { ratio: RATIO },
    aspect_ratio: "{{ratio}}",
    elements: [{ ...shape, variants: [{ if: condition, ...own }] }],
  };
  const command = place(await placed(request, design({ ...shape, ...own })), { x: "6%" });
  const coverage = { shapes: shapesOf(before, {}), reach: "all" };
  const { composition } = applied(onEffectiveFields(command, { [PATH]: [`${PATH}.variants[0]`] }, coverage), before);
  expect(composition.elements).toEqual([{ ...shape, x: "6%", x_anchor: "0%" }]);
});

test("the page names missing files, elements and changes, and a look at a shape is no edit", async ({ page }, info) => {
  const scene = { type: "scene", duration: 3 };
  const dot = { type: "shape", shape: "ellipse", name: "Dot", fill: "red", width: 40, height: 40, duration: 3 };
  const composition = {
    variables: { ratio: RATIO, was: { type: "number", default: 0, example: 32 } },
    aspect_ratio: "{{ratio}}",
    height: 240,
    define: {
      name_card: { variables: { who: { type: "text" } }, type: "box", elements: [{ type: "text", text: "{{who}}" }] },
    },
    elements: [
      { ...dot, y: "20%", keyframes: { x: track("20%", "40%") } },
      { use: "name_card", values: { who: "Ada" }, duration: 3 },
      { type: "text", text: "{{ was + 1 }} off", y: "80%", duration: 3 },
      scene,
      scene,
    ],
  };
  const file = info.outputPath("design.json");
  writeFileSync(file, JSON.stringify(design({ type: "image", source_url: "media/cans.webp" })));
  await page.goto("/play");
  await dropOn(page.locator(".frame"), file);
  await expect(page.locator(".frame")).toContainText("This design needs media/cans.webp.");
  await expect(page.getByRole("log")).toContainText("needs the file media/cans.webp; drop it on this page");
  await audit(page);

  writeFileSync(file, JSON.stringify(composition));
  await dropOn(page.locator(".frame"), file);
  const row = (name) => page.getByRole("treeitem").filter({ hasText: name });
  await expect(row("33 off")).toBeVisible();
  await button(page, "Show 1:1").click();
  await saveAs(page, "Ad");
  await expect(page.getByText("Saved version 1.", { exact: true })).toBeVisible();
  await page.reload();
  await expect(button(page, "Show 16:9")).toHaveAttribute("aria-pressed", "true");
  await button(page, "Show 1:1").click();
  await expect(page.getByLabel("Ratio", { exact: true })).toHaveValue("1:1");
  await expect(page.locator(".title")).toHaveText("AdVersion 1");

  await settled(page);
  await dragBy(page, page.locator(`polygon[data-path="${PATH}"]`), 60, 0);
  await expectDraft(page).toHaveProperty("elements.0.variants.0.keyframes.x.length", 2);
  await button(page, "Set a keyframe instead").click();
  await expectDraft(page).toHaveProperty("elements.0.variants.0.keyframes.x.length", 3);
  await expect(button(page, "Apply to all shapes")).toBeVisible();
  await row("Name card: Ada").click();
  await expect(button(page, "Apply to all shapes")).toBeHidden();
  await page.getByLabel("Who", { exact: true }).fill("Grace");
  await expect(row("Name card: Grace")).toBeVisible();
  await button(page, "Transition").click();
  await expect(page.locator(".choices button").first()).toHaveText("Morph");
});
