/** Renames a variable or a parameter in its declaration, and wherever the template reads it. */
import type { JSONPath } from "jsonc-parser";
import { pathOf } from "../document/composition";
import { withKeyRenamed } from "../document/json";
import { withNamesReplaced } from "../document/names";

/** `owner` is the definition that declares the name, if any. The same name elsewhere is another one. */
export function withUsesRenamed(text: string, from: string, to: string, owner: JSONPath = []): string {
  return withNamesReplaced(text, owner, ({ name, member, binder }) =>
    name === from && pathOf(binder) === pathOf(owner) ? { expression: member ? `${to}.${member}` : to } : undefined,
  );
}

export function withVariableRenamed(original: string, from: string, to: string): string {
  return ["variables", "values"].reduce(
    (text, object) => withKeyRenamed(text, [object, from], to),
    withUsesRenamed(original, from, to),
  );
}
