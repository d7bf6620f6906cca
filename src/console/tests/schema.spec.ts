import { readFileSync, writeFileSync } from "node:fs";
import { expect } from "@playwright/test";
import openapiTS, { astToString } from "openapi-typescript";
import { format } from "prettier";
import { test } from "./fixtures";

const FILE = "shared/schema.ts";
const ROOTS = `Actor AdminUsage AdminWorkspaceList BatchDryRun BatchList BatchRowList Download DryRun EditResult
  JobFileList JobList KeyList NodeList Overview PreviewImage ProjectList Raft RenderList Upload WebhookDeliveryList`.split(
  /\s+/,
);

test("the API's types are those of the OpenAPI document (UPDATE_DOCS=1 rewrites them)", async ({ request }) => {
  const all = (await (await request.get("/openapi.json")).json()).components.schemas;
  const names = new Set(ROOTS);
  for (const name of names)
    for (const [, used] of JSON.stringify(all[name]).matchAll(/schemas\/(\w+)/g)) names.add(used);
  const schemas = Object.fromEntries([...names].sort().map((name) => [name, all[name]]));
  const document = { openapi: "3.1.0", info: { title: "", version: "" }, components: { schemas } };
  const nodes = await openapiTS(document, { emptyObjectsUnknown: true, defaultNonNullable: false });
  const members = nodes.find((node) => node.name?.escapedText === "components").members[0].type.members;
  const types = members.map(({ name, type }) => {
    const text = astToString(type, { formatOptions: { removeComments: true } });
    return `export type ${name.escapedText} = ${text.replace(/components\["schemas"\]\["(\w+)"\]/g, "$1").replace(/\s+/g, " ")}`;
  });
  const header = "// Generated from /openapi.json by tests/schema.spec.ts.";
  const source = await format([header, ...types].join("\n"), { parser: "typescript", printWidth: 120 });
  if (process.env.UPDATE_DOCS) writeFileSync(FILE, source);
  expect(readFileSync(FILE, "utf8"), "run make regenerate ONLY=types").toBe(source);
});

test("the API reference executes a request under a sub-path", async ({ page }) => {
  await page.route("**/video/**", async (route) => {
    const response = await route.fetch({ url: route.request().url().replace("/video/", "/") });
    await route.fulfill({ response });
  });
  await page.goto("/video/docs");
  await page.getByText("Check liveness.").click();
  await page.getByRole("button", { name: "Try it out" }).click();
  const responding = page.waitForResponse("**/healthz");
  await page.getByRole("button", { name: "Execute" }).click();
  expect(new URL((await responding).url()).pathname).toBe("/video/healthz");
});
