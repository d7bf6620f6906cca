import { expect } from "@playwright/test";
import { draft, expectDraft, replace, test } from "./fixtures";

const SHAPE = { type: "shape", shape: "rectangle", duration: 1, x: 100, y: 60, width: 80, height: 40 };
const TEXT = { type: "text", text: "Happy", duration: 1, font_size: "10vmin" };
const NEIGHBOUR = { ...SHAPE, x: 310, y: 170, width: 40, height: 20 };

/** Shows elements on a 400×200 canvas, and selects the one at `path`. */
async function show(page, elements, path = "elements[0]") {
  await replace(page, { width: 400, height: 200, elements });
  const polygon = page.locator(`svg[data-current=true] [data-path="${path}"]`);
  await polygon.click();
  return polygon;
}

/** Drags by canvas pixels, and leaves the button down. */
async function pull(page, locator, [right, down]) {
  const box = await locator.boundingBox();
  const zoom = (await page.locator(".frame svg").boundingBox()).width / 400;
  const x = box.x + box.width / 2;
  const y = box.y + box.height / 2;
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.mouse.move(x + right * zoom, y + down * zoom, { steps: 2 });
}

const handle = (page, name) => page.locator(`[data-handle=${name}]`);

test("a drag snaps to its axis, to centres and to edges, unless Alt is down", async ({ page }) => {
  await page.goto("/play");
  for (const [name, element, by, changes, guides] of [
    ["axis", TEXT, [4, -60], { y: "20%" }, 0],
    ["centre", { ...TEXT, x: "25%", y: "20%" }, [101, 59], { x: "50%", y: "50%" }, 2],
    ["canvas edge", { ...SHAPE, x: "25vw" }, [-58, 1], { x: "10vw" }, 1],
    ["neighbour", SHAPE, [148, 82], { x: 250, y: 140 }, 2],
    ["Alt", SHAPE, [98, 2], { x: 198, y: 62 }, 0],
  ]) {
    const polygon = await show(page, [element, NEIGHBOUR]);
    if (name === "Alt") await page.keyboard.down("Alt");
    await pull(page, polygon, by);
    await expect(page.locator(".guide"), name).toHaveCount(guides);
    await page.mouse.up();
    await expectDraft(page, name).toHaveProperty("elements.0", { ...element, ...changes });
  }
});

test("a handle resizes in the element's units, and the opposite side stays", async ({ page }) => {
  await page.goto("/play");
  for (const [name, fields, grip, by, changes] of [
    ["snapped side", { width: "20%" }, "e", [58, 9], { width: "35%", x: 130 }],
    ["corner", { height: "20vmin" }, "nw", [-40, -20], { width: 120, height: "30vmin", x: 80, y: 50 }],
    ["auto", { height: "auto", aspect_ratio: 2 }, "se", [20, 10], { width: 100, x: 110, y: 65 }],
    ["anchor", { x_anchor: 0, flip_horizontal: true }, "e", [40, 0], { width: 120 }],
    ["rotated", { z_rotation: 90, scale: 50 }, "e", [0, 40], { width: 160, y: 80 }],
    ["shadow", { shadow_color: "red", shadow_blur: 8 }, "w", [-58, 0], { width: 140, x: 70 }],
    ["inside out", {}, "e", [-120, 0], { width: 4, x: 62 }],
  ]) {
    await show(page, [{ ...SHAPE, ...fields }]);
    await pull(page, handle(page, grip), by);
    await page.mouse.up();
    await expectDraft(page, name).toHaveProperty("elements.0", { ...SHAPE, ...fields, ...changes });
  }
  await page.keyboard.press("Control+z");
  await expectDraft(page).toHaveProperty("elements", [SHAPE]);

  const text = await show(page, [TEXT]);
  await pull(
    page,
    handle(page, "se"),
    await text.evaluate((box) => [box.getBBox().width / 2, box.getBBox().height / 2]),
  );
  await page.mouse.up();
  await pull(page, handle(page, "w"), [80, 0]);
  await page.mouse.up();
  await expectDraft(page).toHaveProperty("elements", [{ ...TEXT, font_size: "20vmin", width: "80%", x: "60%" }]);

  const child = { type: "shape", shape: "rectangle", duration: 1, width: "25%", height: 40 };
  await show(page, [{ type: "box", width: 240, padding: 20, elements: [child] }], "elements[0].elements[0]");
  await pull(page, handle(page, "e"), [30, 0]);
  await page.mouse.up();
  await expectDraft(page).toHaveProperty("elements.0.elements", [{ ...child, width: "40%" }]);

  await show(page, [{ ...SHAPE, keyframes: { width: [{ time: 0, value: 50 }] } }]);
  await pull(page, handle(page, "e"), [20, 0]);
  await page.mouse.up();
  await expect.poll(async () => (await draft(page)).elements[0].keyframes.width.at(-1).value).toBe(70);
});
