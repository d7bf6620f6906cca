/** The first values of new objects and list items, and the fields that others cannot do without. */
import type { JSONPath } from "jsonc-parser";
import { named } from "../document/clips";
import {
  type Values,
  elementsOf,
  isAudio,
  isObject,
  isWithin,
  parentOf,
  parse,
  valueAt,
} from "../document/composition";
import { type Field, entryOf, fieldOf } from "../document/fields";
import { nodeAt, withFields, withValue, without } from "../document/json";
import { STILL_TIME, isStill } from "../document/requests";
import type { Schema } from "../document/schema";
import { newRegion } from "./redact";

/** In a list, these ascend. */
const POSITIONS = ["time", "start", "offset"];
/** These refer to a visual element in the same list. */
const AIMING = ["x", "y", "value"];
const THUMBNAIL_TIME = ["thumbnail_time"];
const COLORS = ["#4f46e5", "#f43f8e"];
const SHADOW = { shadow_color: "#00000080" };
const NEEDED_ON_CANVAS: Record<string, Values> = { width: { height: 720 }, height: { width: 1280 } };
const NEEDED_ON_ELEMENT: Record<string, Values> = {
  shadow_blur: SHADOW,
  shadow_x: SHADOW,
  shadow_y: SHADOW,
  border_width: { border_color: "#ffffff" },
  border_color: { border_width: "0.6vmin" },
  loop: { duration: "end" },
  freeze_at: { duration: 3 },
  fit_speed: { duration: "end" },
};

/** A video's thumbnail becomes the frame of an image, and the reverse. Each field warns in the other formats. */
function withFormat(original: string, format: unknown): string {
  const text = withFields(original, [], { output_format: format });
  const [from, to] = isStill(format) ? [THUMBNAIL_TIME, STILL_TIME] : [STILL_TIME, THUMBNAIL_TIME];
  const composition = parse(text);
  const time = valueAt(composition, from);
  if (time === undefined) return text;
  const cleared = without(text, from);
  return isAudio(composition) || nodeAt(text, to) ? cleared : withValue(cleared, to, time);
}

/** Only a fill has a colour. */
function withRegionField(text: string, region: JSONPath, name: string, value: unknown): string {
  const implied = { color: value ? { style: "fill" } : {}, style: value === "fill" ? {} : { color: undefined } }[name];
  return withFields(text, region, { ...implied, [name]: value });
}

/** Sets a field, with those that it needs. `undefined` removes it. */
export function withField(original: string, location: JSONPath, value: unknown): string {
  if (location.join() === "output_format") return withFormat(original, value);
  const owner = location.slice(0, -1);
  if (owner.at(-2) === "redact") return withRegionField(original, owner, String(location.at(-1)), value);
  if (value === undefined) return without(original, location);
  // An aspect ratio gives the other side.
  const onCanvas = nodeAt(original, ["aspect_ratio"]) ? {} : NEEDED_ON_CANVAS;
  const table = owner.length ? (owner.at(-2) === "elements" ? NEEDED_ON_ELEMENT : {}) : onCanvas;
  return Object.entries((value !== false && table[String(location.at(-1))]) || {})
    .filter(([name]) => !nodeAt(original, [...owner, name]))
    .reduce((text, [name, needed]) => withValue(text, [...owner, name], needed), withValue(original, location, value));
}

/** Gives a field an object or array with only what it requires, or a list its next item. */
export function withSeed(
  { schema: root, selected }: { schema: Schema; selected: string },
  original: string,
  location: JSONPath,
  field: Field,
  previous?: unknown,
): string {
  if (location.at(-1) === "redact") return withValue(original, location, [newRegion()]);
  if (location.at(-2) === "redact") return withValue(original, location, newRegion());
  let text = original;
  /** Another element, preferably one with audio, as most references need that. */
  function someId(): string {
    const others = [...elementsOf(parse(text))].filter(([path]) => !isWithin(selected, path));
    const siblings = others.filter(([path, { type }]) => parentOf(path) === parentOf(selected) && type !== "audio");
    const [path] =
      (AIMING.includes(field.name) ? siblings[0] : undefined) ??
      others.find(([, { speech }]) => speech) ??
      others.find(([, { type }]) => type === "video" || type === "audio") ??
      others[0] ??
      [];
    if (!path) return "";
    const target = named(text, path);
    text = target.text;
    return target.id;
  }
  function scalar(field: Field, position: number): unknown {
    const { name, kind, range, options, fallback } = field;
    if (kind === "group") return group(field, position);
    if (field.isReference) return someId();
    if (POSITIONS.includes(name) || name === "end")
      return Math.min(range?.maximum ?? Infinity, position + Number(name === "end"));
    if (range?.type === "string") return "50%";
    const number = Math.max(range?.minimum ?? 0, Math.min(range?.maximum ?? 1, 100));
    return (
      fallback ?? { number, boolean: true, color: COLORS[position ? 1 : 0], enum: options[0], text: "", url: "" }[kind]
    );
  }
  function group(field: Field, position: number): unknown {
    const [schema = {}] = field.groups;
    if (Array.isArray(field.fallback) && field.fallback.length) return field.fallback;
    if (schema.items)
      return Array.from({ length: schema.minItems || 1 }, (_, index) =>
        scalar(entryOf(root, field, schema, ""), index),
      );
    const fields = Object.entries(schema.properties ?? {}).map(([name, one]) => fieldOf(root, name, one, schema));
    // A motion and a relative time need one of several fields, which the schema does not say.
    const needed = fields.filter(
      (one, index) => one.isRequired || (!index && (one.name === "type" || one.isReference)),
    );
    return Object.fromEntries(needed.map((one) => [one.name, scalar(one, position)]));
  }
  const positions = isObject(previous) ? [...POSITIONS, "end"].map((name) => Number(previous[name]) + 1 || 0) : [];
  const value = (typeof location.at(-1) === "number" ? scalar : group)(field, Math.max(0, ...positions));
  return withField(text, location, value);
}
