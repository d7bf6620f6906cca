/** Maps problems to ranges of the text. */
import type { Diagnostic as Mark } from "@codemirror/lint";
import { type ParseError, findNodeAtLocation, parseTree, printParseErrorCode } from "jsonc-parser";
import type { Problem } from "../../shared/api";
import { steps } from "../document/composition";

export type Diagnostic = Mark & { code?: string };
export type Violation = Problem & { severity: string; suggestion?: string | null };

/** The server's advice on a local path is for callers of the API. */
const LOCAL_FILE = /^.*not "(.*)"; to use a local file.*?uploads them\)/s;

export function syntaxError(text: string): Diagnostic | undefined {
  const errors: ParseError[] = [];
  parseTree(text, errors, { disallowComments: true });
  if (!errors[0]) return undefined;
  const { error, offset, length } = errors[0];
  const cause = printParseErrorCode(error).replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return { from: offset, to: offset + length, severity: "error", message: `Invalid JSON:${cause}` };
}

/** A violation of a missing field marks the start of the nearest object. */
export function locate(text: string, violations: Violation[]): Diagnostic[] {
  const root = parseTree(text);
  if (!root) return [];
  // The copies of a repeated element share a path.
  const distinct = new Map(violations.map((violation) => [`${violation.path} ${violation.message}`, violation]));
  return [...distinct.values()].map(({ code, path, severity, message: served, suggestion }) => {
    const message = served.replace(LOCAL_FILE, "needs the file $1; drop it on this page");
    let node = root;
    // A value of the form is marked at its declaration.
    const location = steps(path ?? "");
    if (location[0] === "values") location[0] = "variables";
    for (const step of location) {
      const child = findNodeAtLocation(node, [step]);
      if (!child) break;
      node = child;
    }
    return {
      from: node.parent?.type === "property" ? node.parent.offset : node.offset,
      to: node.offset + (node.children ? 1 : node.length),
      severity: severity === "error" ? "error" : "warning",
      code,
      source: path ?? "",
      message: suggestion && !message.includes(suggestion) ? `${message}; did you mean ${suggestion}?` : message,
    };
  });
}
