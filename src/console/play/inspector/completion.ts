/** Completes field names and values from the server's JSON Schema. */
import { type Completion, type CompletionSource, insertCompletionText } from "@codemirror/autocomplete";
import { type JSONPath, getLocation } from "jsonc-parser";
import { nodeAt } from "../document/json";
import { type Schema, variantsOf } from "../document/schema";

/** The schemas that the value at `path` may match. An object's `type` selects among them. */
function schemasAt(root: Schema, text: string, path: JSONPath): Schema[] {
  return path.reduce(
    (parents, step, depth) => {
      const all = parents.flatMap((parent) =>
        variantsOf(root, typeof step === "number" ? parent.items : parent.properties?.[step]),
      );
      const type: unknown = nodeAt(text, [...path.slice(0, depth + 1), "type"])?.value;
      const typed = all.filter((schema) => schema.properties?.type?.enum?.includes(type));
      return typed.length > 0 ? typed : all;
    },
    [root],
  );
}

export function completion(schema: Schema, fonts: string[]): CompletionSource {
  return (context) => {
    const text = context.state.sliceDoc();
    const { path, isAtPropertyKey, previousNode } = getLocation(text, context.pos);
    const isQuoted = previousNode && text[previousNode.offset] === '"';
    const word = context.matchBefore(isQuoted ? /(?<=")[\w ]*/ : /\w*/);
    if (!word || (isQuoted ? word.from !== previousNode.offset + 1 : !word.text && !context.explicit)) return null;

    /** Replaces the whole token, with its quotes. */
    function option(label: string, json: string, info?: string): Completion {
      return {
        label,
        info,
        apply: (view, _, from, to) => {
          const after = view.state.sliceDoc(to, to + 100);
          const rest = (isQuoted ? /^[\w ]*"(: ?)?/ : /^\w*/).exec(after)?.[0] ?? "";
          view.dispatch(insertCompletionText(view.state, json, isQuoted ? from - 1 : from, to + rest.length));
        },
      };
    }
    if (isAtPropertyKey) {
      const parent = path.slice(0, -1);
      const present = nodeAt(text, parent)?.children?.map((property): unknown => property.children?.[0]?.value);
      const fields = new Map(schemasAt(schema, text, parent).flatMap((own) => Object.entries(own.properties ?? {})));
      fields.delete("$schema"); // Only other editors need it.
      const missing = [...fields].filter(([name]) => name === word.text || !present?.includes(name));
      return {
        from: word.from,
        options: missing.map(([name, field]) => option(name, `"${name}": `, field.description)),
      };
    }
    const values =
      path.at(-1) === "font_family"
        ? fonts
        : schemasAt(schema, text, path).flatMap((own) => own.enum ?? (own.type === "boolean" ? [true, false] : []));
    return { from: word.from, options: values.map((value) => option(String(value), JSON.stringify(value))) };
  };
}
