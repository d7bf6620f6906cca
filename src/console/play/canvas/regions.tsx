/** The regions of the selected element's `redact`, over the preview: a click chooses one, a drag moves it, and handles resize it. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { SourceBox } from "../../shared/api";
import { HANDLES } from "../commands/gestures";
import { draggedArea, placeRegion } from "../commands/redact";
import type { Values } from "../document/composition";
import { type Quad, type Vector, add, cornersOf, pointAt, times } from "../document/geometry";
import type { Placement } from "../document/placement";
import { areaOf, projectionOf, regionsOf } from "../document/regions";
import { run } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";
import type { Drag, Pointer } from "../widgets/drag";
import { Grip } from "./grip";

interface RegionsProps {
  placement: Placement;
  source: SourceBox;
  /** CSS pixels for each pixel of the canvas. */
  zoom: () => number;
  drag: (down: PointerEvent, drag: Drag) => void;
}

function isActive({ start = 0, end = Infinity }: Values, { time }: SourceBox): boolean {
  return typeof time !== "number" || (Number(start) <= time + 0.001 && time < Number(end));
}

export function Regions({ placement: { element, layout }, source, zoom, drag }: RegionsProps): JSX.Element {
  const [dragged, setDragged] = useState<Quad>();
  const { toCanvas, toSource } = projectionOf(source);
  const chosen = store.region.value;
  const regions = regionsOf(element).flatMap((region, index) => {
    const area = (index === chosen && dragged) || areaOf(region, source);
    return area ? [{ index, area, isActive: isActive(region, source) }] : [];
  });
  const resizable = dragged ? undefined : regions.find(({ index }) => index === chosen);

  function press(down: PointerEvent, { index, area }: (typeof regions)[number], grip?: Vector): void {
    ui.regionIndex.value = index;
    ui.side.value = "Properties";
    const start = pointAt(area, grip ?? [0.5, 0.5]);
    const scale = zoom();
    function areaAt({ by }: Pointer): Quad {
      const end = toSource(add(toCanvas(start), times(by, 1 / scale)));
      return draggedArea(area, grip, add(end, times(start, -1)));
    }
    drag(down, {
      onMove: (pointer) => setDragged(pointer && areaAt(pointer)),
      onEnd: (pointer) => run(placeRegion(index, source, areaAt(pointer))),
    });
  }

  return (
    <>
      <svg class="regions" viewBox={`0 0 ${layout.width} ${layout.height}`} aria-hidden="true">
        {regions.map((region) => (
          <polygon
            points={cornersOf(region.area).map(toCanvas).join(" ")}
            data-chosen={region.index === chosen}
            data-active={region.isActive}
            data-draggable
            onPointerDown={(event) => press(event, region)}
          >
            <title>Region {region.index + 1}</title>
          </polygon>
        ))}
      </svg>
      {resizable && (
        <div class="handles">
          {Object.entries(HANDLES).map(([name, at]) => (
            <Grip
              {...{ name, layout }}
              point={toCanvas(pointAt(resizable.area, at))}
              centre={toCanvas(resizable.area.centre)}
              onPress={(event) => press(event, resizable, at)}
            />
          ))}
        </div>
      )}
    </>
  );
}
