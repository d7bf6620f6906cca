/** The source time at the playhead, and the buttons that make it the start or the end of the chosen region. */
import type { JSX } from "preact";
import { trimRegion } from "../commands/redact";
import { run } from "../state/dispatch";
import * as preview from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";

export function RegionTimes(): JSX.Element | null {
  const index = store.region.value;
  const time = preview.layout.value?.boxes.find(({ path }) => path === store.selected.value)?.source?.time;
  if (typeof time !== "number") return null;
  const isDrawn = preview.isCurrent.value && preview.frame.value?.time === ui.time.value;
  return (
    <div class="row">
      <small class="muted grow">Source at {time.toFixed(2)} s</small>
      {index !== undefined &&
        (["start", "end"] as const).map((edge) => (
          <button disabled={!isDrawn} onClick={() => run(trimRegion(index, edge, time))}>
            {edge === "start" ? "Start here" : "End here"}
          </button>
        ))}
    </div>
  );
}
