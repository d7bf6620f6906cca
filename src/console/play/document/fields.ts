/** Fields as the property panel shows them, derived from the server's JSON Schema. */
import {
  type Composition,
  type Element,
  type Values,
  type Variable,
  asText,
  elementsOf,
  isObject,
  parentOf,
} from "./composition";
import { type Schema, variantsOf } from "./schema";

const COMMON_IN_GROUP = ["type", "duration", "reversed", "quality"];
/** An object with no more fields shows them all. */
const SMALL_GROUP = 6;
export const DIRECTIVES = ["let", "if", "unless", "repeat", "use", "values", "variants", "comment"];
/** A text that may be this long gets several lines. */
const LONG_TEXT = 4096;
/** The schema of a value in an object that declares no fields. */
const ANY: Schema = {
  anyOf: [{ type: "string" }, { type: "object" }, { type: "array" }],
};
const FONT = ["font_family", "font_url"];
export const INHERITED = [...FONT, "font_size", "font_weight", "text_color"];
/** The defaults of an element that a box lays out, which the schema cannot express. */
const IN_FLOW: Values = { x: "", y: "", width: "auto", height: "auto", text_align: "start" };

export interface Field {
  name: string;
  /** Replaces the words of its name. */
  label?: string;
  /** A `number` may also take units or keywords. A `group` takes only objects or arrays. */
  kind: "text" | "number" | "color" | "url" | "enum" | "boolean" | "group";
  description?: string;
  /** An enum's values, otherwise suggestions. */
  options: string[];
  /** The schema of its numbers, or of its percentages if it takes nothing else. */
  range?: Schema;
  /** The schemas of its objects and arrays. */
  groups: Schema[];
  /** Whether it holds the IDs of elements. */
  isReference: boolean;
  isRequired: boolean;
  isMultiline: boolean;
  isCommon: boolean;
  /** What applies while it is not set. */
  fallback: unknown;
  isInherited: boolean;
  /** Whether it is an entry of a use's `values`. */
  isParameter?: boolean;
}

const isNumeric = ({ type }: Schema): boolean => type === "number" || type === "integer";
const isPercentage = (schema?: Schema): boolean => Boolean(schema?.pattern?.endsWith("%$"));

function kindOf(root: Schema, variants: Schema[]): Field["kind"] {
  if (variants.some(isNumeric) || isPercentage(variants[0])) return "number";
  if (variants.some(({ format }) => format === "uri")) return "url";
  if (variants.some(({ type }) => [type].flat().includes("string")))
    return variants.some((one) => one.format === "color" || one === root.$defs?.gradient) ? "color" : "text";
  if (variants.some(({ type }) => type === "boolean")) return "boolean";
  return variants.some((one) => one.enum ?? one.const) ? "enum" : "group";
}

function hasType({ type }: Schema, name: string): boolean {
  return [type].flat().includes(name);
}

export function fieldOf(root: Schema, name: string, property: Schema, parent?: Schema): Field {
  const variants = variantsOf(root, property);
  const unsupported = [property["x-unsupported"]].flat();
  const options = variants.flatMap((one) => one.enum ?? one.const ?? []);
  const kind = kindOf(root, variants);
  const isLong = ({ type, maxLength = Infinity }: Schema): boolean => type === "string" && maxLength >= LONG_TEXT;
  return {
    name,
    kind,
    description: property.description,
    options: options.filter((option) => !unsupported.includes(option)).map(asText),
    range: variants.find(isNumeric) ?? variants.find(isPercentage),
    groups: variants.filter((one) => hasType(one, "object") || hasType(one, "array")),
    isReference: /^(IDs?|`id`) of |with this ID/.test(property.description ?? ""),
    isRequired: parent?.required?.includes(name) ?? false,
    isMultiline: kind === "text" && variants.some(isLong),
    isCommon: false,
    fallback: property.default,
    isInherited: false,
  };
}

/** A parameter of a definition. */
export function parameterField(name: string, { type, options, description, default: fallback }: Variable): Field {
  const schemas: Record<string, Schema> = {
    number: { type: "number" },
    duration: { type: "number" },
    boolean: { type: "boolean" },
    color: { type: "string", format: "color" },
    url: { type: "string", format: "uri" },
    enum: { enum: Array.isArray(options) ? options : [] },
  };
  const field = fieldOf({}, name, { ...(schemas[type] ?? { type: "string" }), default: fallback ?? undefined });
  return { ...field, description, isRequired: fallback === undefined, isParameter: true };
}

function declaredFields(root: Schema, schema?: Schema): Field[] {
  return Object.entries(schema?.properties ?? {})
    .filter(([name, property]) => property["x-unsupported"] !== true && name !== "elements" && name !== "$schema")
    .map(([name, property]) => fieldOf(root, name, property, schema));
}

