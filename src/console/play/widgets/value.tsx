/** A variable's value in a description list. */
import type { JSX } from "preact";
import { plural } from "../../shared/format";
import { type Variable, asText, inline } from "../document/composition";
import { wordsOf } from "../document/labels";
import { useSource } from "./media";

/** Null stands for the default. */
export function NamedValue({
  name,
  variable,
  value,
}: {
  name: string;
  variable?: Variable;
  value: unknown;
}): JSX.Element {
  const shown = value ?? variable?.default;
  const text = Array.isArray(shown) ? `${plural(shown.length, "item")}: ${inline(shown)}` : asText(shown);
  const source = useSource(variable?.type === "url" ? text : "");
  return (
    <>
      <dt class="muted clipped" title={name}>
        {wordsOf(name)}
      </dt>
      <dd class="clipped" title={text}>
        {variable?.type === "color" && <i style={{ backgroundColor: text }} />}
        {source.name || text || <em>none</em>}
      </dd>
    </>
  );
}
