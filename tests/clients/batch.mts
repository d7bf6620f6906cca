// Store a template, and render it for two rows.
import assert from "node:assert/strict";
import createClient from "openapi-fetch";
import type { paths } from "./framelane.js";

const client = createClient<paths>({
  baseUrl: process.env.FRAMELANE_URL,
  headers: { Authorization: `Bearer ${process.env.FRAMELANE_API_KEY}` },
});

const template = { variables: { name: { type: "text" } }, elements: [{ type: "text", text: "{{name}}", duration: 1 }] };
const project = await client.POST("/v1/projects", { body: { render_request: template } });
const rows = [{ name: "Ana" }, { name: "Bo" }];
const created = await client.POST("/v1/batches", { body: { project_id: project.data!.id, rows } });
assert(created.data && "id" in created.data, JSON.stringify(created.error));
const batch = await client.GET("/v1/batches/{id}", { params: { path: { id: created.data.id }, query: { wait: 60 } } });
assert.equal(batch.data?.rows.completed, 2);
