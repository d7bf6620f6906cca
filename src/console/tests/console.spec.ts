import { expect } from "@playwright/test";
import { startedAttempts } from "../admin/bars";
import { MARKUP, audit, expectPlayback, finished, post, test, title } from "./fixtures";

// On its own listener, the console's origin differs from that of the output URLs.
test.use({ settings: { FRAMELANE__ADMIN__LISTEN: "127.0.0.1:0" } });

test("a node is drained, and a render is followed, cancelled and retried", async ({ page, request, server }) => {
  await page.goto(`${server.console}/#/nodes`);
  const question = page.waitForEvent("dialog");
  await page.getByRole("button", { name: "Drain" }).click();
  expect((await question).message()).toContain("No other node is ready");
  await expect(page.getByRole("cell", { name: "draining" })).toBeVisible();
  await audit(page);
  await page.keyboard.type("gr");
  await expect(page.getByText("No renders yet")).toBeVisible();
  const { id } = await post(request, "/v1/renders", {
    ...title({ duration: 3600, motion: [{ type: "rotate_cw", duration: 3600 }] }),
    frame_rate: 60,
  });
  await page.getByRole("link", { name: id }).click();
  await expect(page.getByText("Waiting: All live nodes are drained")).toBeVisible();
  await page.getByLabel("Priority").selectOption("7");
  await expect
    .poll(async () => (await (await request.get(`${server.admin}/admin/v1/jobs/${id}`)).json()).priority)
    .toBe(7);

  await post(request, `${server.admin}/admin/v1/nodes/${server.node}/undrain`);
  await expect.poll(() => page.getByRole("progressbar").evaluate((bar) => bar.value)).toBeGreaterThan(0);
  await expect(page.locator(".gantt [data-tone=running]").first()).toBeVisible();
  await page.getByRole("button", { name: "Cancel" }).click();
  await expect(page.getByRole("status")).toHaveText("cancelled");
  await page.getByRole("button", { name: "Retry" }).click();
  await expect(page.getByRole("status")).toHaveText("processing");
  await expect.poll(() => page.url()).not.toContain(id);
});

test("results, cache hits and errors are shown, and markup stays text", async ({ page, request, server }) => {
  const composition = {
    ...title({ id: MARKUP, font_family: MARKUP }),
    allow: ["font_not_installed"],
    metadata: { note: MARKUP },
  };
  await finished(request, composition);
  await page.goto(`${server.console}#/renders/${(await finished(request, composition)).id}`);
  await expect(page.getByRole("definition")).toHaveText(MARKUP);
  await expect(page.locator(".notice.warn")).toContainText("<img");
  await expect(page.locator("pre")).toContainText(JSON.stringify(MARKUP));
  await expect(page.locator(".gantt [data-tone=cached]").first()).toBeVisible();
  await expectPlayback(page);
  await audit(page);
  const [playground] = await Promise.all([page.waitForEvent("popup"), page.getByText("Open in playground").click()]);
  await expect(playground.getByLabel("Timeline")).toContainText(MARKUP);
  await playground.close();
  await page.keyboard.type("gr");
  await expect(page.locator("tbody tr").first()).toContainText(`note: ${MARKUP}completed 1 warning`);
  await expect(page.locator("tbody tr").first().getByRole("cell").nth(5)).toHaveText("1 s");
  await expect
    .poll(() =>
      page
        .locator("tbody img")
        .first()
        .evaluate((image) => image.naturalWidth),
    )
    .toBe(320);
  await audit(page);

  const failed = await finished(request, { elements: [{ type: "video", source_url: `${server.edge}/missing.mp4` }] });
  await page.goto(`${server.console}#/renders/${failed.id}`);
  await expect(page.getByRole("alert")).toContainText("elements[0].source_url");
  await page.route("**/jobs?state=failed*", async (route) => {
    const json = await (await route.fetch()).json();
    json.data[0].error.message += MARKUP;
    await route.fulfill({ json });
  });
  await page.keyboard.type("go");
  await expect(page.getByRole("img", { name: "2 completed, 1 failed, 20 frames" })).toBeVisible();
  await expect(page.getByRole("row", { name: failed.id })).toContainText(
    failed.error.message.replace("elements[0].source_url", `${server.edge}/missing.mp4`) + MARKUP,
  );
  await audit(page);
  await page.unrouteAll({ behavior: "wait" });
  await page.keyboard.type("ga");
  await expect(page.getByRole("row", { name: "SchedulerActor" }).getByRole("cell").nth(3)).toHaveText(/^\d+$/);
  await audit(page);
  await page.keyboard.type("gf");
  await expect(page.getByRole("row", { name: "leader reachable 0" })).toBeVisible();
  await audit(page);
});

