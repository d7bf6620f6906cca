/** The building blocks of the console's pages. */
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { Alert, Empty } from "../shared/components";
import { type Resource, usePoll } from "../shared/hooks";

/** A resource's data once it has any, and its error. */
export function Loaded<T>({
  resource: { data, error },
  children,
}: {
  resource: Resource<T>;
  children: (data: T) => ComponentChildren;
}): JSX.Element {
  return (
    <>
      {/* The page header reports an unreachable server. */}
      {error?.status !== 0 && <Alert error={error} />}
      {data === undefined ? !error && <Empty>Loading…</Empty> : children(data)}
    </>
  );
}

export function Card({
  title,
  aside,
  children,
}: {
  title: string;
  aside?: ComponentChildren;
  children: ComponentChildren;
}): JSX.Element {
  return (
    <section class="card stack">
      <div class="row">
        <h2 class="grow">{title}</h2>
        {aside}
      </div>
      {children}
    </section>
  );
}

export function Stat({
  label,
  note,
  children,
}: {
  label: string;
  note?: string;
  children: ComponentChildren;
}): JSX.Element {
  return (
    <div class="card stat" role="group" aria-label={label}>
      <span class="muted">{label}</span>
      <strong>{children}</strong>
      <small class="muted">{note}</small>
    </div>
  );
}

interface TableProps<T> {
  rows: T[];
  /** Cell renderers by column heading. */
  columns: Record<string, (row: T) => ComponentChildren>;
  /** The columns that a click sorts by. Numbers start with the largest. */
  sortKeys?: Record<string, (row: T) => number | string>;
  empty: string;
}

interface Order {
  heading: string;
  direction: "ascending" | "descending";
}

function compare(one: number | string, other: number | string): number {
  return typeof one === "number" ? one - Number(other) : one.localeCompare(String(other));
}

export function Table<T extends { id: string | number }>(props: TableProps<T>): JSX.Element {
  const { columns, sortKeys = {}, empty } = props;
  const [order, setOrder] = useState<Order>();
  const keyOf = order && sortKeys[order.heading];
  const sign = order?.direction === "descending" ? -1 : 1;
  const rows = keyOf ? props.rows.toSorted((one, other) => sign * compare(keyOf(one), keyOf(other))) : props.rows;
  function sortBy(heading: string): void {
    const isNumeric = rows.every((row) => typeof sortKeys[heading]?.(row) === "number");
    const descends = order?.heading === heading ? sign > 0 : isNumeric;
    setOrder({ heading, direction: descends ? "descending" : "ascending" });
  }
  return (
    <div class="card table" tabIndex={0}>
      {rows.length === 0 ? (
        <Empty>{empty}</Empty>
      ) : (
        <table>
          <thead>
            <tr>
              {Object.keys(columns).map((heading) => (
                <th aria-sort={order?.heading === heading ? order.direction : undefined}>
                  {sortKeys[heading] ? <button onClick={() => sortBy(heading)}>{heading}</button> : heading}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={row.id}>
                {Object.entries(columns).map(([heading, cell]) => (
                  <td data-heading={heading}>{cell(row)}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </div>
  );
}

export function Legend({ tones }: { tones: string[] }): JSX.Element {
  return (
    <span class="row legend">
      {tones.map((tone) => (
        <span>
          <i data-tone={tone} /> {tone}
        </span>
      ))}
    </span>
  );
}

export function Metadata({ of }: { of?: { metadata: Record<string, string> } | null }): JSX.Element {
  const text = Object.entries(of?.metadata ?? {})
    .map(([key, value]) => `${key}: ${value}`)
    .join(", ");
  return (
    <div class="muted summary" title={text}>
      {text}
    </div>
  );
}

export const PAGE_SIZE = 50;
export const STATUSES = ["queued", "processing", "completed", "failed", "cancelled"];

/** This page with one parameter changed. Any other than the cursor leads to the first page. */
function linkWith(name: string, value: string): string {
  const [route, query] = location.hash.split("?");
  const next = new URLSearchParams(query);
  next.delete("cursor");
  next.delete(name);
  if (value) next.set(name, value);
  return `${route}?${next}`;
}

/** The properties of an input that edits a parameter. */
export function filter(
  query: URLSearchParams,
  name: string,
): { value: string; onInput: (event: { currentTarget: { value: string } }) => void } {
  return {
    value: query.get(name) ?? "",
    onInput: (event) => {
      // Synchronously, so that no keystroke is overwritten by the previous value.
      history.replaceState(null, "", linkWith(name, event.currentTarget.value.trim()));
      dispatchEvent(new Event("hashchange"));
    },
  };
}

export function StatusFilter({
  query,
  name = "status",
  statuses,
}: {
  query: URLSearchParams;
  name?: string;
  statuses: string[];
}): JSX.Element {
  return (
    <select aria-label="Status" {...filter(query, name)}>
      <option value="">Any status</option>
      {statuses.map((status) => (
        <option value={status}>{status}</option>
      ))}
    </select>
  );
}

export function Pages({ query, next }: { query: URLSearchParams; next?: string | null }): JSX.Element {
  return (
    <div class="row">
      <span class="grow">{query.has("cursor") && <a href={linkWith("cursor", "")}>Newest</a>}</span>
      {next && <a href={linkWith("cursor", next)}>Older</a>}
    </div>
  );
}

interface ListProps<T> extends Omit<TableProps<T>, "rows"> {
  path: string;
  query: URLSearchParams;
  statuses: string[];
}

/** A paginated list with a status filter. */
export function List<T extends { id: string }>({ path, query, statuses, ...table }: ListProps<T>): JSX.Element {
  const page = usePoll<{ data: T[]; next_cursor?: string | null }>(`${path}?limit=${PAGE_SIZE}&${query}`);
  return (
    <>
      <div class="row">
        <StatusFilter query={query} statuses={statuses} />
      </div>
      <Loaded resource={page}>
        {({ data, next_cursor }) => (
          <>
            <Table rows={data} {...table} />
            <Pages query={query} next={next_cursor} />
          </>
        )}
      </Loaded>
    </>
  );
}
