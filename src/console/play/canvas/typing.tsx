/** Edits a text where it is in the preview. A text that is only a variable changes that variable's value. */
import type { JSX, TargetedFocusEvent } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { percent } from "../../shared/format";
import { EMPHASES, type Emphasis, type Range, withStyle, withoutLostWords } from "../commands/word-styles";
import { asText, steps, valueAt } from "../document/composition";
import { withValue } from "../document/json";
import { wordsOf } from "../document/labels";
import { successorsOf } from "../document/matching";
import { Swatch } from "../inspector/colors";
import { declareTyped } from "../inspector/naming";
import { enteredAt, parsedAs, setValue } from "../inspector/variables";
import { run } from "../state/dispatch";
import { placements } from "../state/preview";
import { shownAt } from "../state/shown";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { wordsField } from "./words";

interface Session {
  original: string;
  /** The text's centre, as a share of the canvas's height. */
  middle: number;
  write: (text: string) => void;
  /** Absent for speech. */
  restyle?: (style: Emphasis | { color: string }, range: Range) => void;
  finish: () => void;
}

function startOf(path: string): Session {
  const element = store.elements.value.get(path);
  const field = wordsField(element);
  const { binding } = shownAt(path, field);
  const copies = placements.value.filter(({ box }) => box.path === path);
  const placement = copies[ui.copyIndex.value] ?? copies[0];
  // An upload that finishes meanwhile may move the element in its list.
  let last = { path, composition: store.composition.value ?? {} };
  function edit(change: (text: string, path: string) => string, group?: string): void {
    const path = successorsOf(last.composition, store.composition.value ?? {}).get(last.path);
    if (!path) return;
    run(({ text }) => ({ text: change(text, path), selected: path }), { isVerbatim: true, group });
    last = { path, composition: store.composition.value ?? {} };
  }
  function write(typed: string): void {
    if (binding) setValue(binding.location, parsedAs(binding.variable, typed), "typed");
    else
      edit((text, path) => withoutLostWords(text, withValue(text, [...steps(path), ...field], typed), path), "typing");
  }
  const restyle: Session["restyle"] = (style, range) => {
    const isLiteral = !asText(store.elements.value.get(last.path)?.text).includes("{{");
    edit(
      (text, path) => withStyle(text, path, style, isLiteral ? range : undefined),
      typeof style === "string" ? undefined : "color",
    );
    if (!isLiteral) ui.tell("The words of a variable differ in each video, so the style applies to the whole text.");
  };
  return {
    original: asText(binding ? (enteredAt(binding.location) ?? binding.variable.default) : valueAt(element, field)),
    middle: placement ? placement.outline.centre[1] / placement.layout.height : 0.5,
    write,
    restyle: element?.speech ? undefined : restyle,
    finish: () => declareTyped(last.path, field),
  };
}

export function TextEditor({ path }: { path: string }): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null);
  const [{ original, middle, write, restyle, finish }] = useState(() => startOf(path));
  useLayoutEffect(() => {
    function takeFocus(): void {
      field.current?.focus();
      field.current?.select();
    }
    takeFocus();
    // The page is inert until the dialog that has added the text is gone.
    queueMicrotask(takeFocus);
  }, []);
  const [color, setColor] = useState(asText(store.elements.value.get(path)?.text_color) || "#ffffff");
  function apply(style: Emphasis | { color: string }): void {
    restyle?.(style, { from: field.current?.selectionStart ?? 0, to: field.current?.selectionEnd ?? 0 });
    if (typeof style !== "string") setColor(style.color);
  }
  function onKeyDown(event: KeyboardEvent): void {
    const isChord = event.ctrlKey || event.metaKey;
    const emphasis = isChord && !event.altKey && EMPHASES[event.key];
    if (emphasis) apply(emphasis);
    else if (!event.isComposing && (event.key === "Escape" || (event.key === "Enter" && isChord)))
      (event.target as HTMLElement).blur();
    else return;
    event.preventDefault();
  }
  function onFocusOut({ relatedTarget, currentTarget }: TargetedFocusEvent<HTMLElement>): void {
    // The element stays active while a colour picker or another window has the focus.
    if (currentTarget.contains((relatedTarget as Node | null) ?? document.activeElement) || ui.typing.value !== path)
      return;
    ui.typing.value = undefined;
    finish();
  }
  // It leaves the text in view.
  const top = percent(Math.max(0.15, Math.min(0.85, middle + (middle > 0.55 ? -0.25 : 0.25))));
  return (
    <div class="typing">
      <div class="card" style={{ top }} tabIndex={-1} onKeyDown={onKeyDown} onFocusOut={onFocusOut}>
        <textarea
          ref={field}
          aria-label="Edit text"
          dir="auto"
          defaultValue={original}
          // An Enter that was meant to finish would leave an empty line.
          onInput={({ currentTarget }) => write(currentTarget.value.replace(/\n+$/, ""))}
        />
        {restyle && (
          <div class="row">
            {Object.entries(EMPHASES).map(([key, emphasis]) => (
              <button
                aria-label={wordsOf(emphasis)}
                onMouseDown={(event) => event.preventDefault()}
                onClick={() => apply(emphasis)}
              >
                {key.toUpperCase()}
              </button>
            ))}
            <Swatch name="Word color" color={color} onChange={(color) => apply({ color })} />
            <small class="muted">Styles the selected words. Esc finishes.</small>
          </div>
        )}
      </div>
    </div>
  );
}
