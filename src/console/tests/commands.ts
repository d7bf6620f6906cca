/** Runs the playground's commands without a browser, on a server's layouts. */
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { expect } from "@playwright/test";
import { estimate } from "../play/document/estimate";
import { post } from "./fixtures";

/** The `source_url` of a file, once it is probed. */
export async function uploaded(request, path) {
  const upload = await post(request, "/v1/uploads", {
    filename: basename(path),
    content_type: path.endsWith(".mp3") ? "audio/mpeg" : "video/mp4",
  });
  await request.put(upload.upload_url, { headers: upload.headers, data: readFileSync(path) });
  await expect.poll(async () => (await (await request.get(`/v1/uploads/${upload.id}`)).json()).status).toBe("ready");
  return upload.source_url;
}

/** Estimates take every source to last `sourceSeconds`. */
export function editorOn(request, sourceSeconds) {
  const previews = new Map();
  /** The server's response, which has no layout if it rejects the text. */
  async function previewOf(text) {
    if (!previews.has(text))
      previews.set(
        text,
        await (await request.post("/v1/preview", { data: { ...JSON.parse(text), layout: true } })).json(),
      );
    return previews.get(text);
  }
  /** Repeats a command until it has had the server's layouts. */
  async function apply(command, { selected = "", time = 0, ...scope }) {
    for (;;) {
      const missing = [];
      function inspect(text) {
        const preview = previews.get(text);
        if (!preview) missing.push(text);
        const layout = preview?.layout ?? estimate(JSON.parse(text), undefined, time, () => sourceSeconds);
        return { layout, isValid: !preview || Boolean(preview.layout), problems: [] };
      }
      const edit = command({ ...scope, selected, selection: selected ? [selected] : [], time, inspect });
      if (!missing.length) return edit;
      await previewOf(missing[0]);
    }
  }
  return { previewOf, layoutOf: async (text) => (await previewOf(text)).layout, apply };
}