test("batches lead to their rows, and webhook deliveries are listed", async ({ page, request, server }) => {
  await post(request, "/v1/renders", title());
  const options = { metadata: { note: MARKUP }, webhook_url: `${server.edge}/${MARKUP.replaceAll(" ", "+")}` };
  const template = { ...title(), variables: { name: { type: "text" } }, output_filename: "<b>{{name}}" };
  const rows = [{ name: "Ana" }, { name: "Zoé" }];
  const { id } = await post(request, "/v1/batches", { render_request: template, rows, ...options });
  await page.goto(`${server.console}#/batches`);
  await expect(page.getByRole("row", { name: id })).toContainText(`${MARKUP}completed2 of 2 completed`);
  await audit(page);
  await page.getByRole("link", { name: id }).click();
  await expect(page.locator("tbody img")).toHaveCount(2);
  await page.keyboard.type("gr");
  await expect(page.locator("tbody img")).toHaveCount(3);
  await expect(page.locator(".file-name")).toHaveText(["<b>Zoé.mp4", "<b>Ana.mp4"]);
  await page.keyboard.type("gw");
  await expect(page.getByRole("row", { name: id })).toContainText(/batch\.completed.*injected.*default/);
  await audit(page);
});

test("an operator cancels a batch", async ({ page, request, server }) => {
  await post(request, `${server.admin}/admin/v1/nodes/${server.node}/drain`);
  const template = { ...title(), variables: { name: { type: "text" } } };
  const { id } = await post(request, "/v1/batches", { render_request: template, rows: [{ name: "Ana" }] });
  await page.goto(`${server.console}#/batches`);
  const row = page.getByRole("row", { name: id });
  await row.getByRole("button", { name: "Cancel" }).click();
  await expect(row).toContainText("cancelled");
  await expect(row.getByRole("button")).toHaveText(["Retry batch"]);
});

test("the list loads one page, and its filters are deep links", async ({ page, request, server }) => {
  await post(request, `${server.admin}/admin/v1/nodes/${server.node}/drain`);
  const oldest = await post(request, "/v1/renders", title());
  await Promise.all(Array.from({ length: 52 }, () => post(request, "/v1/renders", title())));
  const rows = page.locator("tbody tr");
  await page.goto(`${server.console}#/renders`);
  await expect(rows).toHaveCount(50);
  await page.getByRole("link", { name: "Older" }).click();
  await expect(rows).toHaveCount(3);
  await page.keyboard.type(`/${oldest.id.slice(-10).toLowerCase()}`);
  await expect(page).toHaveURL(new RegExp(oldest.id.slice(-10), "i"));
  await page.reload();
  await expect(rows).toHaveText([new RegExp(oldest.id)]);
  await audit(page);
  await page.getByLabel("Status").selectOption("failed");
  await expect(page.getByText("No render matches")).toBeVisible();
});

test("settings that differ between coordinators are named on every page", async ({ page, server }) => {
  const values = [
    { address: "a.example:7900", value: "30days" },
    { address: "b.example:7900", value: "1day" },
  ];
  await page.route("**/admin/v1/raft", async (route) => {
    const group = await (await route.fetch()).json();
    await route.fulfill({ json: { ...group, differing_settings: [{ name: "retention.assets", values }] } });
  });
  await page.goto(`${server.console}/#/nodes`);
  await expect(page.getByText("Settings differ between coordinators: retention.assets.")).toBeVisible();
  await page.goto(`${server.console}/#/raft`);
  await expect(page.getByRole("cell", { name: "30days on a.example:7900, 1day on b.example:7900" })).toBeVisible();
  await audit(page);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("the render table fits a laptop and a phone", async ({ page, request, server }) => {
  const long = "long ".repeat(40).trim();
  await finished(request, { ...title({ font_family: "Helvetica" }), metadata: { note: long }, output_filename: long });
  await post(request, `${server.admin}/admin/v1/nodes/${server.node}/drain`);
  await post(request, "/v1/renders", title());
  await page.goto(`${server.console}#/renders`);
  await expect(page.getByText("All live nodes are drained")).toBeVisible();
  for (const width of [1440, 390]) {
    await page.setViewportSize({ width, height: 900 });
    const overflow = () => page.locator(".table").evaluate((table) => table.scrollWidth - table.clientWidth);
    await expect.poll(overflow).toBe(0);
    await expect(page.locator("[data-state=completed]")).toBeInViewport({ ratio: 1 });
  }
  await audit(page);
});

test("the segments of a run are charted one after another", () => {
  const at = (time) => time && new Date(time).toISOString();
  const tasks = [20, 50, null, null].map((end, index) => ({
    kind: "segment",
    index,
    attempts: [{ run: 1, started_at: at(10), finished_at: at(end), outcome: end && "done" }],
  }));
  expect(startedAttempts(tasks, 60).map((bar) => `${bar.start}-${bar.end} ${bar.tone}`)).toEqual([
    "10-20 done",
    "20-50 done",
    "50-60 running",
  ]);
});
