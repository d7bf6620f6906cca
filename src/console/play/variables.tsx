/** The form for a template's variables. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Alert } from "../shared/components";
import { useAction } from "../shared/hooks";
import type { Composition, Values, Variable } from "./composition";
import { upload } from "./upload";

type Variables = Record<string, Variable>;

/** The declarations in text that may be invalid. */
export function variablesOf(text: string): Composition | undefined {
  try {
    const composition = JSON.parse(text) as Composition;
    return composition.variables ? composition : undefined;
  } catch {
    return undefined;
  }
}

/** For each variable, what was entered, the composition's own value, or the example. */
export function valuesOf({ variables, values }: Composition, entered: Values): Values {
  const value = ([name, variable]: [string, Variable | null]): [string, unknown] => [
    name,
    Object.hasOwn(entered, name) ? entered[name] : (values?.[name] ?? variable?.example),
  ];
  return { ...values, ...Object.fromEntries(Object.entries(variables ?? {}).map(value)) };
}

interface FieldsProps {
  variables: Variables;
  values: Values;
  onChange: (name: string, value: unknown) => void;
}

export function Fields({ variables, values, onChange }: FieldsProps): JSX.Element {
  return (
    <div class="fields">
      {Object.entries(variables).map(([name, variable]) => {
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

function shown(value: unknown): string {
  return typeof value === "string"
    ? value
    : typeof value === "number" || typeof value === "boolean"
      ? String(value)
      : "";
}

/** An empty field means the default. */
function Field({
  name,
  variable: { type, options, description, example, default: fallback },
  value,
  onChange,
}: FieldProps): JSX.Element {
  // A number's text, such as `1.0`, stays as it is typed.
  const [typed, setTyped] = useState("");
  const action = useAction();
  function onInput({ currentTarget: { value: text } }: { currentTarget: { value: string } }): void {
    setTyped(text);
    if (text && type === "number") onChange(Number.isFinite(Number(text)) ? Number(text) : text);
    else onChange(text && type === "boolean" ? text === "true" : text || undefined);
  }
  function browse(): void {
    const input = Object.assign(document.createElement("input"), { type: "file" });
    input.onchange = () =>
      action.run(async () => input.files?.[0] && onChange((await upload(input.files[0], () => undefined)).source_url));
    input.click();
  }
  const choices = type === "boolean" ? ["true", "false"] : Array.isArray(options) && options;
  const props = { value: typed && Number(typed) === value ? typed : shown(value), onInput };
  return (
    <div class="field">
      <label class="field" title={description}>
        {name}
        {choices ? (
          <select {...props}>
            <option value="">{fallback === undefined ? "" : `Default: ${shown(fallback)}`}</option>
            {choices.map((choice) => (
              <option>{shown(choice)}</option>
            ))}
          </select>
        ) : (
          <input
            {...props}
            required={fallback === undefined}
            placeholder={shown(fallback === undefined ? example : fallback)}
            inputMode={type === "number" ? "decimal" : "text"}
          />
        )}
      </label>
      {type === "url" && (
        <button aria-label={`Upload ${name}`} disabled={action.isBusy} onClick={browse}>
          Upload…
        </button>
      )}
      <Alert error={action.error} />
    </div>
  );
}

function Items({ name, variable, value, onChange }: FieldProps): JSX.Element {
  const items = [value, variable.default, []].find(Array.isArray) as Values[];
  return (
    <fieldset>
      <legend>{name}</legend>
      {items.map((item, index) => (
        <div class="row" role="group" aria-label={`${name} ${index + 1}`}>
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
      <button onClick={() => onChange([...items, {}])}>Add to {name}</button>
    </fieldset>
  );
}
