/** Every place at which a template may write an element's field. */
import type { JSONPath } from "jsonc-parser";
import { type Composition, type Values, asText, elementsOf, isObject, pathOf, valueAt } from "./composition";
import { variantsIn } from "./layers";

/** By path: the composition as "", its elements, its definitions and their elements, and the variants of each. */
export function writtenItemsOf(composition: Composition): Map<string, Values> {
  const definitions = Object.entries(isObject(composition.define) ? composition.define : {}).flatMap(([name, one]) => {
    const root = `define${pathOf([name])}`;
    return isObject(one) ? [[root, one] as const, ...elementsOf(one, `${root}.`)] : [];
  });
  const items = [["", composition] as const, ...elementsOf(composition), ...definitions];
  return new Map(
    items.flatMap(([path, item]) => [
      [path, item] as const,
      ...variantsIn(item).map((variant, index) => [`${path}.variants[${index}]`, variant] as const),
    ]),
  );
}

/** The declaration of the parameter whose value or default is at `location`. */
export function parameterAt(composition: Composition, location: JSONPath): unknown {
  if (location[0] === "define" && location[2] === "variables")
    return location[4] === "description" ? undefined : valueAt(composition, location.slice(0, 4));
  if (location.at(-2) !== "values") return undefined;
  const use = asText(valueAt(composition, [...location.slice(0, -2), "use"]));
  return valueAt(composition, ["define", use, "variables", ...location.slice(-1)]);
}
