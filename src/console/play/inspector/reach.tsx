/** Says which shapes an edit covers, and lets the user choose. */
import type { JSX } from "preact";
import { type Reach, originOf } from "../document/targets";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { Segments } from "../widgets/panes";

const REACHES: Reach[] = ["automatic", "shape", "all"];

export function ReachChoice(): JSX.Element | null {
  const shape = store.shapes.value?.current.label;
  if (!shape) return null;
  const names = { automatic: "Automatic", shape: `${shape} only`, all: "All shapes" };
  const effects = {
    automatic: `A drag changes ${shape} alone. A field changes all shapes, unless a tag beside it says otherwise.`,
    shape: `Drags and fields change ${shape} alone. Words, files and times are the same in all shapes.`,
    all: "Drags and fields change all shapes, and replace what a shape had of its own.",
  };
  return (
    <div class="reach">
      <Segments
        label="Edits apply to"
        options={REACHES}
        value={ui.reach.value}
        nameOf={(reach) => names[reach]}
        onChange={(reach) => (ui.reach.value = reach)}
      />
      <small class="muted">{effects[ui.reach.value]}</small>
    </div>
  );
}

/** Marks a field of the element at `path` whose value is not simply the element's own. */
export function OriginMark({ path, name }: { path: string; name: string }): JSX.Element | null {
  const shapes = store.shapes.value;
  const origin = path ? originOf(store.written.value ?? {}, path, name, store.kept.value, shapes) : undefined;
  if (!origin) return null;
  const { definition, condition, label } = origin;
  const title = definition
    ? `From the component “${definition}”. An edit changes this element alone.`
    : `This value applies if ${condition}.`;
  return (
    <small class={definition ? "muted clipped" : "tag clipped"} title={title}>
      {label}
    </small>
  );
}
