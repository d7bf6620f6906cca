/** Drops, keys and changes of workspace that must lead somewhere. */
import { writeFileSync } from "node:fs";
import { expect } from "@playwright/test";
import { audit, button, draft, dropOn, pick, post, replace, settled, signIn, test, title } from "./fixtures";

const WORKBOOK = "../../tests/fixtures/people.xlsx";

async function outlineOf(request, composition) {
  const { layout } = await post(request, "/v1/preview", { ...composition, layout: true, at: 0 });
  const { corners } = layout.boxes.find(({ path }) => path === "elements[1]");
  const [xs, ys] = [0, 1].map((axis) => corners.filter((_, index) => index % 2 === axis));
  const middle = (values) => Math.round((Math.min(...values) + Math.max(...values)) / 2);
  return { centre: [middle(xs), middle(ys)], top: Math.min(...ys), right: Math.max(...xs) };
}

test("a logo turns in place, Ctrl-A selects the list, and a workbook is no photo", async ({
  page,
  request,
  browserCopy,
}) => {
  const logo = test.info().outputPath("logo.svg");
  writeFileSync(logo, '<svg xmlns="http://www.w3.org/2000/svg" width="60" height="20"><path d="M0 0h60v20H0z"/></svg>');
  const background = { type: "shape", shape: "rectangle", fill: "navy", duration: 1 };
  const variables = { photo: { type: "url", default: null } };
  await page.goto("/play");
  await replace(page, { ...title(), variables, elements: [background] });
  await page.locator("[type=file]").setInputFiles(browserCopy(logo));
  await expect(page.getByRole("treeitem")).toHaveCount(2);
  const composition = await draft(page);
  const turned = { ...composition, elements: [background, { ...composition.elements[1], z_rotation: 90 }] };
  expect((await outlineOf(request, turned)).centre).toEqual((await outlineOf(request, composition)).centre);
  for (const [width, height] of [
    [1000, 500],
    [1000, 2000],
  ]) {
    const { top, right } = await outlineOf(request, { ...composition, width, height });
    expect([top, width - right].map(Math.round)).toEqual([40, 40]);
  }

  await page.getByRole("treeitem").last().click();
  await page.keyboard.press("Control+a");
  await expect(page.getByRole("treeitem", { selected: true })).toHaveCount(2);

  await page.getByRole("tab", { name: "Variables" }).first().click();
  await pick(page, "Upload Photo", browserCopy(WORKBOOK));
  await expect(page.getByRole("alert")).toContainText("people.xlsx: the file is a workbook");
  await dropOn(page.getByLabel("Photo", { exact: true }), browserCopy(WORKBOOK));
  await expect(page.getByRole("dialog")).toContainText("Batch of people");
});

test.describe(() => {
  test.use({ provoked: /status of (40[134]|413)/ });
  test("examples follow the key's workspace, and a rejected preview is no progress", async ({ page, request }) => {
    const admin = await post(request, "/admin/v1/keys", { admin: true });
    const headers = { Authorization: `Bearer ${admin.key}` };
    let current;
    /** Without a reload, as when a key is revoked. */
    async function switchTo(data) {
      if (current) {
        await request.delete(`/admin/v1/keys/${current.id}`, { headers, failOnStatusCode: true });
        await button(page, "Projects").dispatchEvent("click");
      }
      current = await (await request.post("/admin/v1/keys", { headers, data })).json();
      await signIn(page, current.key);
    }
    const asUser = () => ({ headers: { Authorization: `Bearer ${current.key}` }, failOnStatusCode: true });
    async function openExample() {
      await button(page, "Examples").click();
      await button(page.getByRole("dialog"), "Photo").click();
      await expect(page.getByRole("heading", { level: 1 })).toHaveText("Photo");
      await settled(page);
      const { data } = await (await request.get("/v1/uploads", asUser())).json();
      expect((await draft(page)).elements.map(({ source_url }) => source_url)).toEqual(
        data.map((one) => one.source_url),
      );
      return data[0].id;
    }
    const example = { ...title(), elements: [{ type: "image", source_url: "media/photo-1.jpg", duration: 1 }] };
    await page.route("**/examples/README.md", (route) => route.fulfill({ body: "(frames/a.jpg) | [Photo](a.json)" }));
    await page.route("**/examples/frames/a.jpg", (route) => route.fulfill({ body: "" }));
    await page.route("**/examples/a.json", (route) => route.fulfill({ json: example }));
    await page.goto("/play");
    await switchTo({ workspace: "a" });
    await openExample();
    await switchTo({ workspace: "b" });
    await request.post(`/v1/uploads/${await openExample()}/purge`, asUser());
    await openExample();

    const frame = page.locator(".frame");
    const error = { code: "payload_too_large", message: "too large" };
    await page.route("**/v1/preview", (route) => route.fulfill({ status: 413, json: { error } }));
    await button(page, "Add box").click();
    await expect(page.getByRole("alert")).toContainText("too large");
    await expect(frame).toHaveAttribute("aria-busy", "false");
    await page.unroute("**/v1/preview");

    await switchTo({ workspace: "c", scope: "read" });
    await expect(frame).toContainText("This key can only read, so it cannot preview.");
    await page.setViewportSize({ width: 390, height: 800 });
    await audit(page);
    await expect(frame).toContainText("cannot preview");
    await expect(frame).toHaveAttribute("aria-busy", "false");
    await expect(button(page, "Play")).toBeDisabled();
  });
});
