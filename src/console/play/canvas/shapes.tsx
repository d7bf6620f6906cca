/** The template's shapes beside the preview. A click switches to one. */
import type { JSX } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { plural } from "../../shared/format";
import type { Shape } from "../document/shapes";
import { frame } from "../state/preview";
import { otherShapes, shownShapes, startShapePreviews } from "../state/shapes";
import * as store from "../state/store";
import * as ui from "../state/ui";
import "./shapes.css";

/** It is no undo step. */
export function showShape({ value, condition }: Shape): void {
  const shapes = store.shapes.value;
  if (!shapes || shapes.current.condition === condition) return;
  ui.message.value = {};
  store.amend({ entered: { ...store.typed.value, [shapes.variable]: value }, group: undefined });
}

export function ShapeStrip(): JSX.Element | null {
  useLayoutEffect(startShapePreviews, []);
  if (!shownShapes.value.length) return null;
  return (
    <div class="shapes" role="group" aria-label="Shapes">
      {shownShapes.value.map((shape) => {
        const other = otherShapes.value.find((one) => one.shape.condition === shape.condition);
        const problems = other?.problems ?? [];
        const url = other ? other.drawn?.url : frame.value?.url;
        const count = problems.length ? `, ${plural(problems.length, "problem")}` : "";
        return (
          <button
            key={shape.condition}
            class="quiet"
            aria-label={`Show ${shape.label}${count}`}
            aria-pressed={!other}
            aria-busy={other && !other.isChecked}
            title={problems.map(({ message }) => message).join("\n") || undefined}
            onClick={() => showShape(shape)}
          >
            <span class="picture">{url && <img src={url} alt="" />}</span>
            <span class="clipped">
              {shape.label}
              {problems.length > 0 && (
                <b class={problems.some(({ severity }) => severity === "error") ? "bad" : "warn"}> ⚠︎</b>
              )}
            </span>
          </button>
        );
      })}
    </div>
  );
}
