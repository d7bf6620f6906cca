/** Where an uploaded file goes in the composition. */
import type { Upload } from "../../shared/api";
import { FOOTAGE, clipsOf } from "../document/clips";
import {
  type Values,
  asText,
  childPath,
  childrenOf,
  elementsOf,
  inline,
  isContainer,
  labelOf,
  parentOf,
  parse,
  steps,
} from "../document/composition";
import { type Vector, perAxis } from "../document/geometry";
import { withFields, withValue } from "../document/json";
import { described } from "../document/media";
import { captionsOf } from "../document/references";
import { inserted } from "./arrange";
import { withCaptionFile, withOnTop } from "./captions";
import { targetOf } from "./catalogue";
import { type Command, type Context, type Edit, forAll, layoutOf, rounded, spanOf } from "./command";
import { withFont } from "./fonts";
import { FADE_SECONDS } from "./overlays";
import { selectedScene, withPreset } from "./presets";
import { withClip } from "./sequence";
import { fitClipsTo } from "./slideshow";

/** These are times in one source. */
const OF_SOURCE = ["in_point", "out_point", "keep", "remove", "freeze_at", "audio_track"];
/** In shares of the canvas. */
const INSET_SHARE = 0.36;
const INSET_MARGIN = 0.03;
const IMAGE_SECONDS = 5;
/** In percent of the canvas's width. */
const LOGO_WIDTH = 14;
const LOGO_MARGIN = 4;
const LOGO_LEVEL = 10;
/** An image with no longer side is an overlay, not a slide. */
const MAX_LOGO_SIDE = 400;

/** Whether an image is named like a logo, or is a vector image, small or partly transparent. */
export async function isLogo(file: File): Promise<boolean> {
  if (/logo|\.svgz?$/i.test(file.name)) return true;
  const image = await createImageBitmap(file).catch(() => undefined);
  const context = new OffscreenCanvas(32, 32).getContext("2d");
  if (!image || !context) return false;
  context.drawImage(image, 0, 0, 32, 32);
  const hasAlpha = context.getImageData(0, 0, 32, 32).data.some((value, index) => index % 4 === 3 && value < 250);
  return hasAlpha || Math.max(image.width, image.height) <= MAX_LOGO_SIDE;
}

/**
 * The top right corner of any canvas. The anchor stays in the middle, as it is also the pivot. The height is stated, so
 * that a taller logo in its place stays on the canvas.
 */
function logoBox({ probe }: Upload): Values {
  const height = LOGO_WIDTH / (Number(probe?.width) / Number(probe?.height) || 1);
  return {
    width: `${LOGO_WIDTH}%`,
    height: `${rounded(height)}vw`,
    x: `${100 - LOGO_MARGIN - LOGO_WIDTH / 2}%`,
    y: `${rounded(LOGO_MARGIN + height / 2)}vw`,
    z_index: LOGO_LEVEL,
  };
}

/** A voice that outlasts the video lengthens it. Other such audio fades out with it. */
function withAudio({ text, inspect }: Context, name: string, { source_url, probe }: Upload): Edit {
  const count = childrenOf(parse(text), "").size;
  const video = count ? inspect(text).layout.duration : 0;
  const excess = video && probe?.duration ? probe.duration - video : 0;
  const edit = inserted(text, childPath("", count), inline({ type: "audio", name, source_url }));
  if (excess < -1) return { ...edit, note: `${name} ends before the video. To repeat it, select Loop.` };
  if (excess <= 0) return edit;
  const offers = clipsOf(parse(text), "").size
    ? [{ label: "Fit the pictures to it", command: fitClipsTo(edit.selected) }]
    : undefined;
  // The server recognises a voice, unless it fades out.
  const { layout } = inspect(edit.text);
  if (layout.duration > video + 1 / layout.frame_rate)
    return { ...edit, offers, note: `${name} is a voice, so the video now lasts until it ends.` };
  const faded = withFields(edit.text, steps(edit.selected), { fade_out_duration: FADE_SECONDS });
  return { ...edit, text: faded, offers, note: `${name} is longer than the video, and fades out with it.` };
}

