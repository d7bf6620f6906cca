/** The name and kind of a media file. */
import type { Upload } from "../../shared/api";

export type Kind = "video" | "image" | "audio" | "font" | "file";

export interface Source {
  name: string;
  kind: Kind;
  /** Only for an upload or import. */
  probe?: Upload["probe"];
}

const EXTENSIONS: [Kind, RegExp][] = [
  ["video", /\.(mp4|m4v|mov|webm|mkv|avi|m?ts)$/i],
  ["image", /\.(jpe?g|png|gif|webp|avif|hei[cf]|svgz?|bmp|tiff?)$/i],
  ["audio", /\.(mp3|m4a|aac|wav|flac|og[ga]|opus)$/i],
  ["font", /\.([ot]tf|woff2?)$/i],
];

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

export function described({ id, filename, content_type, probe }: Upload): Source {
  const kind = EXTENSIONS.find(([kind]) => content_type?.startsWith(kind))?.[0] ?? "file";
  // A video container may hold only audio.
  return { name: filename ?? id, kind: kind === "video" && !probe?.width ? "audio" : kind, probe };
}
