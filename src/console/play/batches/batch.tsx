/** Validates a CSV file, shows its proofs and starts its batch. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import {
  type ApiError,
  type BatchDryRun,
  type BatchDryRunRow,
  type BatchHeader,
  type Problem,
  asApiError,
} from "../../shared/api";
import { Alert, Dialog, Problems } from "../../shared/components";
import { plural } from "../../shared/format";
import { useAction } from "../../shared/hooks";
import { type Composition, isAudio } from "../document/composition";
import { listOf } from "../document/labels";
import { deliveryFields, undelivered } from "../document/requests";
import { without } from "../document/values";
import * as store from "../state/store";
import { onProgress, task, tasks, uploading } from "../state/ui";
import { browse } from "../widgets/media";
import { NamedValue } from "../widgets/value";
import { Warnings } from "../widgets/warnings";
import { allInFileTerms, isMediaCell } from "./advice";
import { BlankCells } from "./blank-cells";
import { type Blank, blanksOf, unsharedBy, withBlankRules } from "./blanks";
import { Columns, Grouping, HeaderRow } from "./columns";
import { Grid } from "./grid";
import { type Choices, NO_CHOICES, carriedOver, filledBy } from "./mapping";
import { Matches } from "./matches";
import { useProofs } from "./proofs";
import { type Proof, severityOf } from "./ranking";
import { FormulaFields } from "./row-formulas";
import { type BatchInput, type Rows, rowNumber } from "./rows";
import { Running } from "./running";
import { ShownValues, unfilledExamples } from "./shown-values";
import {
  type BatchOptions,
  type Reading,
  UNREAD,
  requiredCells,
  startBatch,
  validate,
  withoutTrials,
} from "./validation";
import "./batch.css";

/** The reading is the latest one, also while the file is validated again. */
interface DryRun extends Reading {
  checked?: BatchDryRun;
  error?: ApiError;
}

/** An equal template with equal values keeps its dry run, and so its proofs. Another `attempt` repeats it. */
function useDryRun(input: BatchInput, options: BatchOptions, attempt: number): DryRun {
  const { rows } = input;
  // The rules for blank cells are part of the input.
  const key = JSON.stringify([input.template, input.shared, { ...options, blanks: undefined }, attempt]);
  const [state, setState] = useState<DryRun & { key?: string; rows?: Rows }>(UNREAD);
  const known = { header: state.header, media: state.media };
  useEffect(() => {
    let isStale = false;
    task(async () => {
      const result = await validate(input, options, known, onProgress).catch((error: unknown) => ({
        ...known,
        error: asApiError(error),
      }));
      if (!isStale) setState({ ...result, key, rows });
    });
    return () => {
      isStale = true;
    };
  }, [key, rows]);
  return state.key === key && state.rows === rows ? state : known;
}

/** The latest choices for a file of a document. They outlast the dialog. */
let remembered: { serial: number; names: string[]; choices: Choices } | undefined;

/** Restores the choices for the previous file once the header is known, and remembers those for this one. */
function useRemembered(
  template: Composition,
  header: BatchHeader | undefined,
  choices: Choices,
  onRestore: (choices: Choices) => void,
): void {
  const serial = store.serial.value;
  useLayoutEffect(() => {
    if (!header || choices !== NO_CHOICES || remembered?.serial !== serial) return;
    const restored = carriedOver(remembered.choices, remembered.names, header, template);
    if (restored) onRestore(restored);
  }, [!header]);
  useLayoutEffect(() => {
    if (header && choices !== NO_CHOICES && header.file_row === (choices.headerRow ?? header.file_row))
      remembered = { serial, names: header.columns.map(({ name }) => name), choices };
  }, [header, choices]);
}

function statusOf(checked: BatchDryRun | undefined, proofs: Proof[], blanks: Blank[]): string {
  if (!checked) return "Validating…";
  if (!checked.valid) return "The batch can start once the problems below are solved.";
  const skipped = checked.invalid_rows?.length;
  const excluded = checked.excluded_count ? ` The condition excludes ${plural(checked.excluded_count, "row")}.` : "";
  const hasFailure = proofs.some((proof) => severityOf(proof) === "failure");
  const unchecked = blanks.some(({ rule }) => !rule) ? " Check what the blank cells become." : "";
  if (skipped) return `The batch skips ${plural(skipped, "invalid row")}.${excluded}${unchecked}`;
  if (hasFailure) return `The cells are valid, but not every row could be drawn.${excluded}${unchecked}`;
  return `${unchecked ? "Some rows take a value that is not in the file." : "Every row is valid."}${unchecked}${excluded}`;
}

interface BatchProps {
  input: BatchInput;
  /** While a row is open, the dialog keeps its proofs. */
  isHidden: boolean;
  onOpen: (proof: Proof) => void;
  /** Adds media that the cells name, or replaces the file. */
  onFiles: (files: File[]) => void;
  onClose: () => void;
  /** The progress or failure of `onFiles`. */
  children: ComponentChildren;
}

