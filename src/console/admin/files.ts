/** Names the files that errors and warnings know only by their field path. */
import type { JobFile, Problem } from "../shared/api";

const FIELD_PATH = /(?:\w+(?:\[\d+\])*\.)*\w+_url\b/g;

/** The name or URL of the file in a field, or of an element's source. */
function fileAt(files: JobFile[], path: string): string | undefined {
  const file = files.find((file) => file.path === path || file.path === `${path}.source_url`);
  return file && (file.filename ?? file.url);
}

/** The problem with files in place of the paths in its message. A file that only its `path` names is appended. */
export function withFileNames<T extends Problem>(problem: T, files: JobFile[]): T {
  const named = problem.message.replace(FIELD_PATH, (path) => fileAt(files, path) ?? path);
  const path = problem.path ?? problem.details?.[0]?.path;
  const file = path && fileAt(files, path);
  return {
    ...problem,
    message: file && !named.includes(file) ? `${named} (${file})` : named,
    details: problem.details?.map((detail) => withFileNames(detail, files)),
  };
}
