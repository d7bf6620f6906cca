/** The form for a template's variables. */
import type { JSONPath } from "jsonc-parser";
import type { JSX } from "preact";
import { useId, useState } from "preact/hooks";
import { changeValues } from "../commands/command";
import { usersOfFont, withFontFor } from "../commands/fonts";
import { entering } from "../document/bindings";
import { type Values, type Variable, asText, pathOf, steps, valueAt } from "../document/composition";
import { isExpression } from "../document/fields";
import { wordsOf } from "../document/labels";
import { addFiles } from "../shell/drops";
import { run } from "../state/dispatch";
import * as store from "../state/store";
import { IconButton } from "../widgets/icons";
import { MediaInput, browse, useSource } from "../widgets/media";
import { Swatch } from "./colors";
import { showDeclaration } from "./declaration";
import { FONT_FILES, FontInput } from "./fonts";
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

/** The value of a variable, or of a field of a list's item. */
export function enteredAt([name = "", ...rest]: JSONPath): unknown {
  const value = store.values.value?.[name];
  return rest.length ? valueAt(value ?? store.template.value?.variables?.[name]?.default, rest) : value;
}

/** Typed input is one undo step until its field loses the focus. */
export function setValue(location: JSONPath, value: unknown, kind?: "typed"): void {
  run(changeValues(entering(store.template.value ?? {}, location, value)), { group: kind && pathOf(location) });
}

/** The value of typed text. An empty field means the default. */
export function parsedAs({ type }: Variable, text: string): unknown {
  if (text && type === "number") return Number.isFinite(Number(text)) ? Number(text) : text;
  return text && type === "boolean" ? text === "true" : text || null;
}

/** `location` is that of the object that has the values. */
export function Fields({ variables, location }: { variables: Variables; location: JSONPath }): JSX.Element {
  // Lists come last, as they would push the other fields out of view.
  const rank = ([, variable]: [string, Variable | null]): number => Number(variable?.type === "list");
  const ordered = Object.entries(variables).sort((one, other) => rank(one) - rank(other));
  return (
    <div class="fields">
      {ordered.map(([name, variable]) => {
        const props = { name, variable, location: [...location, name] };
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
  location: JSONPath;
}

/** The placeholders of required fields that have no example. A date picker would not take months or offsets. */
const NOTATIONS = new Map([
  ["date", "YYYY-MM-DD"],
  ["duration", "mm:ss"],
]);

interface FontVariableProps {
  id: string;
  fonts: string[];
  family: string;
  location: JSONPath;
}

/** A variable holds a family, so a font file is written into the design, until a family is picked again. */
function FontVariable({ id, fonts, family, location }: FontVariableProps): JSX.Element {
  const template = store.template.value ?? {};
  const variable = location.length === 1 ? String(location[0]) : undefined;
  const urls = variable
    ? usersOfFont(template, variable).map((path) => valueAt(template, [...steps(path), "font_url"]))
    : [];
  // A placeholder is the template's own variable for a font file.
  const file = urls.every((url) => url === urls[0]) && !isExpression(template, urls[0]) ? asText(urls[0]) : "";
  const { name } = useSource(file);
  function pick(font: string): void {
    run(({ text, selected }) => ({
      text: variable && file ? withFontFor(text, variable) : text,
      selected,
      enter: entering(template, location, font),
    }));
  }
  const files = variable && {
    onPickFile: (url: string) => run(({ text, selected }) => ({ text: withFontFor(text, variable, url), selected })),
    onBrowse: () => browse({ accept: FONT_FILES }, (files) => addFiles(files, { fontVariable: variable })),
  };
  return <FontInput {...{ id, fonts, variable, ...files }} value={name || family} onPick={pick} />;
}

export function ValueControl({
  id,
  label,
  variable,
  location,
}: Omit<FieldProps, "name"> & { id: string; label: string }): JSX.Element {
  const { type, options, example, default: fallback } = variable;
  const value = enteredAt(location);
  // A number's text, such as `1.0`, stays as it is typed.
  const [typed, setTyped] = useState("");
  function onText(text: string): void {
    setTyped(text);
    setValue(location, parsedAs(variable, text), "typed");
  }
  const onInput = (event: { currentTarget: { value: string } }): void => onText(event.currentTarget.value);
  const shown = asText(value === undefined ? fallback : value);
  const choices = type === "boolean" ? ["true", "false"] : Array.isArray(options) && options;
  const props = { id, value: typed && Number(typed) === value ? typed : shown, onInput };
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
        onInput={onText}
        onUpload={({ source_url }) => setValue(location, source_url)}
      />
    );
  // Only `withFontOptions` gives a text options.
  if (type === "text" && choices)
    return <FontVariable id={id} fonts={choices} family={asText(value ?? fallback)} location={location} />;
  if (choices)
    control = (
      <select {...props} value={asText(value)}>
        <option value="">{fallback === undefined ? "" : `Default: ${asText(fallback)}`}</option>
        {[...new Set([...choices.map(asText), props.value])].filter(Boolean).map((choice) => (
          <option>{choice}</option>
        ))}
      </select>
    );
  return (
    <>
      {type === "color" && <Swatch name={label} color={asText(value ?? fallback)} onChange={onText} />}
      {control}
    </>
  );
}

function Field({ name, variable, location }: FieldProps): JSX.Element {
  const { type, description, example } = variable;
  const id = useId();
  const label = wordsOf(name);
  const isLong = type === "url" || (type === "text" && asText(example ?? variable.default).length > LONG_TEXT);
  return (
    <div class="field" title={description ? `${name}: ${description}` : name} data-long={isLong}>
      <div class="caption">
        <label for={id} class="grow clipped">
          {label}
        </label>
        {location.length === 1 && (
          <IconButton
            icon="pencil"
            label="Edit variable"
            shortcut={`rename ${name}`}
            onClick={() => showDeclaration(name)}
          />
        )}
      </div>
      <div class="control">
        <ValueControl {...{ id, label, variable, location }} />
      </div>
    </div>
  );
}

function Items({ name, variable, location }: FieldProps): JSX.Element {
  const items = [enteredAt(location), variable.default, []].find(Array.isArray) as Values[];
  const onChange = (items: unknown): void => setValue(location, items);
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
      {items.slice(0, shown).map((_, index) => (
        <div class="row" role="group" aria-label={`${label} ${index + 1}`}>
          <Fields variables={variable.fields ?? {}} location={[...location, index]} />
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
