/** What the batch dialog shows of a file is what its batch renders, once. */
import { readFileSync } from "node:fs";
import { expect, test as unit } from "@playwright/test";
import { inFileTerms } from "../play/batches/advice";
import { NO_CHOICES, columnsOf } from "../play/batches/mapping";
import { audit, button, dropRows, pick, post, replace, signIn, test, title } from "./fixtures";

const field = (page, name) => page.getByLabel(name, { exact: true });
const file = (name, content) => ({ name, mimeType: "application/octet-stream", buffer: Buffer.from(content) });
const square = (name) =>
  file(name, `<svg xmlns="http://www.w3.org/2000/svg" width="32" height="18"><path d="M0 0h32v18H0z"/></svg>`);
const list = async (request, path, options) => (await (await request.get(`/v1/${path}`, options)).json()).data;
const errors = (page) => page.getByRole("dialog").locator(".notice.bad > p");

const AD = {
  ...title(),
  duration: 0.2,
  output_filename: "{{name}} {{price}} {{offer}}",
  variables: {
    name: { type: "text", example: "Bo" },
    price: { type: "number", example: 9 },
    photo: { type: "url" },
    offer: { type: "text", default: "plain" },
  },
  elements: [{ type: "image", source_url: "{{photo}}", duration: 0.2 }],
};
const CARD = { variables: { name: { type: "text", example: "Bo" } }, ...title({ text: "{{name}}", duration: 0.2 }) };

unit("a mapping names a column by its header, or by its position if that would find another", () => {
  const columns = [["price", "price"], ["Cost"], ["Cost"], [""], ["offer", "offer"], ["name", "name"]];
  const header = { columns: columns.map(([name, matches]) => ({ name, matches })) };
  const mapping = { 0: "was", 1: "price", 2: "tax", 3: "photo", 4: "" };
  expect(columnsOf(header, { ...NO_CHOICES, mapping, formulas: { tax: " " } })).toEqual({
    was: "price",
    price: "Cost",
    tax: "{{ row[2] }}",
    photo: "{{ row[3] }}",
    offer: "{{ none }}",
  });
});

