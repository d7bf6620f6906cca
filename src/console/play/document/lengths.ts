/** Positions and sizes in the composition's units. */

export const DEFAULT_FONT_SIZE = 16;

const QUANTITY = /^\s*([-+]?[\d.]+)\s*(px|%|vw|vh|vmin|vmax)?\s*$/;
/** The error, in pixels, up to which a relative length has one decimal instead of two. */
const MAX_ROUNDING = 0.25;

interface Canvas {
  width: number;
  height: number;
}

/** A plain number and its unit: nothing for `auto`, a placeholder or a relative value. */
export function quantity(value: unknown): { amount: number; unit: string } | undefined {
  if (typeof value === "number") return { amount: value, unit: "px" };
  const match = typeof value === "string" && QUANTITY.exec(value);
  return match ? { amount: Number(match[1]), unit: match[2] ?? "px" } : undefined;
}

function pixelsPer(unit: string, container: number, { width, height }: Canvas): number {
  const wholes = {
    "%": container,
    vw: width,
    vh: height,
    vmin: Math.min(width, height),
    vmax: Math.max(width, height),
  };
  return ((wholes as Record<string, number>)[unit] ?? 100) / 100;
}

export function toPixels(value: unknown, container: number, canvas: Canvas): number | undefined {
  const length = quantity(value);
  return length && length.amount * pixelsPer(length.unit, container, canvas);
}

/** A length in the unit of its previous value. */
export function inUnitOf(previous: unknown, pixels: number, container: number, canvas: Canvas): number | string {
  const unit = quantity(previous ?? "0%")?.unit;
  const factor = unit && pixelsPer(unit, container, canvas);
  if (typeof previous === "number" || !factor) return Math.round(pixels);
  if (unit === "px") return `${Math.round(pixels)}px`;
  const short = Number((pixels / factor).toFixed(1));
  return `${Math.abs(short * factor - pixels) <= MAX_ROUNDING ? short : Number((pixels / factor).toFixed(2))}${unit}`;
}
