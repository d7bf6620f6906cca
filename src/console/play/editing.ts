/** Runs commands on the editor's text, in order, and brings their result into the preview. */
import type { EditorView } from "@codemirror/view";
import { useEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError } from "../shared/api";
import { type Command, type Context, spanOf } from "./commands";
import { type Values, elementsOf, parse } from "./composition";
import { commit, elementAt, select } from "./edits";
import { type Preview, inspect } from "./preview";

export interface Editing {
  /** Never rejects: a failure becomes `error`. */
  run: (command: Command) => void;
  /** Like `run`, and moves the playhead into the element that the command selects. Rejects if it fails. */
  apply: (command: Command) => Promise<void>;
  /** `apply` for a button. */
  show: (command: Command) => void;
  /** Selects an element, and moves the playhead into it. */
  select: (path: string) => void;
  /** The path of the text that is being edited in the preview. */
  typing?: string;
  setTyping: (path?: string) => void;
  isBusy: boolean;
  /** The last command's note or error, until the text changes. */
  note?: string;
  error?: ApiError;
}

interface State {
  preview: Preview;
  values?: Values;
  time: number;
}

export function useEditing(view: EditorView, state: State, onSeek: (time: number) => void): Editing {
  const latest = useRef(state);
  latest.current = state;
  const queue = useRef<Promise<unknown>>(Promise.resolve());
  const [typing, setTyping] = useState<string>();
  const [pending, setPending] = useState(0);
  const [outcome, setOutcome] = useState<{ text: string; note?: string; error?: ApiError }>();
  /** The element to bring into the preview once its time is known, unless the playhead has left `time`. */
  const [sought, setSought] = useState<{ path: string; time: number }>();
  const text = view.state.sliceDoc();
  const frame = state.preview.frame?.text === text ? state.preview.frame : undefined;
  useEffect(() => {
    if (!sought || !frame?.layout) return;
    setSought(undefined);
    const { path, time } = sought;
    const span = spanOf(frame.layout, path, time);
    if (!span || span.start >= frame.layout.duration || time !== state.time) return;
    if (elementsOf(frame.composition).get(path)?.type === "audio") return;
    if (time < span.start || time >= span.end) onSeek((span.start + Math.min(span.end, frame.layout.duration)) / 2);
  }, [sought, frame]);

  function contextOf(text: string): Context {
    const { preview, values, time } = latest.current;
    const selected = elementAt(text, view.state.selection.main.from);
    return { text, selected, time, inspect: (text) => inspect(text, values, preview.frame) };
  }
  async function execute(command: Command): Promise<string | undefined> {
    const before = view.state.sliceDoc();
    const context = contextOf(before);
    const edit = await command(context);
    // The user has typed meanwhile.
    if (view.state.sliceDoc() !== before) return execute(command);
    const { selected } = contextOf(before);
    commit(view, edit.selected === context.selected ? { ...edit, selected } : edit);
    setOutcome(edit);
    if (edit.typing) setTyping(edit.typing);
    if (edit.time === undefined) return edit.selected;
    onSeek(edit.time);
    return undefined;
  }
  function enqueue(command: Command): Promise<string | undefined> {
    setPending((count) => count + 1);
    const done = queue.current.then(() => execute(command)).finally(() => setPending((count) => count - 1));
    queue.current = done.catch(() => undefined);
    return done;
  }
  const seek = (path?: string): void => setSought(path ? { path, time: latest.current.time } : undefined);
  const report = (error: unknown): void => setOutcome({ text: view.state.sliceDoc(), error: asApiError(error) });
  const apply = (command: Command): Promise<void> => enqueue(command).then(seek);
  return {
    ...(outcome?.text === text && { note: outcome.note, error: outcome.error }),
    typing,
    setTyping,
    isBusy: pending > 0,
    run: (command) => void enqueue(command).catch(report),
    apply,
    show: (command) => void apply(command).catch(report),
    select(path) {
      select(view, path);
      seek(path);
    },
  };
}

/** The elements' places and times, and the transitions between them. */
function timingOf(text: string): string {
  const fields = "elements transitions type id from_id to_id time duration after with offset in_point out_point speed";
  return JSON.stringify(parse(text), fields.split(" "));
}

/** For a command that was worked out from the layout of `text`, whose paths and times another edit may have changed. */
export function onlyFor(text: string, command: Command): Command {
  return (context) => {
    if (timingOf(context.text) !== timingOf(text))
      throw new Error("The composition has changed meanwhile. Please repeat that edit.");
    return command(context);
  };
}