test("the server's messages become the file's row, its column and a remedy", async ({ request }) => {
  const variables = {
    name: { type: "text", max_length: 8 },
    price: { type: "number" },
    was: { type: "number", default: null },
    stars: { type: "number", default: 5 },
  };
  const template = {
    variables,
    output_filename: "{{name}}",
    ...title({ text: "{{name}} {{stars}} {{ price / was }}" }),
  };
  const cases = [
    [
      "name,Price,was\n\nA,1,0",
      "Row 3, columns “Price” and “was”: the design cannot calculate 1 / 0; correct the cell.",
    ],
    ["name,price,was\nA,1,", "Row 2, columns “price” and “was”: the design calculates with a blank cell; fill it in."],
    ["name,price,was\nA,,1\nB,,1", "Row 2, column “price”: the cell is blank, but the design needs Price; fill it in."],
    [
      "name,was\nA,1\nB,1",
      "No column fills Price. Choose its column above, or give all rows one value under Variables.",
    ],
    ["name,price,was\nAlexandria,1,1", "Row 2, column “name”: 10 characters exceed the limit of 8; shorten the text."],
    [
      "name,price,was\nA,1,1\nA,1,1",
      'Row 3, column “name”: "a.mp4" is also that of row 2; change the cell, or number duplicate file names.',
    ],
    [
      "Wer,Was kostet es\nA,1",
      "No column has a variable's name; choose each column's variable above, or another header row.",
    ],
    [
      "name,price,was,Rating\nA,1,1,2",
      'No variable reads the data in "Rating", while the default is used for stars; choose each column\'s variable above.',
    ],
    ["name,pric\nA,1", 'Unknown variable "pric"; did you mean "price"? Choose that column\'s variable above.'],
  ];
  for (const [csv, expected] of cases) {
    const body = { render_request: template, rows: { csv }, dry_run: true, include_rows: true };
    const { header, violations } = await post(request, "/v1/batches", body);
    const restated = violations.map((problem) => inFileTerms(problem, { template, header, choices: NO_CHOICES }));
    expect.soft(restated[0], csv).toMatchObject({ path: "", message: expected });
    expect.soft(restated.map(({ message }) => message).join(), csv).not.toMatch(/--|CLI|\{\{|elements\[/);
  }
});

test.describe(() => {
  // The preview of an invalid row.
  test.use({ provoked: /status of 422/ });

  test("a blank cell is invalid if it is required, and otherwise takes the form's value", async ({ page }) => {
    await page.goto("/play");
    await replace(page, {
      ...AD,
      values: { photo: `data:image/svg+xml;base64,${square("").buffer.toString("base64")}` },
    });
    await field(page, "Price").fill("99");
    await field(page, "Offer").fill("shared");
    const rows = "name,price,photo,offer\nAna,5,a.svg,\nBo,,a.svg,own\n\nCy,6,,own\nDi,7,a.svg,own";
    await pick(page, "Try rows…", [file("rows.csv", rows), square("a.svg")]);
    await expect(errors(page)).toHaveText([
      "Row 3, column “price”: the cell is blank, but the design needs Price; fill it in.",
      "Row 5, column “photo”: the cell is blank, but the design needs Photo; fill it in.",
    ]);
    await expect(page.getByLabel("Values from the form")).toContainText("99Not used: each row needs its own.");
    await page.getByLabel("Skip invalid rows").check();
    await page.getByRole("button", { name: "Row 3: Bo" }).click();
    await expect(page.getByText("Row 3 of rows.csv")).toBeVisible();
    await expect(field(page, "Price")).toHaveValue("");
    await button(page, "Back to proofs").click();
    await button(page, "Start 2 renders").click();
    await expect(page.getByRole("listitem")).toHaveText([
      "Row 2: Ana 5 shared.mp4Download",
      /^Row 3: Bo.*column “price”: the cell is blank/,
      /^Row 5: Cy.*column “photo”: the cell is blank/,
      "Row 6: Di 7 own.mp4Download",
    ]);
  });
});

test("a workbook with a title and its own column names starts, and another row can be the header", async ({
  page,
  request,
}) => {
  await page.goto("/play");
  await replace(page, AD);
  const workbook = file("sale.xlsx", readFileSync("../../tests/fixtures/spring-sale.xlsx"));
  await pick(page, "Try rows…", [workbook, square("rose.svg"), square("tulip.svg")]);
  const header = page.getByRole("combobox", { name: "Header" });
  await expect(header).toHaveValue("3");
  await field(page, "Column Artikel").selectOption("name");
  await field(page, "Column Preis").selectOption("price");
  await field(page, "Column Bild").selectOption("photo");
  await expect(errors(page)).toHaveText([/^Row 5, column “Preis”: the cell is blank/]);
  await audit(page);
  await page.getByLabel("Skip invalid rows").check();
  await button(page, "Start 2 renders").click();
  const id = await page.getByText(/^batch_\w+$/).textContent();
  const uploads = Object.fromEntries(
    (await list(request, "uploads")).map(({ filename, source_url }) => [filename, source_url]),
  );
  expect((await list(request, `batches/${id}/rows`)).map(({ values }) => values)).toEqual([
    { name: "Rose", price: 5, photo: uploads["rose.svg"] },
    { name: "Farn", photo: uploads["rose.svg"] },
    { name: "Tulpe", price: 7.5, photo: uploads["tulip.svg"] },
  ]);
  await button(page, "Close").click();

  // Only the title has a variable's name.
  await replace(page, CARD);
  await dropRows(page, "Name\nKunde;Ort\nAna;Ulm");
  await expect(header).toHaveValue("1");
  await header.selectOption("2");
  await field(page, "Column Ort").selectOption("name");
  await expect(page.locator(".proof b")).toHaveText(["Row 3: Ulm"]);
});

test("media cells are found in every dialect of CSV", async ({ request }) => {
  const variables = {
    name: { type: "text" },
    shots: { type: "list", fields: { photo: { type: "url", aliases: ["image"] } } },
  };
  const cases = [
    ["utf8", 'name,Photo *\n"a, ""b""\nc",é.jpg\n\n'],
    ["latin1", 'Export\r\nname;shots.photo\r\nRenée;"é.jpg"\r\n'],
    ["utf16le", "\uFEFFimage\tname\ré.jpg\té.jpg"],
    ["utf8", "\uFEFFsep=|\nname|shots.photo\na| é.jpg "],
  ];
  for (const [encoding, text] of cases) {
    const multipart = {
      render_request: JSON.stringify({ variables, duration: 1 }),
      rows: file("rows.csv", Buffer.from(text, encoding)),
      files: JSON.stringify({ "é.jpg": "https://a.example/e.jpg" }),
      group_by: "*",
      dry_run: true,
      include_rows: true,
    };
    const checked = await (await request.post("/v1/batches", { multipart })).json();
    expect(checked.local_files, text).toEqual([{ path: "é.jpg", link: null }]);
    expect(checked.rows[0].values.shots, text).toEqual([{ photo: "https://a.example/e.jpg" }]);
  }
});

test.describe(() => {
  test.use({ provoked: /ERR_FAILED|status of (401|409)/ });

  test("a write key starts one batch or render although a response is lost, and leaves no project", async ({
    page,
    request,
  }) => {
    const admin = await post(request, "/admin/v1/keys", { admin: true, name: "operator" });
    const data = { workspace: "default", name: "writer", scope: "write" };
    const headers = { Authorization: `Bearer ${admin.key}` };
    const { key } = await (await request.post("/admin/v1/keys", { data, headers, failOnStatusCode: true })).json();
    const options = { headers: { Authorization: `Bearer ${key}` } };
    const count = async (path) => (await list(request, path, options)).length;
    async function loseResponse(path, name) {
      await page.route(`**/v1/${path}`, (route) => route.fetch().then(() => route.abort()), { times: 1 });
      await button(page, name).click();
      await expect(page.getByRole("alert")).toContainText("The server is not responding.");
    }
    await page.goto("/play");
    await signIn(page, key);
    await replace(page, CARD);
    await dropRows(page, "name\nAna");
    await button(page, "Start 1 render").waitFor();
    await loseResponse("batches", "Start 1 render");
    expect(await count("batches")).toBe(1);
    await button(page, "Start 1 render").click();
    await expect(page.getByRole("listitem")).toHaveText("Row 2: AnaDownload");
    expect(await count("batches")).toBe(1);
    await button(page, "Close").click();

    // The same rows again are another batch. Other rows after a lost response need a second click.
    await dropRows(page, "name\nAna");
    await button(page, "Start 1 render").waitFor();
    await loseResponse("batches", "Start 1 render");
    await dropRows(page, "name\nBo\nCy");
    await button(page, "Start 2 renders").click();
    await expect(page.getByRole("alert")).toContainText("Your previous Start has created a batch");
    expect(await count("batches")).toBe(2);
    await button(page, "Start 2 renders").click();
    await button(page, "Download ZIP").waitFor();
    expect(await count("batches")).toBe(3);
    await button(page, "Close").click();
    expect(await count("projects")).toBe(0);

    const before = await count("renders");
    await loseResponse("renders", "Render");
    await button(page, "Render").click();
    await page.getByRole("dialog").waitFor();
    expect(await count("renders")).toBe(before + 1);
  });
});
