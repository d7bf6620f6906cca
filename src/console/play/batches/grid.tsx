/** The proofs of a batch: its problems by code, and the rows that most need a look. */
import type { JSX } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import type { BatchExtreme } from "../../shared/api";
import { Progress } from "../../shared/components";
import { duration, plural } from "../../shared/format";
import { Group, groupBy } from "../widgets/warnings";
import { type Source, inFileTerms, placeOf } from "./advice";
import type { Proofs } from "./proofs";
import { type Proof, SEVERITIES, ranked, severityOf } from "./ranking";
import { firstText, rowNumber } from "./rows";

const MAX_CARDS = 100;
/** In a short file, a row is the extreme of most columns. */
const MAX_EXTREMES = 3;
const TONES = { failure: "bad", warning: "warn", note: "muted" };

interface GridProps {
  source: Source;
  proofs: Proofs;
  extremes: BatchExtreme[];
  /** The row that was opened last. Its card gets the focus. */
  visited?: number;
  onOpen: (proof: Proof) => void;
}

export function Grid({ source, proofs, extremes, visited, onOpen }: GridProps): JSX.Element {
  const { all, isDrawing, retry } = proofs;
  const finished = all.filter(({ findings }) => findings).length;
  const failed = all.filter((proof) => severityOf(proof) === "failure").length;
  const warned = all.filter((proof) => severityOf(proof) === "warning").length;
  const shown = ranked(all, extremes).slice(0, MAX_CARDS);
  const drawn = all.filter(({ image }) => image);
  const general = (drawn[1]?.findings ?? [])
    .map(({ code }) => code)
    .filter((code) => drawn.every(({ findings }) => findings?.some((finding) => finding.code === code)));
  const cards = useRef<HTMLDivElement>(null);
  useEffect(() => cards.current?.querySelector<HTMLElement>(`[data-row="${visited}"]`)?.focus(), []);
  return (
    <section class="stack proofs" aria-label="Proofs" aria-busy={isDrawing}>
      <div class="row">
        <h3>Proofs</h3>
        <span class="muted grow" aria-live="polite">
          {finished.toLocaleString()} of {plural(all.length, "row")}
          {failed > 0 && <span class="bad">, {failed.toLocaleString()} failed</span>}
          {warned > 0 && <span class="warn">, {warned.toLocaleString()} with warnings</span>}
        </span>
        {isDrawing && <Progress fraction={finished / all.length} />}
        {retry && <button onClick={retry}>Retry proofs</button>}
      </div>
      <Summary proofs={all} source={source} />
      <div class="cards" ref={cards} style={{ "--ratio": ratioOf(all.find(({ video }) => video)) }}>
        {shown.map((proof) => (
          <Card
            key={proof.row}
            proof={proof}
            source={source}
            general={general}
            label={firstText(source.template, proof.values)}
            extremes={extremes.filter(({ row }) => row === proof.row)}
            onOpen={() => onOpen(proof)}
          />
        ))}
      </div>
      <small class="muted">
        {all.length > MAX_CARDS && `${MAX_CARDS} rows are shown. `}
        Failures, warnings, and the longest and shortest values come first. Select a row to open it.
      </small>
    </section>
  );
}

function reasonOf({ kind, column, size }: BatchExtreme, { template }: Source): string {
  const [name = "", field] = column.split(".");
  const variable = template.variables?.[name];
  const type = (field ? variable?.fields?.[field] : variable)?.type;
  if (type === "text" || type === "list")
    return `${kind} ${column}: ${plural(size, type === "text" ? "character" : "item")}`;
  return `${kind} ${column}: ${size}${type === "duration" ? " s" : ""}`;
}

function ratioOf(proof?: Proof): number | undefined {
  return proof?.video && proof.video.width / proof.video.height;
}

/** Ascending rows, as in `1-3, 7`. */
function asRanges(rows: Set<number>): string {
  const firsts = [...rows].filter((row) => !rows.has(row - 1));
  const lasts = [...rows].filter((row) => !rows.has(row + 1));
  return firsts.map((first, index) => (first === lasts[index] ? first : `${first}-${lasts[index]}`)).join(", ");
}

function Summary({ proofs, source }: { proofs: Proof[]; source: Source }): JSX.Element | null {
  const findings = proofs.flatMap(
    (proof) => proof.findings?.map((finding) => ({ ...finding, row: rowNumber(proof) })) ?? [],
  );
  if (!findings.length) return null;
  const groups = groupBy(findings, ({ severity, code }) => severity + code);
  groups.sort(([one], [other]) => SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity));
  const rowsOf = (group: { row: number }[]): Set<number> => new Set(group.map(({ row }) => row));
  return (
    <div class="summary">
      {groups.map((group) => (
        <Group
          key={group[0].severity + group[0].code}
          count={plural(rowsOf(group).size, "row")}
          first={inFileTerms(group[0], source)}
          tone={TONES[group[0].severity]}
        >
          {groupBy(group, ({ path }) => path).map((atPath) => (
            <p>
              {placeOf(atPath[0], source) || <code>{atPath[0].path}</code>} {rowsOf(atPath).size === 1 ? "row" : "rows"}{" "}
              {asRanges(rowsOf(atPath))}
            </p>
          ))}
        </Group>
      ))}
    </div>
  );
}

interface CardProps {
  proof: Proof;
  source: Source;
  /** The warnings that every row has. Only the summary shows them. */
  general: string[];
  label: string;
  extremes: BatchExtreme[];
  onOpen: () => void;
}

function Card({ proof, source, general, label, extremes, onOpen }: CardProps): JSX.Element {
  const { row, image, video, findings = [], corrections = [] } = proof;
  const url = useMemo(() => image && URL.createObjectURL(image), [image]);
  useEffect(() => () => URL.revokeObjectURL(url ?? ""), [url]);
  const problems = findings
    .filter(({ severity, code }) => severity !== "note" && !general.includes(code))
    .map((finding) => inFileTerms(finding, source));
  const reasons = extremes.map((extreme) => reasonOf(extreme, source));
  return (
    <button class="proof" data-row={row} data-severity={severityOf(proof)} onClick={onOpen}>
      {url ? (
        <img src={url} alt="" style={{ "--ratio": ratioOf(proof) }} />
      ) : (
        <span class="blank">{proof.findings && "Failed"}</span>
      )}
      <span class="row">
        <b class="grow clipped" title={label}>
          Row {rowNumber(proof)}: <bdi>{label}</bdi>
        </b>
        {video && <span class="muted">{duration(video.duration * 1000)}</span>}
      </span>
      {groupBy(problems, ({ code }) => code).map(([first, ...others]) => (
        <span class={`finding ${TONES[first.severity]}`} title={first.message}>
          <code>{first.code}</code>
          {others.length > 0 && ` and ${others.length} more`}
          {first.severity === "failure" && `: ${first.message}`}
        </span>
      ))}
      {corrections.length > 0 && (
        <span class="finding muted" title={corrections.map(({ message }) => message).join("\n")}>
          {plural(corrections.length, "correction")}
        </span>
      )}
      {reasons.length > 0 && (
        <span class="extremes" title={reasons.join("\n")}>
          {reasons.slice(0, MAX_EXTREMES).map((reason) => (
            <span>{reason}</span>
          ))}
          {reasons.length > MAX_EXTREMES && <span>+{reasons.length - MAX_EXTREMES}</span>}
        </span>
      )}
    </button>
  );
}
