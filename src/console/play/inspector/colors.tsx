/** The pickers of a colour, and of the two colours of a plain gradient. */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";

const GRADIENT = /^linear-gradient\((-?[\d.]+deg), (#?\w+), (#?\w+)\)$/;
const FIRST = "#4f46e5";
const SECOND = "#f43f8e";

interface SwatchProps {
  name: string;
  color: string;
  onChange: (color: string) => void;
}

/** A CSS colour as `#rrggbb`, the only form that a colour input takes, and its alpha as `aa` unless it is opaque. */
function asHex(color: string): { rgb: string; alpha: string } {
  const context = new OffscreenCanvas(1, 1).getContext("2d");
  if (!context) return { rgb: "#000000", alpha: "" };
  context.fillStyle = color;
  context.fillRect(0, 0, 1, 1);
  const hex = [...context.getImageData(0, 0, 1, 1).data].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  // A colour picked in place of `transparent` should show.
  return { rgb: `#${hex.slice(0, 6)}`, alpha: hex.slice(6).replace(/ff|00/, "") };
}

export function Swatch({ name, color, onChange }: SwatchProps): JSX.Element {
  const { rgb, alpha } = useMemo(() => asHex(color), [color]);
  return (
    <input
      type="color"
      aria-label={`Pick ${name}`}
      value={rgb}
      onInput={(event) => onChange(event.currentTarget.value + alpha)}
    />
  );
}

export function gradientFrom(color: string): string {
  const { rgb, alpha } = asHex(color || FIRST);
  return `linear-gradient(135deg, ${rgb}${alpha}, ${SECOND})`;
}

export function Swatches({ name, color, onChange }: SwatchProps): JSX.Element {
  const [, angle, first = "", second = ""] = GRADIENT.exec(color) ?? [];
  if (!angle) return <Swatch {...{ name, color, onChange }} />;
  return (
    <>
      <Swatch
        name={`start of ${name}`}
        color={first}
        onChange={(first) => onChange(`linear-gradient(${angle}, ${first}, ${second})`)}
      />
      <Swatch
        name={`end of ${name}`}
        color={second}
        onChange={(second) => onChange(`linear-gradient(${angle}, ${first}, ${second})`)}
      />
    </>
  );
}
