import { expect } from "@playwright/test";
import { audit, downloadRows, finished, post, signIn, test, title } from "./fixtures";

test.use({
  provoked: /status of 401/,
  settings: { FRAMELANE__QUOTA__RENDER_MINUTES: "600" },
  // West of UTC, a date that is read as local time falls on the previous day.
  timezoneId: "America/Los_Angeles",
});

const LONGEST_NAME = "n".repeat(63);

const button = (page, name) => page.getByRole("button", { name, exact: true });
const select = (page, name) => page.getByRole("combobox", { name, exact: true });
const stat = (page, name) => page.getByRole("group", { name, exact: true });
const bearer = (key) => ({ Authorization: `Bearer ${key}` });

/** Audits the page, checks that nothing scrolls sideways, and saves a screenshot in the test's output directory. */
async function capture(page, name) {
  const fullPage = (await page.getByRole("dialog").count()) === 0;
  await page.screenshot({ path: test.info().outputPath(`${name}.png`), fullPage, animations: "disabled" });
  await audit(page);
  const overflowing = await page
    .locator("html, .table, dialog")
    .evaluateAll((boxes) => boxes.filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.tagName));
  expect(overflowing, name).toEqual([]);
}

function patch(request, name, data) {
  return request.patch(`/admin/v1/workspaces/${name}`, { data, failOnStatusCode: true });
}

for (const width of [1440, 390]) {
  test.describe(`at ${width} px`, () => {
    test.use({ viewport: { width, height: 900 } });

    test("a workspace is billed, limited, suspended and erased", async ({ page, request, server }) => {
      const render = await finished(request, title({ duration: 3 }));
      const date = render.finished_at.slice(0, 10);
      const stored = async () => (await request.get("/admin/v1/workspaces/default")).json();
      await patch(request, "films", { overrides: { bytes: 2 ** 36, provider_characters: 250_000 } });
      await patch(request, LONGEST_NAME, { status: "suspended" });
      await page.goto(`/admin#/workspaces?month=${date.slice(0, 7)}`);
      await expect(page.getByRole("row", { name: "films" })).toContainText("0 B of 64 GiB");
      await expect(page.getByRole("img", { name: new RegExp(` ${Number(date.slice(8))}: 0.05$`) })).toBeVisible();
      await capture(page, "list");
      expect((await stored()).usage.cpu_ms).toBeGreaterThan(0);
      for (const direction of width > 700 ? ["first", "last"] : []) {
        await button(page, "CPU time").click();
        await expect(page.locator("tbody tr")[direction]()).toContainText("default");
      }
      await page.getByRole("searchbox").fill("DEF");
      await expect(page.locator("tbody tr")).toHaveCount(1);
      await page.getByRole("link", { name: "default" }).click();
      await expect(stat(page, "Render minutes")).toContainText("0.05 of 600");
      await select(page, "Month").selectOption(date.slice(0, 7));
      expect(String(await downloadRows(page))).toContain(`${date},default,1,3000,`);

      await button(page, "Edit quotas").click();
      await select(page, "Render minutes").selectOption("No limit");
      await select(page, "Storage").selectOption("Custom limit");
      await page.getByLabel("Limit in GiB").fill("1.5");
      await capture(page, "quotas");
      // Another operator's change survives the open dialog.
      await patch(request, "default", { overrides: { provider_characters: 7 } });
      await button(page, "Save quotas").click();
      await expect(stat(page, "Render minutes")).toContainText("No limit · override");
      expect((await stored()).overrides).toEqual({ render_minutes: 0, bytes: 1.5 * 2 ** 30, provider_characters: 7 });
      await button(page, "Edit quotas").click();
      await select(page, "Render minutes").selectOption("Server setting");
      await button(page, "Save quotas").click();
      await expect(stat(page, "Render minutes")).toContainText("of 600");
      await expect(button(page, "Erase")).toBeDisabled();
      await capture(page, "active");

      await button(page, "Suspend").click();
      await button(page, "Resume").click();
      await expect(page.getByRole("status")).toHaveText("active");
      await post(request, `/admin/v1/nodes/${server.node}/drain`);
      const template = { ...title(), variables: { name: { type: "text" } } };
      await post(request, "/v1/batches", { render_request: template, rows: [{ name: "Ana" }, { name: "Zoé" }] });
      await button(page, "Suspend").click();
      await expect(page.getByRole("status")).toHaveText("suspended");
      await page.getByRole("link", { name: "Batches" }).click();
      await expect(page.getByText("The workspace is suspended")).toBeVisible();
      await page.goBack();

      await button(page, "Erase").click();
      await page.getByLabel("Type default to confirm").fill("films");
      await page.keyboard.press("Enter");
      await expect(button(page, "Erase permanently")).toBeDisabled();
      await page.getByLabel("Type default to confirm").fill("default");
      await capture(page, "erase");
      expect((await stored()).status).toBe("suspended");
      await button(page, "Erase permanently").click();
      await expect(page.getByRole("status")).toHaveText("erased");
      await expect(stat(page, "Storage").locator("strong")).toHaveText("0 B");
      await button(page, "Reopen").click();
      await expect(page.getByRole("status")).toHaveText("active");
    });

    test("the chart sums a past month's workspaces by day", async ({ page }) => {
      await page.clock.setFixedTime("2028-03-31T12:00:00Z");
      // A new server has no past, so this month is a fixture.
      const data = Array.from({ length: 29 }, (_, index) => index + 1)
        .filter((day) => day !== 6)
        .flatMap((day) =>
          ["ads", "films"].map((workspace) => ({
            date: `2028-02-${String(day).padStart(2, "0")}`,
            workspace,
            renders: 100 * day,
            output_ms: 60_000,
            bytes_out: 1000,
            tasks: 0,
            counters: {},
          })),
        );
      await page.route(/usage\?from=2028-02-01&to=2028-02-29$/, (route) => route.fulfill({ json: { data } }));
      await page.goto("/admin#/workspaces?month=2028-02");
      await expect(page.locator(".usage strong")).toHaveText("56");
      await select(page, "Metric").selectOption("Renders");
      await expect(page.locator(".ticks span")).toHaveText(["6,000", "3,000", "0"]);
      await expect(page.getByRole("img", { name: "Feb 6: 0" })).toBeVisible();
      await page.getByRole("img", { name: "Feb 29" }).hover();
      await expect(page.locator(".usage p")).toHaveText("5,800Renders on Feb 29 (UTC)");
      await capture(page, "month");
    });
  });
}

