/** Controls that choose one of a few: tabs and segments. */
import type { JSX, TargetedKeyboardEvent } from "preact";
import { Icon } from "./icons";

const ICONS = {
  Timeline: "timeline",
  Elements: "layers",
  Properties: "sliders",
  Variables: "table",
  JSON: "braces",
} as const;

export type Tab = keyof typeof ICONS;

export function Tabs({ tabs, tab, onChange }: { tabs: Tab[]; tab: Tab; onChange: (tab: Tab) => void }): JSX.Element {
  function onKeyDown({ key, currentTarget }: TargetedKeyboardEvent<HTMLElement>): void {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[key];
    if (by) currentTarget.querySelectorAll("button")[(tabs.indexOf(tab) + by + tabs.length) % tabs.length]?.focus();
  }
  return (
    <div class="tabs" role="tablist" aria-label="Panes" onKeyDown={onKeyDown}>
      {tabs.map((one) => (
        <button
          role="tab"
          class="quiet icon"
          aria-selected={one === tab}
          tabIndex={one === tab ? 0 : -1}
          onFocus={() => onChange(one)}
          onClick={() => onChange(one)}
        >
          <Icon name={ICONS[one]} />
          {one}
        </button>
      ))}
    </div>
  );
}

interface SegmentsProps<T> {
  label: string;
  options: readonly T[];
  value?: T;
  nameOf?: (option: T) => string;
  onChange: (option: T) => void;
}

export function Segments<T extends string>({ label, options, value, nameOf, onChange }: SegmentsProps<T>): JSX.Element {
  return (
    <div class="segments" role="group" aria-label={label}>
      {options.map((option) => (
        <button aria-pressed={option === value} onClick={() => onChange(option)}>
          {nameOf?.(option) ?? option}
        </button>
      ))}
    </div>
  );
}
