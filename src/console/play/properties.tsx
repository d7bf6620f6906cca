/** The property panel: the fields of the selected element, or else those of the canvas. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Empty } from "../shared/components";
import { asText, elementsOf, labelOf, steps } from "./composition";
import type { Diagnostic } from "./diagnostics";
import { canvasFieldsOf, fieldsOf, isExpression } from "./fields";
import { Icon, iconOf } from "./icons";
import { withFields } from "./json";
import { Fields } from "./nested";
import { type Panel, change } from "./property";

export const SIZES = [
  { ratio: "16:9", use: "Landscape", width: 1920, height: 1080 },
  { ratio: "9:16", use: "Reel or story", width: 1080, height: 1920 },
  { ratio: "1:1", use: "Square", width: 1080, height: 1080 },
  { ratio: "4:5", use: "Portrait post", width: 1080, height: 1350 },
];

export function Properties({
  diagnostics,
  ...shared
}: Omit<Panel, "errors"> & { diagnostics: Diagnostic[] }): JSX.Element {
  const { schema, composition } = shared;
  const [search, setSearch] = useState("");
  const element = elementsOf(composition).get(shared.selected);
  const selected = element ? shared.selected : "";
  const errors = diagnostics
    .filter(({ severity, source }) => severity === "error" && !source?.startsWith("values"))
    .map(({ source = "", message }) => ({ location: steps(source), message }));
  const panel = { ...shared, selected, errors };
  const fields = element ? fieldsOf(schema, composition, selected, element) : canvasFieldsOf(schema);
  const hasPlainSize = ![composition.width, composition.height].some((side) => isExpression(composition, side));
  return (
    <>
      <div class="row heading">
        {element && <Icon name={iconOf(asText(element.type))} />}
        <h2 class="grow clipped">{element ? labelOf(element) : "Canvas"}</h2>
        <input
          type="search"
          aria-label="Find a field"
          placeholder="Find a field"
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
      </div>
      {!element && hasPlainSize && (
        <div class="segments">
          {SIZES.map(({ ratio, width, height }) => (
            <button
              aria-pressed={Number(composition.width ?? 16) * height === Number(composition.height ?? 9) * width}
              onClick={() => change(panel, (text) => withFields(text, [], { width, height }))}
            >
              {ratio}
            </button>
          ))}
        </div>
      )}
      <Fields {...{ panel, fields }} location={steps(selected)} values={element ?? composition} query={search.trim()} />
      {fields.length === 0 && <Empty>The element's type is unknown.</Empty>}
    </>
  );
}
