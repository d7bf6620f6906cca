import { readFileSync } from "node:fs";
import { expect } from "@playwright/test";
import {
  MARKUP,
  audit,
  button,
  choose,
  corner,
  draft,
  draftText,
  dropRows,
  expectDraftText,
  finished,
  pick,
  replace,
  test,
  title,
} from "./fixtures";

const file = (name, content) => ({ name, mimeType: "application/octet-stream", buffer: Buffer.from(content) });
const square = (name, fill) =>
  file(
    name,
    `<svg xmlns="http://www.w3.org/2000/svg" width="32" height="18"><path d="M0 0h32v18H0z" fill="${fill}"/></svg>`,
  );
const form = (page) => page.getByRole("region", { name: "Variables" });
const list = async (request, path) => (await (await request.get(`/v1/${path}`)).json()).data;
const IMAGE = { type: "image", width: "100%", height: "100%", duration: 0.2 };

async function downloaded(page, control) {
  const [download] = await Promise.all([page.waitForEvent("download"), control.click()]);
  return readFileSync(await download.path(), "latin1");
}

test("saving writes the form's valid values, and opening restores them", async ({ page, request }) => {
  const variables = {
    name: { type: "text", max_length: 5, example: "Bo" },
    brand_color: { type: "color", default: "red" },
    note: { type: "text", default: null, example: "Hi" },
    logo: { type: "url", default: null },
    lines: { type: "list", fields: { say: { type: "text", default: null } }, example: [{ say: "Hi" }] },
  };
  const template = { variables, background_color: "{{brand_color}}", ...title() };
  const field = (label) => form(page).getByLabel(label, { exact: true });
  const dialog = page.getByRole("dialog");
  async function save() {
    await button(page, "Save").click();
    await expect(dialog.getByRole("term")).toHaveText(["Name", "Brand color", "Note", "Logo", "Lines"]);
    await page.getByLabel("Project name").fill("Ad");
    await button(dialog, "Save").click();
  }
  await page.goto("/play");
  await replace(page, template);
  await field("Name").fill("Too long");
  await field("Pick Brand color").fill("#0000ff");
  await field("Note").clear();
  await field("Say").clear();
  await pick(page, "Upload Logo", square("mark.svg", "red"));
  await expect(form(page).locator(".thumb img")).toBeVisible();
  await save();
  await expect(dialog.getByRole("alert")).toContainText("Nothing was saved. Correct Name in the form");
  expect(await draft(page)).toEqual(template);
  await audit(page);
  await button(dialog, "Close").click();

  await field("Name").fill("Ana");
  await save();
  await expect(dialog).toHaveCount(0);
  const [{ source_url }] = await list(request, "uploads");
  const saved = await draft(page);
  expect(saved.variables).toEqual({
    name: { ...variables.name, example: "Ana" },
    brand_color: { type: "color", default: "red", example: "#0000ff" },
    note: { type: "text", default: null },
    logo: { type: "url", default: null, example: source_url },
    lines: { ...variables.lines, example: [{}] },
  });
  expect(await draftText(page)).toContain(JSON.stringify(template.elements));
  await expect(page.getByRole("group", { name: "Entered values" })).toContainText("Name");
  await button(page, "Undo").click();
  await expectDraftText(page).toBe(JSON.stringify(template));

  await expect(field("Name")).toHaveValue("Too long");
  await button(page, "Redo").click();
  await page.goto("/play");
  await choose(page, "Projects", "Ad");
  expect(JSON.stringify(await draft(page))).toBe(JSON.stringify(saved));
  await expect(field("Logo")).toHaveText("mark.svg");
  await corner(page).toBe("0011");
});