/** Of a field's schemas, the one that suits an object or array. */
export function groupSchemaOf({ groups }: Field, value: unknown): Schema {
  const suitable = groups.filter((one) => hasType(one, Array.isArray(value) ? "array" : "object"));
  const names = isObject(value) ? Object.keys(value) : [];
  return suitable.find(({ properties }) => names.every((name) => properties?.[name])) ?? suitable[0] ?? {};
}

/** An item of a list, or an entry of an object that declares no fields. */
export function entryOf(root: Schema, group: Field, schema: Schema, name: string, value?: unknown): Field {
  const declared = schema.items ?? schema.additionalProperties;
  const inferred = typeof value === "number" || typeof value === "boolean" ? { type: typeof value } : ANY;
  const field = fieldOf(root, name, typeof declared === "object" ? declared : inferred);
  return { ...field, isCommon: true, isRequired: true, isReference: group.isReference };
}

/** The fields of an object that is the value of `group`. */
export function fieldsIn(root: Schema, group: Field, value: Values): Field[] {
  const schema = groupSchemaOf(group, value);
  if (!schema.properties) return Object.entries(value).map(([name, one]) => entryOf(root, group, schema, name, one));
  // An empty object can still become any of the field's kinds.
  const kinds = Object.keys(value).length ? [schema] : group.groups;
  const fields = kinds
    .flatMap((kind) => declaredFields(root, kind))
    .filter((field, index, all) => all.findIndex(({ name }) => name === field.name) === index);
  const own = fields.filter(({ name }) => !DIRECTIVES.includes(name));
  const showsAll = own.length <= SMALL_GROUP || schema === root.$defs?.redaction;
  return fields.map((field) => {
    const isPlain = showsAll && own.includes(field) && field.kind !== "group";
    return { ...field, isCommon: isPlain || field.isRequired || COMMON_IN_GROUP.includes(field.name) };
  });
}

export function canvasFieldsOf(root: Schema): Field[] {
  // Only the CLI resolves `include`.
  return declaredFields(root, root).filter(({ name }) => name !== "include");
}

/** The value that the element at `path` takes from the nearest box, scene or composition. */
export function inheritedValue(composition: Composition, path: string, name: string): unknown {
  if (!path || !INHERITED.includes(name)) return undefined;
  const container = elementsOf(composition).get(parentOf(path)) ?? composition;
  // Family and URL inherit as a pair.
  const isSet = (FONT.includes(name) ? FONT : [name]).some((field) => container[field]);
  return isSet ? (container[name] ?? undefined) : inheritedValue(composition, parentOf(path), name);
}

/** The supported fields of the element at `path`. */
export function fieldsOf(root: Schema, composition: Composition, path: string, element: Element): Field[] {
  const schema = variantsOf(root, root.$defs?.element).find((one) =>
    one.properties?.type?.enum?.includes(element.type),
  );
  const isInFlow = elementsOf(composition).get(parentOf(path))?.type === "box" && element.position !== "absolute";
  function defaultOf({ name, fallback }: Field): unknown {
    // A scene follows the previous one, and a transcript has a style of its own.
    if (element.type === "scene" && name === "time") return undefined;
    if (element.transcript_source && typeof fallback !== "boolean") return undefined;
    return (isInFlow ? IN_FLOW[name] : undefined) ?? fallback;
  }
  const fields = declaredFields(root, schema).map((field) => {
    const hasOwnFont = FONT.includes(field.name) && FONT.some((name) => element[name]);
    const inherited = hasOwnFont ? undefined : inheritedValue(composition, path, field.name);
    return { ...field, fallback: inherited ?? defaultOf(field), isInherited: inherited !== undefined };
  });
  return fields.filter(({ name }) => name !== "type");
}

/** Whether a value has a placeholder. Without variables or definitions, all text is literal. */
export function isExpression({ variables, define }: Composition, value: unknown): boolean {
  return Boolean(variables ?? define) && typeof value === "string" && /(?<!\\)\{\{/.test(value);
}

/** The number of `5` or `"5vmin"`, and its unit. */
export function amountOf(value: unknown): { amount: number; unit: string } | undefined {
  const match = /^\s*([-+]?(?:\d+\.?\d*|\.\d+))([a-z%°]*)\s*$/.exec(asText(value));
  return match ? { amount: Number(match[1]), unit: match[2] ?? "" } : undefined;
}

/** The JSON value of typed text. What does not suit the field stays a string, which the server reports. */
export function typedValue({ kind, range }: Field, typed: string): unknown {
  if (kind === "boolean" && (typed === "true" || typed === "false")) return typed === "true";
  const number = amountOf(typed);
  if (kind !== "number" || number?.unit !== "") return typed;
  return isPercentage(range) ? `${number.amount}%` : number.amount;
}
