/** The console of a cluster whose majority has died. */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { expect } from "@playwright/test";
import { audit, button, finished, post, signIn, startServer, test as base, title } from "./fixtures";

/** Coordinators must know each other's ports before they start. */
async function freeAddresses(count) {
  const listeners = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(listeners.map((listener) => once(listener, "listening")));
  const addresses = listeners.map((listener) => `127.0.0.1:${listener.address().port}`);
  await Promise.all(listeners.map((listener) => once(listener.close(), "close")));
  return addresses;
}

/** Three coordinators, of which only `server` renders. */
const test = base.extend({
  // eslint-disable-next-line no-empty-pattern -- Playwright requires the pattern.
  server: async ({}, use) => {
    const store = await mkdtemp(`${tmpdir()}/framelane-`);
    const peers = await freeAddresses(3);
    const start = (address, index) =>
      startServer({
        FRAMELANE__ROLES: JSON.stringify(["edge", "coordinator", ...(index === 0 ? ["render"] : [])]),
        FRAMELANE__CLUSTER__LISTEN: address,
        FRAMELANE__CLUSTER__PEERS: JSON.stringify(peers),
        FRAMELANE__CLUSTER__SECRET: "a secret of three coordinators on loopback",
        FRAMELANE__STORAGE__URL: `file://${store}`,
        FRAMELANE__LOG__FILTER: "off",
      });
    const [first, ...others] = await Promise.all(peers.map(start));
    await use({ ...first, others });
    await Promise.all([first, ...others].map((server) => server.remove()));
    await rm(store, { recursive: true, maxRetries: 5 });
  },
});

test.use({ provoked: /status of 40[14]/ });

test("without a quorum, every page opens and says what is known", async ({ page, request, server }) => {
  await expect.poll(async () => (await (await request.get("/admin/v1/raft")).json()).failure_tolerance).toBe(1);
  const completed = await finished(request, { ...title(), webhook_url: `${server.edge}/receiver` });
  await post(request, `/admin/v1/nodes/${server.node}/drain`);
  const queued = await post(request, "/v1/renders", title());
  const template = { ...title(), variables: { name: { type: "text" } } };
  const batch = await post(request, "/v1/batches", { render_request: template, rows: [{ name: "A" }, { name: "B" }] });
  const { key } = await post(request, "/admin/v1/keys", { admin: true, name: "operator" });
  for (const other of server.others) other.kill();

  await page.goto("/admin");
  await signIn(page, key);
  const banner = page.getByRole("alert");
  await expect(banner).toContainText(/^No quorum.*2 coordinators unreachable.*Start or reconnect 1 of them/);
  for (const { cluster } of server.others) await expect(banner).toContainText(cluster);
  await expect(page.getByRole("group", { name: "Quorum" })).toContainText("Lost1 of 3 up, needs 2");
  await expect(page.getByRole("group", { name: "Nodes ready" })).toContainText("Unknown");
  await expect(page.getByRole("group", { name: "Queued" })).toContainText("Waiting for a quorum");
  await audit(page);

  const row = (name) => page.getByRole("row", { name });
  const reason = "The cluster has no quorum";
  for (const [path, content, text, control] of [
    ["renders", row(queued.id), reason],
    [`renders/${queued.id}`, page.getByText("Waiting:"), reason, "Cancel"],
    [`renders/${completed.id}`, page.getByRole("link", { name: "Download" }), "MP4"],
    ["batches", row(batch.id), reason, "Cancel"],
    [`renders?batch_id=${batch.id}`, page.getByRole("region", { name: "Batch" }), reason, "Cancel"],
    ["deliveries", row("render.completed"), "Next: once there is a quorum"],
    ["nodes", row(String(server.node)), "unknown–"],
    ["actors", page.locator("main"), /others than this server may run.*NodeActor/],
    [`actors?node=${server.others[0].node}`, page.locator("main"), /without being listed\.$/],
    ["raft", row(server.others[0].cluster), "voterunreachableunknown"],
    ["workspaces", row("default"), "active"],
    ["workspaces/default", page.getByRole("group", { name: "Renders" }), "1", "Suspend"],
    ["keys", row("operator"), "yours", "Revoke"],
  ]) {
    await page.goto(`/admin#/${path}`);
    await expect(content, path).toContainText(text);
    await expect(page.getByText("Loading…"), path).toHaveCount(0);
    await expect(banner, path).toHaveText([/^No quorum/]);
    if (control) await expect(button(page, control), path).toBeDisabled();
  }
});
