/** Where an uploaded file goes in the composition. */
import type { Upload } from "../shared/api";
import { inserted } from "./arrange";
import { withCaptionFile, withOnTop } from "./captions";
import { targetOf } from "./catalogue";
import { FOOTAGE } from "./clips";
import type { Context } from "./commands";
import { childPath, childrenOf, inline, parse, steps } from "./composition";
import type { Edit } from "./edits";
import { withValue } from "./json";
import { withClip } from "./sequence";

const IMAGE_SECONDS = 5;
const LOGO = { width: "14%", height: "auto", x: "96%", x_anchor: "100%", y: "6%", y_anchor: 0, z_index: 10 };
/** An image with no longer side is an overlay, not a slide. */
const MAX_LOGO_SIDE = 400;

/** Whether an image is named like a logo, or is a vector image, small or partly transparent. */
async function isLogo(file: File): Promise<boolean> {
  if (/logo|\.svgz?$/i.test(file.name)) return true;
  const image = await createImageBitmap(file).catch(() => undefined);
  const context = new OffscreenCanvas(32, 32).getContext("2d");
  if (!image || !context) return false;
  context.drawImage(image, 0, 0, 32, 32);
  const hasAlpha = context.getImageData(0, 0, 32, 32).data.some((value, index) => index % 4 === 3 && value < 250);
  return hasAlpha || Math.max(image.width, image.height) <= MAX_LOGO_SIDE;
}

/** Audio that outlasts the video fades out with it. */
async function withAudio({ text, inspect }: Context, name: string, { source_url, probe }: Upload): Promise<Edit> {
  const count = childrenOf(parse(text), "").size;
  const video = count ? (await inspect(text)).layout?.duration : undefined;
  const excess = video && probe?.duration ? probe.duration - video : 0;
  const audio = { type: "audio", name, source_url, ...(excess > 0 && { fade_out_duration: 1 }) };
  const edit = inserted(text, childPath("", count), inline(audio));
  if (excess < -1) return { ...edit, note: `${name} ends before the video. To repeat it, select Loop.` };
  return excess > 0 ? { ...edit, note: `${name} is longer than the video, and fades out with it.` } : edit;
}

export async function withFile(context: Context, file: File, upload: Upload): Promise<Edit> {
  const { name } = file;
  const { content_type, source_url, probe } = upload;
  const [type = "", subtype] = (content_type ?? "").split("/");
  async function apply(field: string, types: string[]): Promise<Edit> {
    const path = await targetOf(context, types);
    if (!path) throw new Error(`${name} needs an element of type ${types.join(" or ")}.`);
    return { text: withValue(context.text, [...steps(path), field], source_url), selected: path };
  }
  if (type === "audio" || (type === "video" && !probe?.width)) return withAudio(context, name, upload);
  if (type === "video") return withClip(context, { type, name, source_url });
  if (type === "font") return apply("font_url", ["text"]);
  if (subtype === "x-cube") return apply("lut_url", FOOTAGE);
  if (type !== "image") return withCaptionFile(context, name, source_url);
  if (await isLogo(file)) return withOnTop(context.text, "", { type, name, source_url, duration: "end", ...LOGO });
  return withClip(context, { type, name, source_url, duration: IMAGE_SECONDS, fit: "cover" });
}
