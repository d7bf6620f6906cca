/** The panel that lists and arranges the elements. */
import type { JSX } from "preact";
import { forEach } from "../commands/command";
import { duplicate, remove } from "../commands/sequence";
import { neighbourOf, stepped } from "../commands/stacking";
import { run, select } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { IconButton } from "../widgets/icons";
import { Outline } from "./outline";

function showCanvas(): void {
  select([]);
  ui.showPane("Properties");
}

export function Inspector(): JSX.Element {
  const composition = store.composition.value ?? {};
  const selected = store.selected.value;
  return (
    <section class="elements" data-tab="Elements">
      <div class="row heading">
        <h2 class="grow" title="The first is in front">
          Elements
        </h2>
        <IconButton
          icon="up"
          label="Move up"
          shortcut="Alt-↑"
          isDisabled={!neighbourOf(composition, selected, -1)}
          onClick={() => run(stepped(-1))}
        />
        <IconButton
          icon="down"
          label="Move down"
          shortcut="Alt-↓"
          isDisabled={!neighbourOf(composition, selected, 1)}
          onClick={() => run(stepped(1))}
        />
        <IconButton
          icon="copy"
          label="Duplicate"
          shortcut="Ctrl-D"
          isDisabled={!selected}
          onClick={() => run(forEach(duplicate), { reveals: true })}
        />
        <IconButton
          icon="bin"
          label="Delete"
          shortcut="Del"
          isDisabled={!selected}
          onClick={() => run(forEach(remove))}
        />
      </div>
      <IconButton icon="sliders" label="Canvas" caption="Canvas" isPressed={!selected} onClick={showCanvas} />
      {store.elements.value.size > 0 && <Outline composition={composition} />}
    </section>
  );
}
