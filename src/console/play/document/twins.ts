/** Each part of a split clip has captions of its own. While they look alike, they are restyled as one. */
import { type Element, compositionOf, elementsOf, parentOf, steps } from "./composition";
import { withFields } from "./json";

/** These belong to one clip's captions. */
const OWN =
  "id name time duration visible z_index transcript_source follow captions_url script language keyframes".split(" ");

/** Equal for captions that look alike, and nothing for other elements. */
export function captionStyleOf(element?: Element): string | undefined {
  if (element?.type !== "text" || !(element.transcript_source ?? element.follow)) return undefined;
  return JSON.stringify(Object.entries(element).filter(([name]) => !OWN.includes(name)));
}

/** Repeats a change of the element at `path` in the captions that looked like it. Those of `selection` have had their own. */
export function withTwinsRestyled(before: string, after: string, path: string, selection: string[] = []): string {
  const elements = elementsOf(compositionOf(before));
  const previous = elements.get(path);
  const style = captionStyleOf(previous);
  if (!style) return after;
  const current = elementsOf(compositionOf(after)).get(path);
  const changes = Object.keys({ ...previous, ...current })
    .filter((name) => !OWN.includes(name) && JSON.stringify(previous?.[name]) !== JSON.stringify(current?.[name]))
    .map((name) => [name, current?.[name]] as const);
  const isTwin = (other: string, element: Element): boolean =>
    !selection.includes(other) && parentOf(other) === parentOf(path) && captionStyleOf(element) === style;
  return [...elements]
    .filter(([other, element]) => other !== path && isTwin(other, element))
    .reduce((text, [twin]) => withFields(text, steps(twin), Object.fromEntries(changes)), after);
}
