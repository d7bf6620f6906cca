/**
 * The effective fields of an item: those of its definitions, of itself and of the kept variants of each. Placeholders
 * stay, apart from those that only name a parameter.
 */
import {
  type Composition,
  type Element,
  type Values,
  asText,
  childPath,
  isObject,
  pathOf,
  steps,
  valueAt,
  variableIn,
} from "./composition";

/** These are never merged. A definition's `elements` are not either, so that its use is one element. */
export const UNMERGED = "use values variants variables let if unless repeat comment id elements".split(" ");
export const MAX_USE_DEPTH = 8;

/** By an element's path, the paths of its kept variants. */
export type Kept = Record<string, string[]>;

export interface Layer {
  path: string;
  /** The name of the definition that has it. */
  definition?: string;
  /** As it is written, if it is a variant. */
  variant?: Values;
  fields: Values;
}

/** The definitions that an item uses, by name, starting with the one that it names. */
export function definitionsOf({ define }: Composition, item?: Values): Map<string, Values> {
  const definitions = new Map<string, Values>();
  for (let name = item?.use; typeof name === "string" && definitions.size < MAX_USE_DEPTH;) {
    const definition = isObject(define) && Object.hasOwn(define, name) ? define[name] : undefined;
    if (!isObject(definition) || definitions.has(name)) break;
    definitions.set(name, definition);
    name = definition.use;
  }
  return definitions;
}

/** Whether an element's children are written in its definition, so that it can take no others. */
export function isClosed(composition: Composition, element?: Values): boolean {
  return !element?.elements && [...definitionsOf(composition, element).values()].some(({ elements }) => elements);
}

/** An item's `variants`, with an empty object in place of each invalid one. */
export function variantsIn(item?: Values): Values[] {
  return Array.isArray(item?.variants) ? item.variants.map((one) => (isObject(one) ? one : {})) : [];
}

function mapValues(object: Values, change: (value: unknown) => unknown): Values {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value)]));
}

/** Replaces each placeholder that is only a parameter with what `use` passes. */
function withArguments(value: unknown, parameters: Values, use: Values): unknown {
  if (Array.isArray(value)) return value.map((item) => withArguments(item, parameters, use));
  if (isObject(value)) return mapValues(value, (inner) => withArguments(inner, parameters, use));
  if (typeof value !== "string") return value;
  const isParameter = (placeholder: string): boolean => Object.hasOwn(parameters, variableIn(placeholder));
  const argument = (placeholder: string): unknown =>
    valueAt(use, ["values", variableIn(placeholder)]) ?? valueAt(parameters, [variableIn(placeholder), "default"]);
  if (isParameter(value)) return argument(value) ?? null;
  return value.replace(/(?<!\\)\{\{[^{}]*\}\}/g, (one) => (isParameter(one) ? asText(argument(one)) : one));
}

function ownLayers(item: Values, path: string, definition?: string): Layer[] {
  const merged = (source: Values): Values =>
    Object.fromEntries(Object.entries(source).filter(([name]) => !UNMERGED.includes(name)));
  return [
    { path, definition, fields: merged(item) },
    ...variantsIn(item).map((variant, index) => ({
      path: `${path}.variants[${index}]`,
      definition,
      variant,
      fields: merged(variant),
    })),
  ];
}

/** Every layer of the item at `path`, kept or not. A later one takes precedence. */
export function layersOf(composition: Composition, item: Values, path: string): Layer[] {
  const definitions = [...definitionsOf(composition, item)];
  const inherited = definitions.reduceRight((below: Layer[], [name, definition], index) => {
    const use = definitions[index - 1]?.[1] ?? item;
    const parameters = isObject(definition.variables) ? definition.variables : {};
    return [...below, ...ownLayers(definition, `define${pathOf([name])}`, name)].map((layer) => ({
      ...layer,
      fields: mapValues(layer.fields, (value) => withArguments(value, parameters, use)),
    }));
  }, []);
  return [...inherited, ...ownLayers(item, path)];
}

export function applying(layers: Layer[], kept: string[] = []): Layer[] {
  // A path has several spellings.
  const locations = kept.map((path) => pathOf(steps(path)));
  return layers.filter(({ variant, path }) => !variant || locations.includes(pathOf(steps(path))));
}

/** A field that a layer removes is null. */
export function mergedFields(layers: Layer[]): Values {
  return Object.fromEntries(layers.flatMap(({ fields }) => Object.entries(fields)));
}

export function isLayered(item: unknown): item is Values {
  return isObject(item) && (typeof item.use === "string" || Array.isArray(item.variants));
}

/** The names of an element's or a composition's other lists, such as `motion`, whose items may be uses. */
export function listsOf(owner: Values): string[] {
  return Object.keys(owner).filter((name) => Array.isArray(owner[name]) && !UNMERGED.includes(name));
}

/** The item with its effective fields. It keeps `use`, `values` and `variants`. */
export function effectiveItem<T extends Values>(composition: Composition, item: T, path = "", kept?: string[]): T {
  return isLayered(item) ? { ...item, ...mergedFields(applying(layersOf(composition, item, path), kept)) } : item;
}

/**
 * The composition as the editor reads it, with the effective fields of its elements and of the items in their lists.
 * Without `kept`, no variant applies. It is not for requests.
 */
export function effective(composition: Composition, kept: Kept = {}): Composition {
  function visit(written: Values, path: string): Values {
    const item = path ? effectiveItem(composition, written, path, kept[path]) : written;
    const result = { ...item };
    for (const name of listsOf(item))
      result[name] = (item[name] as unknown[]).map((one) => (isLayered(one) ? effectiveItem(composition, one) : one));
    if (Array.isArray(item.elements))
      result.elements = (item.elements as Element[]).map((one, index) =>
        isObject(one) ? visit(one, childPath(path, index)) : one,
      );
    return result;
  }
  return composition.define || composition.variables ? visit(composition, "") : composition;
}