/** Makes an element able to show a file. Throws if it cannot. */
export function withTypeFor(context: Context, path: string, upload: Upload): string {
  const { name, kind } = described(upload);
  const { type, fit, duration } = elementsOf(parse(context.text)).get(path) ?? { type: "" };
  const kinds = type === "audio" ? ["audio", "video"] : ["image", "video"];
  if (!kinds.includes(kind)) throw new Error(`${name} is no ${kinds.join(" or ")} file.`);
  if ([kind, "media", "audio"].includes(type)) return context.text;
  const span = spanOf(layoutOf(context), path);
  return withFields(context.text, steps(path), {
    type: "media",
    fit: fit ?? (type === "image" ? "contain" : undefined),
    duration: duration ?? (span && type === "video" ? rounded(span.end - span.start) : "end"),
  });
}

/** Gives an element another source. It keeps its place and its look. */
export function withSource(context: Context, path: string, upload: Upload): Edit {
  const composition = parse(context.text);
  const element = elementsOf(composition).get(path);
  const fields: Values = {
    ...Object.fromEntries(OF_SOURCE.map((name) => [name, undefined])),
    source_url: upload.source_url,
  };
  if (/\.\w+$/.test(asText(element?.name))) fields.name = described(upload).name;
  const text = withFields(withTypeFor(context, path, upload), steps(path), fields);
  return {
    text: captionsOf(composition, path).reduce(
      (text, captions) => withFields(text, steps(captions), { script: undefined }),
      text,
    ),
    selected: path,
  };
}

/** Puts a picture or a video over the rest, from the playhead on. `at` is its centre, in shares of the canvas. */
export function withInset(context: Context, upload: Upload, at: Vector): Edit {
  const { name, kind, probe } = described(upload);
  const { width, height, duration } = layoutOf(context);
  const ratio = Number(probe?.width) / Number(probe?.height) || 1;
  const pixels = INSET_SHARE * Math.min(width, height * ratio);
  const halves: Vector = [pixels / width / 2, pixels / ratio / height / 2];
  const [x, y] = perAxis(
    (axis) =>
      `${Math.round(100 * Math.max(halves[axis] + INSET_MARGIN, Math.min(1 - halves[axis] - INSET_MARGIN, at[axis])))}%`,
  );
  const inset = {
    type: kind,
    name,
    source_url: upload.source_url,
    x,
    y,
    width: `${Math.round(200 * halves[0])}%`,
    height: "auto",
  };
  const edit = withPreset({ ...context, selected: selectedScene(context) }, inset);
  const outlasts = context.time + (probe?.duration ?? 0) > duration;
  return kind === "image" || parentOf(edit.selected)
    ? edit
    : { ...edit, text: withFields(edit.text, steps(edit.selected), { duration: outlasts ? "end" : undefined }) };
}

/** A font goes to the selected texts, boxes and scenes, or else to a text at the playhead. */
function withFontFile(context: Context, name: string, url: string): Edit {
  function apply(context: Context): Edit {
    const elements = elementsOf(parse(context.text));
    const path = isContainer(elements.get(context.selected)) ? context.selected : targetOf(context, ["text"]);
    if (!path) throw new Error(`${name} needs a text. Add one first.`);
    const target = context.selection.length > 1 ? "the selection" : `“${labelOf(elements.get(path))}”`;
    return { text: withFont(context.text, path, url), selected: path, note: `${name} is now the font of ${target}.` };
  }
  const command: Command = ({ text, selected }) => ({ text: withFont(text, "", url), selected });
  const offers = [{ label: "Use it for all texts", command, isInstead: true }];
  return { ...forAll(apply, ["text", "box", "scene"])(context), offers };
}

export function withFile(context: Context, upload: Upload, role?: "logo"): Edit {
  const { name } = described(upload);
  const { content_type, source_url, probe } = upload;
  const [type = "", subtype] = (content_type ?? "").split("/");
  function withLut(context: Context): Edit {
    const path = targetOf(context, FOOTAGE);
    if (!path) throw new Error(`${name} needs a video or an image.`);
    return { text: withValue(context.text, [...steps(path), "lut_url"], source_url), selected: path };
  }
  if (type === "audio" || (type === "video" && !probe?.width)) return withAudio(context, name, upload);
  if (type === "video") return withClip(context, { type, name, source_url });
  if (type === "font") return withFontFile(context, name, source_url);
  if (subtype === "x-cube") return forAll(withLut, FOOTAGE)(context);
  if (type !== "image") return withCaptionFile(context, name, source_url);
  if (role === "logo")
    return withOnTop(context.text, selectedScene(context), {
      type,
      name,
      source_url,
      duration: "end",
      ...logoBox(upload),
    });
  return withClip(context, { type, name, source_url, duration: IMAGE_SECONDS, fit: "cover" });
}
