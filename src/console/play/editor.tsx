import { history } from "@codemirror/commands";
import { json, jsonLanguage } from "@codemirror/lang-json";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { lintGutter, setDiagnostics } from "@codemirror/lint";
import { EditorView } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { basicSetup } from "codemirror";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { type Schema, completion } from "./completion";
import type { Diagnostic } from "./diagnostics";

const UNDO_STEPS = 10_000;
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
      history({ minDepth: UNDO_STEPS }),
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
  return <div id="editor" data-tab="JSON" ref={host} />;
}
