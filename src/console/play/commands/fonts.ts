/** Where a font file applies. A text inherits its font, unless it or a nearer container names one. */
import { type Composition, containerAt, elementsOf, isWithin, parse, steps, variableIn } from "../document/composition";
import { withFields } from "../document/json";

function withFontAt(original: string, paths: string[], font_url: string | undefined): string {
  return paths.reduce((text, path) => withFields(text, steps(path), { font_url }), original);
}

/** Gives the font to a text, or to every text of a container or, for "", of the composition. */
export function withFont(text: string, path: string, url: string): string {
  const overriding = [...elementsOf(parse(text))].filter(
    ([inner, { font_family, font_url }]) => (!path || isWithin(inner, path)) && (font_family ?? font_url),
  );
  return withFontAt(text, [path, ...overriding.map(([inner]) => inner)], url);
}

/** The elements whose `font_family` is that variable, with "" for the composition. */
export function usersOfFont(composition: Composition, variable: string): string[] {
  return ["", ...elementsOf(composition).keys()].filter(
    (path) => variableIn(containerAt(composition, path)?.font_family) === variable,
  );
}

/** Puts a font file in the place of a variable's family. Without `url`, the family applies again. */
export function withFontFor(text: string, variable: string, url?: string): string {
  return withFontAt(text, usersOfFont(parse(text), variable), url);
}
