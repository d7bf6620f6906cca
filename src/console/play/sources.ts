/** The name, kind and thumbnail of a media URL. */
import { type DryRun, type PreviewImage, type SendOptions, type Upload, request } from "../shared/api";
import { imageOf } from "./preview";

export type Kind = "video" | "image" | "audio" | "font" | "file";

export interface Source {
  name: string;
  kind: Kind;
  /** Only for an upload or import. */
  probe?: Upload["probe"];
}

const STORED = /\/v1\/sources\/((upload|import)_[0-9A-Z]{26})$/;
const EXTENSIONS: [Kind, RegExp][] = [
  ["video", /\.(mp4|m4v|mov|webm|mkv|avi|m?ts)$/i],
  ["image", /\.(jpe?g|png|gif|webp|avif|hei[cf]|svgz?|bmp|tiff?)$/i],
  ["audio", /\.(mp3|m4a|aac|wav|flac|og[ga]|opus)$/i],
  ["font", /\.([ot]tf|woff2?)$/i],
];
const THUMBNAIL = { width: 128, height: 96, background_color: "#8b909c" };
const RETRY: SendOptions = { retryOn: ["rate_limited", "queue_full"] };

const sources = new Map<string, Promise<Source>>();
/** Object URLs by time and source. A failure is not retried. */
const thumbnails = new Map<string, string | undefined>();
let queue: Promise<unknown> = Promise.resolve();

/** What the URL's last segment tells. */
export function guessSource(url: string): Source {
  let name = /([^/]+)\/*$/.exec(url.replace(/[?#].*/, ""))?.[1] ?? url;
  try {
    name = decodeURIComponent(name);
  } catch {
    // A stray percent sign is shown as it is.
  }
  return { name, kind: EXTENSIONS.find(([, pattern]) => pattern.test(name))?.[0] ?? "file" };
}

async function inspect(url: string): Promise<Source> {
  const [, id, object] = STORED.exec(url) ?? [];
  if (!id) return guessSource(url);
  const { filename, content_type, probe } = await request<Upload>("GET", `v1/${object}s/${id}`, undefined, RETRY);
  const kind = EXTENSIONS.find(([kind]) => content_type?.startsWith(kind))?.[0] ?? "file";
  // A video container may hold only audio.
  return { name: filename ?? id, kind: kind === "video" && !probe?.width ? "audio" : kind, probe };
}

export function sourceOf(url: string): Promise<Source> {
  const source = sources.get(url) ?? inspect(url).catch(() => guessSource(url));
  sources.set(url, source);
  return source;
}

async function draw(url: string, { kind, probe }: Source, at: number): Promise<string | undefined> {
  const element = { type: "media", source_url: url, duration: at + 1, ...(kind === "video" && { hold: true }) };
  const body = { ...THUMBNAIL, elements: [element], at };
  if (!probe && !(await request<DryRun>("POST", "v1/preview", { ...body, dry_run: true }, RETRY)).valid)
    return undefined;
  return URL.createObjectURL(imageOf(await request<PreviewImage>("POST", "v1/preview", body, RETRY)));
}

/** The server draws it, as browsers lack codecs. Requests run one at a time, and only if `signal` is not aborted by then. */
export async function thumbnailOf(url: string, seconds: number, signal: AbortSignal): Promise<string | undefined> {
  const source = await sourceOf(url);
  if (!["video", "image"].includes(source.kind) || !/^https?:\/\/[^{]+$/.test(url)) return undefined;
  const at = source.kind === "video" && seconds > 0 ? Number(seconds.toFixed(1)) : 0;
  const key = `${at} ${url}`;
  if (!thumbnails.has(key)) {
    queue = queue.then(async () => {
      if (!signal.aborted && !thumbnails.has(key))
        thumbnails.set(key, await draw(url, source, at).catch(() => undefined));
    });
    await queue;
  }
  return thumbnails.get(key);
}