test("a CSV file is matched with its photos, and asks for those that are missing", async ({ page, request }) => {
  const variables = { name: { type: "text" }, photo: { type: "url" } };
  const rows = 'name;Photo\r\nb.svg;"C:\\My photos\\CAFÉ 1.svg"\r\nBo; shots/b.svg\r\nCy;café 1';
  const cafe = "café 1.svg".normalize("NFD");
  const dialog = page.getByRole("dialog");
  await page.goto("/play");
  await replace(page, { ...title(), variables, elements: [{ ...IMAGE, source_url: "{{photo}}" }] });
  const dropped = [square(cafe, "red"), file("rows.csv", Buffer.from(rows, "latin1")), square("spare.svg", "lime")];
  await page.locator("[type=file]").setInputFiles(dropped);
  await expect(dialog).toContainText("The batch can start once the problems below are solved.");
  await expect(dialog).toContainText("rows.csv names 1 file that you have not added: shots/b.svg.");
  await expect(dialog).toContainText("No cell of a media column names spare.svg.");
  await expect(dialog).not.toContainText("/v1/uploads");
  await pick(page, "Add the files…", square("b.svg", "blue"));
  await button(page, "Start 3 renders").click();
  const id = await page.getByText(/^batch_\w+$/).textContent();
  const uploads = await list(request, "uploads");
  expect(uploads.map(({ filename }) => filename)).toEqual(["b.svg", cafe]);
  expect((await list(request, `batches/${id}/rows`)).map(({ values }) => values)).toEqual([
    { name: "b.svg", photo: uploads[1].source_url },
    { name: "Bo", photo: uploads[0].source_url },
    { name: "Cy", photo: uploads[1].source_url },
  ]);
});

test("a table with a row per item fills a list, or is grouped into a batch", async ({ page }) => {
  const fields = { price: { type: "number", aliases: ["close"] }, photo: { type: "url", default: null } };
  const image = { ...IMAGE, repeat: { over: "days", as: "day" }, if: "day.photo", source_url: "{{day.photo}}" };
  await page.goto("/play");
  const variables = { days: { type: "list", fields } };
  await replace(page, { ...title(), duration: 0.2, allow: ["list_empty"], variables, elements: [image] });
  await pick(page, "Import CSV into Days", file("days.csv", "price\n1\nmuch"));
  await expect(form(page).getByRole("alert")).toContainText('Row 3, column “price”: "much" is not a number');
  await pick(page, "Import CSV into Days", [file("days.csv", "Close;Photo\n81,2;A.svg\n7;"), square("a.svg", "blue")]);
  await expect(form(page).getByLabel("Price")).toHaveCount(2);
  await expect(form(page).getByLabel("Price").first()).toHaveValue("81.2");
  await corner(page).toBe("0011");

  await dropRows(page, "market,price\nBrent,1\nWTI,2\nBrent,3");
  await page.getByLabel("One video for each").selectOption("market");
  await expect(button(page, "Start 2 renders")).toBeVisible();
});

test("Recent has renders and closed batches, with warnings and downloads", async ({ page, request }) => {
  const unknownFont = { font_family: "Helvetica", duration: 0.2 };
  const { warnings } = await finished(request, { ...title(unknownFont), output_filename: "single" });
  await finished(request, { ...title(unknownFont), metadata: { playground: "draft" } });
  const dialog = page.getByRole("dialog");
  await page.goto("/play");
  await replace(page, { variables: { name: { type: "text" } }, ...title({ ...unknownFont, text: "{{name}}" }) });
  await page.locator("[type=file]").setInputFiles(file(`${MARKUP}.csv`, "name\nAna"));
  await button(page, "Start 1 render").click();
  await expect(dialog.getByRole("listitem")).toContainText(warnings[0].message);
  await button(dialog, "Close").click();
  await button(page, "Recent").click();
  await page.setViewportSize({ width: 390, height: 800 });

  const renders = dialog.getByRole("region", { name: "Renders" }).getByRole("listitem");
  await expect(renders).toHaveText([/^single\.mp4/]);
  await expect(renders).toContainText(warnings[0].message);
  expect(await downloaded(page, renders.getByRole("link", { name: "Download" }))).toContain("ftyp");
  await expect(dialog).toContainText(`${MARKUP}.csv`);
  expect(await downloaded(page, button(dialog, "Download ZIP"))).toMatch(/^PK/);
  expect(await downloaded(page, button(dialog, "Download manifest"))).toContain("Ana,1,render_");
  await dialog.getByText("Rows and their warnings").click();
  await expect(dialog.locator(".batch-rows")).toContainText(warnings[0].message);
  expect(await dialog.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);
  await audit(page);
});
