/** The composition's errors, warnings and corrections. A click selects the element, and its place in the JSON. */
import type { JSX } from "preact";
import { plural } from "../../shared/format";
import { showShape } from "../canvas/shapes";
import { labelOf } from "../document/composition";
import { elementAt } from "../document/json";
import type { Diagnostic } from "../state/diagnostics";
import { focus } from "../state/dispatch";
import { checked, frame } from "../state/preview";
import { otherShapes } from "../state/shapes";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { Group, groupBy } from "../widgets/warnings";
import { cursorRequest } from "./json-pane";

/** Not the end of a path in a definition. */
const ELEMENT_PATH = /(?<!\.)elements\[\d+\](\.elements\[\d+\])*/g;

/** The line starts with the field, which many messages do too. */
function withoutField({ source = "", message }: Diagnostic): string {
  const field = `${source.split(".").at(-1)} `;
  return message.startsWith(field) ? message.slice(field.length) : message;
}

export function ProblemList(): JSX.Element {
  const { text, diagnostics = [] } = checked.value ?? {};
  const elements = store.elements.value;
  const others = otherShapes.value;
  const corrections = frame.value?.corrections ?? [];
  const shown = store.shapes.value?.current.label;
  const hasNone = diagnostics.length === 0 && others.every(({ problems }) => !problems.length);
  const verdict = others.every(({ isChecked }) => isChecked) ? "No problems." : `No problems in ${shown}.`;
  function jump({ from: offset, source = "", message }: Diagnostic, within = text): void {
    // A problem in a definition names its use.
    const use = source.startsWith("define") ? message.match(ELEMENT_PATH)?.at(-1) : undefined;
    focus(use ?? elementAt(within ?? "", offset));
    ui.showPane(source.startsWith("values") ? "Variables" : "Properties");
    // No panel can correct the syntax.
    if (!store.composition.value) {
      ui.showsJson.value = true;
      ui.showPane("JSON");
    }
    if (ui.showsJson.value) cursorRequest.value = offset;
  }
  const withLabels = (text: string): string =>
    text.replace(ELEMENT_PATH, (path) => (elements.has(path) ? `“${labelOf(elements.get(path)).slice(0, 30)}”` : path));
  const entry = (problem: Diagnostic, other?: (typeof others)[number]): JSX.Element => (
    <button
      class={problem.severity === "error" ? "bad" : "warn"}
      title={problem.source}
      onClick={() => {
        if (other) showShape(other.shape);
        jump(problem, other?.drawn?.text);
      }}
    >
      <b>
        {other && `In ${other.shape.label}: `}
        {withLabels(problem.source ?? "").replace("”.", "”, ")}
      </b>{" "}
      {withLabels(withoutField(problem))}
    </button>
  );
  // Each error needs a correction of its own.
  const groups = groupBy(diagnostics, (diagnostic) => (diagnostic.severity === "error" ? diagnostic : diagnostic.code));
  return (
    <div class="problems">
      <div role="log" aria-label="Problems">
        {hasNone && <span class="muted">{text === undefined ? "Not checked yet." : verdict}</span>}
        {groups.map((group) =>
          group.length === 1 ? (
            entry(group[0])
          ) : (
            <Group key={group[0].code} count={plural(group.length, "warning")} first={group[0]} tone="warn">
              {group.map((problem) => entry(problem))}
            </Group>
          ),
        )}
        {others.flatMap((other) => other.problems.map((problem) => entry(problem, other)))}
      </div>
      {corrections.length > 0 && (
        <details class="group muted">
          <summary>{plural(corrections.length, "correction")}</summary>
          {corrections.map(({ path, used_at, message }) => (
            <button onClick={() => focus(used_at ?? path)}>
              <b>{withLabels(used_at ?? path)}</b> {withLabels(message)}
            </button>
          ))}
        </details>
      )}
    </div>
  );
}
