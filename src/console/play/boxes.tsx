/** The elements' boxes over the preview: a click selects one, and a drag moves it. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { ElementBox, FrameLayout } from "../shared/api";
import { type Composition, elementsOf } from "./composition";
import { drag } from "./drag";
import { inUnitOf, isDraggable, select, set } from "./edits";

interface BoxesProps {
  view: EditorView;
  composition: Composition;
  layout: FrameLayout;
  selected: string;
  /** Whether the layout is that of the editor's text. */
  isCurrent: boolean;
}

export function Boxes({ view, composition, layout, selected, isCurrent }: BoxesProps): JSX.Element {
  const svg = useRef<SVGSVGElement>(null);
  const [moved, setMoved] = useState<{ box: ElementBox; x: number; y: number }>();
  const elements = elementsOf(composition);
  /** What a drag of `box` moves: the child of a box element moves its outermost box. */
  function movable(box: ElementBox): ElementBox {
    const below = layout.boxes.slice(0, layout.boxes.indexOf(box)).reverse();
    return (box.in_flow && below.find((other) => !other.in_flow && box.path.startsWith(`${other.path}.`))) || box;
  }
  function freeAxes(box: ElementBox): ("x" | "y")[] {
    const { path } = movable(box);
    const element = elements.get(path);
    const isStacked = composition.groups?.some((group) => group.layout && group.member_ids?.includes(element?.id));
    return (["x", "y"] as const).filter((axis) => !isStacked && isDraggable(element, axis));
  }
  function press(event: PointerEvent, pressed: ElementBox): void {
    select(view, pressed.path);
    const box = movable(pressed);
    const [free, zoom] = [freeAxes(box), svg.current?.getScreenCTM()?.a ?? 1];
    const [a = 1, b = 0, c = 0, d = 1] = box.axes;
    const determinant = (a * d - b * c) * zoom;
    if (!isCurrent || !free.length || !determinant) return;
    drag(event, (right, down, isDone) => {
      const by = {
        x: free.includes("x") ? (d * right - c * down) / determinant : 0,
        y: free.includes("y") ? (a * down - b * right) / determinant : 0,
      };
      setMoved({ box, x: a * by.x + c * by.y, y: b * by.x + d * by.y });
      const changed = free
        .filter((axis) => isDone && Math.abs(by[axis]) >= 0.5)
        .map((axis) => {
          const index = Number(axis === "y");
          const pixels = (box.position[index] ?? 0) + by[axis];
          return [axis, inUnitOf(elements.get(box.path)?.[axis], pixels, box.container[index] ?? 1)] as const;
        });
      if (changed.length) set(view, box.path, Object.fromEntries(changed));
    });
  }
  return (
    <svg ref={svg} viewBox={`0 0 ${layout.width} ${layout.height}`} aria-hidden="true" data-current={isCurrent}>
      {layout.boxes.map((box) => (
        <polygon
          points={box.corners.join(" ")}
          transform={moved?.box === box ? `translate(${moved.x} ${moved.y})` : undefined}
          data-path={box.path}
          data-selected={box.path === selected}
          data-draggable={freeAxes(box).length > 0}
          onPointerDown={(event) => press(event, box)}
        >
          <title>
            {freeAxes(box).length ? box.path : `${box.path} has a relative, keyframed or placeholder position`}
          </title>
        </polygon>
      ))}
    </svg>
  );
}
