/** The form for a template's variables. */
import type { JSX } from "preact";
import { useId, useMemo, useState } from "preact/hooks";
import { type Values, type Variable, asText } from "./composition";
import { wordsOf } from "./labels";
import { MediaInput } from "./media";
import { TableImport } from "./table";

/** A text with a longer example or default gets a row of its own. */
const LONG_TEXT = 12;
/** An imported list may have thousands of items. */
const ITEMS_PER_PAGE = 50;

type Variables = Record<string, Variable>;

/** Offers `fonts` for the texts that fill a `font_family`, as `{{ name }}` or, in a list, `{{ item.name }}`. */
export function withFontOptions(variables: Variables, text: string, fonts: string[]): Variables {
  const uses = [...text.matchAll(/"font_family"\s*:\s*"\{\{\s*(?:\w+(?=\.))?(\.?\w+)\s*\}\}"/g)].map(
    ([, name]) => name,
  );
  function offer(variables: Variables, prefix: string): Variables {
    const offered = { ...variables };
    for (const [name, variable] of Object.entries(variables)) {
      if (variable?.fields) offered[name] = { ...variable, fields: offer(variable.fields, ".") };
      if (variable?.type === "text" && uses.includes(prefix + name)) offered[name] = { ...variable, options: fonts };
    }
    return offered;
  }
  return fonts.length ? offer(variables, "") : variables;
}

interface FieldsProps {
  variables: Variables;
  values: Values;
  onChange: (name: string, value: unknown) => void;
}

export function Fields({ variables, values, onChange }: FieldsProps): JSX.Element {
  // Lists come last, as they would push the other fields out of view.
  const rank = ([, variable]: [string, Variable | null]): number => Number(variable?.type === "list");
  const ordered = Object.entries(variables).sort((one, other) => rank(one) - rank(other));
  return (
    <div class="fields">
      {ordered.map(([name, variable]) => {
        const props = { name, variable, value: values[name], onChange: (value: unknown) => onChange(name, value) };
        return (
          variable && (variable.type === "list" ? <Items key={name} {...props} /> : <Field key={name} {...props} />)
        );
      })}
    </div>
  );
}

interface FieldProps {
  name: string;
  variable: Variable;
  value: unknown;
  onChange: (value: unknown) => void;
}

/** A CSS colour as `#rrggbb`, the only form that a colour input takes, and its alpha as `aa` unless it is opaque. */
function asHex(color: string): { rgb: string; alpha: string } {
  const context = new OffscreenCanvas(1, 1).getContext("2d");
  if (!context) return { rgb: "#000000", alpha: "" };
  context.fillStyle = color;
  context.fillRect(0, 0, 1, 1);
  const hex = [...context.getImageData(0, 0, 1, 1).data].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  // A colour picked in place of `transparent` should show.
  return { rgb: `#${hex.slice(0, 6)}`, alpha: hex.slice(6).replace(/ff|00/, "") };
}

export function Swatch({ name, variable, value, onChange }: FieldProps): JSX.Element {
  const color = asText(value ?? variable.default);
  const { rgb, alpha } = useMemo(() => asHex(color), [color]);
  return (
    <input
      type="color"
      aria-label={`Pick ${name}`}
      value={rgb}
      onInput={(event) => onChange(event.currentTarget.value + alpha)}
    />
  );
}

/** The placeholders of required fields that have no example. A date picker would not take months or offsets. */
const NOTATIONS = new Map([
  ["date", "YYYY-MM-DD"],
  ["duration", "mm:ss"],
]);

/** An empty field means the default. */
function Field({ name, variable, value, onChange }: FieldProps): JSX.Element {
  const { type, options, description, example, default: fallback } = variable;
  const id = useId();
  // A number's text, such as `1.0`, stays as it is typed.
  const [typed, setTyped] = useState("");
  const label = wordsOf(name);
  function onInput({ currentTarget: { value: text } }: { currentTarget: { value: string } }): void {
    setTyped(text);
    if (text && type === "number") onChange(Number.isFinite(Number(text)) ? Number(text) : text);
    else onChange(text && type === "boolean" ? text === "true" : text || null);
  }
  const choices = type === "boolean" ? ["true", "false"] : Array.isArray(options) && options;
  const props = { id, value: typed && Number(typed) === value ? typed : asText(value), onInput };
  const required = fallback === undefined;
  const hints = { required, placeholder: asText(required ? (example ?? NOTATIONS.get(type)) : fallback) };
  let control = <input {...props} {...hints} inputMode={type === "number" ? "decimal" : "text"} />;
  // An input would drop line breaks.
  if (type === "text") control = <textarea {...props} {...hints} rows={1} dir="auto" />;
  if (type === "url")
    control = (
      <MediaInput
        id={id}
        label={label}
        value={props.value}
        placeholder={asText(fallback)}
        onInput={(text) => onChange(text || null)}
        onUpload={onChange}
      />
    );
  const isLong = type === "url" || (type === "text" && hints.placeholder.length > LONG_TEXT);
  if (choices)
    control = (
      <select {...props}>
        <option value="">{fallback === undefined ? "" : `Default: ${asText(fallback)}`}</option>
        {[...new Set([...choices.map(asText), props.value])].filter(Boolean).map((choice) => (
          <option>{choice}</option>
        ))}
      </select>
    );
  return (
    <div class="field" title={description ? `${name}: ${description}` : name} data-long={isLong}>
      <label for={id}>{label}</label>
      <div class="control">
        {type === "color" && <Swatch name={label} variable={variable} value={value} onChange={onChange} />}
        {control}
      </div>
    </div>
  );
}

function Items({ name, variable, value, onChange }: FieldProps): JSX.Element {
  const items = [value, variable.default, []].find(Array.isArray) as Values[];
  const [shown, setShown] = useState(ITEMS_PER_PAGE);
  const label = wordsOf(name);
  function add(): void {
    setShown(Math.max(shown, items.length + 1));
    onChange([...items, {}]);
  }
  return (
    <fieldset>
      <legend title={name}>{label}</legend>
      <TableImport name={name} variable={variable} onChange={onChange} />
      {items.slice(0, shown).map((item, index) => (
        <div class="row" role="group" aria-label={`${label} ${index + 1}`}>
          <Fields
            variables={variable.fields ?? {}}
            values={item ?? {}}
            onChange={(field, value) => onChange(items.with(index, { ...item, [field]: value }))}
          />
          <button class="quiet" onClick={() => onChange(items.toSpliced(index, 1))}>
            Remove
          </button>
        </div>
      ))}
      {items.length > shown ? (
        <button onClick={() => setShown(shown + ITEMS_PER_PAGE)}>Show more of {items.length} items</button>
      ) : (
        <button onClick={add}>Add to {label}</button>
      )}
    </fieldset>
  );
}
