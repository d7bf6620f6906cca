import { json, jsonLanguage } from "@codemirror/lang-json";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { lintGutter, setDiagnostics } from "@codemirror/lint";
import { EditorView } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { basicSetup } from "codemirror";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { plural } from "../shared/format";
import { type Schema, completion } from "./completion";
import type { Diagnostic } from "./diagnostics";
import { Group, groupBy } from "./groups";

const HIGHLIGHTS = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent)" },
  { tag: tags.string, color: "var(--good)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--warn)" },
]);

/** Without the focus, only the editor scrolls. On a phone, the page would leave the control that is being used. */
const SCROLL_ALONE = EditorView.scrollHandler.of((view, { head }) => {
  if (view.hasFocus) return false;
  view.scrollDOM.scrollTop = view.lineBlockAt(head).top - view.scrollDOM.clientHeight / 4;
  return true;
});

export function createEditor(
  doc: string,
  schema: Schema,
  fonts: string[],
  onChange: (text: string, cursor: number) => void,
): EditorView {
  return new EditorView({
    doc,
    extensions: [
      basicSetup,
      json(),
      jsonLanguage.data.of({ autocomplete: completion(schema, fonts) }),
      syntaxHighlighting(HIGHLIGHTS),
      lintGutter(),
      SCROLL_ALONE,
      EditorView.lineWrapping,
      EditorView.cspNonce.of(document.querySelector<HTMLElement>("link[nonce]")?.nonce ?? ""),
      EditorView.contentAttributes.of({ "aria-label": "Composition", tabindex: "0" }),
      EditorView.updateListener.of(
        ({ docChanged, selectionSet, state }) =>
          (docChanged || selectionSet) && onChange(state.sliceDoc(), state.selection.main.from),
      ),
    ],
  });
}

interface EditorProps {
  view: EditorView;
  /** The text that the diagnostics refer to. */
  checked?: string;
  diagnostics: Diagnostic[];
}

export function Editor({ view, checked, diagnostics }: EditorProps): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    host.current?.append(view.dom);
    return () => view.destroy();
  }, [view]);
  useEffect(() => {
    if (checked === view.state.sliceDoc()) view.dispatch(setDiagnostics(view.state, diagnostics));
  }, [view, checked, diagnostics]);
  function jump(offset: number): void {
    view.dispatch({ selection: { anchor: Math.min(offset, view.state.doc.length) }, scrollIntoView: true });
    view.focus();
  }
  const entry = ({ from, severity, source, message }: Diagnostic): JSX.Element => (
    <button class={severity === "error" ? "bad" : "warn"} onClick={() => jump(from)}>
      <code>{source}</code> {message}
    </button>
  );
  // Each error needs a correction of its own.
  const groups = groupBy(diagnostics, (diagnostic) => (diagnostic.severity === "error" ? diagnostic : diagnostic.code));
  return (
    <>
      <div id="editor" ref={host} />
      <div class="problems" role="log" aria-label="Problems">
        {diagnostics.length === 0 && (
          <span class="muted">
            {checked === undefined ? "Not checked yet." : "No problems."} Ctrl-Space completes fields and values.
          </span>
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
    </>
  );
}
