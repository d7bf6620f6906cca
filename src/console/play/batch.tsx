/** Validates a CSV file, shows its proofs and starts its batch. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import {
  type ApiError,
  type Batch,
  type BatchDryRun,
  type BatchDryRunRow,
  type Project,
  type SendOptions,
  asApiError,
  request,
  send,
} from "../shared/api";
import { Alert, Dialog, Problems } from "../shared/components";
import { plural } from "../shared/format";
import { useAction } from "../shared/hooks";
import "./batch.css";
import { asText, inline } from "./composition";
import { Grid } from "./grid";
import { Warnings } from "./groups";
import { isAudio } from "./preview";
import { useProofs } from "./proofs";
import { type Proof, severityOf } from "./ranking";
import type { BatchInput } from "./rows";
import { Running } from "./running";
import { without } from "./values";

/** Proxies commonly limit a URL to 8 kB. Longer values are sent as the template's own. */
const MAX_QUERY_VALUES = 6000;
/** The proofs may have exhausted the rate limit. */
const RETRY: SendOptions = { retryOn: ["rate_limited"] };

/** CSV needs a project. A temporary one leaves the open project unchanged; the batch has its own copy of the template. */
async function post<T>({ template, shared, rows }: BatchInput, options: string): Promise<T> {
  const encoded = new URLSearchParams({ values: JSON.stringify(shared) }).toString();
  const fits = encoded.length <= MAX_QUERY_VALUES;
  // An emptied field means the default, not the template's own value.
  const values = { ...without(template.values ?? {}, Object.keys(shared)), ...(!fits && shared) };
  const { id } = await request<Project>("POST", "v1/projects", { render_request: { ...template, values } }, RETRY);
  const query = `project_id=${id}${options}${fits ? `&${encoded}` : ""}`;
  try {
    return await request<T>("POST", `v1/batches?${query}`, rows.file, RETRY);
  } finally {
    // An error here would hide that the batch has started.
    await send("DELETE", `v1/projects/${id}`, undefined, RETRY).catch(() => undefined);
  }
}

interface Validation {
  checked?: BatchDryRun;
  error?: ApiError;
}

/** The dry run. An equal template with equal values keeps it, and so its proofs. */
function useDryRun(input: BatchInput, options: string): Validation {
  const key = JSON.stringify([input.template, input.shared, options]);
  const [state, setState] = useState<Validation & { key?: string }>({});
  useEffect(() => {
    let isStale = false;
    post<BatchDryRun>(input, `${options}&dry_run=true&include_rows=true`).then(
      (checked) => isStale || setState({ key, checked }),
      (error: unknown) => isStale || setState({ key, error: asApiError(error) }),
    );
    return () => {
      isStale = true;
    };
  }, [key]);
  return state.key === key ? state : {};
}

function statusOf(checked: BatchDryRun | undefined, proofs: Proof[]): string {
  if (!checked) return "Validating…";
  if (!checked.valid) return "Nothing was queued.";
  const hasFailure = proofs.some((proof) => severityOf(proof) === "failure");
  return hasFailure ? "The cells are valid, but not every row could be drawn." : "Every row is valid.";
}

interface BatchProps {
  input: BatchInput;
  /** While a row is open, the dialog keeps its proofs. */
  isHidden: boolean;
  onOpen: (proof: Proof) => void;
  onClose: () => void;
}

/** For one file: another needs another `key`. */
export function BatchDialog({ input, isHidden, onOpen, onClose }: BatchProps): JSX.Element | null {
  const { template, rows } = input;
  const [id, setId] = useState("");
  const [numbersDuplicates, setNumbersDuplicates] = useState(false);
  const [visited, setVisited] = useState<number>();
  const action = useAction();
  const options = numbersDuplicates ? "&number_duplicates=true" : "";
  const { checked, error } = useDryRun(input, options);
  const hasProofs = !!checked?.valid && !isAudio(template);
  const proofs = useProofs(input, checked, hasProofs && !isHidden && !action.isBusy && !id);
  if (isHidden) return null;
  const errors = checked?.violations.filter(({ severity }) => severity === "error") ?? [];
  const warnings = checked?.violations.filter(({ severity }) => severity !== "error") ?? [];
  const start = (): void => action.run(async () => setId((await post<Batch>(input, options)).id));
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
          <button class="primary" disabled={action.isBusy} onClick={start}>
            Start {plural(checked.row_count, "render")}
          </button>
        )
      }
    >
      <Alert error={error ?? action.error} />
      <Warnings warnings={warnings} />
      {id ? (
        <Running id={id} template={template} />
      ) : (
        <div class="stack review">
          {!error && !action.error && <p role="status">{statusOf(checked, proofs.all)}</p>}
          {errors.length > 0 && (
            <div class="notice bad">
              <Problems problems={errors} />
            </div>
          )}
          {errors.some(({ message }) => message.includes("number_duplicates")) && (
            <button onClick={() => setNumbersDuplicates(true)}>Number duplicate file names</button>
          )}
          <SharedValues input={input} rows={checked?.rows ?? []} />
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
          const variable = input.template.variables?.[name];
          const value = entered ?? variable?.default;
          const text = Array.isArray(value) ? `${plural(value.length, "item")}: ${inline(value)}` : asText(value);
          const overrides = rows.filter(({ values }) => Object.hasOwn(values, name)).length;
          return (
            <div>
              <dt class="muted clipped">{name}</dt>
              <dd class="clipped" title={text}>
                {variable?.type === "color" && <i style={{ backgroundColor: text }} />}
                {text || <em>none</em>}
              </dd>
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
