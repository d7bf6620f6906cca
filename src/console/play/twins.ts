/** Each part of a split clip has captions of its own. While they look alike, they are restyled as one. */
import { type Element, childrenOf, compositionOf, elementsOf, parentOf, steps } from "./composition";
import { withFields } from "./json";

/** These belong to one clip's captions. */
const OWN = "id name time duration visible z_index transcript_source follow captions_url script language".split(" ");

/** Equal for captions that look alike, and nothing for other elements. */
export function captionStyleOf(element?: Element): string | undefined {
  if (element?.type !== "text" || !(element.transcript_source ?? element.follow)) return undefined;
  return JSON.stringify(Object.entries(element).filter(([name]) => !OWN.includes(name)));
}

/** Repeats a change of the captions at `path` in the siblings that looked like them. */
export function withTwinsRestyled(before: string, after: string, path: string): string {
  const siblings = childrenOf(compositionOf(before) ?? {}, parentOf(path));
  const previous = siblings.get(path);
  const style = captionStyleOf(previous);
  if (!style) return after;
  const current = elementsOf(compositionOf(after)).get(path);
  const changes = Object.keys({ ...previous, ...current })
    .filter((name) => !OWN.includes(name) && JSON.stringify(previous?.[name]) !== JSON.stringify(current?.[name]))
    .map((name) => [name, current?.[name]] as const);
  return [...siblings]
    .filter(([other, element]) => other !== path && captionStyleOf(element) === style)
    .reduce((text, [twin]) => withFields(text, steps(twin), Object.fromEntries(changes)), after);
}
