/** Commands that apply the catalogue's effects and motions. */
import { FOOTAGE } from "../document/clips";
import { type Values, asText, elementsOf, inline, isObject, parse, steps } from "../document/composition";
import { withItem, withValue } from "../document/json";
import { wordsOf } from "../document/labels";
import { type Command, type Context, type Edit, forAll, rounded, spanOf, validated } from "./command";

export const ROLES = ["entrance", "exit", "continuous"] as const;
export type Role = (typeof ROLES)[number];
/** The roles that each type of motion can have. */
export type MotionRoles = Record<string, Role[]>;

/** Longer than the default duration of a motion. */
export const MOTION_SECONDS = 1.5;
const WITH_EFFECTS = [...FOOTAGE, "scene", "box"];
const VISUAL = [...FOOTAGE, "text", "shape", "waveform", "scene", "box"];

/** The selected element if it has one of `types`, otherwise one at the playhead, otherwise the first. */
export function targetOf({ text, selected, time, inspect }: Context, types: string[]): string | undefined {
  const paths = [...elementsOf(parse(text))].filter(([, { type }]) => types.includes(type)).map(([path]) => path);
  if (paths.includes(selected)) return selected;
  const spans = (paths.length > 1 && inspect(text).layout.elements) || [];
  return spans.find(({ path, start, end }) => paths.includes(path) && start <= time && time < end)?.path ?? paths[0];
}

export function roleOf(motion: Values, roles: MotionRoles): Role {
  if (motion.loop) return "continuous";
  return motion.reversed ? "exit" : (roles[asText(motion.type ?? motion.preset)]?.[0] ?? "entrance");
}

export function itemsOf(list: unknown): Values[] {
  return Array.isArray(list) ? list.map((item) => (isObject(item) ? item : {})) : [];
}

function listAt(text: string, path: string, name: string): Values[] {
  const list = elementsOf(parse(text)).get(path)?.[name];
  if (typeof list === "string") throw new Error(`An expression sets this element's ${name}. Reset that field first.`);
  return itemsOf(list);
}

export function addEffect(type: string): Command {
  return forAll((context) => withEffect(context, type), WITH_EFFECTS);
}

export function addMotion(type: string, role: Role, roles: MotionRoles): Command {
  return forAll((context) => withMotion(context, type, role, roles), VISUAL);
}

/** Effects add up. */
export function withEffect(context: Context, type: string): Edit {
  const { text, selected } = context;
  const isContainer = elementsOf(parse(text)).get(selected)?.elements;
  const path = isContainer ? selected : targetOf(context, FOOTAGE);
  if (!path) throw new Error("An effect needs a video, an image, a box or a scene.");
  const effects = listAt(text, path, "effects");
  if (effects.some((effect) => effect.type === type))
    return { text, selected: path, note: "It already has that effect." };
  const edit = { text: withItem(text, [...steps(path), "effects"], effects.length, inline({ type })), selected: path };
  return isContainer ? validated(context, edit) : edit;
}

/** A motion replaces only the one that has its role. */
export function withMotion(context: Context, type: string, role: Role, roles: MotionRoles): Edit {
  const path = targetOf(context, VISUAL);
  if (!path) throw new Error("A motion needs a visual element. Add one first.");
  const motions = listAt(context.text, path, "motion");
  const index = motions.findIndex((motion) => roleOf(motion, roles) === role);
  const span = spanOf(context.inspect(context.text).layout, path, context.time);
  const seconds = span && role !== "continuous" ? span.end - span.start : Infinity;
  // A short element should come to rest too.
  const brief = seconds < 2 * MOTION_SECONDS ? rounded(seconds / 3) || undefined : undefined;
  const { time, delay, duration = brief } = (role !== "continuous" && motions[index]) || {};
  const motion = { type, reversed: roles[type]?.[0] !== role || undefined, time, delay, duration };
  const list = [...steps(path), "motion"];
  const text =
    index < 0
      ? withItem(context.text, list, motions.length, inline(motion))
      : withValue(context.text, [...list, index], motion);
  const note = `${wordsOf(type)} is now its ${role} motion. Press Space to see it, and adjust it under Animation.`;
  // A frame within an entrance or an exit would look like a misplaced element.
  const isAtRest = !span || Math.min(context.time - span.start, span.end - context.time) >= MOTION_SECONDS;
  return {
    text,
    selected: path,
    note,
    time: isAtRest ? undefined : span.start + Math.min(MOTION_SECONDS, (span.end - span.start) / 2),
  };
}
