/** Makes the pictures last as long as a voice. */
import { chainOf, clipsOf, isNarration, isSingle, named } from "../document/clips";
import { type Composition, type Element, childrenOf, parse, steps } from "../document/composition";
import { withFields } from "../document/json";
import type { Layout, Span } from "../document/layout";
import { type Command, layoutOf, rounded, spanOf } from "./command";

function lastOf(layout: Layout, isWanted: (path: string) => unknown): Span | undefined {
  return layout.elements.filter(({ path }) => isWanted(path)).sort((one, other) => other.end - one.end)[0];
}

/** A clip's span without the hold that a longer voice gives it. */
function ownSpan(span: Span, clip?: Element): Span {
  return typeof clip?.duration === "number" ? { ...span, end: Math.min(span.end, span.start + clip.duration) } : span;
}

function lastClipOf(layout: Layout, clips: Map<string, Element>): Span | undefined {
  const last = lastOf(layout, (path) => clips.has(path));
  return last && ownSpan(last, clips.get(last.path));
}

export function voicesOf(composition: Composition): Map<string, Element> {
  return new Map(
    [...childrenOf(composition, "")].filter(([, one]) => isSingle(one) && (one.speech ?? isNarration(one))),
  );
}

/** The narration that outlasts the last clip, and by how long. */
export function overhangOf(composition: Composition, layout: Layout): { path: string; seconds: number } | undefined {
  const clips = clipsOf(composition, "");
  const voices = voicesOf(composition);
  const clip = lastClipOf(layout, clips);
  const voice = lastOf(layout, (path) => voices.has(path));
  if (!clip || !voice || !isSingle(clips.get(clip.path))) return undefined;
  const seconds = Math.min(voice.end, layout.duration) - clip.end;
  return seconds > 1 / layout.frame_rate ? { path: voice.path, seconds } : undefined;
}

/**
 * The photos of the last chain share the time until the element at `path` ends. Their durations refer to it, so they
 * also fit another text, and the synthesised voice in place of its estimate. A final video holds its last frame.
 */
export function fitClipsTo(path: string): Command {
  return (context) => {
    const composition = parse(context.text);
    const layout = layoutOf(context);
    const clips = clipsOf(composition, "");
    const last = lastClipOf(layout, clips);
    const voice = spanOf(layout, path);
    if (!last || !voice) throw new Error("There are no pictures to fit.");
    const photos = chainOf(composition, last.path)
      .filter((path) => clips.get(path)?.type === "image")
      .flatMap((path) => spanOf(layout, path) ?? [])
      .map((span) => ownSpan(span, clips.get(span.path)));
    const shown = photos.reduce((sum, { start, end }) => sum + end - start, 0);
    const { text: original, id } = named(context.text, path);
    let text = withFields(original, steps(path), { fade_out_duration: undefined });
    for (const photo of photos) {
      const share = (photo.end - photo.start) / shown;
      const offset = rounded(share * (voice.start + shown - last.end)) || undefined;
      text = withFields(text, steps(photo.path), { duration: { of: id, factor: rounded(share), offset } });
    }
    const { type, loop } = clips.get(last.path) ?? { type: "" };
    text = withFields(text, steps(last.path), {
      duration: { until: id },
      ...(type === "video" && !loop && { hold: true }),
    });
    if (composition.duration) text = withFields(text, [], { duration: { until: id } });
    return { text, selected: context.selected, note: "The pictures now end with the audio, whatever its length." };
  };
}
