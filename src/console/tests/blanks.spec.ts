/** A row takes no value and no space that the user has not seen, and a corrected file costs no work. */
import { expect, test as unit } from "@playwright/test";
import { NO_CHOICES, carriedOver } from "../play/batches/mapping";
import { audit, button, draft, expectDraft, pick, post, replace, settled, test, title } from "./fixtures";

const field = (page, name) => page.getByLabel(name, { exact: true });
const file = (name, content) => ({ name, mimeType: "application/octet-stream", buffer: Buffer.from(content) });
const svg = (width, height) =>
  `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}"><path d="M0 0h${width}v${height}H0z"/></svg>`;

async function picture(request, width, height) {
  const { id, upload_url, source_url } = await post(request, "/v1/uploads", { content_type: "image/svg+xml" });
  const headers = { "content-type": "image/svg+xml" };
  await request.put(upload_url, { data: Buffer.from(svg(width, height)), headers, failOnStatusCode: true });
  await expect.poll(async () => (await (await request.get(`/v1/uploads/${id}`)).json()).status).toBe("ready");
  return source_url;
}

unit("choices follow the names of their columns", () => {
  const template = { variables: { name: {}, price: {}, was: {} } };
  const choices = { ...NO_CHOICES, mapping: { 0: "name", 1: "price", 2: "was", 3: "deleted" }, where: "Prix > 1" };
  const carried = (cells, first_rows = []) => {
    const columns = cells.map((name) => ({ name, matches: name === "price" ? name : undefined }));
    return carriedOver(choices, ["Nom", "Prix", "Prix", "Note"], { file_row: 1, columns, first_rows }, template);
  };
  expect(carried(["Sale"], [{ file_row: 4, cells: ["Note", "Prix", "Nom", "Prix"] }])).toEqual({
    ...choices,
    headerRow: 4,
    mapping: { 1: "price", 2: "name", 3: "was" },
  });
  expect(carried(["price", "Prix", "Nom"])).toEqual({ ...NO_CHOICES, headerRow: 1, mapping: { 2: "name" } });
  expect(carried(["Other"])).toBeUndefined();
});

test("blank cells say what they take, and a corrected file keeps its columns and media", async ({ page, request }) => {
  await page.goto("/play");
  await replace(page, {
    ...title(),
    duration: 0.2,
    output_filename: "{{name}} {{was or 'full'}} {{day}}",
    variables: {
      name: { type: "text", example: "Bo" },
      photo: { type: "url", example: await picture(request, 32, 18) },
      was: { type: "number", default: null },
      day: { type: "text", default: "Monday" },
      brand: { type: "text", default: "Acme" },
    },
    elements: [{ type: "image", source_url: "{{photo}}", duration: 0.2 }],
  });
  await field(page, "Was").fill("35");
  const rows = (day) => file("rows.csv", `Nom,photo,was,day\n\nAna,a.svg,,Friday\nCyril,a.svg,7,${day}`);
  const status = page.getByRole("dialog").getByRole("status").first();
  const was = field(page, "Blank cells of Was");
  const day = field(page, "Blank cells of Day");
  await pick(page, "Try rows…", [rows(""), file("a.svg", svg(32, 18))]);
  await field(page, "Column Nom").selectOption("name");
  await expect(status).toHaveText(/^Some rows take a value that is not in the file/);
  await expect(page.locator(".blanks")).toHaveText([
    /^Was is blank in row 3\..*the shared value:.*35/,
    /^Day is blank in row 4\..*the design's default:.*Monday/,
  ]);
  await expect(page.getByText("longest name: 5 characters")).toBeVisible();
  await button(day, "Treat as invalid").click();
  await expect(page.getByText("Row 4, column “day”: the cell is blank")).toBeVisible();
  await audit(page);
  await button(day, "Keep the value").click();
  await page.getByRole("button", { name: "Row 4: Cyril" }).click();
  await expect(page.getByText("Row 4: edit these cells in the file")).toBeVisible();
  await button(page, "Close").click();

  await pick(page, "Try rows…", rows(""));
  await expect(page.locator(".proof")).toHaveCount(2);
  await pick(page, "Choose the file again…", rows("Sunday"));
  await expect(day).toHaveCount(0);
  await button(was, "Stop sharing it").click();
  await expect(status).toHaveText("Every row is valid.");
  await button(page, "Start 2 renders").click();
  await expect(page.getByRole("listitem")).toHaveText([
    "Row 3: Ana full Friday.mp4Download",
    "Row 4: Cyril 7 Sunday.mp4Download",
  ]);
});

test("a picture that becomes a variable keeps its space", async ({ page, request }) => {
  const design = {
    ...title(),
    elements: [
      { type: "image", source_url: await picture(request, 40, 10), width: "50%", height: "auto", duration: 1 },
    ],
  };
  async function extent(composition) {
    const { layout } = await post(request, "/v1/preview", { ...composition, layout: true });
    return layout.boxes[0].corners.map((number) => Math.round(number));
  }
  await page.goto("/play");
  await replace(page, design);
  await settled(page);
  await page.getByRole("treeitem").last().click();
  await page.getByRole("button", { name: /^Make variable from Source/ }).click();
  await button(page, "Make variable").click();
  await expectDraft(page).toHaveProperty("variables.source");
  await settled(page);
  const template = await draft(page);
  const before = await extent(design);
  expect(await extent(template)).toEqual(before);
  const heights = (corners) => corners.filter((_, index) => index % 2);
  expect(heights(await extent({ ...template, values: { source: await picture(request, 10, 40) } }))).toEqual(
    heights(before),
  );
});
