/** A field of the property panel whose value is no object or array. */
import type { EditorView } from "@codemirror/view";
import type { JSONPath } from "jsonc-parser";
import type { JSX } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Alert } from "../shared/components";
import { useAction } from "../shared/hooks";
import type { Schema } from "./completion";
import { type Composition, asText, elementsOf, labelOf, pathOf, unusedName } from "./composition";
import { type Declaration, declarationOf, declared, takenNames } from "./declare";
import { commit } from "./edits";
import { type Field, amountOf, isExpression, typedValue } from "./fields";
import { IconButton } from "./icons";
import { nodeAt, sourceAt } from "./json";
import { wordsOf } from "./labels";
import { MediaInput } from "./media";
import { withField, withSeed } from "./seeds";
import { withTwinsRestyled } from "./twins";
import { Swatch } from "./variables";

/** A longer value gets a row of its own. */
const SHORT_VALUE = 16;
const NO_PLACEHOLDERS: JSONPath = ["variables", "values", "let", "repeat"];

/** What all fields of the panel share. */
export interface Panel {
  view: EditorView;
  schema: Schema;
  composition: Composition;
  /** The element's path, or "" for the canvas. */
  selected: string;
  fonts: string[];
  errors: { location: JSONPath; message: string }[];
}

export interface PropertyProps {
  panel: Panel;
  location: JSONPath;
  label: string;
  field: Field;
  value: unknown;
  onFocus?: () => void;
}

/** The errors at a location, and within it. */
export function errorsAt({ errors }: Panel, location: JSONPath): Panel["errors"] {
  return errors.filter((error) => location.every((step, index) => error.location[index] === step));
}

/** Applies a change of the text as one undo step. */
export function change({ view, selected }: Panel, edit: (text: string) => string): void {
  const before = view.state.sliceDoc();
  commit(view, { text: withTwinsRestyled(before, edit(before), selected), selected });
}

/** The values that a field offers, with their labels. */
function choicesOf({ composition, fonts, selected }: Panel, { name, options, isReference }: Field): [string, string][] {
  if (name === "font_family") return fonts.map((font) => [font, font]);
  if (!isReference) return options.map((option) => [option, wordsOf(option)]);
  return [...elementsOf(composition)].flatMap(([path, one]) =>
    one.id && path !== selected ? [[one.id, labelOf(one)]] : [],
  );
}

/** Input since the field got the focus. It is one undo step, and a field that is emptied and refilled keeps its place. */
interface Typing {
  typed: string;
  /** The composition's text. */
  before: string;
  after: string;
  hasUndoStep: boolean;
  /** An expression's text input stays until the typing ends. */
  wasExpression: boolean;
}

