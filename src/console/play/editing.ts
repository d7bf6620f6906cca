/** Runs commands on the editor's text, in order, and brings their result into the preview. */
import type { EditorView } from "@codemirror/view";
import { useEffect, useRef, useState } from "preact/hooks";
import { type ApiError, asApiError } from "../shared/api";
import { type Command, type Context, type Inspection, spanOf } from "./commands";
import { type Values, elementsOf, parse, timingOf } from "./composition";
import { commit, elementAt, select } from "./edits";
import { repaired } from "./overlays";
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
    const inspections = new Map<string, Promise<Inspection>>();
    function inspectOnce(text: string): Promise<Inspection> {
      const inspection =
        inspections.get(text) ??
        inspect(text, values, preview.frame).catch((error: unknown) => ({ problems: [asApiError(error)] }));
      inspections.set(text, inspection);
      return inspection;
    }
    return { text, selected, time, inspect: inspectOnce };
  }
  async function execute(command: Command): Promise<string | undefined> {
    const before = view.state.sliceDoc();
    const context = contextOf(before);
    const edit = await repaired(context, await command(context));
    // The user has typed meanwhile.
    if (view.state.sliceDoc() !== before) return execute(onlyFor(before, command, context.selected));
    const { selected } = contextOf(before);
    commit(view, edit.selected === context.selected ? { ...edit, selected } : edit);
    setOutcome(edit);
    if (edit.typing) setTyping(edit.typing);
    if (edit.time === undefined) return edit.selected;
    if (latest.current.time === context.time) onSeek(edit.time);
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

function expectSameTiming(before: string, after: string): void {
  if (timingOf(parse(before)) !== timingOf(parse(after)))
    throw new Error("The composition has changed meanwhile. Please repeat that edit.");
}

/** For a command that depends on the paths and times of `text`, which an earlier one in the queue may change. */
export function onlyFor(text: string, command: Command, selected?: string): Command {
  return (context) => {
    expectSameTiming(text, context.text);
    return command({ ...context, selected: selected ?? context.selected });
  };
}
