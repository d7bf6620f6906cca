/** What an operator does in the console when something has gone wrong. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { expect } from "@playwright/test";
import { withFileNames } from "../admin/files";
import { revocationEffect } from "../admin/lockout";
import { BINARY, MARKUP, audit, button, finished, post, signIn, test, title } from "./fixtures";

test.use({ settings: { FRAMELANE__MEDIA__ALLOW_PRIVATE_NETWORKS: "true" }, provoked: /status of 401/ });

const PHOTO = readFileSync("../../docs/pictures/console.jpg");

/** Clicks, and returns the question that the page asks. */
async function questionOf(page, control) {
  const [dialog] = await Promise.all([page.waitForEvent("dialog"), control.click()]);
  return dialog.message();
}

test("a failed row names its file, and its retry ends in a complete batch", async ({ page, request, server }) => {
  let isMissing = true;
  const origin = createServer(({ url }, response) =>
    isMissing && url.startsWith("/bo.jpg") ? response.writeHead(404).end() : response.end(PHOTO),
  ).unref();
  await once(origin.listen(0, "127.0.0.1"), "listening");
  const host = `127.0.0.1:${origin.address().port}`;
  const template = {
    ...title(),
    variables: { name: { type: "text" }, photo: { type: "url" } },
    output_filename: "{{name}}",
    elements: [{ type: "image", source_url: "{{photo}}", duration: 0.2 }],
  };
  const rows = ["ana", "bo"].map((name) => ({ name, photo: `http://me:secret@${host}/${name}.jpg?token=secret` }));
  const { id } = await post(request, "/v1/batches", { render_request: template, rows });
  await expect.poll(async () => (await (await request.get(`/v1/batches/${id}?wait=20`)).json()).rows.failed).toBe(1);

  await page.goto("/admin");
  const failure = page.getByRole("row", { name: "source_not_found" });
  const cause = `failed to fetch http://${host}/bo.jpg: the server returned HTTP 404`;
  await expect(failure).toContainText(cause);
  await failure.getByRole("link").click();
  await expect(page.getByRole("alert")).toHaveText(`source_not_found elements[0].source_url ${cause}`);
  await expect(page.getByRole("cell", { name: cause })).toBeVisible();
  await expect(page.getByText(`Row 2 of ${id}`)).toBeVisible();
  await audit(page);

  isMissing = false;
  expect(await questionOf(page, button(page, "Retry batch"))).toContain("keeps its 1 completed row");
  const summary = page.getByRole("region", { name: "Batch" });
  await expect(summary).toContainText("completed2 of 2 completed");
  await expect(summary).toContainText("Rows that a retry has kept");
  await expect(summary.getByRole("button")).toHaveCount(0);
  await audit(page);
  const retry = await summary.locator("code").textContent();
  const archive = await (await request.get(`/v1/batches/${retry}/download`)).body();
  const manifest = await (await request.get(`/v1/batches/${retry}/manifest?format=json`)).json();
  expect(manifest.map((row) => row.render_status)).toEqual(["completed", "completed"]);
  for (const row of manifest) expect(archive.includes(await (await request.get(row.render_url)).body())).toBe(true);
  origin.close();

  // The first batch still has its failed row, but is not rendered a third time.
  const printed = execFileSync(BINARY, ["jobs", "retry", id, "--server", server.edge], { encoding: "utf8" });
  expect(printed).toContain(`${retry}  completed`);

  const upload = await post(request, "/v1/uploads", { content_type: "video/mp4", filename: "<b>$& take 2.mp4" });
  await request.put(upload.upload_url, { data: "no video", headers: upload.headers });
  const failed = await finished(request, { elements: [{ type: "video", source_url: upload.source_url }] });
  await page.goto(`/admin#/renders/${failed.id}`);
  await expect(page.getByRole("alert")).toContainText("<b>$& take 2.mp4");
});

