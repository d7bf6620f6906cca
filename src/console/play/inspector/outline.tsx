/** The tree of elements from front to back, including those that are hidden or dropped by a condition. */
import type { JSX } from "preact";
import { useId, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { editWords, renameElement } from "../canvas/words";
import { peersOf, restacked, rowsOf } from "../commands/stacking";
import { type Composition, type Element, asText, isWithin, labelOf, parentOf } from "../document/composition";
import { wordsOf } from "../document/labels";
import { dropTarget } from "../shell/drops";
import { focus, isAdding, run, select, toggle } from "../state/dispatch";
import { shownLabel } from "../state/shown";
import * as store from "../state/store";
import { type Pointer, useDrag } from "../widgets/drag";
import { Icon, iconOf } from "../widgets/icons";

function tagsOf(element: Element): string {
  const tags = ["repeat", "if", "unless"].filter((field) => element[field]);
  const use = asText(element.use);
  if (use) tags.unshift(wordsOf(use) === wordsOf(labelOf(element)) ? "component" : use);
  if (element.visible === false) tags.push("hidden");
  return tags.join(" · ");
}

export function Outline({ composition }: { composition: Composition }): JSX.Element {
  const elements = store.elements.value;
  const selected = store.selected.value;
  const id = useId();
  const tree = useRef<HTMLDivElement>(null);
  const [drop, setDrop] = useState<{ row?: string; side: "before" | "after" }>();
  const drag = useDrag(tree);
  const paths = useMemo(() => rowsOf(composition), [composition]);
  const rowOf = (path: string): HTMLElement | null => document.getElementById(id + path);
  // `scrollIntoView` would scroll the page too.
  useLayoutEffect(() => {
    const row = rowOf(selected);
    if (!row || !tree.current) return;
    const least = row.offsetTop + row.offsetHeight - tree.current.clientHeight;
    tree.current.scrollTop = Math.min(row.offsetTop, Math.max(least, tree.current.scrollTop));
  }, [selected]);

  function onKeyDown(event: KeyboardEvent): void {
    const index = paths.indexOf(selected);
    const targets: Record<string, string | undefined> = {
      ArrowUp: paths[index - 1],
      ArrowDown: paths[index + 1],
      ArrowLeft: parentOf(selected),
      ArrowRight: paths.find((path) => parentOf(path) === selected),
      Home: paths[0],
      End: paths.at(-1),
    };
    if (event.altKey || !(event.key in targets)) return;
    event.preventDefault();
    const target = targets[event.key];
    if (target) (event.shiftKey ? extendTo : focus)(target);
  }
  /** Selects the siblings from the first selected one to `path`. */
  function extendTo(path: string): void {
    const peers = peersOf(composition, path);
    const from = peers.indexOf(store.selection.value[0] ?? "");
    const to = peers.indexOf(path);
    if (from < 0) toggle(path);
    else select(from <= to ? peers.slice(from, to + 1) : peers.slice(to, from + 1).reverse());
  }
  /** A dragged row takes the place of the sibling under the pointer. */
  function press(down: PointerEvent, path: string): void {
    const peers = peersOf(composition, path);
    const targetAt = ({ at }: Pointer): string =>
      peers.findLast((peer) => (rowOf(peer)?.getBoundingClientRect().top ?? 0) <= at[1]) ?? peers[0] ?? path;
    drag(down, {
      onMove(pointer) {
        const target = pointer ? targetAt(pointer) : path;
        if (target === path) setDrop(undefined);
        else if (peers.indexOf(target) < peers.indexOf(path)) setDrop({ row: target, side: "before" });
        else setDrop({ row: paths.findLast((row) => isWithin(row, target)), side: "after" });
      },
      onEnd(pointer) {
        const target = targetAt(pointer);
        if (target !== path) run(({ text }) => restacked(text, path, target));
      },
    });
  }
  const rows = paths.map((path) => [path, elements.get(path) ?? { type: "" }] as const);
  return (
    <div
      ref={tree}
      class="outline"
      role="tree"
      aria-multiselectable
      aria-label="Elements"
      aria-activedescendant={elements.has(selected) ? id + selected : undefined}
      tabIndex={0}
      onKeyDown={onKeyDown}
    >
      {rows.map(([path, element]) => (
        <div
          id={id + path}
          role="treeitem"
          aria-level={path.split(".").length}
          aria-selected={store.selection.value.includes(path)}
          data-path={path}
          data-drop={drop?.row === path ? drop.side : dropTarget.value?.path === path}
          style={{ "--level": path.split(".").length }}
          onPointerDown={(event) => press(event, path)}
          onClick={(event) => (event.shiftKey ? extendTo : isAdding(event) ? toggle : focus)(path)}
          onDblClick={() => (element.type === "text" || element.speech ? editWords : renameElement)(path)}
        >
          <Icon name={iconOf(asText(element.type))} />
          <span class="clipped">{shownLabel(path)}</span>
          <small class="grow clipped">{tagsOf(element)}</small>
        </div>
      ))}
    </div>
  );
}
