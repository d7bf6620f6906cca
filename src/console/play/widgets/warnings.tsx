/** Shows repeated problems as one entry that expands. */
import type { ComponentChildren, JSX } from "preact";
import type { Problem } from "../../shared/api";
import { Problems } from "../../shared/components";
import { plural } from "../../shared/format";

/** The groups, in the order of their first items. */
export function groupBy<T>(items: T[], keyOf: (item: T) => unknown): [T, ...T[]][] {
  const groups = new Map<unknown, [T, ...T[]]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group) group.push(item);
    else groups.set(keyOf(item), [item]);
  }
  return [...groups.values()];
}

interface GroupProps {
  /** Such as `3 rows`. */
  count: string;
  first: { code?: string; message: string };
  tone: string;
  children: ComponentChildren;
}

export function Group({ count, first, tone, children }: GroupProps): JSX.Element {
  return (
    <details class={`group ${tone}`}>
      <summary>
        <b>{count}</b> <code>{first.code}</code> {first.message}
      </summary>
      <div>{children}</div>
    </details>
  );
}

export function Warnings({ warnings }: { warnings: Problem[] }): JSX.Element | null {
  if (!warnings.length) return null;
  return (
    <div class="notice warn">
      {groupBy(warnings, ({ code }) => code).map((group) =>
        group.length === 1 ? (
          <Problems problems={group} />
        ) : (
          <Group count={plural(group.length, "warning")} first={group[0]} tone="warn">
            <Problems problems={group} />
          </Group>
        ),
      )}
    </div>
  );
}
