/** Commands that add captions, waveforms and voices. */
import { isNarration, isSingle, named } from "../document/clips";
import {
  type Composition,
  type Element,
  type Values,
  asText,
  childPath,
  childrenOf,
  elementsOf,
  inline,
  isObject,
  parentOf,
  parse,
  steps,
  unusedName,
  variableIn,
} from "../document/composition";
import { withFields } from "../document/json";
import { isPeopleMask } from "../document/people";
import { captionsOf, idsOf } from "../document/references";
import { inserted } from "./arrange";
import { type Context, type Edit, withRoom } from "./command";
import { topLevel } from "./presets";

/** Above a picture-in-picture that is added later. */
const CAPTIONS_LEVEL = 5;
/** Like the default style of a transcript. */
const FILE_STYLE = {
  z_index: CAPTIONS_LEVEL,
  y: "82%",
  width: "80%",
  font_size: "6vmin",
  font_weight: 700,
  text_color: "#ffffff",
  stroke_color: "#000000",
  stroke_width: 0.08,
};

/** Adds an element above all others of a list. It is listed last, so that paths stay valid. */
export function withOnTop(text: string, parent: string, element: Element): Edit {
  const composition = parse(text);
  const siblings = [...childrenOf(composition, parent).values()];
  const z_index = Math.max(Number(element.z_index ?? 0), topLevel(siblings) + 1);
  const position = elementsOf(composition).get(parent)?.type === "box" ? "absolute" : undefined;
  return inserted(text, childPath(parent, siblings.length), inline({ ...element, z_index, position }));
}

function withCaptions({ text, selected }: Context, clips: [string, Element][], fields: (id: string) => Values): Edit {
  let edit = { text, selected };
  for (const [path, clip] of clips) {
    const { text, id } = named(edit.text, path);
    edit = withOnTop(text, parentOf(path), {
      type: "text",
      ...fields(id),
      z_index: CAPTIONS_LEVEL,
      time: { with: id },
      if: clip.if,
      unless: clip.unless,
    });
  }
  return edit;
}

function audibleOf(composition: Composition): [string, Element][] {
  return [...elementsOf(composition)].filter(
    ([, { type, repeat, visible, freeze_at = null }]) =>
      ["video", "audio"].includes(type) && !repeat && visible !== false && freeze_at === null,
  );
}

/** Transcribes the selected clip with the other parts of its file, or else every video, or else the audio. */
export function transcribe(context: Context): Edit {
  const composition = parse(context.text);
  const audible = audibleOf(composition);
  const chosen = new Map(audible).get(context.selected);
  const candidates = [
    audible.filter(([, one]) => one === chosen || (one.source_url && one.source_url === chosen?.source_url)),
    audible.filter(([, { type, muted }]) => type === "video" && !muted),
    audible.filter(([, { type, loop }]) => type === "audio" && !loop),
  ].find((clips) => clips.length > 0);
  if (!candidates) throw new Error("Add a clip with speech first. For existing captions, add an SRT or WebVTT file.");
  const elements = [...elementsOf(composition)];
  const captioned = elements.flatMap(([, one]) => (one.type === "text" && (one.transcript_source ?? one.follow)) || []);
  const clips = candidates.filter(([, { id }]) => !captioned.includes(asText(id)));
  if (!clips.length)
    throw new Error("That clip already has captions. Double-click them in the preview to correct them.");
  // A template's place for an optional caption file gets the transcript while it has no file.
  const [path, slot] = elements.find(([, one]) => one.if && one.if === variableIn(one.captions_url)) ?? [];
  if (path && slot && clips[0] && isSingle(clips[0][1]) && !parentOf(clips[0][0])) {
    const { text, id } = named(context.text, clips[0][0]);
    const fields = { id: undefined, if: undefined, unless: slot.if, captions_url: undefined, follow: undefined };
    return inserted(
      text,
      path,
      inline({ ...slot, ...fields, transcript_source: id, stroke_width: slot.stroke_width ?? 0 }),
    );
  }
  const style = { max_words: 4, text_wrap: "balance", text_color: "#ffffff", word_animation: { style: "color" } };
  return withCaptions(context, clips, (id) => ({ name: "Captions", transcript_source: id, ...style }));
}

/** A file follows the clips that share its name, or the only footage. Otherwise its times are those of the output. */
export function withCaptionFile(context: Context, name: string, captions_url: string): Edit {
  const audible = audibleOf(parse(context.text));
  const stem = (file: unknown): string => `${asText(file).replace(/\.\w+$/, "")}.`.toLowerCase();
  const namesakes = audible.filter(([, clip]) => stem(name).startsWith(stem(clip.name)));
  const videos = audible.filter(([, { type, muted }]) => type === "video" && !muted);
  const isOneSource = new Set(videos.map(([, { source_url }]) => source_url)).size === 1;
  const fields = { name, captions_url, ...FILE_STYLE };
  if (!namesakes.length && !isOneSource)
    return withOnTop(context.text, "", { type: "text", ...fields, duration: "end" });
  return withCaptions(context, namesakes.length ? namesakes : videos, (follow) => ({ ...fields, follow }));
}

/** Draws the selected audio, or else the first. */
export function withWaveform({ text: original, selected }: Context): Edit {
  const audible = audibleOf(parse(original)).filter(([, clip]) => isSingle(clip) && !clip.muted);
  const [path] =
    audible.find(([path]) => path === selected) ?? audible.find(([, { type }]) => type === "audio") ?? audible[0] ?? [];
  if (!path) throw new Error("A waveform needs audio. Add a file or a voice first.");
  const { text, id } = named(original, path);
  return withOnTop(text, parentOf(path), { type: "waveform", name: "Waveform", audio_source: id, duration: "end" });
}

/** Gives the copy of a clip the captions of its original. */
export function withCaptionsCopied(original: string, path: string, copy: string): string {
  const composition = parse(original);
  const elements = elementsOf(composition);
  return captionsOf(composition, path).reduce((text, captions) => {
    const element = elements.get(captions);
    const clip = elements.get(copy)?.id;
    const link = { id: undefined, time: { with: clip }, [element?.follow ? "follow" : "transcript_source"]: clip };
    const last = childPath(parentOf(path), childrenOf(parse(text), parentOf(path)).size);
    return inserted(text, last, inline({ ...element, ...link })).text;
  }, original);
}

/** Changes the voice of the selected speech, or adds a captioned narration after the previous one. */
export function withVoice(context: Context, voice: { voice: string } | { provider: string }): Edit {
  const { text, selected } = context;
  const composition = parse(text);
  if (isObject(elementsOf(composition).get(selected)?.speech)) {
    const fields = { voice: undefined, provider: undefined, ...voice };
    return { text: withFields(text, [...steps(selected), "speech"], fields), selected };
  }
  const scenes = [...childrenOf(composition, "").values()].filter((one) => one.type === "scene" && !isPeopleMask(one));
  const id = unusedName("voice", "-", idsOf(composition));
  const edit = withOnTop(text, "", {
    type: "scene",
    name: "Narration",
    time: scenes.slice(-1).some(isNarration) ? undefined : 0,
    elements: [
      { type: "audio", id, name: "Voice", speech: { text: "Type what the voice should say.", ...voice } },
      { type: "text", name: "Captions", transcript_source: id, max_words: 3, text_color: "#ffffff" },
    ],
  });
  const speech = childPath(edit.selected, 0);
  return withRoom(context, { ...edit, selected: speech, typing: speech });
}