test("keys get a scope and an expiry, and a read-only admin key disables changes", async ({ page, request }) => {
  const { key: admin } = await post(request, "/admin/v1/keys", { admin: true, name: "operator" });
  await page.goto("/admin#/keys");
  await signIn(page, admin);
  await page.getByLabel("Name").fill("backend");
  await select(page, "Scope").selectOption("Write");
  await select(page, "Expires").selectOption("In 7 days");
  await button(page, "Create key").click();
  await expect(page.getByRole("row", { name: "backend" })).toContainText("write");
  await page.getByLabel("Name").fill("billing");
  await select(page, "API").selectOption("Admin API");
  await button(page, "Create key").click();
  const reader = await page.getByRole("status").getByText(/^fla_/).textContent();
  const { data } = await (await request.get("/admin/v1/keys", { headers: bearer(admin) })).json();
  expect(data.map((key) => key.scope)).toEqual(["full", "write", "read"]);
  expect((Date.parse(data[1].expires_at) - Date.now()) / 86_400_000).toBeCloseTo(7, 1);

  await button(page, "Sign out").click();
  await signIn(page, reader);
  await expect(page.getByText("Your admin key is read-only")).toBeVisible();
  for (const [path, name] of [
    ["workspaces/default", "Edit quotas"],
    ["workspaces/default", "Suspend"],
    ["nodes", "Drain"],
    ["keys", "Create key"],
    ["keys", "Revoke"],
  ]) {
    await page.goto(`/admin#/${path}`);
    await expect(button(page, name).first()).toBeDisabled();
  }
  for (const width of [1440, 390]) {
    await page.setViewportSize({ width, height: 900 });
    await capture(page, `keys-${width}`);
  }
  const lastUse = (name) => page.getByRole("row", { name }).locator('[data-heading="Last used"]');
  await expect(lastUse("operator")).toHaveText(/\d{4}/);
  await expect(lastUse("backend")).toHaveText("–");
  await page.clock.setFixedTime(data[1].expires_at);
  await expect(page.getByRole("row", { name: "backend" })).toContainText("expired");
});
