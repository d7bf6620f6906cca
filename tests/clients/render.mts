// Upload clip.mp4, render it with a title and download out.mp4.
import { readFile, writeFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import createClient from "openapi-fetch";
import type { components, paths } from "./framelane.js";

function checked<T>({ data, error }: { data?: T; error?: unknown }): T {
  if (data === undefined) throw new Error(JSON.stringify(error));
  return data;
}

const client = createClient<paths>({
  baseUrl: process.env.FRAMELANE_URL,
  headers: { Authorization: `Bearer ${process.env.FRAMELANE_API_KEY}` },
});

const upload = checked(await client.POST("/v1/uploads", { body: { filename: "clip.mp4", content_type: "video/mp4" } }));
const body = new Uint8Array(await readFile("clip.mp4"));
const sent = await fetch(upload.upload_url!, { method: "PUT", headers: upload.headers, body });
if (!sent.ok) throw new Error(await sent.text());

const composition: components["schemas"]["Composition"] = {
  width: 640,
  height: 360,
  elements: [
    { type: "video", source_url: upload.source_url },
    {
      type: "scene",
      z_index: 1,
      elements: [{ type: "scene", elements: [{ type: "text", text: "Hello", text_color: "#ffcc00", duration: 2 }] }],
    },
  ],
};
let render = checked(await client.POST("/v1/renders", { body: composition }));
const params = { path: { id: render.id }, query: { wait: 60 } };
while (render.status === "queued" || render.status === "processing") {
  await setTimeout(1000);
  render = checked(await client.GET("/v1/renders/{id}", { params }));
}
if (!render.output?.url) throw new Error(`render ${render.status}: ${render.error?.message}`);

const output = await fetch(render.output.url);
if (!output.ok) throw new Error(await output.text());
await writeFile("out.mp4", new Uint8Array(await output.arrayBuffer()));
