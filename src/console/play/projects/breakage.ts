/** What a new version of a project would break for the applications that call it. */
import { type DryRun, type Problem, request } from "../../shared/api";
import { type Composition, type Values, parse, steps } from "../document/composition";
import { declarationsOf, isRequired, variableChanges } from "../document/declarations";
import { wordsOf } from "../document/labels";
import { valuesOf } from "../document/values";
import { RETRY } from "../state/images";
import type { Change } from "./saving";

/** The first error with all examples, and with only those of the required variables. */
function errorsOf(template: Composition, entered: Values): Promise<(Problem | undefined)[]> {
  const all = valuesOf(template, {});
  const fewest: Values = {};
  for (const [name, variable] of Object.entries(declarationsOf(template))) {
    if (isRequired(variable)) all[name] ??= entered[name];
    fewest[name] = isRequired(variable) ? all[name] : (template.values?.[name] ?? null);
  }
  async function errorWith(values: Values): Promise<Problem | undefined> {
    const body = { ...template, ...(template.variables && { values }), dry_run: true };
    const { violations } = await request<DryRun>("POST", "v1/preview", body, RETRY);
    // A call has the value that the form lacks.
    return violations.find(
      ({ severity, code, path }) => severity === "error" && !(code === "required" && path.startsWith("values")),
    );
  }
  return Promise.all([all, fewest].map(errorWith));
}

export async function breakage(before: Composition, after: Composition, entered: Values): Promise<string[]> {
  const [previous, next] = await Promise.all([errorsOf(before, entered), errorsOf(after, entered)]);
  const error = next.find((error, index) => error && !previous[index]);
  return [...(error ? [`It has an error in ${error.path}: ${error.message}.`] : []), ...variableChanges(before, after)];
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
