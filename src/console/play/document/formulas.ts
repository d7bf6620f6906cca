/**
 * Fields that choose between literals, such as `{{ 10 if ratio == '1:1' else 14 }}vmin`. An edit changes the literal
 * that is in effect, so the other ratios keep theirs.
 */
import { type Values, asText } from "./composition";
import { amountOf } from "./fields";

const CONDITIONAL = /^\{\{[^{}]*\bif\b[^{}]*\}\}([a-z%]*)$/;
const LITERAL = /(?<=(?:\{\{|\belse\b)\s*)(?:'([^'\\]*)'|-?[\d.]+)(?=\s*(?:if\b|\}\}))/g;

/** For each such field, the index of the literal in effect. An absent `else` follows the last one. */
export type Branches = Record<string, number>;

function literalsOf(formula: unknown): { value: unknown; from: number; to: number }[] {
  const unit = CONDITIONAL.exec(asText(formula))?.[1];
  if (unit === undefined) return [];
  return [...asText(formula).matchAll(LITERAL)].map(({ 0: source, 1: quoted, index }) => ({
    value: quoted === undefined && !unit ? Number(source) : (quoted ?? source) + unit,
    from: index,
    to: index + source.length,
  }));
}

/** `expanded` is what the server has made of `written`. */
export function branchesOf(written: Values, expanded: Values): Branches {
  const branches: Branches = {};
  for (const [name, formula] of Object.entries(written)) {
    const values = literalsOf(formula).map(({ value }) => asText(value));
    if (values.length && !/\belse\b/.test(asText(formula))) values.push("");
    const shown = asText(expanded[name]);
    if (values.filter((value) => value === shown).length === 1) branches[name] = values.indexOf(shown);
  }
  return branches;
}

/** Replaces each such field with its literal. */
export function resolved<T extends Values>(written: T, branches: Branches = {}): T {
  const fields = Object.entries(branches).flatMap(([name, index]) => {
    const literals = literalsOf(written[name]);
    return literals.length ? [[name, literals[index]?.value] as const] : [];
  });
  return { ...written, ...Object.fromEntries(fields) };
}

/** The literal that `withBranch` has changed or added, if `after` is such a formula. */
export function changedLiteral(before: unknown, after: unknown): unknown {
  const previous = literalsOf(before);
  return literalsOf(after).find(
    ({ value }, index) => value !== previous[index]?.value && withBranch(before, index, value) === after,
  )?.value;
}

/** What to write so that a field amounts to `value`: the changed formula, or else `value` itself. */
export function withBranch(formula: unknown, index: number | undefined, value: unknown): unknown {
  const text = asText(formula);
  const unit = CONDITIONAL.exec(text)?.[1];
  const number = amountOf(value);
  if (index === undefined || unit === undefined || typeof value === "boolean") return value;
  if (unit ? number?.unit !== unit : !/^[^'\\{}\n]+$/.test(asText(value))) return value;
  const source = unit || typeof value === "number" ? String(number?.amount) : `'${asText(value)}'`;
  const literal = literalsOf(text)[index];
  if (!literal) return text.replace(/\s*\}\}/, () => ` else ${source} }}`);
  return text.slice(0, literal.from) + source + text.slice(literal.to);
}
