/** The composition's errors and warnings. A click selects the element, and its place in the JSON. */
import type { JSX } from "preact";
import { plural } from "../../shared/format";
import { labelOf } from "../document/composition";
import { elementAt } from "../document/json";
import type { Diagnostic } from "../state/diagnostics";
import { focus } from "../state/dispatch";
import { checked } from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { Group, groupBy } from "../widgets/warnings";
import { cursorRequest } from "./json-pane";

const ELEMENT_PATH = /elements\[\d+\](\.elements\[\d+\])*/g;

export function ProblemList(): JSX.Element {
  const { text, diagnostics = [] } = checked.value ?? {};
  const elements = store.elements.value;
  function jump(offset: number, source: string): void {
    focus(elementAt(text ?? "", offset));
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
  const entry = ({ from, severity, source = "", message }: Diagnostic): JSX.Element => (
    <button class={severity === "error" ? "bad" : "warn"} title={source} onClick={() => jump(from, source)}>
      <b>{withLabels(source).replace("”.", "”, ")}</b> {withLabels(message)}
    </button>
  );
  // Each error needs a correction of its own.
  const groups = groupBy(diagnostics, (diagnostic) => (diagnostic.severity === "error" ? diagnostic : diagnostic.code));
  return (
    <div class="problems" role="log" aria-label="Problems">
      {diagnostics.length === 0 && (
        <span class="muted">{text === undefined ? "Not checked yet." : "No problems."}</span>
      )}
      {groups.map((group) =>
        group.length === 1 ? (
          entry(group[0])
        ) : (
          <Group key={group[0].code} count={plural(group.length, "warning")} first={group[0]} tone="warn">
            {group.map(entry)}
          </Group>
        ),
      )}
    </div>
  );
}
