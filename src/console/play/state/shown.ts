/** What the open template's fields amount to in the preview. */
import type { JSONPath } from "jsonc-parser";
import { type Binding, bindingOf } from "../document/bindings";
import { asText, containerAt, labelOf, valueAt } from "../document/composition";
import { branchesOf, resolved } from "../document/formulas";
import { wordsOf } from "../document/labels";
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

/** An element's name in lists: a formula's result, and for a use the first text that it passes. */
export function shownLabel(path: string): string {
  const element = store.elements.value.get(path);
  const label = labelOf(element);
  if (label.includes("{{")) {
    const copy = layout.value?.elements.find((span) => span.path === path)?.copy;
    return asText(label === element?.name ? copy?.name : copy?.text).trim() || label;
  }
  if (label !== element?.use) return label;
  const parameters = valueAt(store.written.value, ["define", label, "variables"]) ?? {};
  const [words] = Object.entries(parameters)
    .filter(([, parameter]) => valueAt(parameter, ["type"]) === "text")
    .map(([name, parameter]) => asText(valueAt(element, ["values", name]) ?? valueAt(parameter, ["default"])))
    .filter((value) => value && !value.includes("{{"));
  const component = label.includes("_") ? wordsOf(label) : label;
  return words ? `${component}: ${words}` : component;
}
