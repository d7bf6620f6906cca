/** Renames, describes or removes a variable, and sets its default. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Alert, Dialog } from "../../shared/components";
import { useAction } from "../../shared/hooks";
import type { Command } from "../commands/command";
import { expectFree, nameOf } from "../commands/declare";
import { withUsesRenamed, withVariableRenamed } from "../commands/renaming";
import { type Values, type Variable, asText } from "../document/composition";
import { withFields, without } from "../document/json";
import { shownOnly, withDefault } from "../projects/saving";
import { runOrThrow } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";

function described(value: unknown): string {
  if (value === null) return "no value";
  return Array.isArray(value) ? `a list of ${value.length}` : JSON.stringify(value);
}

function Declaration({ name, variable }: { name: string; variable: Variable }): JSX.Element {
  const wasRequired = variable.default === undefined;
  const [words, setWords] = useState(name);
  const [description, setDescription] = useState(asText(variable.description));
  const [isRequired, setRequired] = useState(wasRequired);
  const [adoptsShown, setAdoptsShown] = useState(false);
  const shown = shownOnly(store.composition.value ?? {}, store.entered.value).find((one) => one.name === name);
  const action = useAction(ui.closeDialog);
  const next = words === name ? name : nameOf(words);
  const isUsed = withUsesRenamed(store.text.value, name, "") !== store.text.value;
  const update: Command = (context) => {
    if (next !== name) expectFree(context.text, next);
    const fields: Values = { description: description || undefined };
    if (isRequired && !wasRequired)
      Object.assign(fields, { default: undefined, example: variable.example ?? variable.default ?? undefined });
    if (wasRequired && !isRequired) fields.default = variable.example ?? null;
    const text = shown && adoptsShown && !isRequired ? withDefault(context.text, shown) : context.text;
    return {
      text: withVariableRenamed(withFields(text, ["variables", name], fields), name, next),
      selected: context.selected,
      enter: (entered) =>
        Object.fromEntries(Object.entries(entered).map(([key, value]) => [key === name ? next : key, value])),
      note: next === name ? undefined : `Once you save, API calls and CSV files must say ${next} instead of ${name}.`,
    };
  };
  const remove: Command = ({ text, selected }) => ({
    text: without(without(text, ["variables", name]), ["values", name]),
    selected,
  });
  function submit(event: Event): void {
    event.preventDefault();
    action.run(() => runOrThrow(update, { reveals: true, isWholeText: true }));
  }
  return (
    <Dialog title="Variable" onClose={ui.closeDialog}>
      <form class="stack" onSubmit={submit}>
        <label class="field">
          Variable name
          <input
            autofocus
            value={words}
            autocapitalize="off"
            onFocus={(event) => event.currentTarget.select()}
            onInput={(event) => setWords(event.currentTarget.value)}
          />
        </label>
        {next && next !== words && (
          <small>
            In API calls, it is <code>{next}</code>.
          </small>
        )}
        <label class="field">
          Description
          <input value={description} onInput={(event) => setDescription(event.currentTarget.value)} />
        </label>
        <label class="row">
          <input type="checkbox" checked={isRequired} onChange={() => setRequired(!isRequired)} />
          Required: a call without it fails
        </label>
        {!wasRequired && !isRequired && (
          <>
            <small>
              A call without it gets{" "}
              {shown ? described(store.composition.value?.values?.[name] ?? variable.default) : "the shown value"}.
            </small>
            {shown && (
              <label class="row">
                <input type="checkbox" checked={adoptsShown} onChange={() => setAdoptsShown(!adoptsShown)} />
                Make the shown value the default
              </label>
            )}
          </>
        )}
        <Alert error={action.error} />
        <div class="row">
          <button class="primary">Apply</button>
          <button
            type="button"
            class="danger"
            disabled={isUsed}
            onClick={() => action.run(() => runOrThrow(remove, { reveals: true }))}
          >
            Remove
          </button>
          {isUsed && <small class="muted">To remove it, first detach or delete what uses it.</small>}
        </div>
      </form>
    </Dialog>
  );
}

export function showDeclaration(name: string): void {
  const variable = store.template.value?.variables?.[name];
  if (variable) ui.dialog.value = <Declaration name={name} variable={variable} />;
}
