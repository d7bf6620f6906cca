/** The panel that lists and arranges the elements. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { type Element, childPath, indexOf, parentOf } from "./composition";
import { type Editing, onlyFor } from "./editing";
import { IconButton } from "./icons";
import { Outline } from "./outline";
import { duplicate, move, remove } from "./sequence";

interface InspectorProps {
  editing: Editing;
  text: string;
  elements: Map<string, Element>;
  selected: string;
}

/** Whether a key acts on the selection, and not on a control. */
export function isShortcut(event: KeyboardEvent): boolean {
  const target = event.target as HTMLElement;
  if (event.repeat || document.querySelector("dialog[open]") || target.closest("textarea")) return false;
  return target === document.body || target.closest(".stage, .timeline, .elements, .toolbar") !== null;
}

export function Inspector({ editing, text, elements, selected }: InspectorProps): JSX.Element {
  const isSelected = elements.has(selected);
  const reorder = (path: string, index: number): void =>
    editing.run(onlyFor(text, (context) => move(context.text, path, index)));
  const canStep = (by: number): boolean => elements.has(childPath(parentOf(selected), indexOf(selected) + by));
  const step = (by: number): void => void (canStep(by) && reorder(selected, indexOf(selected) + by));
  /** The copied element as JSON, as its path may change. */
  const copied = useRef("");
  function paste(): void {
    const [selected] = [...elements].find(([, element]) => JSON.stringify(element) === copied.current) ?? [];
    editing.show((context) => {
      if (!selected) throw new Error("The copied element has changed or is gone. Copy it again.");
      return onlyFor(text, duplicate, selected)(context);
    });
  }
  useLayoutEffect(() => {
    function onKeyDown(event: KeyboardEvent): void {
      const { key, altKey, ctrlKey, metaKey } = event;
      if (!isShortcut(event)) return;
      const chord = (ctrlKey || metaKey) && key.toLowerCase();
      if (chord === "v" && copied.current) paste();
      if (!isSelected) return;
      if (chord === "c") copied.current = JSON.stringify(elements.get(selected));
      if (key === "Delete" || key === "Backspace") editing.run(onlyFor(text, remove, selected));
      else if (chord === "d") editing.show(duplicate);
      else if (key === "ArrowUp" && altKey) step(-1);
      else if (key === "ArrowDown" && altKey) step(1);
      else if (key === "Escape") editing.select("");
      else return;
      event.preventDefault();
    }
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  });
  return (
    <section class="elements" data-tab="Elements">
      <div class="row heading">
        <h2 class="grow">Elements</h2>
        <IconButton icon="up" label="Move up" shortcut="Alt-↑" isDisabled={!canStep(-1)} onClick={() => step(-1)} />
        <IconButton icon="down" label="Move down" shortcut="Alt-↓" isDisabled={!canStep(1)} onClick={() => step(1)} />
        <IconButton
          icon="copy"
          label="Duplicate"
          shortcut="Ctrl-D"
          isDisabled={!isSelected}
          onClick={() => editing.show(duplicate)}
        />
        <IconButton
          icon="bin"
          label="Delete"
          shortcut="Del"
          isDisabled={!isSelected}
          onClick={() => editing.run(onlyFor(text, remove, selected))}
        />
      </div>
      <IconButton
        icon="sliders"
        label="Canvas"
        caption="Canvas"
        isPressed={!isSelected}
        onClick={() => editing.select("")}
      />
      {elements.size > 0 && <Outline {...{ elements, selected }} onSelect={editing.select} onReorder={reorder} />}
    </section>
  );
}
