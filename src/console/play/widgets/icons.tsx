/** Icons, and buttons that show one. */
import type { JSX } from "preact";

const ICONS = {
  up: "M8 13V3M4 7l4-4 4 4",
  down: "M8 3v10M4 9l4 4 4-4",
  copy: "M6 6h7.5v7.5H6zM3.5 10h-1V2.5H10v1",
  bin: "M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.6 9h6.8l.6-9",
  reset: "M5 5l6 6M11 5l-6 6",
  braces: "M6 3C3 3 5.5 8 2.5 8 5.5 8 3 13 6 13M10 3c3 0 .5 5 3.5 5-3 0-.5 5-3.5 5",
  pencil: "M2.5 13.5l.7-3L11 2.7 13.3 5l-7.8 7.8zM9.5 4.2l2.3 2.3",
  left: "M2.5 2v12M5 5.5h8.5M5 10.5h5",
  centre: "M8 2v12M3 5.5h10M5 10.5h6",
  right: "M13.5 2v12M11 5.5H2.5M11 10.5H6",
  top: "M2 2.5h12M5.5 5v8.5M10.5 5v5",
  middle: "M2 8h12M5.5 3v10M10.5 5v6",
  bottom: "M2 13.5h12M5.5 11V2.5M10.5 11V6",
  horizontally: "M2.5 2v12M13.5 2v12M6.5 5h3v6h-3z",
  vertically: "M2 2.5h12M2 13.5h12M5 6.5h6v3H5z",
  target: "M4 8a4 4 0 108 0 4 4 0 00-8 0M8 1.5V6M8 10v4.5M1.5 8H6M10 8h4.5",
  component:
    "M8 1.5l2.5 2.5L8 6.5 5.5 4zM8 9.5l2.5 2.5L8 14.5 5.5 12zM4 5.5L6.5 8 4 10.5 1.5 8zM12 5.5L14.5 8 12 10.5 9.5 8z",
  plus: "M8 3v10M3 8h10",
  minus: "M3 8h10",
  more: "M2.5 4h11M2.5 8h11M2.5 12h11",
  sliders: "M2.5 5h11M2.5 11h11M6 3v4M10 9v4",
  undo: "M5.5 3l-3 3 3 3M2.5 6H10a3.5 3.5 0 010 7H7",
  redo: "M10.5 3l3 3-3 3M13.5 6H6a3.5 3.5 0 000 7h3",
  play: "M4.5 2.5v11l9-5.5z",
  pause: "M5 3v10M11 3v10",
  keyframe: "M8 2l6 6-6 6-6-6z",
  split: "M8 1.5v13M1.5 4.5h4v7h-4M14.5 4.5h-4v7h4",
  overlay: "M1.5 3h13v10h-13zM8.5 5h4v3h-4z",
  timeline: "M2 4h7M5 8h9M3 12h6",
  layers: "M8 2l6 3.5L8 9 2 5.5zM2 10l6 3.5L14 10",
  table: "M2 3h12v10H2zM2 6.5h12M6.5 3v10",
  file: "M8 10V2.5M5 5.5l3-3 3 3M2.5 10v3.5h11V10",
  page: "M3.5 2H9l3.5 3.5V14h-9zM9 2v3.5h3.5",
  text: "M3 5V3h10v2M8 3v10M6 13h4",
  shape: "M6.5 6.5H14V14H6.5zM4.5 9.7a4 4 0 115.2-5.2",
  image: "M2 3h12v10H2zM2 11l4-4 6 6M11 6h.1",
  video: "M2 3h12v10H2zM6.5 6v4L10 8z",
  audio: "M2 7v2M5 4v8M8 2v12M11 5v6M14 7v2",
  blur: "M8 2c2.5 3 4 5.2 4 7.5a4 4 0 01-8 0C4 7.2 5.5 5 8 2z",
  box: "M2.5 2.5h11v11h-11zM5 6h6M5 10h4",
  scene: "M2 3h12v10H2zM2 6.5h12M6.5 3L5 6.5M11 3L9.5 6.5",
  voice: "M6 4a2 2 0 014 0v3.5a2 2 0 01-4 0zM3.5 7.5a4.5 4.5 0 009 0M8 12v2",
  captions: "M1.5 3h13v10h-13zM4 8h2M8.5 8H12M4 10.5h5M11.5 10.5h.5",
  effect: "M8 2l1.5 4.5L14 8l-4.5 1.5L8 14l-1.5-4.5L2 8l4.5-1.5z",
  motion: "M6.5 8a4 4 0 108 0 4 4 0 00-8 0M2.5 5h2M1.5 8H4M2.5 11h2",
  transition: "M2.5 4l11 8V4l-11 8z",
};

export type IconName = keyof typeof ICONS;

export function iconOf(type: string): IconName {
  const name = { media: "video", waveform: "audio" }[type] ?? type;
  return Object.hasOwn(ICONS, name) ? (name as IconName) : "shape";
}

export function Icon({ name }: { name: IconName }): JSX.Element {
  return (
    <svg class="glyph" viewBox="0 0 16 16" aria-hidden="true">
      <path d={ICONS[name]} />
    </svg>
  );
}

interface IconButtonProps {
  icon: IconName;
  label: string;
  /** Shown beside the icon where there is space. */
  caption?: string;
  shortcut?: string;
  /** Unlike `disabled`, this keeps the keyboard's focus. */
  isDisabled?: boolean;
  isPressed?: boolean;
  onClick: () => void;
}

export function IconButton({
  icon,
  label,
  caption,
  shortcut,
  isDisabled,
  isPressed,
  onClick,
}: IconButtonProps): JSX.Element {
  return (
    <button
      class="quiet icon"
      title={shortcut ? `${label} (${shortcut})` : label}
      aria-label={label}
      aria-disabled={isDisabled}
      aria-pressed={isPressed}
      onClick={isDisabled ? undefined : onClick}
    >
      <Icon name={icon} />
      {caption && <span>{caption}</span>}
    </button>
  );
}
