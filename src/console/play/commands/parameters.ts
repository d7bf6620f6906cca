/** Commands that add, change and remove the parameters of a component. They need the text as it is written. */
import type { JSONPath } from "jsonc-parser";
import { type Values, asText, isObject, parse, pathOf, valueAt } from "../document/composition";
import { nodeAt, sourceAt, withFields, withKeyRenamed, withValue, without } from "../document/json";
import { expressionOf, readsIn, withNamesReplaced } from "../document/names";
import { type Command, validated } from "./command";
import { type Declaration, expectFree } from "./declare";
import { type Use, usesIn } from "./definitions";
import { withUsesRenamed } from "./renaming";

function usesOf(text: string, component: string): Use[] {
  return usesIn(parse(text)).filter(({ name }) => name === component);
}

/** The names that a new parameter would hide or repeat. */
export function namesOfComponent(text: string, component: string): Set<string> {
  const root = ["define", component];
  const declared = [...sourceAt(text, root).matchAll(/"as"\s*:\s*"([^"]*)"/g)].map(([, alias = ""]) => alias);
  const tables = ["variables", "let"].flatMap((table) => Object.keys(valueAt(parse(text), [...root, table]) ?? {}));
  return new Set([...readsIn(text, root).map(({ name }) => name), ...declared, ...tables]);
}

/** Writes the values of some parameters into their definition. Those that `values` lacks take their default. */
export function withArguments(text: string, component: string, parameters: string[], values: Values): string {
  const root = ["define", component];
  const declarations = valueAt(parse(text), [...root, "variables"]);
  return withNamesReplaced(text, root, ({ name, binder, location }) => {
    if (!parameters.includes(name) || pathOf(binder) !== pathOf(root)) return undefined;
    const value = values[name] ?? valueAt(declarations, [name, "default"]) ?? null;
    // A number that is a whole condition holds even if it is 0, and one that is a whole text is printed.
    const isCondition = ["if", "unless"].includes(String(location.at(-1))) && valueAt(parse(text), location) === name;
    const isPrinted = location.at(-1) === "text" && value !== null;
    return {
      expression: expressionOf(isCondition && value === 0 ? true : value),
      value: isPrinted ? asText(value) : value,
    };
  });
}

/**
 * Makes a parameter of a field of the definition at `owner`, or of an element in it. A literal becomes its default. A
 * formula cannot be one, so each use passes it.
 */
export function addParameter(owner: JSONPath, words: string, { field, variable, unit }: Declaration): Command {
  return (context) => {
    const component = String(owner[1]);
    const location = [...owner, field];
    const written = valueAt(parse(context.text), location);
    const isFormula = variable.default === undefined;
    let text = withValue(context.text, location, null);
    expectFree(text, words, namesOfComponent(text, component));
    text = withValue(text, location, `{{${words}}}${unit ?? ""}`);
    text = withValue(
      text,
      ["define", component, "variables", words],
      isFormula ? { ...variable, default: null } : variable,
    );
    for (const use of isFormula ? usesOf(text, component) : [])
      text = withValue(text, [...use.location, "values", words], written);
    return validated(context, { text, selected: context.selected });
  };
}

/** `fields` are those of its declaration. The uses that took the previous default follow a new one. */
export function changeParameter(component: string, from: string, to: string, fields: Values): Command {
  return (context) => {
    const root = ["define", component];
    let text = withFields(context.text, [...root, "variables", from], fields);
    if (to !== from) {
      expectFree(text, to, namesOfComponent(text, component));
      text = withKeyRenamed(withUsesRenamed(text, from, to, root), [...root, "variables", from], to);
      for (const { location } of usesOf(text, component))
        text = withKeyRenamed(text, [...location, "values", from], to);
    }
    return validated(context, { text, selected: context.selected });
  };
}

function withoutEntry(text: string, object: JSONPath, name: string): string {
  const fewer = without(text, [...object, name]);
  return nodeAt(fewer, object)?.children?.length ? fewer : without(fewer, object);
}

/** The component keeps the value that the use at `location` gives it, unless that depends on the use's place. */
export function detachParameter(location: JSONPath, name: string): Command {
  return (context) => {
    const composition = parse(context.text);
    const component = asText(valueAt(composition, [...location, "use"]));
    const values = valueAt(composition, [...location, "values"]);
    const local = readsIn(context.text, [...location, "values", name]).find(({ binder }) => binder.length);
    if (local)
      throw new Error(`Only this parameter can pass “${local.name}” to the component. Give it a plain value first.`);
    let text = withArguments(context.text, component, [name], isObject(values) ? values : {});
    text = withoutEntry(text, ["define", component, "variables"], name);
    for (const use of usesOf(text, component)) text = withoutEntry(text, [...use.location, "values"], name);
    return validated(context, {
      text,
      selected: context.selected,
      note: `Every use of “${component}” now has this value.`,
    });
  };
}
