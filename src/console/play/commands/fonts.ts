/** Where a font file applies. A text inherits its font, unless it or a nearer container names one. */
import type { JSONPath } from "jsonc-parser";
import { type Composition, type Values, isWithin, parse, steps, valueAt, variableIn } from "../document/composition";
import { writtenItemsOf } from "../document/items";
import { withFields } from "../document/json";
import { definitionsOf, variantsIn } from "../document/layers";
import { binderOf } from "../document/names";
import { type Use, usesIn } from "./definitions";

function withFontAt(original: string, paths: string[], font_url: string | undefined): string {
  return paths.reduce((text, path) => withFields(text, steps(path), { font_url }), original);
}

/** Gives the font to a text, or to every text of a container or, for "", of the composition. */
export function withFont(text: string, path: string, url: string): string {
  const overriding = [...writtenItemsOf(parse(text))].filter(
    ([inner, { font_family, font_url }]) => (!path || isWithin(inner, path)) && (font_family ?? font_url),
  );
  return withFontAt(text, [path, ...overriding.map(([inner]) => inner)], url);
}

/** Whether the name that a field reads is that variable: itself, or a parameter to which every use passes it. */
function standsFor(composition: Composition, location: JSONPath, variable: string): boolean {
  const name = variableIn(valueAt(composition, location));
  const binder = binderOf(composition, location, name);
  if (!binder.length) return name === variable;
  const uses = usesIn(composition).filter((use) => binder.length === 2 && use.name === binder[1]);
  // A use in a definition is not followed further, so that a cycle ends.
  const passes = (use: Use): boolean =>
    use.location[0] !== "define" && standsFor(composition, [...use.location, "values", name], variable);
  return uses.length > 0 && uses.every(passes);
}

/** The items that write that variable as their `font_family`, with "" for the composition. */
export function usersOfFont(composition: Composition, variable: string): string[] {
  // Among effective fields, it may only be shown.
  const isInherited = (item: Values): boolean =>
    [...definitionsOf(composition, item).values(), ...variantsIn(item)].some(
      (layer) => layer.font_family === item.font_family,
    );
  return [...writtenItemsOf(composition)]
    .filter(([, item]) => item.font_family && !isInherited(item))
    .map(([path]) => path)
    .filter((path) => standsFor(composition, [...steps(path), "font_family"], variable));
}

/** Puts a font file in the place of a variable's family. Without `url`, the family applies again. */
export function withFontFor(text: string, variable: string, url?: string): string {
  return withFontAt(text, usersOfFont(parse(text), variable), url);
}
