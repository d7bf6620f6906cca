/** What the open template's fields amount to in the preview. */
import type { JSONPath } from "jsonc-parser";
import { type Binding, bindingOf } from "../document/bindings";
import { containerAt, valueAt } from "../document/composition";
import { branchesOf, resolved } from "../document/formulas";
import { copyAt } from "../document/layout";
import { frame, layout } from "./preview";
import * as store from "./store";
import * as ui from "./ui";

export interface Shown {
  value: unknown;
  /** The literal of its condition that is in effect. */
  branch?: number;
  binding?: Binding;
  /** Whether a cell of the opened row has the variable's value. */
  isCell: boolean;
}

/** `field` is relative to the element at `path`, or to the composition for "". */
export function shownAt(path: string, field: JSONPath, copyIndex = ui.copyIndex.value): Shown {
  const composition = store.composition.value ?? {};
  const written = containerAt(composition, path) ?? {};
  const copies = layout.value?.elements.filter((span) => span.path === path) ?? [];
  const span = copyAt(copies, path, ui.time.value, copyIndex);
  const expanded = path ? span?.copy : frame.value?.expanded;
  const branches = path ? span?.branches : branchesOf(frame.value?.composition ?? {}, expanded ?? {});
  const name = String(field.at(-1));
  const branch = field.length === 1 ? branches?.[name] : undefined;
  const value = valueAt(branch === undefined ? expanded : resolved(written, branches), field);
  const instance = { ordinal: span ? copies.indexOf(span) : 0, shown: value, values: frame.value?.values };
  const binding = bindingOf(composition, path, name, valueAt(written, field), instance);
  return { value, branch, binding, isCell: Object.hasOwn(store.row.value?.values ?? {}, binding?.location[0] ?? "") };
}
