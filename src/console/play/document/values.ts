/** Which values apply to the preview, to a batch and to one of its rows. */
import { type Composition, type Values, type Variable, asText, variableIn } from "./composition";
import { writtenItemsOf } from "./items";
import { effective } from "./layers";

/** The example's captions say what the example's audio says, so other audio empties them. */
export function withoutStaleCaptions(template: Composition | undefined, entered: Values): Values {
  const elements = template ? [...writtenItemsOf(effective(template)).values()] : [];
  const speaks = elements.filter(
    ({ type, loop, muted }) => ["video", "audio"].includes(asText(type)) && !loop && !muted,
  );
  if (!speaks.some(({ source_url }) => entered[variableIn(source_url)])) return entered;
  const captions = elements.map(({ captions_url }) => variableIn(captions_url));
  const optional = captions.filter((name) => template?.variables?.[name]?.default === null);
  return { ...Object.fromEntries(optional.map((name) => [name, null])), ...entered };
}

/** For each variable, what was entered, the composition's own value, or the example. */
export function valuesOf({ variables, values }: Composition, entered: Values): Values {
  const value = ([name, variable]: [string, Variable | null]): [string, unknown] => [
    name,
    Object.hasOwn(entered, name) ? entered[name] : (values?.[name] ?? variable?.example),
  ];
  return { ...values, ...Object.fromEntries(Object.entries(variables ?? {}).map(value)) };
}

/** The entered values that apply to every row. An emptied field means its default; without one, it is left to the rows. */
export function sharedValues({ variables }: Composition, entered: Values): Values {
  const applies = ([name, value]: [string, unknown]): boolean =>
    Object.hasOwn(variables ?? {}, name) && (value !== null || variables?.[name]?.default !== undefined);
  return Object.fromEntries(Object.entries(entered).filter(applies));
}

/** What a row renders. The nulls keep a preview from using examples. */
export function rowValues(template: Composition, entered: Values, cells: Values): Values {
  const given: Values = { ...template.values, ...sharedValues(template, entered), ...cells };
  const names = Object.keys(template.variables ?? {});
  return Object.fromEntries(names.map((name) => [name, Object.hasOwn(given, name) ? given[name] : null]));
}

export function without<T>(record: Record<string, T>, names: string[]): Record<string, T> {
  return Object.fromEntries(Object.entries(record).filter(([name]) => !names.includes(name)));
}
