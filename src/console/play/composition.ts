/** The parts of a composition that the playground reads. They are trusted only after the server has validated them. */
export interface Composition {
  duration?: number | { until: string; offset?: number | null } | null;
  output_format?: string | null;
  elements?: Element[] | null;
}

export interface Element {
  type: string;
  id?: string | null;
  name?: string | null;
  text?: string | null;
  source_url?: string;
  visible?: boolean | null;
  time?: number | { after?: string | null; with?: string | null; offset?: number | null } | null;
  duration?: number | "end" | { of?: string; until?: string; factor?: number | null; offset?: number | null } | null;
  elements?: Element[] | null;
  audio_source?: string;
  in_point?: number | null;
  out_point?: number | null;
  speed?: number | null;
}

/** The elements with those of their scenes. */
export function flattened(elements?: Element[] | null): Element[] {
  return (elements ?? []).flatMap((element) => [element, ...flattened(element.elements)]);
}

export function asCurl(text: string, needsKey: boolean): string {
  const quote = (word: string): string => `'${word.replaceAll("'", String.raw`'\''`)}'`;
  const authorization = needsKey ? ` -H "Authorization: Bearer $FRAMELANE_API_KEY"` : "";
  const url = new URL("v1/renders", location.href).href;
  return `curl ${quote(url)}${authorization} -H 'Content-Type: application/json' --data-raw ${quote(text.trim())}`;
}
