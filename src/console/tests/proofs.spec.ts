import { readFileSync } from "node:fs";
import { expect, test as unit } from "@playwright/test";
import { withoutColumns } from "../play/batches/csv";
import { ranked } from "../play/batches/ranking";
import { MARKUP, audit, choose, corner, downloadRows, dropRows, replace, test, title } from "./fixtures";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const field = (page, name) => page.getByLabel(name, { exact: true });
const grid = (page) => page.getByRole("region", { name: "Proofs" });
const names = (count) => Array.from({ length: count }, (_, index) => `N${101 + index}`);

const TEMPLATE = {
  variables: { name: { type: "text", example: "Bo" }, tint: { type: "color", default: "red", example: "black" } },
  background_color: "{{tint}}",
  ...title({ text: "{{name}}", font_size: 8 }),
};

/** Returns the names of the requested proofs. `respond` may return a response in place of the server's. */
async function watchProofs(page, respond) {
  const requested = [];
  await page.route("**/v1/preview", async (route) => {
    const { proof, values } = route.request().postDataJSON();
    if (proof) requested.push(values.name);
    const response = proof && (await respond?.(values.name));
    await (response ? route.fulfill(response) : route.continue());
  });
  return requested;
}

unit("common problems hide neither rare ones nor extremes", () => {
  const warning = (code) => ({ code, severity: "warning" });
  function findingsOf(row) {
    if (row >= 100 && row < 400) return [warning("text_shrunk"), warning("text_shrunk")];
    if (row >= 500 && row < 504) return [{ code: "source_not_found", severity: "failure" }];
    if (row === 900) return [warning("text_shrunk"), warning("missing_glyph")];
    return [{ code: "speech_pending", severity: "note" }];
  }
  const proofs = Array.from({ length: 1000 }, (_, index) => ({ row: index + 1, findings: findingsOf(index + 1) }));
  const extremes = [950, 300, 900, 950].map((row) => ({ row }));
  const rows = ranked(proofs, extremes).map(({ row }) => row);
  expect(rows.slice(0, 11)).toEqual([500, 501, 502, 100, 101, 102, 900, 950, 300, 503, 103]);
  expect(rows.slice(305, 308)).toEqual([399, 1, 2]);
  expect(rows).toHaveLength(1000);
});

unit("omitted columns leave the other cells of an example as they are", async () => {
  const example = new File(['a,ab.1.x,b,email\n"1,""2""\n3","x,y",18.50,\n,,4,e'], "example.csv");
  const omit = (...omitted) => withoutColumns(example, { a: {}, ab: {}, b: {} }, omitted);
  expect(await (await omit("ab")).text()).toContain('a,b,email\r\n"1,""2""\n3",18.50,\r\n,4,e\r\n');
  expect(await (await omit("a", "b")).text()).toContain('ab.1.x,email\r\n"x,y",\r\n,e\r\n');
  expect(await omit("a", "ab", "b")).toBeUndefined();
});

