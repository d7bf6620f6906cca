/** The server's advice names options of the API and the CLI, which the batch dialog has controls for. */
import type { Problem } from "../../shared/api";

export function inDialogTerms<T extends Problem>(problem: T): T {
  const advice = /(; if a column is meant.*|[;,] (which )?columns or )\(?--column.*$/;
  return { ...problem, message: problem.message.replace(advice, "; choose each column's variable above") };
}
