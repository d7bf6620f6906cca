/** The parts of a composition that the playground reads. They are trusted only after the server has validated them. */
import type { JSONPath } from "jsonc-parser";

export type Values = Record<string, unknown>;

export interface Composition extends Values {
  output_format?: string | null;
  elements?: Element[] | null;
  groups?: { member_ids?: unknown[]; layout?: unknown }[] | null;
  variables?: Record<string, Variable> | null;
  values?: Values | null;
}

export interface Element extends Values {
  type: string;
  id?: string | null;
  name?: string | null;
  text?: string | null;
  keyframes?: Values | null;
  elements?: Element[] | null;
}

export interface Variable {
  type: string;
  description?: string;
  default?: unknown;
  example?: unknown;
  options?: string[];
  fields?: Record<string, Variable>;
}

export function parse(text: string): Composition {
  try {
    return JSON.parse(text) as Composition;
  } catch {
    throw new Error("Fix the JSON syntax first.");
  }
}

/** Nothing if the text is no JSON object. */
export function compositionOf(text: string): Composition | undefined {
  try {
    const composition = parse(text);
    return isObject(composition) ? composition : undefined;
  } catch {
    return undefined;
  }
}

export function isObject(value: unknown): value is Values {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function isTemplate({ variables, define }: Composition): boolean {
  return Boolean(variables ?? define);
}

export function isContainer(element?: Element): boolean {
  return element?.type === "scene" || element?.type === "box";
}

export function labelOf(element?: Element): string {
  const heading = element?.type === "scene" ? firstTextOf(element) : undefined;
  // A generated ID, such as `text-2` or `scene-2`, says less than the text.
  const id = asText(element?.id).replace(heading ? /^scene(-\d+)?$/ : /^text(-\d+)?$/, "");
  const kind = heading ? `scene: ${heading}` : element?.type;
  return [element?.name, id, element?.text, element?.use, kind].map(asText).find(Boolean) ?? "element";
}

function firstTextOf(container: Element): string | undefined {
  return [...elementsOf(container).values()].map(({ text }) => asText(text).trim()).find(Boolean);
}

/** `name`, or else `name` with the lowest free number. */
export function unusedName(name: string, separator: "-" | "_", taken: Set<string>): string {
  const stem = name.replace(new RegExp(`${separator}\\d+$`), "");
  let unused = name;
  for (let number = 2; taken.has(unused); number++) unused = `${stem}${separator}${number}`;
  return unused;
}

/** The elements with those of their scenes, by path such as `elements[0].elements[1]`. */
export function elementsOf(container: Composition | Element | undefined, prefix = ""): Map<string, Element> {
  const elements = Array.isArray(container?.elements) ? container.elements : [];
  return new Map(
    elements.flatMap((element, index) => {
      const path = `${prefix}elements[${index}]`;
      return isObject(element) ? [[path, element] as const, ...elementsOf(element, `${path}.`)] : [];
    }),
  );
}

/** The composition itself for "". Unlike `elementsOf`, this does not visit every element. */
export function containerAt(composition: Composition, path: string): Composition | undefined {
  const indices = steps(path).filter((step) => typeof step === "number");
  return indices.reduce<Composition | undefined>((container, index) => container?.elements?.[index], composition);
}

export function childrenOf(composition: Composition, parent: string): Map<string, Element> {
  const elements = containerAt(composition, parent)?.elements;
  const children = Array.isArray(elements)
    ? elements.map((one, index) => [childPath(parent, index), one] as const)
    : [];
  return new Map(children.filter(([, element]) => isObject(element)));
}

/** The path of an element's box or scene, or "" for the composition. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf(".")));
}

/** The paths of the boxes and scenes around an element, the outermost first. */
export function scenesAbove(path: string): string[] {
  return [...path.matchAll(/\./g)].map(({ index }) => path.slice(0, index));
}

export function childPath(parent: string, index: number): string {
  return `${parent && `${parent}.`}elements[${index}]`;
}

/** An element's index in its list. */
export function indexOf(path: string): number {
  return Number(steps(path).at(-1));
}

/** Whether `path` is `outer`, or leads into it. */
export function isWithin(path: string, outer: string): boolean {
  return path === outer || path.startsWith(`${outer}.`) || path.startsWith(`${outer}[`);
}

export function steps(path: string): JSONPath {
  return [...path.matchAll(/\[(\d+)\]|\["((?:[^"\\]|\\.)*)"\]|[^.[]+/g)].map(([step, index, quoted]) =>
    index ? Number(index) : (quoted?.replace(/\\(.)/g, "$1") ?? step),
  );
}

export function pathOf(location: JSONPath): string {
  return location.map((step) => `[${JSON.stringify(step)}]`).join("");
}

/** Equal for compositions, or lists of elements, with the same structure, times and transitions. */
export function timingOf(value: Composition | Element[]): string {
  const fields = "elements transitions type id from_id to_id time duration after with offset in_point out_point speed";
  return JSON.stringify(value, [
    ...fields.split(" "),
    "until",
    "of",
    "factor",
    "phrase",
    "occurrence",
    "source_time",
    "fit_speed",
  ]);
}

/** JSON on one line, with spaces. */
export function inline(value: unknown): string {
  return JSON.stringify(value, null, 1).replace(/(,?)\n */g, (_, comma) => (comma ? ", " : ""));
}

/** A value as a form or a spreadsheet shows it. */
export function asText(value: unknown): string {
  return typeof value === "string" || typeof value === "number" || typeof value === "boolean" ? String(value) : "";
}

/** The name in a value that is only a placeholder, such as `{{ photo }}`, or "". */
export function variableIn(value: unknown): string {
  return /^\{\{\s*([\p{L}\p{N}_]+)\s*\}\}$/u.exec(asText(value))?.[1] ?? "";
}

/** A reviver for stored compositions, whose keys are sorted. */
export function typeFirst(_: string, value: unknown): unknown {
  if (!value || typeof value !== "object" || Array.isArray(value)) return value;
  const rank = ([key]: [string, unknown]): number => ["height", "width", "id", "type"].indexOf(key);
  return Object.fromEntries(Object.entries(value).sort((one, other) => rank(other) - rank(one)));
}

export function isAudio({ output_format }: Composition): boolean {
  return ["mp3", "m4a", "wav"].includes(output_format ?? "");
}

/** An audio format has no frames, but its timeline is that of a video. */
export function asVideo(composition: Composition): Composition {
  return isAudio(composition) ? { ...composition, output_format: null, encoding: null } : composition;
}

export function valueAt(value: unknown, location: JSONPath): unknown {
  return location.reduce((inner: unknown, step) => (inner as Record<string | number, unknown> | null)?.[step], value);
}
