/** The order of the list of elements, and the commands that change it. */
import {
  type Composition,
  type Element,
  childrenOf,
  elementsOf,
  indexOf,
  parentOf,
  parse,
  steps,
} from "../document/composition";
import { withFields } from "../document/json";
import { isPeopleMask } from "../document/people";
import { isGroup } from "../document/placement";
import { type Command, type Edit, forEach } from "./command";
import { levelOf } from "./presets";
import { move } from "./sequence";

function isLayout(composition: Composition, parent: string): boolean {
  const container = elementsOf(composition).get(parent);
  return container?.type === "box" && !isGroup(container);
}

/** The children of `parent` from front to back, and then its audio. Those of a layout have the layout's order. A mask of people is part of its element. */
export function stackOf(composition: Composition, parent: string): string[] {
  const children = [...childrenOf(composition, parent)].filter(([, element]) => !isPeopleMask(element));
  const rank = (element: Element): number => (element.type === "audio" ? Number.MIN_SAFE_INTEGER : levelOf(element));
  if (children.length > 1 && !isLayout(composition, parent))
    children.sort(([, one], [, other]) => rank(other) - rank(one));
  return children.map(([path]) => path);
}

/** Every element, each box or scene before its children. */
export function rowsOf(composition: Composition, parent = ""): string[] {
  return stackOf(composition, parent).flatMap((path) => [path, ...rowsOf(composition, path)]);
}

/** The siblings that an element can change places with, and itself. */
export function peersOf(composition: Composition, path: string): string[] {
  const siblings = childrenOf(composition, parentOf(path));
  const isAudio = (path: string): boolean => siblings.get(path)?.type === "audio";
  return stackOf(composition, parentOf(path)).filter((other) => isAudio(other) === isAudio(path));
}

/** Moves an element just past one of its peers. */
export function restacked(original: string, path: string, target: string): Edit {
  const composition = parse(original);
  const peers = peersOf(composition, path);
  const [element, other] = [path, target].map((one) => elementsOf(composition).get(one));
  let text = original;
  if (element && other && levelOf(element) !== levelOf(other) && !isLayout(composition, parentOf(path))) {
    const isDefault = levelOf({ type: element.type }) === levelOf(other);
    text = withFields(text, steps(path), { z_index: isDefault ? undefined : levelOf(other) });
  }
  const goesBehind = peers.indexOf(target) > peers.indexOf(path);
  const isListedEarlier = indexOf(path) < indexOf(target);
  return move(text, path, indexOf(target) + Number(goesBehind) - Number(isListedEarlier));
}

export function neighbourOf(composition: Composition, path: string, by: number): string | undefined {
  const peers = peersOf(composition, path);
  return path ? peers[peers.indexOf(path) + by] : undefined;
}

/** Moves the selection one row up for -1, or down for 1. */
export function stepped(by: number): Command {
  const step: Command = ({ text, selected }) => {
    const target = neighbourOf(parse(text), selected, by);
    return target ? restacked(text, selected, target) : { text, selected };
  };
  return (context) => {
    const { text, selected, selection } = context;
    const composition = parse(text);
    if (!selection.every((path) => neighbourOf(composition, path, by))) return { text, selected };
    // `forEach` starts with the last, which must be the one that leads.
    const rows = rowsOf(composition).filter((path) => selection.includes(path));
    return forEach(step)({ ...context, selection: by < 0 ? rows.reverse() : rows });
  };
}
