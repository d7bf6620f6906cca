/** The composition's errors and warnings. A click selects the element, and its place in the JSON. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { plural } from "../shared/format";
import { type Element, labelOf } from "./composition";
import type { Diagnostic } from "./diagnostics";
import { Group, groupBy } from "./groups";
import type { Preview } from "./preview";

const ELEMENT_PATH = /elements\[\d+\](\.elements\[\d+\])*/g;

interface ProblemsProps {
  view: EditorView;
  preview: Preview;
  elements: Map<string, Element>;
}

export function ProblemList({ view, preview: { checked, diagnostics }, elements }: ProblemsProps): JSX.Element {
  function jump(offset: number): void {
    view.dispatch({ selection: { anchor: Math.min(offset, view.state.doc.length) }, scrollIntoView: true });
    view.focus();
  }
  const withLabels = (text: string): string =>
    text.replace(ELEMENT_PATH, (path) => (elements.has(path) ? `“${labelOf(elements.get(path)).slice(0, 30)}”` : path));
  const entry = ({ from, severity, source = "", message }: Diagnostic): JSX.Element => (
    <button class={severity === "error" ? "bad" : "warn"} title={source} onClick={() => jump(from)}>
      <b>{withLabels(source).replace("”.", "”, ")}</b> {withLabels(message)}
    </button>
  );
  // Each error needs a correction of its own.
  const groups = groupBy(diagnostics, (diagnostic) => (diagnostic.severity === "error" ? diagnostic : diagnostic.code));
  return (
    <div class="problems" role="log" aria-label="Problems">
      {diagnostics.length === 0 && (
        <span class="muted">{checked === undefined ? "Not checked yet." : "No problems."}</span>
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
