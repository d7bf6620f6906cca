/**
 * An element is behind people if an inverted mask hides it wherever they are. That mask is a scene with a silent cutout
 * of each clip, so the footage itself, its audio and its blurs stay as they are.
 */
import { type Composition, type Element, asText, elementsOf, isWithin } from "./composition";

/** The ID of such a mask. Copies append a number. */
export const PEOPLE_MASK = "people-in-front";
const MASK_ID = new RegExp(`^${PEOPLE_MASK}(-\\d+)?$`);

export function isPeopleMask(element?: Element): boolean {
  return element?.type === "scene" && MASK_ID.test(asText(element.id));
}

export function isBehindPeople(element?: Element): boolean {
  return MASK_ID.test(asText(element?.mask));
}

/** The paths of the masks. */
export function peopleMasksOf(composition?: Composition): string[] {
  return [...elementsOf(composition)].flatMap(([path, element]) => (isPeopleMask(element) ? [path] : []));
}

/** The spans without those of the masks and their cutouts, which nobody edits. */
export function withoutCutoutSpans<T extends { path: string }>(composition: Composition | undefined, spans: T[]): T[] {
  const masks = peopleMasksOf(composition);
  return spans.filter(({ path }) => !masks.some((mask) => isWithin(path, mask)));
}
