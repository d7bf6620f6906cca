/** Finds the elements of one version of a composition in another, although edits change their paths. */
import { type Composition, type Element, childrenOf, labelOf } from "./composition";

/** From the most to the least certain. */
const IDENTITIES: ((element: Element) => unknown)[] = [
  (element) => JSON.stringify(element),
  ({ id }) => id,
  // A scene's label can depend on its children, but its identity does not.
  (element) => JSON.stringify([element.type, labelOf({ ...element, elements: null }), element.source_url]),
];

function siblingPairs(before: Map<string, Element>, after: Map<string, Element>): [string, string][] {
  const pairs: [string, string][] = [];
  function pairBy(identity: (element: Element) => unknown): void {
    const candidates = new Map<unknown, string[]>();
    for (const [path, element] of after) {
      const key = identity(element);
      if (key) candidates.set(key, [...(candidates.get(key) ?? []), path]);
    }
    for (const [path, element] of before) {
      const match = candidates.get(identity(element))?.shift();
      if (!match) continue;
      pairs.push([path, match]);
      before.delete(path);
      after.delete(match);
    }
  }
  IDENTITIES.forEach(pairBy);
  if (before.size === after.size) pairBy(({ type }) => type);
  return pairs;
}

/** The paths in `after`, by those in `before`. An element that has left its list has none. */
export function successorsOf(before: Composition, after: Composition): Map<string, string> {
  const successors = new Map([["", ""]]);
  // The loop also visits the children that it adds.
  for (const [from, to] of successors) {
    for (const pair of siblingPairs(childrenOf(before, from), childrenOf(after, to))) successors.set(...pair);
  }
  return successors;
}
