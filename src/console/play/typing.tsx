/** Edits a text where it is in the preview. A text that is only a variable changes that variable's value. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { percent } from "../shared/format";
import { type Values, type Variable, asText, compositionOf, elementsOf } from "./composition";
import { set } from "./edits";
import type { Placement } from "./placement";

export interface TextVariables {
  /** Those that the form can change. */
  declared: Record<string, Variable | null>;
  values?: Values;
  onEnter: (name: string, value: unknown) => void;
}

interface TextEditorProps {
  view: EditorView;
  placement: Placement;
  variables: TextVariables;
  onEnd: () => void;
}

export function TextEditor({
  view,
  placement: { box, outline, layout },
  variables,
  onEnd,
}: TextEditorProps): JSX.Element {
  const input = useRef<HTMLTextAreaElement>(null);
  const written = elementsOf(compositionOf(view.state.sliceDoc())).get(box.path)?.text;
  const name = /^\{\{\s*(\w+)\s*\}\}$/.exec(asText(written))?.[1] ?? "";
  const variable = variables.declared[name];
  const isVariable = variable?.type === "text";
  const original = asText(isVariable ? (variables.values?.[name] ?? variable.default) : written);
  useLayoutEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, []);
  function finish({ currentTarget: { value } }: JSX.TargetedEvent<HTMLTextAreaElement>): void {
    onEnd();
    if (value === original || typeof written !== "string") return;
    if (isVariable) variables.onEnter(name, value || null);
    else set(view, box.path, { text: value });
  }
  function onKeyDown(event: JSX.TargetedKeyboardEvent<HTMLTextAreaElement>): void {
    if (event.isComposing || event.shiftKey || !["Enter", "Escape"].includes(event.key)) return;
    event.preventDefault();
    if (event.key === "Escape") event.currentTarget.value = original;
    event.currentTarget.blur();
  }
  const top = percent(Math.max(0.1, Math.min(0.9, outline.centre[1] / layout.height)));
  return (
    <div class="typing">
      <textarea
        ref={input}
        aria-label="Edit text"
        dir="auto"
        defaultValue={original}
        style={{ top }}
        onBlur={finish}
        onKeyDown={onKeyDown}
      />
    </div>
  );
}
