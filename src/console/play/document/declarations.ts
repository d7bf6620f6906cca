/** A template's variables, as its callers depend on them. */
import { type Composition, type Variable, isObject } from "./composition";

type Variables = Record<string, Variable | null>;

/** A variable that has an entry in `values` is as optional as one with a default. */
export function declarationsOf({ variables, values }: Composition): Variables {
  const entries = Object.entries<Variable | null>(variables ?? {});
  return Object.fromEntries(
    entries.map(([name, variable]) => [name, variable && { ...variable, default: values?.[name] ?? variable.default }]),
  );
}

export function isRequired(variable?: Variable | null): boolean {
  return isObject(variable) && variable.default === undefined;
}

function changesOf(before: Variables, after: Variables, prefix = ""): string[] {
  return Object.keys({ ...before, ...after }).flatMap((name) => {
    const previous = before[name];
    const next = after[name];
    if (!next) return [`It removes or renames ${prefix}${name}.`];
    if (isRequired(next) && !isRequired(previous)) return [`It newly requires ${prefix}${name}.`];
    if (!previous) return [];
    if (previous.type !== next.type) return [`It changes the type of ${prefix}${name}.`];
    return changesOf(previous.fields ?? {}, next.fields ?? {}, `${prefix}${name}.`);
  });
}

export function variableChanges(before: Composition, after: Composition): string[] {
  return changesOf(declarationsOf(before), declarationsOf(after));
}
