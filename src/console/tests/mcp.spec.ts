/** The MCP server with the official SDKs: `sdk` speaks revision 2025-11-25, and `client` 2026-07-28. */
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import * as current from "@modelcontextprotocol/client";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StdioClientTransport } from "@modelcontextprotocol/sdk/client/stdio.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import { expect } from "@playwright/test";
import { BINARY, post, test, title } from "./fixtures";

const PHOTO = "../../docs/examples/media/photo-3.jpg";
const INFO = { name: "test", version: "1" };

/** Connects, and returns a function that calls a tool. */
async function connect(client, transport) {
  await client.connect(transport);
  const { tools } = await client.listTools();
  expect(JSON.stringify(tools).length).toBeLessThanOrEqual(8000);
  return async (name, input = {}) => {
    const { content, isError } = await client.callTool({ name, arguments: input });
    const { text } = content[0];
    return { ...(text.startsWith("{") && JSON.parse(text)), text, isError, image: content[1] };
  };
}

/** Creates, edits, previews and renders a template. Returns the finished render. */
async function makeVideo(call, source_url, waitOptions = {}) {
  const asset = await call("get_asset_preview", { source_url });
  expect(asset).toMatchObject({ width: 704, has_audio: false, image: { mimeType: "image/jpeg" } });
  const template = {
    ...title({ id: "title", text: "{{name}}", colour: "red" }),
    variables: { name: { type: "text" }, photo: { type: "url" } },
  };
  template.elements.push({ type: "image", source_url: "{{photo}}", duration: 1 });
  const created = await call("create_project", { render_request: JSON.stringify(template) });
  expect(created.violations).toMatchObject([{ path: "elements[0].colour", suggestion: "text_color" }]);
  const project = { project_id: created.id };
  const ops = [{ op: "set_fields", id: "title", fields: { colour: null } }];
  expect(await call("edit_project", { ...project, ops })).toMatchObject({ version: 2, ok: true });
  const values = { name: "Ana", photo: source_url };
  const preview = await call("preview_project", { ...project, values });
  expect(preview).toMatchObject({ duration: 1, warnings: [], image: { data: expect.stringMatching(/^\/9j\//) } });
  const misspelt = await call("render_project", { ...project, values: { nmae: "Ana" } });
  expect(misspelt.isError).toBe(true);
  expect(misspelt.error.details[0]).toMatchObject({ path: "values.nmae", suggestion: "name" });
  const { id } = await call("render_project", { ...project, values, idempotency_key: "once" });
  expect(await call("render_project", { ...project, values, idempotency_key: "once" })).toMatchObject({ id });
  return { project, ...(await finished(call, { render_id: id, ...waitOptions })) };
}

async function finished(call, input) {
  const result = await call("wait_for_render", input);
  return ["queued", "processing"].includes(result.status) ? finished(call, input) : result;
}

test("over HTTP, both revisions make a video in their key's workspace", async ({ request, server }) => {
  const admin = { authorization: `Bearer ${(await post(request, "/admin/v1/keys", { admin: true })).key}` };
  const url = new URL("/mcp", server.edge);
  const clients = [
    [new Client(INFO), StreamableHTTPClientTransport],
    [
      new current.Client(INFO, { versionNegotiation: { mode: { pin: "2026-07-28" } } }),
      current.StreamableHTTPClientTransport,
    ],
  ];
  let previous;
  for (const [index, [client, Transport]] of clients.entries()) {
    const { key } = await (
      await request.post("/admin/v1/keys", { data: { workspace: `w${index}` }, headers: admin })
    ).json();
    const headers = { authorization: `Bearer ${key}` };
    const call = await connect(client, new Transport(url, { requestInit: { headers } }));
    expect((await call("list_templates")).projects).toEqual([]);
    if (previous) expect((await call("get_project", previous)).error.code).toBe("not_found");
    const upload = await call("create_upload", { filename: "photo.jpg" });
    await request.put(upload.upload_url, { data: readFileSync(PHOTO), headers: upload.headers });
    const { project, output } = await makeVideo(call, upload.source_url);
    expect((await (await request.get(output.url)).body()).subarray(4, 8).toString()).toBe("ftyp");
    previous = project;
    await client.close();

    const send = (more) =>
      request.post("/mcp", {
        data: { jsonrpc: "2.0" },
        headers: { accept: "application/json, text/event-stream", ...more },
      });
    expect((await send({ ...headers, origin: "http://127.0.0.1:1" })).status()).toBe(403);
    expect((await send({})).status()).toBe(401);
    expect(await (await send({ ...headers, origin: server.edge })).text()).not.toContain("request_id");
    expect((await request.get("/mcp", { headers })).status()).toBe(405);
  }
});

// eslint-disable-next-line no-empty-pattern
test("over stdio, files are read and written only under the root", async ({}, testInfo) => {
  const root = testInfo.outputPath("root");
  mkdirSync(root);
  for (const name of ["photo.jpg", "../secret.jpg"]) copyFileSync(PHOTO, `${root}/${name}`);
  symlinkSync("..", `${root}/up`);
  symlinkSync("../new.mp4", `${root}/dangling.mp4`);
  const options = {
    command: BINARY,
    args: ["mcp", "--root", root, "--data-dir", testInfo.outputPath("data")],
    env: process.env,
  };
  const client = new Client(INFO);
  const call = await connect(client, new StdioClientTransport(options));
  const guide = (await call("get_capabilities")).text;
  expect(guide.length).toBeLessThanOrEqual(10_000);
  for (const section of /`get_capabilities`: (.*?) \(/.exec(guide)[1].split(", "))
    expect(await call("get_capabilities", { section }), section).toMatchObject({
      isError: false,
      text: expect.stringMatching(/^[^]{150,25000}$/),
    });
  expect((await call("get_project", { id: "x" })).error.details).toMatchObject([
    { path: "project_id" },
    { path: "id" },
  ]);

  const { id, project, output } = await makeVideo(call, "photo.jpg", { output_path: "out/video.mp4" });
  expect(readFileSync(`${root}/out/video.mp4`)).toHaveLength(output.size_bytes);
  for (const source_url of [
    "../secret.jpg",
    "up/secret.jpg",
    `file://${root}/../secret.jpg`,
    "absent/../../secret.jpg",
  ])
    expect((await call("get_asset_preview", { source_url })).text, source_url).toContain("outside the root");
  for (const output_path of ["../new.mp4", "up/new.mp4", "dangling.mp4"])
    expect((await call("wait_for_render", { render_id: id, output_path })).text, output_path).toContain(
      "outside the root",
    );
  expect((await call("get_asset_preview", { source_url: "foto.jpg" })).text).toContain("photo.jpg");
  const server = new URL("/healthz", (await call("wait_for_render", { render_id: id })).output.url);
  expect((await call("get_asset_preview", { source_url: server.href })).error.code).toBe("source_forbidden");

  const rows = [{ photo: "photo.jpg" }];
  const batch = await call("render_project", { ...project, values: { name: "Bo" }, rows, number_duplicates: true });
  const { first_results } = await finished(call, { render_id: batch.id, output_path: "rows" });
  expect(readFileSync(`${root}/rows/001.mp4`)).toHaveLength(first_results[0].output.size_bytes);
  expect((await call("cancel_render", { render_id: batch.id })).error.code).toBe("invalid_state");
  await client.close();

  const again = new Client(INFO);
  const { projects } = await (await connect(again, new StdioClientTransport(options)))("list_templates");
  expect(projects).toMatchObject([{ id: project.project_id }]);
  await again.close();
});

for (const store of ["--data-dir", "--server"])
  test(`with ${store}, inputs stay protected and current after a restart`, async ({ server }, testInfo) => {
    const root = testInfo.outputPath("root");
    const state = testInfo.outputPath("state");
    mkdirSync(root);
    copyFileSync(PHOTO, `${root}/photo.jpg`);
    const caption = (text) => writeFileSync(`${root}/talk.srt`, `1\n00:00:00,000 --> 00:00:01,000\n${text}\n`);
    const session = async (work) => {
      const client = new Client(INFO);
      const args = ["mcp", "--root", root, store, store === "--server" ? server.edge : `${state}/framelane`];
      const env = { ...process.env, XDG_STATE_HOME: state };
      await work(await connect(client, new StdioClientTransport({ command: BINARY, args, env })), client);
      await client.close();
    };
    let project_id, render_id;
    const render = async (call, options) => {
      render_id = (await call("render_project", { project_id, ...options })).id;
      await finished(call, { render_id, output_path: "out.jpg" });
      return readFileSync(`${root}/out.jpg`).toString("base64");
    };
    const expectProtected = async (call) => {
      const { text } = await call("wait_for_render", { render_id, output_path: "photo.jpg" });
      expect(text).toContain("would overwrite the input");
      expect(readFileSync(`${root}/photo.jpg`).equals(readFileSync(PHOTO))).toBe(true);
    };
    const outputs = [];
    await session(async (call, client) => {
      const { tools } = await client.listTools();
      expect(tools.find(({ name }) => name === "wait_for_render").annotations.destructiveHint).toBe(true);
      const elements = [
        { type: "text", captions_url: "talk.srt", font_size: 30 },
        { type: "image", source_url: "photo.jpg", duration: 1 },
      ];
      caption("Wrong");
      const render_request = { width: 160, height: 90, output_format: "jpg", elements };
      project_id = (await call("create_project", { render_request })).id;
      outputs.push(await render(call));
      caption("Right");
      outputs.push(await render(call, { version: 1 }));
    });
    caption("Final");
    await session(async (call) => {
      await expectProtected(call);
      outputs.push(await render(call));
      expect(new Set(outputs).size).toBe(3);
      expect(await render(call, { version: 1 })).toBe(outputs[0]);
      expect(await render(call)).toBe(outputs[2]);
      expect(await call("get_project", { project_id })).toMatchObject({ version: 3 });
    });
    rmSync(`${state}/framelane/mcp-uploads-1.jsonl`);
    await session(expectProtected);
  });
