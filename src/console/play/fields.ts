/** An element's fields as the property panel shows them, derived from the server's JSON Schema. */
import { type Schema, variantsOf } from "./completion";
import { type Composition, type Element, type Values, asText, elementsOf, parentOf } from "./composition";

/** These come first, and show even if they are not set. `TYPE.FIELD` applies to one element type. */
const COMMON = `text source_url speech text.font_family text.font_size text.font_weight text.text_color text_align
  shape fill color fit flex_direction gap justify_content align_items padding box.background_color
  scene.background_color audio.volume video.volume x y width height time duration opacity visible`.split(/\s+/);
const FONT = ["font_family", "font_url"];
const INHERITED = [...FONT, "font_size", "font_weight", "text_color"];
/** The defaults of an element that a box lays out, which the schema cannot express. */
const IN_FLOW: Values = { x: "", y: "", width: "auto", height: "auto", text_align: "start" };

export interface Field {
  name: string;
  /** A `number` may also take units or keywords. A `json` field takes only objects or arrays. */
  kind: "text" | "number" | "color" | "url" | "enum" | "boolean" | "json";
  description?: string;
  /** An enum's values, otherwise suggestions. */
  options: string[];
  /** The schema of its numbers. */
  range?: Schema;
  isMultiline: boolean;
  isCommon: boolean;
  /** What applies while it is not set. */
  fallback: unknown;
  isInherited: boolean;
}

const isNumeric = ({ type }: Schema): boolean => type === "number" || type === "integer";

function kindOf(root: Schema, variants: Schema[]): Field["kind"] {
  if (variants.some(isNumeric)) return "number";
  if (variants.some(({ format }) => format === "uri")) return "url";
  if (variants.some(({ type }) => [type].flat().includes("string")))
    return variants.some((one) => one.format === "color" || one === root.$defs?.gradient) ? "color" : "text";
  if (variants.some(({ type }) => type === "boolean")) return "boolean";
  return variants.some((one) => one.enum ?? one.const) ? "enum" : "json";
}

/** The value that the element at `path` takes from the nearest box, scene or composition. */
export function inheritedValue(composition: Composition, path: string, name: string): unknown {
  if (!path || !INHERITED.includes(name)) return undefined;
  const container = elementsOf(composition).get(parentOf(path)) ?? composition;
  // Family and URL inherit as a pair.
  const isSet = (FONT.includes(name) ? FONT : [name]).some((field) => container[field]);
  return isSet ? (container[name] ?? undefined) : inheritedValue(composition, parentOf(path), name);
}

/** The supported fields of the element at `path`, the common ones first. */
export function fieldsOf(root: Schema, composition: Composition, path: string, element: Element): Field[] {
  const schema = variantsOf(root, root.$defs?.element).find((one) =>
    one.properties?.type?.enum?.includes(element.type),
  );
  const isInFlow = elementsOf(composition).get(parentOf(path))?.type === "box" && element.position !== "absolute";
  function rank(name: string): number {
    const index = COMMON.findIndex((common) => common === name || common === `${element.type}.${name}`);
    return index < 0 || (isInFlow && (name === "x" || name === "y")) ? COMMON.length : index;
  }
  function defaultOf(name: string, property: Schema): unknown {
    // A scene follows the previous one, and a transcript has a style of its own.
    if (element.type === "scene" && name === "time") return undefined;
    if (element.transcript_source && typeof property.default !== "boolean") return undefined;
    return (isInFlow ? IN_FLOW[name] : undefined) ?? property.default;
  }
  const fields = Object.entries(schema?.properties ?? {}).flatMap(([name, property]): Field[] => {
    const unsupported = property["x-unsupported"] ?? [];
    if (unsupported === true || name === "type" || name === "elements") return [];
    const variants = variantsOf(root, property);
    const options = variants.flatMap((one) => one.enum ?? one.const ?? []);
    const hasOwnFont = FONT.includes(name) && FONT.some((field) => element[field]);
    const inherited = hasOwnFont ? undefined : inheritedValue(composition, path, name);
    const kind = kindOf(root, variants);
    return [
      {
        name,
        kind,
        description: property.description,
        options: options.filter((option) => !unsupported.includes(option)).map(asText),
        range: variants.find(isNumeric),
        isMultiline: kind === "text" && variants.some(({ type, maxLength }) => type === "string" && !maxLength),
        isCommon: rank(name) < COMMON.length,
        fallback: inherited ?? defaultOf(name, property),
        isInherited: inherited !== undefined,
      },
    ];
  });
  return fields.sort((one, other) => rank(one.name) - rank(other.name));
}

/** Whether a value has a placeholder. Without variables, all text is literal. */
export function isExpression(composition: Composition, value: unknown): boolean {
  return Boolean(composition.variables) && typeof value === "string" && /(?<!\\)\{\{/.test(value);
}

/** The number of `5` or `"5vmin"`, and its unit. */
export function amountOf(value: unknown): { amount: number; unit: string } | undefined {
  const match = /^\s*([-+]?(?:\d+\.?\d*|\.\d+))([a-z%°]*)\s*$/.exec(asText(value));
  return match ? { amount: Number(match[1]), unit: match[2] ?? "" } : undefined;
}

/** The JSON value of typed text. What does not suit the field stays a string, which the server reports. */
export function typedValue({ kind }: Field, typed: string): unknown {
  if (kind === "boolean" && (typed === "true" || typed === "false")) return typed === "true";
  const number = amountOf(typed);
  return kind === "number" && number?.unit === "" ? number.amount : typed;
}