export function Property({ panel, location, label, field, value, onFocus }: PropertyProps): JSX.Element {
  const { view, composition, selected } = panel;
  const { name, kind, range, fallback } = field;
  const id = useId();
  const error = errorsAt(panel, location)[0]?.message;
  const choices = choicesOf(panel, field);
  const owner = location.slice(0, -1);
  /** The object as it was when the user last clicked in this field, as to upload a file. */
  const visited = useRef("");
  const [lastTyping, setTyping] = useState<Typing>();
  const [isNaming, setNaming] = useState(false);
  // It is fixed, so that fields do not move under the pointer.
  const [isLong] = useState(asText(value).length > SHORT_VALUE);
  const typing = lastTyping && lastTyping.after === view.state.sliceDoc() ? lastTyping : undefined;
  const isSet = value !== undefined;
  const holdsExpression = isExpression(composition, value);
  const asExpression = holdsExpression || Boolean(typing?.wasExpression);
  const canDeclare = typeof location.at(-1) === "string" && !location.some((step) => NO_PLACEHOLDERS.includes(step));
  const declaration = canDeclare ? declarationOf(composition, field, value) : undefined;

  function write(value: unknown): void {
    change(panel, (text) => withField(text, location, value));
  }
  function type(typed: string): void {
    const before = typing?.before ?? view.state.sliceDoc();
    // An empty field means its default, if it has one.
    const isKept = typed !== "" || ((name === "text" || field.isRequired) && nodeAt(before, location));
    const changed = withField(before, location, isKept ? typedValue(field, typed) : undefined);
    const after = withTwinsRestyled(before, changed, selected);
    commit(view, { text: after, selected }, typing?.hasUndoStep ? "join" : "isolate");
    setTyping({
      typed,
      before,
      after,
      hasUndoStep: typing?.hasUndoStep || after !== before,
      wasExpression: asExpression,
    });
  }
  function step(event: KeyboardEvent): void {
    const direction = { ArrowUp: 1, ArrowDown: -1 }[event.key];
    const number = amountOf(value ?? fallback);
    if (!range || !direction || !number) return;
    event.preventDefault();
    const { minimum = -Infinity, maximum = Infinity } = range;
    const size = (range.type === "number" && maximum <= 1 ? 0.01 : 1) * (event.shiftKey ? 10 : 1);
    const amount = Math.max(minimum, Math.min(maximum, number.amount + direction * size));
    type(`${Number(amount.toFixed(6))}${number.unit}`);
  }
  /** The button that had the focus disappears, and the control may be replaced. */
  function refocus(): void {
    onFocus?.();
    requestAnimationFrame(() => document.activeElement === document.body && document.getElementById(id)?.focus());
  }
  function reset(): void {
    write(undefined);
    refocus();
  }
  function endNaming(): void {
    setNaming(false);
    refocus();
  }
  function replaceMedia(url: string): void {
    if (sourceAt(view.state.sliceDoc(), owner) !== visited.current)
      throw new Error(`The element changed during the upload. The file is at ${url}`);
    write(url);
  }

  function control(): JSX.Element {
    const shared = { id, "aria-invalid": Boolean(error), "aria-describedby": error && `${id}-error` };
    if (kind === "url" && (typing ? !typing.wasExpression : !holdsExpression))
      return (
        <MediaInput
          {...{ id, label }}
          value={asText(value)}
          placeholder={asText(fallback)}
          onInput={type}
          onUpload={replaceMedia}
        />
      );
    if (kind === "boolean" && !asExpression)
      return (
        <input
          {...shared}
          type="checkbox"
          checked={(value ?? fallback) === true}
          onChange={(event) => write(event.currentTarget.checked)}
        />
      );
    if (kind === "enum" && !asExpression)
      return (
        <select {...shared} value={asText(value)} onChange={(event) => write(event.currentTarget.value || undefined)}>
          <option value="">{asText(fallback) && `${wordsOf(asText(fallback))} (default)`}</option>
          {[...new Set([...field.options, asText(value)])].filter(Boolean).map((option) => (
            <option value={option}>{wordsOf(option)}</option>
          ))}
        </select>
      );
    const props = {
      ...shared,
      value: typing?.typed ?? asText(value),
      placeholder: asText(fallback),
      onInput: (event: { currentTarget: { value: string } }) => type(event.currentTarget.value),
    };
    if (field.isMultiline) return <textarea {...props} rows={1} dir="auto" />;
    return (
      <>
        <input
          {...props}
          list={choices.length ? `${id}-options` : undefined}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onKeyDown={step}
        />
        <datalist id={`${id}-options`}>
          {choices.map(([value, label]) => (
            <option value={value} label={label} />
          ))}
        </datalist>
      </>
    );
  }
  return (
    <div
      class="property"
      data-long={isLong || isNaming || field.isMultiline || kind === "url" || name === "font_family"}
      data-set={isSet}
      data-expression={holdsExpression}
      onFocusIn={onFocus}
      onClickCapture={() => (visited.current = sourceAt(view.state.sliceDoc(), owner))}
      onFocusOut={() => setTyping(undefined)}
    >
      <div class="caption">
        <label for={id} class="clipped" title={`${name}: ${field.description ?? ""}`}>
          {label}
        </label>
        {field.isInherited && !isSet && <small>inherited</small>}
        <span class="actions">
          {field.groups.some(({ properties, items }) => properties ?? items) && (
            <IconButton
              icon="sliders"
              label={`Advanced ${label}`}
              onClick={() => change(panel, (text) => withSeed(panel, text, location, field))}
            />
          )}
          {declaration && (
            <IconButton icon="braces" label={`Make variable from ${label}`} onClick={() => setNaming(true)} />
          )}
          {isSet && <IconButton icon="reset" label={`Reset ${label}`} onClick={reset} />}
        </span>{" "}
      </div>
      <div class="control">
        {!holdsExpression && kind === "color" && (
          <Swatch
            name={label}
            variable={{ type: kind, default: fallback }}
            value={value}
            onChange={(color) => type(asText(color))}
          />
        )}
        {control()}
      </div>
      {error && (
        <small id={`${id}-error`} class="bad">
          {error}
        </small>
      )}
      {isNaming && declaration && (
        <Naming panel={panel} path={pathOf(owner)} declaration={declaration} onEnd={endNaming} />
      )}
    </div>
  );
}

interface NamingProps {
  panel: Panel;
  path: string;
  declaration: Declaration;
  onEnd: () => void;
}

/** Asks for a new variable's name. */
function Naming({ panel, path, declaration, onEnd }: NamingProps): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const [name, setName] = useState(() => unusedName(declaration.field, "_", takenNames(panel.view.state.sliceDoc())));
  const action = useAction(onEnd);
  useLayoutEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, []);
  function submit(event: Event): void {
    event.preventDefault();
    action.run(() => change(panel, (text) => declared(text, path, name.trim(), declaration).text));
  }
  return (
    <form class="naming" onSubmit={submit} onKeyDown={({ key }) => key === "Escape" && onEnd()}>
      <label class="field">
        Variable name
        <input ref={input} value={name} autocapitalize="off" onInput={(event) => setName(event.currentTarget.value)} />
      </label>
      <Alert error={action.error} />
      <div class="row">
        <button class="primary">Make variable</button>
        <button type="button" onClick={onEnd}>
          Cancel
        </button>
      </div>
    </form>
  );
}
