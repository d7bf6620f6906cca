/** Writes the form's values into a template's declarations. */
import { type DryRun, request } from "../../shared/api";
import { type Values, type Variable, compositionOf, isObject, parse, steps } from "../document/composition";
import { withValue, without } from "../document/json";
import { wordsOf } from "../document/labels";

export interface Change {
  name: string;
  variable: Variable;
  /** Null for an emptied field. */
  value: unknown;
}

/** A list's items lose their emptied cells, and the unrelated keys that only `values` may have. */
function declarable(value: unknown, { fields }: Variable): unknown {
  if (!Array.isArray(value) || !fields) return value;
  return value
    .filter(isObject)
    .map((item) =>
      Object.fromEntries(
        Object.entries(item).flatMap(([name, cell]) =>
          fields[name] && cell !== null ? [[name, declarable(cell, fields[name])]] : [],
        ),
      ),
    );
}

/** The text whose form shows `entered` when it is opened, and the variables that this changes. */
export function withEntered(text: string, entered: Values): { text: string; changes: Change[] } {
  const { variables, values } = compositionOf(text) ?? {};
  const changes: Change[] = [];
  for (const [name, variable] of Object.entries(variables ?? {})) {
    if (!Object.hasOwn(entered, name) || !isObject(variable)) continue;
    const before = text;
    const value = declarable(entered[name] ?? null, variable);
    const write = (path: string[], current: unknown): void => {
      if (value === null) text = without(text, path);
      else if (JSON.stringify(value) !== JSON.stringify(current)) text = withValue(text, path, value);
    };
    write(["variables", name, "example"], variable.example);
    // An emptied field means the default, which therefore stays.
    if (value !== null && variable.default !== undefined) write(["variables", name, "default"], variable.default);
    // The composition's own value would hide both.
    if (values && Object.hasOwn(values, name)) write(["values", name], values[name]);
    if (text !== before) changes.push({ name, variable, value });
  }
  return { text, changes };
}

/** An invalid example would block the template, whatever is entered afterwards. */
export async function checkChanges(text: string, changes: Change[]): Promise<void> {
  if (!changes.length) return;
  const { variables } = parse(text);
  const { violations } = await request<DryRun>("POST", "v1/preview", { variables, dry_run: true });
  for (const { path, message, severity } of violations) {
    const [root, name = "", field, ...cell] = steps(path);
    if (severity !== "error" || root !== "variables" || field !== "example") continue;
    if (!changes.some((change) => change.name === name)) continue;
    const label = [name, ...cell].map((step) => (typeof step === "number" ? step + 1 : wordsOf(step))).join(" ");
    throw new Error(`Nothing was saved. Correct ${label} in the form: ${message}.`);
  }
}
