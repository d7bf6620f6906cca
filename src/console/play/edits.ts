/** The result of a command. */
import { type Node, findNodeAtLocation, parseTree } from "jsonc-parser";
import type { Command } from "./commands";
import type { Element, Values } from "./composition";
import { quantity } from "./lengths";

export interface Edit {
  text: string;
  /** The path of the element to select in `text`, or "". */
  selected: string;
  /** Replaces `selected` with any number of elements. */
  selection?: string[];
  /** Changes the entered values. */
  enter?: (entered: Values) => Values;
  /** Tells the user what else has changed. */
  note?: string;
  /** Buttons beside the note. A command follows this edit, or with `isInstead` replaces it. */
  offers?: { label: string; command: Command; isInstead?: boolean }[];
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

/** Whether a field is absent or a plain quantity: not relative, keyframed, set by a path or a placeholder. */
export function isDraggable(element: Element | undefined, field: string): boolean {
  const value = element?.[field];
  if (!element || element.keyframes?.[field]) return false;
  if (element.offset_path && (field === "x" || field === "y")) return false;
  return quantity(value ?? 0) !== undefined;
}
