/** Buttons that show an icon in place of their label. */
import type { JSX } from "preact";

const ICONS = {
  up: "M8 13V3M4 7l4-4 4 4",
  down: "M8 3v10M4 9l4 4 4-4",
  copy: "M6 6h7.5v7.5H6zM3.5 10h-1V2.5H10v1",
  bin: "M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.6 9h6.8l.6-9",
  reset: "M5 5l6 6M11 5l-6 6",
  braces: "M6 3C3 3 5.5 8 2.5 8 5.5 8 3 13 6 13M10 3c3 0 .5 5 3.5 5-3 0-.5 5-3.5 5",
};

interface IconButtonProps {
  icon: keyof typeof ICONS;
  label: string;
  /** Shown beside the icon where there is space. */
  caption?: string;
  shortcut?: string;
  /** Unlike `disabled`, this keeps the keyboard's focus. */
  isDisabled?: boolean;
  onClick: () => void;
}

export function IconButton({ icon, label, caption, shortcut, isDisabled, onClick }: IconButtonProps): JSX.Element {
  return (
    <button
      class="quiet icon"
      title={shortcut ? `${label} (${shortcut})` : label}
      aria-label={label}
      aria-disabled={isDisabled}
      onClick={isDisabled ? undefined : onClick}
    >
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d={ICONS[icon]} />
      </svg>
      {caption && <span>{caption}</span>}
    </button>
  );
}
