/** The switch that puts the selected element behind the people in the footage. */
import type { JSX } from "preact";
import { request } from "../../shared/api";
import { canGoBehindPeople, layerOf, toggleBehindPeople } from "../commands/people";
import { isBehindPeople } from "../document/people";
import { run } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";

/** A node may have got the model since the page was loaded. */
async function putBehind(): Promise<void> {
  const step = store.present.value;
  const { people } = await request<{ people: boolean }>("GET", "v1/capabilities");
  if (!people) throw new Error("No render node can find people. On one, run: framelane models pull people");
  if (store.present.value.selection !== step.selection)
    throw new Error("Nothing was put behind people, because the selection has changed.");
  run(toggleBehindPeople);
}

export function BehindPeople(): JSX.Element | null {
  const composition = store.composition.value ?? {};
  const selected = store.selected.value;
  if (store.selection.value.length !== 1 || !canGoBehindPeople(composition, selected)) return null;
  const isBehind = isBehindPeople(store.elements.value.get(layerOf(composition, selected)));
  return (
    <button
      aria-pressed={isBehind}
      title="The people in the clips below pass in front of it"
      onClick={() => (isBehind ? run(toggleBehindPeople) : ui.task(putBehind))}
    >
      Behind people
    </button>
  );
}
