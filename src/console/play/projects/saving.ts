/** Writes the form's values into a template: as examples, which no render uses, and on request as defaults. */
import { type Composition, type Values, type Variable, compositionOf, isObject } from "../document/composition";
import { withValue, without } from "../document/json";
import { valuesOf } from "../document/values";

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

/** The text with `entered` as its examples, and the variables that this changes. */
export function withEntered(text: string, entered: Values): { text: string; changes: Change[] } {
  const { variables } = compositionOf(text) ?? {};
  const changes: Change[] = [];
  for (const [name, variable] of Object.entries(variables ?? {})) {
    if (!Object.hasOwn(entered, name) || !isObject(variable)) continue;
    const before = text;
    const value = declarable(entered[name] ?? null, variable);
    const path = ["variables", name, "example"];
    if (value === null) text = without(text, path);
    else if (JSON.stringify(value) !== JSON.stringify(variable.example)) text = withValue(text, path, value);
    if (text !== before) changes.push({ name, variable, value });
  }
  return { text, changes };
}

/** The optional variables whose shown value a call would not get if it omitted them. */
export function shownOnly(template: Composition, entered: Values): Change[] {
  const shown = valuesOf(template, entered);
  return Object.entries(template.variables ?? {}).flatMap(([name, variable]) => {
    if (!isObject(variable)) return [];
    const omitted = template.values?.[name] ?? variable.default;
    const value = declarable(shown[name] ?? variable.default ?? null, variable);
    const differs = JSON.stringify(value) !== JSON.stringify(declarable(omitted, variable));
    return omitted !== undefined && differs ? [{ name, variable, value }] : [];
  });
}

/** The variables that have a default in both versions, but not the same one. */
export function changedDefaults(before: Composition, after: Composition): string[] {
  return Object.keys(after.variables ?? {}).filter((name) => {
    const [previous, next] = [before, after].map(({ variables }) => variables?.[name]?.default);
    return previous !== undefined && next !== undefined && JSON.stringify(previous) !== JSON.stringify(next);
  });
}

/** The composition's own value would hide the default. */
export function withDefault(text: string, { name, value }: Change): string {
  return withValue(without(text, ["values", name]), ["variables", name, "default"], value);
}
