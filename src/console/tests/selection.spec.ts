/** The property panel with several elements, and with fields that name another element. */
import { expect, test as unit } from "@playwright/test";
import { itemRowsOf } from "../play/document/selection";
import { audit, button, draft, expectDraft, post, replace, seek, settled, test } from "./fixtures";

const CANVAS = { width: 320, height: 180, frame_rate: 10, duration: 2 };
const shape = (name, fields) => ({
  type: "shape",
  name,
  shape: "ellipse",
  duration: 2,
  width: 30,
  height: 30,
  ...fields,
});
const row = (page, name) => page.getByRole("treeitem", { name });
const field = (scope, name) => scope.getByLabel(name, { exact: true });
const group = (scope, name) => scope.getByRole("group", { name, exact: true });

unit("the items of several lists correspond by equality, then by kind, and otherwise by index", () => {
  const fade = { type: "fade" };
  for (const [lists, expected] of [
    [
      [[{ ...fade, duration: 2 }, fade], [fade]],
      ["a0", "a1 b0"],
    ],
    [
      [
        [fade, { type: "spin" }],
        [
          { type: "spin", duration: 1 },
          { ...fade, reversed: true },
        ],
      ],
      ["a0", "a1 b0", "b1"],
    ],
    [
      [
        [0, 1],
        [1, 0, 2],
      ],
      ["a0 b0", "a1 b1", "b2"],
    ],
  ]) {
    const rows = itemRowsOf(lists.map((value, index) => ({ path: "ab"[index], location: [], value })));
    expect(rows.map((row) => row.map(({ path, location }) => path + location).join(" "))).toEqual(expected);
  }
});

test("an edit of a selection keeps each element's own items, and shows what differs", async ({ page }) => {
  const box = (name, fields) => ({ type: "box", name, elements: [shape("Dot")], ...fields });
  const fade = { type: "fade", duration: 0.5 };
  const exit = { type: "slide_up", reversed: true };
  const keyframes = { opacity: [{ time: 0, value: 10 }] };
  await page.goto("/play");
  await replace(page, {
    ...CANVAS,
    elements: [
      box("One", {
        motion: [exit, { ...fade, easing: "linear" }],
        effects: [{ type: "sepia" }],
        keyframes,
        visible: true,
      }),
      box("Two", { motion: [{ ...fade, duration: 1 }], opacity: 40, flex_direction: "column" }),
    ],
  });
  await row(page, "One").click();
  await row(page, "Two").click({ modifiers: ["Control"] });
  await expect(field(page, "Flex direction").locator(":checked")).toHaveText("Mixed");
  await expect(field(page, "Opacity")).toHaveAttribute("placeholder", "Mixed");
  // The last selected element has this value already.
  await field(page, "Opacity").fill("40");
  const first = group(page, "Motion 1");
  await first.getByRole("button", { name: /Fade/ }).click();
  await expect(field(first, "Duration")).toHaveAttribute("placeholder", "Mixed");
  await field(first, "Duration").fill("0.8");
  await expect(group(page, "Motion 2")).toContainText("1 of 2");
  await button(page, "Add Effects").click();
  await field(group(page, "Effects 1"), "Type").selectOption("invert");
  await audit(page);
  const invert = { type: "invert" };
  await expectDraft(page).toMatchObject({
    elements: [
      {
        motion: [exit, { type: "fade", duration: 0.8, easing: "linear" }],
        effects: [{ type: "sepia" }, invert],
        keyframes: { opacity: [{ value: 10 }, { value: 40 }] },
      },
      { motion: [{ type: "fade", duration: 0.8 }], effects: [invert] },
    ],
  });
  await button(page, "Remove Motion 1").click();
  await expectDraft(page).toMatchObject({ elements: [{ motion: [exit] }, { motion: [] }] });
});

test("Advanced aims the keyframe at the playhead, at an element that is named or clicked", async ({
  page,
  request,
}) => {
  const keyframes = {
    x: [
      { time: 0, value: 20 },
      { time: 1, value: 100 },
    ],
  };
  const elements = [
    shape("Cursor", { y: 20, keyframes }),
    shape("Near", { x: 150 }),
    shape("Far", { x: 280 }),
    shape("Mid", { x: 210 }),
  ];
  async function expectCentres(...expected) {
    const centreAt = async (at) => {
      const { layout } = await post(request, "/v1/preview", { ...(await draft(page)), at, layout: true });
      return Math.round(layout.boxes.find(({ path }) => path === "elements[0]").corners[0] + 15);
    };
    await expect.poll(() => Promise.all([0, 1].map(centreAt))).toEqual(expected);
  }
  await page.goto("/play");
  await replace(page, { ...CANVAS, elements });
  await row(page, "Cursor").click();
  await seek(page, 1);
  await field(page, "X").focus();
  await button(page, "Advanced X").click();
  await expectCentres(20, 150);
  await field(group(page, "X"), "Of").selectOption("Far");
  await expectCentres(20, 280);
  await settled(page);
  await button(page, "Pick Of in the preview").click();
  await audit(page);
  await page.locator("polygon[data-path='elements[3]']").click();
  await expectCentres(20, 210);
  await expect(row(page, "Cursor")).toHaveAttribute("aria-selected", "true");
  await button(page, "Remove X").click();
  await expectCentres(20, 20);
});
