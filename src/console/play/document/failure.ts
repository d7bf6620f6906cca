/** The error of a render, for its author. */
import type { Problem } from "../../shared/api";
import { type Composition, steps, valueAt } from "./composition";

/** Adds the phrase of `expanded` that was not found. The server omits it, since errors outlive a purge. */
export function withPhrase(error: Problem, expanded: Composition | undefined): Problem {
  const path = error.details?.[0]?.path ?? "";
  const phrase = path.endsWith(".phrase") ? valueAt(expanded, steps(path)) : undefined;
  return typeof phrase === "string" ? { code: error.code, message: `“${phrase}”: ${error.message}` } : error;
}
