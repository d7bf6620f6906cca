/** Validates a CSV file, shows its proofs and starts its batch. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import {
  type ApiError,
  type Batch,
  type BatchDryRun,
  type BatchDryRunRow,
  type Problem,
  asApiError,
} from "../../shared/api";
import { Alert, Dialog, Problems } from "../../shared/components";
import { plural } from "../../shared/format";
import { useAction } from "../../shared/hooks";
import { type Composition, isAudio, steps, valueAt } from "../document/composition";
import { listOf } from "../document/labels";
import { deliveryFields, undelivered } from "../document/requests";
import { without } from "../document/values";
import { tasks } from "../state/ui";
import { NamedValue } from "../widgets/value";
import { Warnings } from "../widgets/warnings";
import { inDialogTerms } from "./advice";
import { Columns } from "./columns";
import { Grid } from "./grid";
import { Matches } from "./matches";
import { useProofs } from "./proofs";
import { type Proof, severityOf } from "./ranking";
import { FormulaFields, type RowFormulas, queryOf } from "./row-formulas";
import { type BatchInput, type Mapping, type Rows, postBatch, withFileNames } from "./rows";
import { Running } from "./running";
import { ShownValues, unfilledExamples } from "./shown-values";
import "./batch.css";

interface Validation {
  checked?: BatchDryRun;
  error?: ApiError;
}

/** The dry run. An equal template with equal values keeps it, and so its proofs. */
function useDryRun(input: BatchInput, options: string): Validation {
  const key = JSON.stringify([input.template, input.shared, options]);
  const [state, setState] = useState<Validation & { key?: string; rows?: Rows }>({});
  useEffect(() => {
    let isStale = false;
    postBatch<BatchDryRun>(input, `${options}&dry_run=true&include_rows=true`).then(
      (checked) => isStale || setState({ key, rows: input.rows, checked }),
      (error: unknown) => isStale || setState({ key, rows: input.rows, error: asApiError(error) }),
    );
    return () => {
      isStale = true;
    };
  }, [key, input.rows]);
  return state.key === key && state.rows === input.rows ? state : {};
}

/** Whether a path such as `rows[0].shots[1].photo` is that of a `url` variable or field. */
function isMediaCell({ variables }: Composition, path: string): boolean {
  const location = steps(path)
    .slice(2)
    .map((step) => (typeof step === "number" ? "fields" : step));
  return valueAt(variables, [...location, "type"]) === "url";
}

function statusOf(checked: BatchDryRun | undefined, proofs: Proof[]): string {
  if (!checked) return "Validating…";
  if (!checked.valid) return "Nothing was queued.";
  const skipped = checked.invalid_rows?.length;
  const excluded = checked.excluded_count ? ` The condition excludes ${plural(checked.excluded_count, "row")}.` : "";
  const hasFailure = proofs.some((proof) => severityOf(proof) === "failure");
  if (skipped) return `The batch skips ${plural(skipped, "invalid row")}.${excluded}`;
  return (hasFailure ? "The cells are valid, but not every row could be drawn." : "Every row is valid.") + excluded;
}

interface BatchProps {
  input: BatchInput;
  /** While a row is open, the dialog keeps its proofs. */
  isHidden: boolean;
  onOpen: (proof: Proof) => void;
  /** Adds media that the cells name. */
  onFiles: (files: File[]) => void;
  onMap: (mapping: Mapping) => void;
  onClose: () => void;
  /** The progress or failure of `onFiles`. */
  children: ComponentChildren;
}

