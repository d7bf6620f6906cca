/** Renames a variable in its declaration, and wherever the template reads it. */
import { type JSONPath, visit } from "jsonc-parser";
import { nodeAt, withValue } from "../document/json";

/** A string, a member, a filter, a test, or in the group a name that is no function or keyword argument. */
const TOKEN =
  /'[^']*'|"[^"]*"|(?:[.|]\s*|\bis\s+(?:not\s+)?)[\p{L}\p{M}\p{N}_]+|[\p{L}\p{M}\p{N}_]+(?=\s*(?:\(|=(?!=)))|([\p{L}\p{M}\p{N}_]+)/gu;

const CONDITIONS: unknown[] = ["if", "unless"];

/** Whether a string is an expression without braces. */
function isBare(location: JSONPath): boolean {
  const [owner, field] = ["", ...location].slice(-2);
  return owner === "let" || CONDITIONS.includes(field) || (field === "over" && owner === "repeat");
}

function withKeyRenamed(text: string, location: JSONPath, to: string): string {
  const key = nodeAt(text, location)?.parent?.children?.[0];
  return key ? text.slice(0, key.offset) + JSON.stringify(to) + text.slice(key.offset + key.length) : text;
}

export function withUsesRenamed(original: string, from: string, to: string): string {
  const inExpression = (expression: string): string =>
    expression.replace(TOKEN, (token, name) => (name === from ? to : token));
  let text = original;
  visit(original, {
    onLiteralValue(value: unknown, _offset, _length, _line, _column, path) {
      const location = path();
      const isData =
        location[0] === "values" ||
        (location[0] === "variables" && (location.includes("default") || location.includes("example")));
      if (isData) return;
      if (CONDITIONS.includes(location.at(-2)) && location.at(-1) === from) text = withKeyRenamed(text, location, to);
      if (typeof value !== "string") return;
      const renamed =
        isBare(location) && !value.includes("{{")
          ? inExpression(value)
          : value.replace(/(?<!\\)\{\{.*?\}\}/gs, inExpression);
      if (renamed !== value) text = withValue(text, location, renamed);
    },
  });
  return text;
}

export function withVariableRenamed(original: string, from: string, to: string): string {
  return ["variables", "values"].reduce(
    (text, object) => withKeyRenamed(text, [object, from], to),
    withUsesRenamed(original, from, to),
  );
}