/** For one file: another needs another `key`. */
export function BatchDialog({ input, isHidden, onOpen, onFiles, onClose, children }: BatchProps): JSX.Element | null {
  const { template, rows } = input;
  const [id, setId] = useState("");
  const [options, setOptions] = useState<BatchOptions>(NO_CHOICES);
  const [attempt, setAttempt] = useState(0);
  const [visited, setVisited] = useState<number>();
  const [delivers, setDelivers] = useState(false);
  const action = useAction();
  const ruled = withBlankRules(input, options.blanks);
  const submitted = delivers ? ruled : { ...ruled, template: undelivered(ruled.template, "render") };
  const { checked, error, header, media } = useDryRun(submitted, options, attempt);
  useRemembered(template, header, options, setOptions);
  const filled = filledBy(header, options);
  const hasProofs = !!checked?.valid && !isAudio(template);
  const proofs = useProofs(withoutTrials(ruled, filled), checked, hasProofs && !isHidden && !action.isBusy && !id);
  if (isHidden) return null;
  const source = { template, header, choices: options };
  const violations = checked?.violations ?? [];
  const failures = violations.filter(({ severity }) => severity === "error");
  const examples = header ? unfilledExamples(input, filled) : {};
  const required = [...requiredCells(template, filled), ...unsharedBy(options.blanks)];
  const blanks = blanksOf(input, filled, checked, options.blanks);
  const lacksFile = ({ code, path }: Problem): boolean =>
    media.missing.length > 0 && code !== "required" && isMediaCell(template, path ?? "");
  const errors = allInFileTerms(
    failures.filter((problem) => !lacksFile(problem)),
    source,
  );
  const unmatched = allInFileTerms(failures.filter(lacksFile), source);
  // The proofs list their warnings with the rows, the status counts the skipped ones, and a running batch has its own.
  const reported = new Set([
    "rows_skipped",
    ...proofs.all.flatMap(({ findings = [] }) => findings.map(({ code }) => code)),
  ]);
  const warnings = violations.filter(({ severity, code }) => severity !== "error" && !reported.has(code));
  const change = (changes: Partial<BatchOptions>): void => setOptions({ ...options, ...changes });
  // The names in an expression must not move the header.
  const changeFormulas = (changes: Partial<Choices>): void =>
    change({ headerRow: options.headerRow ?? header?.file_row, ...changes });
  const columns = header && {
    ...source,
    header,
    isStale: header.file_row !== (options.headerRow ?? header.file_row),
    onChange: change,
  };
  const mayHaveStarted = action.error && (action.error.status === 0 || action.error.status >= 500);
  const start = (): void => action.run(async () => setId((await startBatch(submitted, options, { header, media })).id));
  function open(proof: Proof): void {
    if (action.isBusy) return;
    setVisited(proof.row);
    // The form's value must not show in place of a blank cell.
    const nulls = Object.fromEntries(required.map((name) => [name, null]));
    onOpen({ ...proof, values: { ...nulls, ...proof.values } });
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
      {mayHaveStarted && <p class="muted">Click Start again. If the batch has started, you get that one.</p>}
      {error && <button onClick={() => setAttempt(attempt + 1)}>Validate again</button>}
      {id ? (
        <Running id={id} source={source} />
      ) : (
        <div class="stack review">
          <div class="row">
            <div class="grow">
              {!error && !action.error && !uploading.value && (
                <p role="status">{statusOf(checked, proofs.all, blanks)}</p>
              )}
            </div>
            <button disabled={action.isBusy} onClick={() => browse({ multiple: true }, onFiles)}>
              Choose the file again…
            </button>
          </div>
          {blanks.map((blank) => (
            <BlankCells
              key={blank.name}
              blank={blank}
              variable={template.variables?.[blank.name]}
              onChoose={(rule) => change({ blanks: { ...options.blanks, [blank.name]: rule } })}
            />
          ))}
          {columns && (
            <>
              <HeaderRow {...columns} />
              <Grouping {...columns} />
              <Columns key={columns.header.file_row} {...columns} />
            </>
          )}
          <FormulaFields template={template} choices={options} onChange={changeFormulas} />
          {(options.skipsInvalid || checked?.summary) && (
            <label class="row">
              <input
                type="checkbox"
                checked={!!options.skipsInvalid}
                onChange={() => change({ skipsInvalid: !options.skipsInvalid })}
              />
              Skip invalid rows
              {/* The rest names the API's codes and option. */}
              <span class="muted">{checked?.summary?.split(" (")[0]}</span>
            </label>
          )}
          {deliveryFields(template).length > 0 && (
            <label class="row">
              <input type="checkbox" checked={delivers} onChange={() => setDelivers(!delivers)} />
              Deliver
              <span class="muted">Otherwise the batch leaves out the design's {listOf(deliveryFields(template))}.</span>
            </label>
          )}
          <Warnings warnings={allInFileTerms(warnings, source)} />
          <Matches table={rows.file} media={media} onFiles={onFiles} />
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
          {!!template.output_filename &&
            !options.numbersDuplicates &&
            errors.some(({ code }) => code === "conflict") && (
              <button onClick={() => change({ numbersDuplicates: true })}>Number duplicate file names</button>
            )}
          <ShownValues input={input} examples={examples} />
          <SharedValues
            input={{ ...input, shared: without(ruled.shared, Object.keys(examples)) }}
            rows={checked?.rows ?? []}
            required={required}
          />
          {hasProofs && (
            <Grid source={source} proofs={proofs} extremes={checked.extremes ?? []} visited={visited} onOpen={open} />
          )}
          {media.samples.length > 0 && <small class="muted">From the examples: {media.samples.join(", ")}</small>}
        </div>
      )}
    </Dialog>
  );
}

interface SharedValuesProps {
  input: BatchInput;
  rows: BatchDryRunRow[];
  /** The variables for which each row needs a cell. */
  required: string[];
}

function SharedValues({ input, rows, required }: SharedValuesProps): JSX.Element | null {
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
              {required.includes(name) ? (
                <dd class="warn">Not used: each row needs its own.</dd>
              ) : (
                overrides > 0 && <dd class="warn">The file overrides it in {plural(overrides, "row")}.</dd>
              )}
            </div>
          );
        })}
      </dl>
    </section>
  );
}

interface OpenedRowProps {
  row: Proof;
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
        <b>Row {rowNumber(row)}</b> of {file.name}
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
