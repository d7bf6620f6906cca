/** Edits a text where it is in the preview. A text that is only a variable changes that variable's value. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { FrameLayout } from "../shared/api";
import { percent } from "../shared/format";
import { type Values, type Variable, asText, compositionOf, elementsOf, variableIn } from "./composition";
import { set } from "./edits";

export interface TextVariables {
  /** Those that the form can change. */
  declared: Record<string, Variable | null>;
  values?: Values;
  onEnter: (name: string, value: unknown) => void;
}

interface TextEditorProps {
  view: EditorView;
  path: string;
  /** Absent until the text has been drawn. */
  layout?: FrameLayout;
  variables: TextVariables;
  onEnd: () => void;
}

export function TextEditor({ view, path, layout, variables, onEnd }: TextEditorProps): JSX.Element {
  const input = useRef<HTMLTextAreaElement>(null);
  const current = (): unknown => elementsOf(compositionOf(view.state.sliceDoc())).get(path)?.text;
  const [written] = useState(current);
  const name = variableIn(written);
  const variable = variables.declared[name];
  const isVariable = variable?.type === "text";
  const original = asText(isVariable ? (variables.values?.[name] ?? variable.default) : written);
  useLayoutEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, []);
  function finish({ currentTarget }: JSX.TargetedEvent<HTMLTextAreaElement>): void {
    // An Enter that was meant to finish would leave an empty line.
    const value = currentTarget.value.replace(/\n+$/, "");
    onEnd();
    if (value === original || current() !== written) return;
    if (isVariable) variables.onEnter(name, value || null);
    else set(view, path, { text: value });
  }
  function onKeyDown(event: JSX.TargetedKeyboardEvent<HTMLTextAreaElement>): void {
    const isDone = event.key === "Escape" || (event.key === "Enter" && (event.ctrlKey || event.metaKey));
    if (isDone && !event.isComposing) event.currentTarget.blur();
  }
  const [, upper, , , , lower] = layout?.boxes.find((box) => box.path === path)?.corners ?? [];
  const middle = layout && lower ? ((upper ?? 0) + lower) / 2 / layout.height : 0.5;
  const top = percent(Math.max(0.1, Math.min(0.9, middle)));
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
