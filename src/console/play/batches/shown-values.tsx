/** The values that the preview shows, but that neither the file nor the form gives a batch. */
import type { JSX } from "preact";
import { changeValues } from "../commands/command";
import type { Values } from "../document/composition";
import { wordsOf } from "../document/labels";
import { without } from "../document/values";
import { showBatch } from "../shell/drops";
import { run } from "../state/dispatch";
import * as store from "../state/store";
import { NamedValue } from "../widgets/value";
import type { BatchInput } from "./rows";

function isEqual(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** The examples that differ from what a row would get. `filled` names the variables that the file fills. */
export function unfilledExamples({ template }: BatchInput, filled: string[]): Values {
  const variables = template.variables ?? {};
  const typed = store.typed.value;
  const examples = Object.entries(variables).flatMap(([name, variable]) => {
    const example = variable?.example ?? undefined;
    const isShown = Object.hasOwn(typed, name) ? isEqual(typed[name], example) : template.values?.[name] === undefined;
    const isLost = example !== undefined && !isEqual(example, variable?.default) && !filled.includes(name);
    return isShown && isLost ? [[name, example] as const] : [];
  });
  return Object.fromEntries(examples);
}

/** They may be a gallery's samples, so each is used only once it is ticked. */
export function ShownValues({ input, examples }: { input: BatchInput; examples: Values }): JSX.Element | null {
  const names = Object.keys(examples);
  if (!names.length) return null;
  const isUsed = (name: string): boolean => Object.hasOwn(store.typed.value, name);
  function toggle(name: string): void {
    const wasUsed = isUsed(name);
    run(changeValues((entered) => (wasUsed ? without(entered, [name]) : { ...entered, [name]: examples[name] })));
    showBatch(input.rows);
  }
  return (
    <section class="shared shown" aria-label="Shown values">
      <div class="row">
        <h3>Shown values that no column fills</h3>
        <span class="muted grow">They may be samples. Tick those that are true for every row.</span>
      </div>
      <div class="row">
        {names.map((name) => (
          <label key={name} class="row">
            <input
              type="checkbox"
              aria-label={`Use ${wordsOf(name)}`}
              checked={isUsed(name)}
              onChange={() => toggle(name)}
            />
            <dl>
              <NamedValue name={name} variable={input.template.variables?.[name]} value={examples[name]} />
            </dl>
          </label>
        ))}
      </div>
    </section>
  );
}
