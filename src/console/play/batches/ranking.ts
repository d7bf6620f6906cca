/** The order of proofs. `framelane batch --proof` follows the same rules. */
import type { BatchDryRunRow, BatchExtreme, Correction, FrameLayout, Problem } from "../../shared/api";

/** Rows that stand for one code and path. Without a limit, a problem of many rows would hide all others. */
const EXAMPLES = 3;

/** The most severe first. */
export const SEVERITIES = ["failure", "warning", "note"] as const;
export type Severity = (typeof SEVERITIES)[number];

export interface Finding extends Problem {
  severity: Severity;
}

/** A row. It has no findings until it is drawn or has failed. */
export interface Proof extends BatchDryRunRow {
  findings?: Finding[];
  corrections?: Correction[];
  image?: Blob;
  video?: Pick<FrameLayout, "width" | "height" | "duration">;
}

export function severityOf({ findings }: Proof): Severity | undefined {
  return SEVERITIES.find((severity) => findings?.some((finding) => finding.severity === severity));
}

/** Sorts `proofs`, which are all rows in their order, so that those that most need a look come first. */
export function ranked(proofs: Proof[], extremes: BatchExtreme[]): Proof[] {
  const counts = new Map<string, number>();
  const examples = new Set<Proof>();
  for (const proof of proofs) {
    const findings = proof.findings?.filter(({ severity }) => severity !== "note") ?? [];
    // The copies of a repeated element share their path, and count once.
    for (const key of new Set(findings.map(({ code, path }) => `${code} ${path}`))) {
      const count = (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      if (count <= EXAMPLES) examples.add(proof);
    }
  }
  const flawed = [
    ...proofs.filter((proof) => severityOf(proof) === "failure"),
    ...proofs.filter((proof) => severityOf(proof) === "warning"),
  ];
  const extreme = extremes.flatMap(({ row }) => proofs[row - 1] ?? []);
  return [...new Set([...flawed.filter((proof) => examples.has(proof)), ...extreme, ...flawed, ...proofs])];
}
