import { once } from "node:events";
import { createServer } from "node:http";
import { expect } from "@playwright/test";
import { MARKUP, audit, post, signIn, test, title } from "./fixtures";

test.use({ provoked: /status of 40[13]|ERR_CONNECTION|ERR_EMPTY_RESPONSE/ });

test("keys are created, required and revoked, and a lost server is reported", async ({ page, server }) => {
  await page.goto("/admin#/keys");
  const keys = [];
  for (const [name, prefix] of [
    ["operator", /^fla_/],
    [MARKUP, /^fl_/],
  ]) {
    await page.getByLabel("Name").fill(name);
    await page.getByRole("button", { name: "Create key" }).click();
    keys.push(await page.getByRole("status").getByText(prefix).textContent());
    await expect(page.getByRole("cell", { name })).toBeVisible();
  }
  const [admin, client] = keys;
  await audit(page);
  await page.getByRole("button", { name: "Sign out" }).click();
  await signIn(page, "fla_wrong");
  await expect(page.getByRole("alert")).toContainText("revoked");
  await signIn(page, client);
  await expect(page.getByRole("alert")).toContainText("requires an admin key");
  await audit(page);

  await page.goto("/play");
  await signIn(page, client);
  await expect(page.getByAltText("Preview")).toBeVisible();
  await page.goto("/admin#/keys");
  await signIn(page, admin);
  await page.getByRole("row", { name: MARKUP }).getByRole("button", { name: "Revoke" }).click();
  await expect(page.locator("tbody tr")).toHaveCount(1);
  server.kill();
  await expect(page.getByRole("alert")).toContainText("not responding");
});

test("a page of another origin cannot drive an open server", async ({ context, request, server }) => {
  const { id } = await post(request, "/v1/renders", title());
  const other = createServer((_, response) => response.end("Another origin"))
    .listen(0, "127.0.0.1")
    .unref();
  await once(other, "listening");
  const page = await context.newPage();
  for (const host of ["127.0.0.1", "localhost"]) {
    await page.goto(`http://${host}:${other.address().port}`);
    // These requests need no preflight.
    for (const path of [`/admin/v1/nodes/${server.node}/drain`, `/v1/renders/${id}/purge`]) {
      const [response] = await Promise.all([
        page.waitForResponse(server.edge + path),
        page.evaluate((url) => fetch(url, { method: "POST", mode: "no-cors" }), server.edge + path),
      ]);
      expect(response.status()).toBe(403);
    }
  }
  other.close();
  expect((await (await request.get("/admin/v1/nodes")).json()).data[0].state).not.toBe("draining");
  expect((await request.get("/admin")).headers()["content-security-policy"]).toContain("frame-ancestors 'none'");
});