/** For one file: another needs another `key`. */
export function BatchDialog({
  input,
  isHidden,
  onOpen,
  onFiles,
  onMap,
  onClose,
  children,
}: BatchProps): JSX.Element | null {
  const { template, rows } = input;
  const [id, setId] = useState("");
  const [numbersDuplicates, setNumbersDuplicates] = useState(false);
  const [groupBy, setGroupBy] = useState("");
  const [formulas, setFormulas] = useState<RowFormulas>({ where: "", columns: {} });
  const [skipsInvalid, setSkipsInvalid] = useState(false);
  const [visited, setVisited] = useState<number>();
  const [delivers, setDelivers] = useState(false);
  const action = useAction();
  const named = withFileNames(input);
  const submitted = delivers ? named : { ...named, template: undelivered(named.template, "render") };
  const options =
    (numbersDuplicates || named !== input ? "&number_duplicates=true" : "") +
    (skipsInvalid ? "&skip_invalid=true" : "") +
    (groupBy && `&group_by=${encodeURIComponent(groupBy)}`) +
    queryOf(formulas);
  const { checked, error } = useDryRun(submitted, options);
  const hasProofs = !!checked?.valid && !isAudio(template);
  const proofs = useProofs(input, checked, hasProofs && !isHidden && !action.isBusy && !id);
  if (isHidden) return null;
  const violations = checked?.violations.map(inDialogTerms) ?? [];
  const failures = violations.filter(({ severity }) => severity === "error");
  const computed = Object.keys(formulas.columns).filter((name) => formulas.columns[name]?.trim());
  const examples = unfilledExamples(input, computed);
  // The server's advice for a local path is meant for API clients.
  const lacksFile = ({ path }: Problem): boolean => rows.missing.length > 0 && isMediaCell(template, path ?? "");
  const errors = failures.filter((problem) => !lacksFile(problem));
  const unmatched = failures
    .filter(lacksFile)
    .map((problem) => ({ ...problem, message: "needs a URL or an added file" }));
  const hasList = Object.values(template.variables ?? {}).some((variable) => variable?.type === "list");
  const metadata = new URLSearchParams({ metadata: JSON.stringify({ file: rows.file.name }) }).toString();
  // The proofs list their warnings with the rows, and a running batch has its own.
  const proved = new Set(proofs.all.flatMap(({ findings = [] }) => findings.map(({ code }) => code)));
  const warnings = violations.filter(({ severity, code }) => severity !== "error" && !proved.has(code));
  const start = (): void =>
    action.run(async () => setId((await postBatch<Batch>(submitted, `${options}&${metadata}`)).id));
  function open(proof: Proof): void {
    if (action.isBusy) return;
    setVisited(proof.row);
    onOpen(proof);
  }
  return (
    <Dialog
      title={`Batch of ${rows.file.name}`}
      onClose={onClose}
      actions={
        checked?.valid &&
        !id && (
          <button class="primary" disabled={action.isBusy || tasks.value > 0} onClick={start}>
            Start {plural(checked.row_count - (checked.invalid_rows?.length ?? 0), "render")}
          </button>
        )
      }
    >
      {children}
      <Alert error={error ?? action.error} />
      {id ? (
        <Running id={id} template={template} />
      ) : (
        <div class="stack review">
          {!error && !action.error && <p role="status">{statusOf(checked, proofs.all)}</p>}
          {hasList && !rows.columns.some((column) => /\.\d+\./.test(column)) && (
            <label class="row">
              One video for each
              <select value={groupBy} onChange={(event) => setGroupBy(event.currentTarget.value)}>
                <option value="">row</option>
                {rows.columns.map((column) => (
                  <option value={column}>value of {column}</option>
                ))}
              </select>
            </label>
          )}
          <Columns input={input} onMap={onMap} />
          <FormulaFields template={template} isGrouped={!!groupBy} formulas={formulas} onChange={setFormulas} />
          {(skipsInvalid || checked?.summary) && (
            <label class="row">
              <input type="checkbox" checked={skipsInvalid} onChange={() => setSkipsInvalid(!skipsInvalid)} />
              Skip invalid rows
              {/* The second sentence names the API's option. */}
              <span class="muted">{checked?.summary?.split(". ")[0]}</span>
            </label>
          )}
          {deliveryFields(template).length > 0 && (
            <label class="row">
              <input type="checkbox" checked={delivers} onChange={() => setDelivers(!delivers)} />
              Deliver
              <span class="muted">Otherwise the batch leaves out the design's {listOf(deliveryFields(template))}.</span>
            </label>
          )}
          <Warnings warnings={warnings} />
          <Matches rows={rows} onFiles={onFiles} />
          {unmatched.length > 0 && (
            <details class="group">
              <summary>Cells without a file</summary>
              <Problems problems={unmatched} />
            </details>
          )}
          {errors.length > 0 && (
            <div class="notice bad">
              <Problems problems={errors} />
            </div>
          )}
          {!!template.output_filename && !numbersDuplicates && errors.some(({ code }) => code === "conflict") && (
            <button onClick={() => setNumbersDuplicates(true)}>Number duplicate file names</button>
          )}
          <ShownValues input={input} examples={examples} />
          <SharedValues
            input={{ ...input, shared: without(input.shared, Object.keys(examples)) }}
            rows={checked?.rows ?? []}
          />
          {hasProofs && (
            <Grid
              template={template}
              proofs={proofs}
              extremes={checked.extremes ?? []}
              visited={visited}
              onOpen={open}
            />
          )}
          {rows.samples.length > 0 && <small class="muted">From the examples: {rows.samples.join(", ")}</small>}
        </div>
      )}
    </Dialog>
  );
}

function SharedValues({ input, rows }: { input: BatchInput; rows: BatchDryRunRow[] }): JSX.Element | null {
  const entries = Object.entries(input.shared);
  if (!entries.length) return null;
  return (
    <section class="shared" aria-label="Values from the form">
      <h3>Values from the form</h3>
      <dl class="row">
        {entries.map(([name, entered]) => {
          const overrides = rows.filter(({ values }) => Object.hasOwn(values, name)).length;
          return (
            <div>
              <NamedValue name={name} variable={input.template.variables?.[name]} value={entered} />
              {overrides > 0 && <dd class="warn">The file overrides it in {plural(overrides, "row")}.</dd>}
            </div>
          );
        })}
      </dl>
    </section>
  );
}

interface OpenedRowProps {
  row: number;
  file: File;
  onBack: () => void;
  onClose: () => void;
}

/** Says that the preview shows a row. It takes the focus from the dialog, which also scrolls it into view. */
export function OpenedRow({ row, file, onBack, onClose }: OpenedRowProps): JSX.Element {
  const back = useRef<HTMLButtonElement>(null);
  useEffect(() => back.current?.focus(), []);
  return (
    <div class="notice row">
      <span class="grow">
        <b>Row {row}</b> of {file.name}
      </span>
      <button ref={back} onClick={onBack}>
        Back to proofs
      </button>
      <button class="quiet" onClick={onClose}>
        Close
      </button>
    </div>
  );
}
