/** A handle over the preview. */
import type { JSX } from "preact";
import { percent } from "../../shared/format";
import type { Vector } from "../document/geometry";
import type { Layout } from "../document/layout";

interface GripProps {
  /** A compass direction. */
  name: string;
  layout: Layout;
  /** In canvas pixels: its position, and the centre of what it resizes. */
  point: Vector;
  centre: Vector;
  onPress: (down: PointerEvent) => void;
}

/** It is offset outwards, so that it does not cover what it resizes, and is clamped to the canvas. */
export function Grip({ name, layout, point: [x, y], centre, onPress }: GripProps): JSX.Element {
  const within = (fraction: number): string => percent(Math.max(0, Math.min(1, fraction)));
  const outwards = (distance: number): string => percent((Math.sign(Math.round(distance)) - 1) / 2);
  const style = {
    left: within(x / layout.width),
    top: within(y / layout.height),
    translate: `${outwards(x - centre[0])} ${outwards(y - centre[1])}`,
    cursor: `${name}-resize`,
  };
  return <i data-handle={name} style={style} onPointerDown={onPress} />;
}
