/** Changes to the composition's text that keep its formatting. Each is one step of the undo history. */
import { isolateHistory } from "@codemirror/commands";
import { EditorView } from "@codemirror/view";
import { type Node, findNodeAtLocation, parseTree } from "jsonc-parser";
import { type Composition, type Element, type Values, parse, steps } from "./composition";
import { difference, nodeAt, withFields } from "./json";
import { quantity } from "./lengths";
import { withTwinsRestyled } from "./twins";

export interface Edit {
  text: string;
  /** The path of the element to select in `text`, or "". */
  selected: string;
  /** Tells the user what else has changed. */
  note?: string;
  /** A time at which the change shows. */
  time?: number;
  /** The path of a text that the user is about to type. */
  typing?: string;
}

/** The path of the innermost element at an offset, or "". */
export function elementAt(text: string, offset: number): string {
  const path = [];
  for (let node = parseTree(text); node;) {
    const elements: Node[] = findNodeAtLocation(node, ["elements"])?.children ?? [];
    const index = elements.findIndex((element) => element.offset <= offset && offset < element.offset + element.length);
    node = elements[index];
    if (node) path.push(`elements[${index}]`);
  }
  return path.join(".");
}

/** "" selects nothing. */
export function select(view: EditorView, path: string): void {
  if (!path) return view.dispatch({ selection: { anchor: 0 } });
  const node = nodeAt(view.state.sliceDoc(), steps(path));
  if (node)
    view.dispatch({
      selection: { anchor: node.offset + node.length, head: node.offset },
      effects: EditorView.scrollIntoView(node.offset, { y: "center" }),
    });
}

export function read(view: EditorView): Composition {
  return parse(view.state.sliceDoc());
}

/** Applies an edit as a new undo step, or as part of the previous one. */
export function commit(view: EditorView, { text, selected }: Edit, history: "isolate" | "join" = "isolate"): void {
  const { offset = 0, length = 0 } = (selected ? nodeAt(text, steps(selected)) : undefined) ?? {};
  view.dispatch({
    changes: difference(view.state.sliceDoc(), text),
    selection: { anchor: offset + length, head: offset },
    scrollIntoView: true,
    // Filters would indent the line.
    filter: false,
    // CodeMirror joins this event to the previous one after any delay.
    ...(history === "join" ? { userEvent: "input.type.compose" } : { annotations: isolateHistory.of("full") }),
  });
}

/** Sets fields of the element at `path`, and selects it. */
export function set(view: EditorView, path: string, fields: Values): void {
  const before = view.state.sliceDoc();
  commit(view, { text: withTwinsRestyled(before, withFields(before, steps(path), fields), path), selected: path });
}

export function replaceAll(view: EditorView, insert: string): void {
  view.dispatch({
    changes: { from: 0, to: view.state.doc.length, insert },
    selection: { anchor: 0 },
    scrollIntoView: true,
    annotations: isolateHistory.of("full"),
  });
}

/** Whether a field is absent or a plain quantity: not relative, keyframed, set by a path or a placeholder. */
export function isDraggable(element: Element | undefined, field: string): boolean {
  const value = element?.[field];
  if (!element || element.keyframes?.[field]) return false;
  if (element.offset_path && (field === "x" || field === "y")) return false;
  return quantity(value ?? 0) !== undefined;
}