test("entered values survive a reload, and leave the example's CSV until they are reset", async ({ page }) => {
  const original = readFileSync("../../docs/examples/product-ad.csv", "utf8");
  await page.goto("/play");
  await choose(page, "Examples", "Product ad");
  await field(page, "Brand color").fill("navy");
  await field(page, "Logo").click();
  await field(page, "Logo").clear();
  await field(page, "Product").clear();
  await field(page, "Action").fill("Buy");
  await page.reload();
  await expect(field(page, "Brand color")).toHaveValue("navy");
  const rows = String(await downloadRows(page));
  expect(rows).toContain("Wild calla");
  expect(rows).not.toMatch(/logo|brand_color|#|action|Order today/);
  await page.getByTitle("Reset Action").click();
  await page.getByTitle("Reset Logo").click();
  await page.getByTitle("Reset Brand color").click();
  expect(String(await downloadRows(page))).toBe(original);
  await field(page, "Brand color").fill("navy");
  await choose(page, "Examples", "Chart");
  await expect(field(page, "Brand color")).toHaveValue("#5eead4");
});

test("a row renders its cells, then entered values of any length, and never an example", async ({ page }) => {
  const text = { type: "text", default: "default", example: "example" };
  const variables = { name: text, typed: text, emptied: text, untouched: text, own: text, long: text };
  const template = {
    ...title(),
    variables,
    values: { emptied: "own", own: "own" },
    output_filename: "{{typed}} {{emptied}} {{untouched}} {{own}} {{long|length}}",
  };
  await page.goto("/play");
  await replace(page, { ...template, variables: { ...variables, removed: text } });
  await field(page, "Removed").fill("stale");
  await replace(page, template);
  await field(page, "Typed").fill("A&B");
  await field(page, "Emptied").clear();
  for (const length of [1, 8000]) {
    await field(page, "Long").fill("€".repeat(length));
    await dropRows(page, "name,typed\nAna,\nBo,cell");
    await expect(page.getByLabel("Values from the form").getByRole("term")).toHaveText(["Typed", "Emptied", "Long"]);
    await expect(page.getByLabel("Values from the form")).toContainText("A&BThe file overrides it in 1 row.");
    await button(page, "Start 2 renders").click();
    await expect(page.getByRole("listitem")).toHaveText([
      `Row 2: A&B default default own ${length}.mp4Download`,
      `Row 3: cell default default own ${length}.mp4Download`,
    ]);
    await button(page, "Close").click();
  }
});

test("a proof opens its row at its time, and only an edit draws the proofs again", async ({ page }) => {
  const requested = await watchProofs(page);
  await page.goto("/play");
  await replace(page, { ...TEMPLATE, thumbnail_time: "{{ name|length / 10 }}" });
  await dropRows(page, "name\nAna\nRenée");
  await expect(grid(page)).toContainText("2 of 2 rows");
  const card = grid(page).getByRole("button", { name: "Row 2: Ana" });
  await card.click();
  await corner(page).toBe("1001");
  await expect(page.getByRole("slider")).toHaveValue("0.3");
  await expect(field(page, "Name")).toBeDisabled();
  await button(page, "Back to proofs").press("Space");
  await expect(card).toBeFocused();
  await expect(grid(page)).toContainText("2 of 2 rows");
  expect(requested).toHaveLength(2);

  await card.click();
  await field(page, "Tint").fill("blue");
  await corner(page).toBe("0011");
  await button(page, "Back to proofs").click();
  await expect(page.getByRole("term")).toHaveText(["Tint"]);
  await expect(grid(page)).toContainText("2 of 2 rows");
  await expect.poll(() => requested).toHaveLength(4);
  await button(page, "Close").click();
  await expect(field(page, "Name")).toHaveValue("Bo");
});

test("repeated warnings are grouped in the editor and in a render", async ({ page }) => {
  const elements = ["Absent", "Lost"].flatMap((font_family) => title({ font_family }).elements);
  await page.goto("/play");
  await replace(page, { ...title(), elements, allow: ["font_not_installed"] });
  const log = page.getByRole("log");
  await expect(log).toContainText("2 warnings");
  await expect(log.getByRole("button")).toHaveCount(0);
  await log.getByText("2 warnings").click();
  await expect(log.getByRole("button")).toHaveText([/Absent/, /Lost/]);
  await button(page, "Render").click();
  await expect(page.getByRole("dialog").locator("summary")).toContainText("2 warnings");
});

test("corrections are listed in the editor and on a proof, and are no problems", async ({ page }) => {
  const variables = { ...TEMPLATE.variables, tint: { type: "color", default: "white" } };
  await page.goto("/play");
  await replace(page, { ...TEMPLATE, variables });
  await page.getByText("1 correction").click();
  await page.getByRole("button", { name: /text_color/ }).click();
  await expect(field(page, "Font size")).toHaveValue("8");
  await expect(page.getByRole("log")).toHaveText("No problems.");
  await audit(page);
  await dropRows(page, "name,tint\nAl,black\nJo,white");
  await expect(grid(page)).toContainText("2 of 2 rows");
  await expect(page.locator(".proof", { has: page.getByTitle("text_color") })).toHaveText([/Jo.*1 correction/]);
});

test.describe(() => {
  test.use({ provoked: /status of (404|409|422|429|502|503)/ });
  const rejection = (status, code, details) => ({ status, json: { error: { code, message: code, details } } });

  test("the grid shows 100 rows, the worst first, and groups their problems", async ({ page, request }) => {
    const preview = await (await request.post("/v1/preview", { data: { ...title(), proof: true } })).json();
    const problem = (code, path) => ({ code, path, message: MARKUP });
    await watchProofs(page, (name) => {
      if (name === "N203") return rejection(422, "validation_failed", [problem("source_not_found", "photo")]);
      const warnings = /N11[1237]/.test(name) ? [problem("clamped", "x"), problem("clamped", "y")] : [];
      return { json: { ...preview, warnings: [problem("speech_pending", "speech"), ...warnings] } };
    });
    await page.goto("/play");
    await replace(page, TEMPLATE);
    await dropRows(page, ["name", ...names(103), MARKUP].join("\n"));
    await expect(grid(page)).toContainText("104 of 104 rows, 1 failed, 4 with warnings");
    await expect(page.getByRole("dialog").getByRole("status")).toContainText("not every row could be drawn");
    await expect(page.locator(".proof b")).toHaveCount(100);
    const labels = await page.locator(".proof b").allTextContents();
    expect(labels.slice(0, 8).map((label) => parseFloat(label.slice("Row ".length)))).toEqual([
      104, 12, 13, 14, 105, 2, 18, 3,
    ]);
    expect(labels[4]).toBe(`Row 105: ${MARKUP}`);
    await expect(page.locator(".proof").nth(1).getByTitle(MARKUP)).toHaveText("clamped and 1 more");
    await expect(grid(page).locator("summary")).toHaveText([/^1 row source/, /^4 rows clamped/, /^103 rows speech/]);
    await page.getByText("4 rows", { exact: true }).click();
    await expect(page.getByText("y rows 12-14, 18")).toBeVisible();
    await expect(page.locator("#injected")).toHaveCount(0);
  });

  test("the same errors stop the proofs as in the CLI", async ({ page }) => {
    const cases = JSON.parse(readFileSync("../../tests/fixtures/proof_errors.json", "utf8"));
    let response;
    await watchProofs(page, () => response);
    await page.goto("/play");
    await replace(page, TEMPLATE);
    for (const { name, status, error, row_fails_with } of cases) {
      response = { status, json: { error } };
      await dropRows(page, ["name", ...names(5)].join("\n"));
      await expect(grid(page), name).toContainText(row_fails_with ? "5 of 5 rows, 5 failed" : "4 of 5 rows, 4 failed");
      await expect(grid(page), name).toContainText(row_fails_with ?? "request_failed");
      await expect(button(page, "Retry proofs"), name).toHaveCount(row_fails_with ? 0 : 1);
      await button(page, "Close").click();
    }
  });

  test("proofs wait on 429, stop in an outage, and resume", async ({ page }) => {
    const responses = [rejection(429, "queue_full"), rejection(429, "rate_limited")];
    let outage = rejection(503, "draining");
    const requested = await watchProofs(page, () => outage ?? responses.pop());
    await page.goto("/play");
    await replace(page, TEMPLATE);
    await dropRows(page, ["name", ...names(8)].join("\n"));
    await expect(button(page, "Retry proofs")).toBeVisible();
    await expect(grid(page)).toContainText("4 of 8 rows, 4 failed");
    expect(requested).not.toContain("N106");
    await audit(page);
    outage = undefined;
    await button(page, "Retry proofs").click();
    await expect(grid(page).locator("img")).toHaveCount(8);
    await expect(grid(page)).not.toContainText("failed");
  });

  test("two proofs run at a time, and Start cancels them and outlasts the rate limit", async ({ page }) => {
    const requested = await watchProofs(page, () => new Promise(() => undefined));
    await page.goto("/play");
    await replace(page, TEMPLATE);
    await dropRows(page, "name\nAna\nBo\nRenée");
    await expect.poll(() => requested).toHaveLength(2);
    await page.route("**/v1/batches", (route) => route.fulfill(rejection(429, "rate_limited")), { times: 1 });
    const cancelled = page.waitForEvent("requestfailed", (request) => request.url().endsWith("/preview"));
    await Promise.all([cancelled, button(page, "Start 3 renders").click()]);
    await expect(button(page, "Download ZIP")).toBeVisible();
    expect(requested.sort()).toEqual(["Bo", "Renée"]);
  });
});

test("an export is filtered and computed, and its invalid rows are skipped", async ({ page }) => {
  await page.goto("/play");
  await replace(page, TEMPLATE);
  const requested = await watchProofs(page);
  await dropRows(page, "Sport,Metres\nRun,5200\nRide,40000\nRun,far\nRun,800\n");
  await field(page, "Compute a variable").selectOption("name");
  await field(page, "Only rows where").fill('sport == "Run"');
  await field(page, "Formula for Name").fill("{{ meters / 1000 }} km");
  await page.keyboard.press("Enter");
  await expect(page.getByText('at character 4: unknown column "meters"')).toBeVisible();
  await field(page, "Formula for Name").fill("{{ metres / 1000 }} km");
  await page.keyboard.press("Enter");
  await expect(page.getByText("1 of 3 rows is invalid")).toBeVisible();
  await page.getByLabel("Skip invalid rows").check();
  await expect(page.getByText("The batch skips 1 invalid row. The condition excludes 1 row.")).toBeVisible();
  await expect(grid(page)).toContainText('"far" is not a number');
  await expect.poll(() => requested.toSorted()).toEqual(["0.8 km", "5.2 km"]);
  await audit(page);
  await button(page, "Start 2 renders").click();
  await expect(page.getByRole("dialog")).toContainText("2 of 3 completed, 1 invalid");
});
