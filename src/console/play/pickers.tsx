/** The pickers of examples, of voices, and of effects, motions and transitions. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { FrameLayout } from "../shared/api";
import { Dialog } from "../shared/components";
import { elementsOf, steps } from "./composition";
import { append, elementAt, read, set, target } from "./edits";
import { nodeAt } from "./json";
import { type OnProgress, sampleFile, sampleUrl } from "./upload";

export type Family = "effects" | "motions" | "transitions";

export interface Choice {
  name: string;
  title: string;
  image?: string;
  /** The CSV file of a template. */
  rows?: string;
}

interface PickerProps {
  title: string;
  choices: Choice[];
  onPick: (name: string) => void;
  onClose: () => void;
}

export function Picker({ title, choices, onPick, onClose }: PickerProps): JSX.Element {
  const [search, setSearch] = useState("");
  const filter = (
    <input
      type="search"
      aria-label="Filter"
      placeholder="Filter"
      onInput={(event) => setSearch(event.currentTarget.value.toLowerCase())}
    />
  );
  return (
    <Dialog title={title} actions={filter} onClose={onClose}>
      <div class="choices" data-kind={title}>
        {choices
          .filter((choice) => choice.title.toLowerCase().includes(search))
          .map(({ name, title, image }) => (
            <button key={name} onClick={() => onPick(name)}>
              {image && <img src={image} alt="" loading="lazy" />}
              {title}
            </button>
          ))}
      </div>
    </Dialog>
  );
}

/** The examples that the manual's index lists. */
export function useExamples(): Choice[] {
  const [index, setIndex] = useState("");
  useEffect(() => void sampleFile("README.md").then(async (file) => setIndex(await file.text())), []);
  return [...index.matchAll(/\((frames\/\S+)\) \| \[(.+?)\]\((\S+\.json)\)(?:.*\((\S+\.csv)\))?/g)].map(
    ([, frame, title = "", name = "", rows]) => ({ name, title, rows, image: `play/examples/${frame}` }),
  );
}

/** An example's text, with uploads in place of its paths. */
export async function loadExample(name: string, onProgress: OnProgress): Promise<string> {
  let text = await (await sampleFile(name)).text();
  // A path in an expression has single quotes.
  for (const quoted of new Set(text.match(/(["'])media\/[\w.-]+\1/g))) {
    const path = quoted.slice(1, -1);
    text = text.replaceAll(quoted, quoted.replace(path, await sampleUrl(path, onProgress)));
  }
  return text;
}

/** Changes the voice of the selected speech, or adds a narrated scene. */
export function pickVoice(view: EditorView, voice: { voice: string } | { provider: string }): void {
  const elements = elementsOf(read(view));
  const selected = elementAt(view.state.sliceDoc(), view.state.selection.main.from);
  const speech = selected && elements.get(selected)?.speech;
  if (selected && speech && typeof speech === "object") {
    set(view, selected, { speech: { ...speech, voice: undefined, provider: undefined, ...voice } });
    return;
  }
  const ids = new Set([...elements.values()].map((element) => element.id));
  let number = 1;
  while (ids.has(`voice-${number}`)) number++;
  const id = `voice-${number}`;
  append(view, {
    type: "scene",
    z_index: 2,
    elements: [
      { type: "audio", id, speech: { text: "Type what the voice should say.", ...voice } },
      { type: "text", transcript_source: id, max_words: 3 },
    ],
  });
}

export function catalogue(family: Family, names: string[]): Choice[] {
  return [...names]
    .sort()
    .map((name) => ({ name, title: name, image: name === "cut" ? undefined : `play/catalogue/${family}-${name}.jpg` }));
}

/** Replaces the type of the first effect, motion or transition, or adds one. Returns a time at which it shows. */
export async function pick(
  view: EditorView,
  family: Family,
  type: string,
  layout: FrameLayout | undefined,
  onProgress: OnProgress,
): Promise<number> {
  function setFirst(path: string, list: string, defaults: object = {}): void {
    if (nodeAt(view.state.sliceDoc(), [...steps(path), list, 0])) set(view, `${path}.${list}[0]`, { type });
    else set(view, path, { [list]: [{ type, ...defaults }] });
  }
  const spans = layout?.elements ?? [];
  if (family === "transitions") {
    setFirst("", "transitions", { duration: 0.8 });
    return spans.find(({ path, start }) => start > 0 && !path.includes("."))?.start ?? 0;
  }
  const isEffect = family === "effects";
  const path =
    target(
      view,
      isEffect ? ["video", "image", "media"] : ["video", "image", "text", "shape", "waveform", "scene", "box", "media"],
    ) ??
    append(view, {
      type: "image",
      source_url: await sampleUrl("media/photo-1.jpg", onProgress),
      duration: spans.length ? "end" : 5,
      fit: "cover",
      z_index: -1,
    });
  setFirst(path, isEffect ? "effects" : "motion");
  const { start = 0, end = Infinity } = spans.find((span) => span.path === path) ?? {};
  return Math.min(start + (isEffect ? 1 : 0.5), (start + end) / 2);
}
