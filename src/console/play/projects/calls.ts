/** The code that renders a template from an application. It needs nothing but each language's standard library. */
import { type Composition, type Values, isObject } from "../document/composition";

export const LANGUAGES = ["curl", "Python", "JavaScript"] as const;
export type Language = (typeof LANGUAGES)[number];

export interface Call {
  /** The server's URL, without a final slash. */
  server: string;
  needsKey: boolean;
  path: string;
  body: Values;
  /** What it creates. */
  resource: "renders" | "batches";
  /** The name of the downloaded file. */
  file: string;
}

/** A value for every variable: the given one, or else its default. */
export function filledIn({ variables }: Composition, values: Values = {}): Values {
  return Object.fromEntries(
    Object.entries(variables ?? {}).map(([name, variable]) => [name, values[name] ?? variable?.default ?? null]),
  );
}

function quoted(word: string): string {
  return `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

function curl({ server, needsKey, path, body }: Call): string {
  return [
    `curl ${quoted(server + path)}`,
    ...(needsKey ? [`-H "Authorization: Bearer $FRAMELANE_API_KEY"`] : []),
    "-H 'Content-Type: application/json'",
    `--data-raw ${quoted(JSON.stringify(body, null, 2))}`,
  ].join(" \\\n  ");
}

function pythonLiteral(value: unknown, indent = ""): string {
  const inner = `${indent}    `;
  const block = (items: string[]): string =>
    items.length ? `\n${items.map((item) => `${inner}${item},\n`).join("")}${indent}` : "";
  if (Array.isArray(value)) return `[${block(value.map((item) => pythonLiteral(item, inner)))}]`;
  if (isObject(value))
    return `{${block(Object.entries(value).map(([name, one]) => `${JSON.stringify(name)}: ${pythonLiteral(one, inner)}`))}}`;
  if (typeof value === "boolean") return value ? "True" : "False";
  return value === null || value === undefined ? "None" : JSON.stringify(value);
}

function python({ server, needsKey, path, body, resource, file }: Call): string {
  const authorization = `\n    request.add_unredirected_header("Authorization", "Bearer " + os.environ["FRAMELANE_API_KEY"])`;
  return `import json${needsKey ? "\nimport os" : ""}
import shutil
from urllib.error import HTTPError
from urllib.request import Request, urlopen

body = ${pythonLiteral(body)}


def api(path, body=None):
    data = None if body is None else json.dumps(body).encode()
    request = Request(${JSON.stringify(server)} + path, data, {"Content-Type": "application/json"})${needsKey ? authorization : ""}
    try:
        return urlopen(request)
    except HTTPError as error:
        raise RuntimeError(error.read().decode()) from None


job = json.load(api("${path}", body))
while job["status"] in ("queued", "processing"):
    job = json.load(api(f"/v1/${resource}/{job['id']}?wait=30"))
if job["status"] != "completed"${resource === "batches" ? ` or job["rows"]["failed"]` : ""}:
    raise RuntimeError(job)
with open(${JSON.stringify(file)}, "wb") as file:
    shutil.copyfileobj(api(f"/v1/${resource}/{job['id']}/download"), file)
print(${JSON.stringify(file)}, "warnings:", job["warnings"])
`;
}

function javaScript({ server, needsKey, path, body, resource, file }: Call): string {
  return `import { writeFile } from "node:fs/promises";

const body = ${JSON.stringify(body, null, 2)};

async function api(path, body) {
  const response = await fetch(${JSON.stringify(server)} + path, {
    method: body ? "POST" : "GET",
    headers: { "Content-Type": "application/json"${needsKey ? ", Authorization: `Bearer ${process.env.FRAMELANE_API_KEY}`" : ""} },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

let job = await (await api("${path}", body)).json();
while (["queued", "processing"].includes(job.status))
  job = await (await api(\`/v1/${resource}/\${job.id}?wait=30\`)).json();
if (job.status !== "completed"${resource === "batches" ? " || job.rows.failed" : ""}) throw new Error(JSON.stringify(job));
await writeFile(${JSON.stringify(file)}, (await api(\`/v1/${resource}/\${job.id}/download\`)).body);
console.log(${JSON.stringify(file)}, "warnings:", job.warnings);
`;
}

export function codeOf(language: Language, call: Call): string {
  return { curl, Python: python, JavaScript: javaScript }[language](call);
}
