import { readFileSync } from "node:fs";
import { expect } from "@playwright/test";
import { audit, choose, corner, downloadRows, dropRows, replace, test, title } from "./fixtures";

test("an example's CSV is downloaded, and is valid as it is", async ({ page }) => {
  await page.goto("/play");
  await choose(page, "Examples", "Year in review");
  const rows = await downloadRows(page);
  expect(rows).toEqual(readFileSync("../../docs/examples/year-in-review.csv"));
  await dropRows(page, rows);
  await expect(page.getByRole("dialog").getByRole("status")).toHaveText("Every row is valid.");
});

test("a form that is filled in completely becomes one row, labelled by file name", async ({ page, request }) => {
  const variables = {
    name: { type: "text", example: "Bo" },
    tint: { type: "color", default: "red" },
    face: { type: "text", default: null },
    lines: { type: "list", fields: { say: { type: "text" } }, example: [{ say: "Hi" }] },
  };
  const line = { repeat: { over: "lines", as: "line" }, text: "{{line.say}}", font_family: "{{ face }}" };
  await page.goto("/play");
  await replace(page, { variables, output_filename: "for {{name}}", background_color: "{{tint}}", ...title(line) });
  await expect(page.getByLabel("Pick Tint")).toHaveValue("#ff0000");
  await page.getByLabel("Name", { exact: true }).fill("José");
  await page.getByLabel("Pick Tint").fill("#0000ff");
  await corner(page).toBe("0011");
  const face = "Poppins";
  await choose(page, "Face", face);
  const say = 'One, "two"\nthree';
  await page.getByRole("button", { name: "Add to Lines" }).click();
  await page.getByLabel("Say").last().fill(say);
  await dropRows(page, await downloadRows(page));
  await page.getByRole("button", { name: "Start 1 render" }).click();
  await expect(page.getByRole("listitem")).toHaveText(/^Row 2: for José\.mp4Download.*copies have the same time/);
  const id = await page.getByText(/^batch_\w+$/).textContent();
  const { data } = await (await request.get(`/v1/batches/${id}/rows`)).json();
  expect(data[0].values).toEqual({ name: "José", tint: "#0000ff", face, lines: [{ say: "Hi" }, { say }] });
});

test("duplicate file names are numbered on request", async ({ page }) => {
  const variables = { name: { type: "text", example: "Bo" } };
  await page.goto("/play");
  await replace(page, { variables, output_filename: "{{name}}", ...title() });
  await dropRows(page, Buffer.from("name\nAna\nAna"));
  await page.getByRole("button", { name: "Number duplicate file names" }).click();
  await page.getByRole("button", { name: "Start 2 renders" }).click();
  await expect(page.getByRole("listitem")).toHaveText(["Row 2: Ana.mp4Download", "Row 3: Ana-2.mp4Download"]);
});

test("an emptied field means its default, not its example", async ({ page }) => {
  const variables = { note: { type: "text", default: null, example: "Hi" } };
  await page.goto("/play");
  await replace(page, { variables, background_color: "{{ 'red' if note else 'blue' }}", ...title() });
  await corner(page).toBe("1001");
  await page.getByLabel("Note").clear();
  await corner(page).toBe("0011");
});

test.describe(() => {
  test.use({ provoked: /status of 404/ });
  test("rows in a legacy encoding render the examples' media, and other paths are reported", async ({ page }) => {
    const variables = { name: { type: "text" }, photo: { type: "url" } };
    const rows = (path) => Buffer.from(`name;photo\r\nJosé;"${path}"\r\nRenée;media/photo-1.jpg`, "latin1");
    await page.goto("/play");
    await replace(page, {
      ...title(),
      variables,
      elements: [{ type: "image", source_url: "{{photo}}", duration: 0.1 }],
    });
    await dropRows(page, rows("media/absent.jpg"));
    await expect(page.getByRole("dialog")).toContainText("Row 2, column “photo”");
    await expect(page.getByRole("dialog")).not.toContainText("Row 3, column “photo”");
    await page.getByRole("button", { name: "Close" }).click();
    await dropRows(page, rows("media/photo-1.jpg"));
    await page.getByRole("button", { name: "Start 2 renders" }).click();
    await expect(page.getByRole("listitem")).toHaveText(["Row 2: JoséDownload", "Row 3: RenéeDownload"]);
  });
});

test("only a click starts pending work, and the preview is then drawn again", async ({ page, request }) => {
  const renders = async () => (await (await request.get("/v1/renders")).json()).data;
  // In place of models: each text is pending until its draft has completed.
  await page.route("**/v1/preview", async (route) => {
    const json = await (await route.fetch()).json();
    const isCached = route.request().postData().includes("First") && (await renders())[0]?.status === "completed";
    const codes = isCached ? [] : ["speech_pending", "transcript_pending", "faces_pending"];
    await route.fulfill({ json: { ...json, warnings: codes.map((code) => ({ code, message: code })) } });
  });
  const generate = page.getByRole("button", { name: "Generate voice, captions and face tracking" });
  await page.goto("/play");
  await replace(page, title({ text: "First" }));
  await expect(page.getByLabel("Timeline")).toContainText("First");
  await audit(page);
  expect(await renders()).toHaveLength(0);
  await generate.press("Space");
  await expect(page.getByRole("log")).toContainText("No problems");
  await expect(page.getByLabel("Draft")).toHaveCount(0);
  await replace(page, title({ text: "Second" }));
  await expect(generate).toBeEnabled();
  expect(await renders()).toHaveLength(1);
});
