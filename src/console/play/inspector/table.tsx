/** Fills a list variable from a CSV file. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Problem } from "../../shared/api";
import { Alert } from "../../shared/components";
import { useAction } from "../../shared/hooks";
import { Matches } from "../batches/matches";
import { type Media, converted, isCsv } from "../batches/rows";
import { itemsOf } from "../batches/validation";
import { type Variable, asText, parse } from "../document/composition";
import { wordsOf } from "../document/labels";
import * as store from "../state/store";
import { browse } from "../widgets/media";
import { Warnings } from "../widgets/warnings";

/** A declaration that is valid by itself: the form adds fonts as `options`, and `order` may read another variable. */
function declared(variable: Variable): Variable & { order?: string } {
  if (variable?.type === "text") return { ...variable, options: undefined };
  if (variable?.type === "date") return { ...variable, order: undefined };
  if (!variable?.fields) return variable;
  const fields = Object.entries(variable.fields).map(([name, field]) => [name, declared(field)] as const);
  return { ...variable, fields: Object.fromEntries(fields) };
}

/** The template's, unless an expression computes it. */
function locale(): string | undefined {
  const template = parse(store.text.value);
  const written = asText(template.locale);
  const name = /^{{\s*(\w+)\s*}}$/.exec(written)?.[1];
  const tag = name ? asText(store.values.value?.[name] ?? template.variables?.[name]?.default) : written;
  return tag && !tag.includes("{{") ? tag : undefined;
}

interface Imported {
  table: File;
  /** All that were chosen. */
  files: File[];
  media: Media;
  warnings: Problem[];
}

interface TableImportProps {
  name: string;
  variable: Variable;
  onChange: (items: unknown) => void;
}

export function TableImport({ name, variable, onChange }: TableImportProps): JSX.Element {
  const [result, setResult] = useState<Imported>();
  const [current, setCurrent] = useState("");
  const action = useAction();
  async function load(files: File[]): Promise<void> {
    setResult(undefined);
    const csv = files.findLast(isCsv);
    if (!csv) throw new Error("Choose a CSV or .xlsx file, together with any media that it names.");
    setCurrent(csv.name);
    const rows = { file: await converted(csv), media: files.filter((file) => file !== csv) };
    const { items, media, warnings } = await itemsOf(rows, name, declared(variable), locale(), setCurrent);
    setResult({ table: csv, files, media, warnings });
    if (items) onChange(items);
  }
  const onFiles = (files: File[]): void => action.run(() => load(files));
  return (
    <div class="table-import">
      <button
        aria-label={`Import CSV into ${wordsOf(name)}`}
        title={`Replaces the items. Columns: ${Object.keys(variable.fields ?? {}).join(", ")}`}
        disabled={action.isBusy}
        onClick={() => browse({ multiple: true }, onFiles)}
      >
        Import CSV…
      </button>
      {action.isBusy && <p class="muted clipped">Uploading {current}</p>}
      <Alert error={action.error} />
      {result && (
        <Matches table={result.table} media={result.media} onFiles={(files) => onFiles([...result.files, ...files])} />
      )}
      <Warnings warnings={result?.warnings ?? []} />
    </div>
  );
}
