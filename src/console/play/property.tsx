/** One field of the property panel. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Alert } from "../shared/components";
import { useAction } from "../shared/hooks";
import { type Composition, asText, inline, steps, unusedName } from "./composition";
import { type Declaration, declarationOf, declared, takenNames } from "./declare";
import { commit, select } from "./edits";
import { type Field, amountOf, isExpression, typedValue } from "./fields";
import { IconButton } from "./icons";
import { nodeAt, sourceAt, withValue, without } from "./json";
import { upload } from "./upload";
import { Swatch } from "./variables";

/** A longer value gets a row of its own. */
const SHORT_VALUE = 16;

interface PropertyProps {
  view: EditorView;
  composition: Composition;
  /** The element's path. */
  path: string;
  field: Field;
  value: unknown;
  error?: string;
  onFocus: () => void;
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

export function Property({ view, composition, path, field, value, error, onFocus }: PropertyProps): JSX.Element {
  const { name, kind, options, range, fallback } = field;
  const id = useId();
  const action = useAction();
  const [lastTyping, setTyping] = useState<Typing>();
  const [isNaming, setNaming] = useState(false);
  // It is fixed, so that fields do not move under the pointer.
  const [isLong] = useState(asText(value).length > SHORT_VALUE);
  const typing = lastTyping && lastTyping.after === view.state.sliceDoc() ? lastTyping : undefined;
  const location = [...steps(path), name];
  const isSet = value !== undefined;
  const holdsExpression = isExpression(composition, value);
  const asExpression = holdsExpression || Boolean(typing?.wasExpression);
  const isJson = typeof value === "object" || (kind === "json" && !asExpression);
  const declaration = declarationOf(composition, field, value);

  function withField(text: string, value: unknown): string {
    return value === undefined ? without(text, location) : withValue(text, location, value);
  }
  function write(value: unknown): void {
    commit(view, { text: withField(view.state.sliceDoc(), value), selected: path });
  }
  function type(typed: string): void {
    const before = typing?.before ?? view.state.sliceDoc();
    // An empty field means its default, but a text element needs its text.
    const isKept = typed !== "" || (name === "text" && nodeAt(before, location));
    const after = withField(before, isKept ? typedValue(field, typed) : undefined);
    commit(view, { text: after, selected: path }, typing?.hasUndoStep ? "join" : "isolate");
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
    onFocus();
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
  function showJson(): void {
    if (!isSet) write(null);
    view.focus();
    select(view, `${path}.${name}`);
  }
  function browse(): void {
    const input = Object.assign(document.createElement("input"), { type: "file" });
    async function replace(file: File): Promise<void> {
      const source = (): string => sourceAt(view.state.sliceDoc(), steps(path));
      const element = source();
      const { source_url } = await upload(file, () => undefined);
      if (source() !== element)
        throw new Error(`The element changed during the upload. ${file.name} is at ${source_url}`);
      write(source_url);
    }
    input.onchange = () => action.run(() => input.files?.[0] && replace(input.files[0]));
    input.click();
  }

  function control(): JSX.Element {
    const shared = { id, "aria-invalid": Boolean(error), "aria-describedby": error && `${id}-error` };
    if (isJson)
      return (
        <div class="json">
          {isSet && <code class="clipped">{inline(value)}</code>}
          <button id={id} aria-label={`Edit ${name} in JSON`} onClick={showJson}>
            JSON
          </button>
        </div>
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
          <option value="">{asText(fallback) && `Default: ${asText(fallback)}`}</option>
          {[...new Set([...options, asText(value)])].filter(Boolean).map((option) => (
            <option>{option}</option>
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
          list={options.length ? `${id}-options` : undefined}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onKeyDown={step}
        />
        <datalist id={`${id}-options`}>
          {options.map((option) => (
            <option value={option} />
          ))}
        </datalist>
      </>
    );
  }
  const hasPicker = !isJson && !holdsExpression;
  return (
    <div
      class="property"
      data-long={isLong || isNaming || field.isMultiline || kind === "url" || name === "font_family"}
      data-set={isSet}
      data-expression={holdsExpression}
      onFocusIn={onFocus}
      onFocusOut={() => setTyping(undefined)}
    >
      <div class="caption">
        <label for={id} class="clipped" title={field.description}>
          {name}
        </label>
        {field.isInherited && !isSet && <small>inherited</small>}
        {declaration && (
          <IconButton
            icon="braces"
            caption="Make variable"
            label={`Make variable from ${name}`}
            onClick={() => setNaming(true)}
          />
        )}
        {isSet && <IconButton icon="reset" label={`Reset ${name}`} onClick={reset} />}
      </div>
      <div class="control">
        {hasPicker && kind === "color" && (
          <Swatch
            name={name}
            variable={{ type: kind, default: fallback }}
            value={value}
            onChange={(color) => type(asText(color))}
          />
        )}
        {control()}
        {hasPicker && kind === "url" && (
          <button aria-label={`Upload ${name}`} disabled={action.isBusy} onClick={browse}>
            Upload…
          </button>
        )}
      </div>
      {error && (
        <small id={`${id}-error`} class="bad">
          {error}
        </small>
      )}
      <Alert error={action.error} />
      {isNaming && declaration && <Naming view={view} path={path} declaration={declaration} onEnd={endNaming} />}
    </div>
  );
}

interface NamingProps {
  view: EditorView;
  path: string;
  declaration: Declaration;
  onEnd: () => void;
}

/** Asks for a new variable's name. */
function Naming({ view, path, declaration, onEnd }: NamingProps): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const [name, setName] = useState(() => unusedName(declaration.field, "_", takenNames(view.state.sliceDoc())));
  const action = useAction(onEnd);
  useLayoutEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, []);
  function submit(event: Event): void {
    event.preventDefault();
    action.run(() => commit(view, declared(view.state.sliceDoc(), path, name.trim(), declaration)));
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
