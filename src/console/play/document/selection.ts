/** The same field in each of the selected elements. */
import type { JSONPath } from "jsonc-parser";
import { asText, isObject } from "./composition";

/** A value of one element. */
export interface Holder {
  /** That of the element, or "". */
  path: string;
  location: JSONPath;
  value: unknown;
}

export function holdersOf(owners: Holder[], name: string): Holder[] {
  return owners.map(({ path, location, value }) => ({
    path,
    location: [...location, name],
    value: isObject(value) ? (value[name] ?? undefined) : undefined,
  }));
}

export function differ(values: unknown[]): boolean {
  return new Set(values.map((value) => JSON.stringify(value))).size > 1;
}

/** Equal for two entrances of one type, or for two such effects. Items without a type have none. */
function kindOf(item: unknown): string {
  const type = isObject(item) && asText(item.type ?? item.preset ?? item.custom);
  return type ? JSON.stringify([type, Boolean(item.reversed), Boolean(item.loop)]) : "";
}

/** The items of several lists, grouped by those that correspond: equal ones, then those of one kind in their order. */
export function itemRowsOf(lists: Holder[]): Holder[][] {
  const rows: Holder[][] = [];
  for (const { path, location, value } of lists) {
    const items = (Array.isArray(value) ? value : []).map((item: unknown, index) => ({
      path,
      location: [...location, index],
      value: item ?? undefined,
    }));
    const free = new Set(rows);
    /** Returns the items that found no row. */
    function joinBy(keyOf: (item: unknown) => string | undefined, items: Holder[]): Holder[] {
      return items.filter((item) => {
        const key = free.size ? keyOf(item.value) : undefined;
        const row = key === undefined ? undefined : [...free].find(([first]) => keyOf(first?.value) === key);
        row?.push(item);
        return !row || !free.delete(row);
      });
    }
    const unequal = joinBy((item) => (kindOf(item) ? JSON.stringify(item) : undefined), items);
    for (const item of joinBy(kindOf, unequal)) rows.push([item]);
  }
  return rows;
}
