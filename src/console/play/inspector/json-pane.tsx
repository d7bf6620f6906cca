/** The JSON pane: a view of the store's text, whose cursor and selection follow each other. */
import { json, jsonLanguage } from "@codemirror/lang-json";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { lintGutter, setDiagnostics } from "@codemirror/lint";
import { Transaction } from "@codemirror/state";
import { EditorView, type ViewUpdate } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { effect, signal } from "@preact/signals";
import { basicSetup } from "codemirror";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { steps } from "../document/composition";
import { difference, elementAt, nodeAt } from "../document/json";
import type { Schema } from "../document/schema";
import { onDrop } from "../shell/drops";
import { run, select } from "../state/dispatch";
import { checked } from "../state/preview";
import * as store from "../state/store";
import { completion } from "./completion";

/** A longer pause in typing starts a new undo step. */
const PAUSE_MS = 500;
const FROM_STORE = { annotations: [Transaction.remote.of(true), Transaction.addToHistory.of(false)], filter: false };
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

/** Set it to move the cursor to an offset. */
export const cursorRequest = signal<number>();
let lastInput = 0;

function onUpdate({ docChanged, selectionSet, state, transactions }: ViewUpdate): void {
  if ((!docChanged && !selectionSet) || transactions.some((one) => one.annotation(Transaction.remote))) return;
  const text = state.sliceDoc();
  const selected = elementAt(text, state.selection.main.from);
  if (!docChanged) return select(selected ? [selected] : []);
  if (performance.now() - lastInput > PAUSE_MS) store.endGroup();
  lastInput = performance.now();
  run(() => ({ text, selected }), { isWholeText: true, group: "JSON" });
}

function follow(view: EditorView): void {
  const text = store.text.value;
  const selected = store.selected.value;
  const shown = view.state.sliceDoc();
  if (shown !== text) view.dispatch({ ...FROM_STORE, changes: difference(shown, text) });
  const node = selected && nodeAt(text, steps(selected));
  if (node && elementAt(text, view.state.selection.main.from) !== selected)
    view.dispatch({
      ...FROM_STORE,
      selection: { anchor: node.offset + node.length, head: node.offset },
      scrollIntoView: true,
    });
  if (checked.value?.text === text) view.dispatch(setDiagnostics(view.state, checked.value.diagnostics));
  if (cursorRequest.value === undefined) return;
  view.dispatch({
    ...FROM_STORE,
    selection: { anchor: Math.min(cursorRequest.value, text.length) },
    scrollIntoView: true,
  });
  view.focus();
  cursorRequest.value = undefined;
}

export function Editor({ schema, fonts }: { schema: Schema; fonts: string[] }): JSX.Element {
  const host = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const view = new EditorView({
      doc: store.text.value,
      parent: host.current ?? undefined,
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
        EditorView.updateListener.of(onUpdate),
      ],
    });
    const stop = effect(() => follow(view));
    return () => {
      stop();
      view.destroy();
    };
  }, []);
  // CodeMirror would insert a dropped file as text.
  return <div id="editor" data-tab="JSON" ref={host} onDropCapture={onDrop} />;
}