test("a problem names the file of its field, or of its element", () => {
  const files = [
    { path: "elements[1].source_url", url: "https://a.example/clip.mp4" },
    { path: "elements[1].elements[1].source_url", url: "https://b.example/upload_1", filename: MARKUP },
    { path: "elements[2].font_url", url: "https://a.example/font.ttf" },
  ];
  for (const [message, path, expected] of [
    ["elements[1].elements[1].source_url: no video", undefined, `${MARKUP}: no video`],
    ["elements[2].font_url: no font", undefined, "https://a.example/font.ttf: no font"],
    ["It is damaged.", "elements[1]", "It is damaged. (https://a.example/clip.mp4)"],
    ["It is damaged.", "elements[1].source_url", "It is damaged. (https://a.example/clip.mp4)"],
    ["elements[11].source_url: unknown", "elements[11].source_url", "elements[11].source_url: unknown"],
    ["It is cut off.", "elements[2]", "It is cut off."],
  ])
    expect(withFileNames({ code: "", message, path }, files).message).toBe(expected);
});

test("a drain shows on a begun render, on a batch and on the node's actor", async ({ page, request, server }) => {
  const hour = title({ duration: 3600, motion: [{ type: "rotate_cw", duration: 3600 }] });
  const { id } = await post(request, "/v1/renders", hour);
  await expect.poll(async () => (await (await request.get(`/v1/renders/${id}`)).json()).status).toBe("processing");
  await post(request, `/admin/v1/nodes/${server.node}/drain`);
  const template = { ...title(), variables: { name: { type: "text" } } };
  const batch = await post(request, "/v1/batches", { render_request: template, rows: [{ name: "A" }, { name: "B" }] });
  await page.goto("/admin#/renders");
  await expect(page.getByRole("row", { name: id })).toContainText(/processing.*%All live nodes are drained/);
  await page.keyboard.type("gb");
  await expect(page.getByRole("row", { name: batch.id })).toContainText("All live nodes are drained");
  await page.keyboard.type("ga");
  const actor = page.getByRole("row", { name: "NodeActor" });
  await expect(actor).toContainText("is_draining=true");
  await request.delete(`/v1/renders/${id}`);
  await post(request, `/admin/v1/nodes/${server.node}/undrain`);
  await expect(actor).toContainText("is_draining=false");
});

test("rotating the key in use keeps the operator in, and a lockout is announced", async ({ page, request }) => {
  const expires_at = new Date(Date.now() + 86_400_000).toISOString();
  const first = await post(request, "/admin/v1/keys", { admin: true, name: "first", expires_at });
  const headers = { Authorization: `Bearer ${first.key}` };
  await request.post("/admin/v1/keys", { headers, data: { workspace: "films", name: "website" } });
  await page.goto("/admin#/keys");
  await signIn(page, first.key);
  await expect(page.getByText("The last admin key with full access expires")).toBeVisible();
  await page.getByLabel("Name").fill("second");
  await page.getByRole("combobox", { name: "API" }).selectOption("Admin API");
  await expect(page.getByText("It expires no later than your key")).toBeVisible();
  await button(page, "Create key").click();
  const row = (name) => page.getByRole("row", { name });
  await expect(row("second")).toBeVisible();
  await expect(row("first")).toContainText("yours");
  expect(await questionOf(page, button(row("first"), "Revoke"))).toContain("This tab continues with the key");
  await expect(row("first")).toHaveCount(0);
  await expect(row("second")).toContainText("yours");
  await expect(page.getByRole("status").getByText(/^fla_/)).toBeVisible();
  await audit(page);

  const question = await questionOf(page, button(row("second"), "Revoke"));
  expect(question).toMatch(/last admin key with full access.*framelane keys create --admin/);
  await expect(page.getByText("If no admin key is left, stop the server")).toBeVisible();
});

test("only an unexpired admin key with full access counts as a way back in", () => {
  const now = Date.parse("2030-01-01");
  const own = { id: "own", admin: true, scope: "full" };
  const other = (fields) => ({ ...own, id: "other", ...fields });
  for (const [remaining, expected] of [
    [other({ admin: false }), /^It is the last admin key/],
    [other({ scope: "read" }), /^It is the last admin key/],
    [other({ expires_at: "2029-12-31T00:00:00Z" }), /^It is the last admin key/],
    [other({ expires_at: "2030-06-01T00:00:00Z" }), /^You are signed in with it.*expire by.*2030/],
    [other(), /^You are signed in with it.*sign in again\.$/],
  ])
    expect(revocationEffect(own, [own, remaining], "sign-out", now)).toMatch(expected);
  const client = other({ admin: false });
  expect(revocationEffect(client, [own, client], "none", now)).toBe("Its users lose access immediately.");
});
