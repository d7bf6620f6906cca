/** The probes, thumbnails and content of media URLs, from the server. */
import { type DryRun, type Upload, request, send } from "../../shared/api";
import { type Source, described, guessSource } from "../document/media";
import { RETRY, fetchImage } from "./images";

const STORED = /\/v1\/sources\/((upload|import)_[0-9A-Z]{26})$/;
const THUMBNAIL = { width: 192, height: 144, background_color: "#8b909c" };

const sources = new Map<string, Promise<Source>>();
const probes = new Map<string, Upload["probe"]>();

async function inspect(url: string): Promise<Source> {
  const [, id, object] = STORED.exec(url) ?? [];
  if (!id) return guessSource(url);
  const source = described(await request<Upload>("GET", `v1/${object}s/${id}`, undefined, RETRY));
  probes.set(url, source.probe);
  return source;
}

/** Saves the request for a file that this page has uploaded. */
export function remember(upload: Upload): void {
  sources.set(upload.source_url, Promise.resolve(described(upload)));
  probes.set(upload.source_url, upload.probe);
}

/** Nothing until `sourceOf` has resolved. */
export function probeOf(url: string): Upload["probe"] {
  return probes.get(url);
}

export function lengthOf(url: string): number | undefined {
  return probeOf(url)?.duration ?? undefined;
}

export function sourceOf(url: string): Promise<Source> {
  const source = sources.get(url) ?? inspect(url).catch(() => guessSource(url));
  sources.set(url, source);
  return source;
}

/** The server draws it, as browsers lack codecs. */
export async function thumbnailOf(url: string, seconds: number): Promise<Blob | undefined> {
  const { kind, probe } = await sourceOf(url);
  if (!["video", "image"].includes(kind) || !/^https?:\/\/[^{]+$/.test(url)) return undefined;
  const at = kind === "video" ? Math.max(0, seconds) : 0;
  const element = { type: "media", source_url: url, duration: at + 1, ...(kind === "video" && { hold: true }) };
  const body = { ...THUMBNAIL, elements: [element], at };
  if (!probe && !(await request<DryRun>("POST", "v1/preview", { ...body, dry_run: true }, RETRY)).valid)
    return undefined;
  return fetchImage("v1/preview", body);
}

/** The page may connect only to its own server and that server's bucket. */
export async function contentOf(url: string): Promise<ArrayBuffer> {
  const id = STORED.exec(url)?.[1];
  if (!id) throw new Error("The playground can read only uploaded files. Download this one, and add it.");
  return (await send("GET", `v1/sources/${id}`, undefined, { accept: "*/*" })).arrayBuffer();
}
