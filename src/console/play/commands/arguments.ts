/** A definition sees no names around its use. So those that its content reads become parameters, or names of its own. */
import type { JSONPath } from "jsonc-parser";
import {
  type Composition,
  type Values,
  type Variable,
  asText,
  parse,
  pathOf,
  unusedName,
  valueAt,
} from "../document/composition";
import { type Read, type Replacement, binderOf, readsIn, startsWith, withNamesReplaced } from "../document/names";
import { takenNames } from "./declare";

const NUMBERS = /^\s*(range\s*\(|\[[-\d\s.,]*\])/;
const STRINGS = /^\s*\[\s*('[^'\\]*'\s*,?\s*)+\]/;
const WORDS = /\|\s*split\b[^|]*$/;

export interface Arguments {
  /** In which the fields read the parameters. */
  text: string;
  variables: Values;
  let: Values;
  values: Values;
}

/** Whether a name is declared by the element at `location`, or by one around it. */
export function isLocal({ binder }: Read, location: JSONPath): boolean {
  return binder.length > 0 && startsWith(location, binder);
}

function letOf(composition: Composition, { name, binder }: Read): JSONPath | undefined {
  const location = [...binder, "let", name];
  return Object.hasOwn(valueAt(composition, location.slice(0, -1)) ?? {}, name) ? location : undefined;
}

/** The declaration of what the expression at `location` starts with. That of a list has the type of its items as `item`. */
function declarationAt(text: string, location: JSONPath): (Variable & { item?: Variable }) | undefined {
  const expression = asText(valueAt(parse(text), location)).replace(/^\{\{|\}\}$/g, "");
  const options = STRINGS.exec(expression)?.[0]
    .match(/'[^']*'/g)
    ?.map((one) => one.slice(1, -1));
  if (options) return { type: "list", item: { type: "enum", options: [...new Set(options)] } };
  if (NUMBERS.test(expression)) return { type: "list", item: { type: "number" } };
  if (WORDS.test(expression)) return { type: "list", item: { type: "text" } };
  const [first] = readsIn(text, location);
  return first && declarationOf(text, first);
}

function declarationOf(text: string, read: Read): (Variable & { item?: Variable }) | undefined {
  const { name, member, binder } = read;
  const composition = parse(text);
  const named = letOf(composition, read);
  if (!named && !binder.length) return composition.variables?.[name];
  if (!named && name === "loop") return { type: member === "first" || member === "last" ? "boolean" : "number" };
  const whole = declarationAt(text, named ?? [...binder, "repeat", "over"]);
  if (member) return whole?.fields?.[member];
  return named ? whole : whole?.item;
}

/** For the `fields` of the element at `location`, which are about to move into a definition. The text must be valid. */
export function argumentsFor(original: string, location: JSONPath, fields: string[]): Arguments {
  const composition = parse(original);
  const taken = takenNames(original).add("canvas");
  const result: Arguments = { text: original, variables: {}, let: {}, values: {} };
  const parameters = new Map<string, string>();
  function passed(read: Read, parameter: string): Replacement {
    const source = [read.name, read.member].filter(Boolean).join(".");
    const { type = "list", options } = declarationOf(original, read) ?? {};
    const isVisible = pathOf(binderOf(composition, [...location, "values"], read.name)) === pathOf(read.binder);
    if (type === "list" || !isVisible)
      throw new Error(
        `A component takes single values, but the selection reads “${source}” from a repeat. Select a part of it.`,
      );
    const name = parameters.get(source) ?? parameter;
    parameters.set(source, name);
    taken.add(name);
    result.variables[name] = { type, options, default: null };
    result.values[name] = `{{${source}}}`;
    return { expression: name };
  }
  function replace(read: Read): Replacement | undefined {
    if (!isLocal(read, location)) return undefined;
    const { name, member } = read;
    const named = letOf(composition, read);
    if (!named) return passed(read, member ? unusedName(member, "_", taken) : name);
    // An item has no single value, and `loop` may be another one at the use.
    const isAlias = /^(\{\{)?\s*loop\.\w+\s*(\}\})?$/.test(asText(valueAt(composition, named)));
    if (isAlias) return passed(read, name);
    if (member && readsIn(original, named).some((inner) => isLocal(inner, location)))
      return passed(read, unusedName(member, "_", taken));
    if (!Object.hasOwn(result.let, name)) {
      // This also ends a cycle.
      result.let[name] = null;
      result.let[name] = valueAt(parse(withNamesReplaced(original, named, replace)), named);
    }
    return undefined;
  }
  for (const field of fields) result.text = withNamesReplaced(result.text, [...location, field], replace);
  return result;
}
