/** The tree of elements as they are written, including those that are hidden or dropped by a condition. */
import type { JSX } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Element, asText, childPath, indexOf, isWithin, labelOf, parentOf } from "./composition";
import { drag } from "./drag";
import { Icon, iconOf } from "./icons";

interface OutlineProps {
  elements: Map<string, Element>;
  selected: string;
  onSelect: (path: string) => void;
  onReorder: (path: string, index: number) => void;
}

function tagsOf(element: Element): string {
  const tags = ["repeat", "if", "unless"].filter((field) => element[field]);
  if (element.visible === false) tags.push("hidden");
  return tags.join(" · ");
}

export function Outline({ elements, selected, onSelect, onReorder }: OutlineProps): JSX.Element {
  const id = useId();
  const tree = useRef<HTMLDivElement>(null);
  const [drop, setDrop] = useState<{ row?: string; side: "before" | "after" }>();
  const paths = [...elements.keys()];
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
      ArrowRight: childPath(selected, 0),
      Home: paths[0],
      End: paths.at(-1),
    };
    if (event.altKey || !(event.key in targets)) return;
    event.preventDefault();
    const target = targets[event.key];
    if (target && elements.has(target)) onSelect(target);
  }
  /** A dragged row takes the place of the sibling under the pointer. */
  function press(down: PointerEvent, path: string): void {
    const siblings = paths.filter((other) => parentOf(other) === parentOf(path));
    drag(down, (_x, _y, isDone, { clientY, type }) => {
      const reached = siblings.findLast((sibling) => (rowOf(sibling)?.getBoundingClientRect().top ?? 0) <= clientY);
      const target = reached ?? siblings[0] ?? path;
      if (isDone || target === path) setDrop(undefined);
      else if (indexOf(target) < indexOf(path)) setDrop({ row: target, side: "before" });
      else setDrop({ row: paths.findLast((row) => isWithin(row, target)), side: "after" });
      if (type === "pointerup" && target !== path) onReorder(path, indexOf(target));
    });
  }
  return (
    <div
      ref={tree}
      class="outline"
      role="tree"
      aria-label="Elements"
      aria-activedescendant={elements.has(selected) ? id + selected : undefined}
      tabIndex={0}
      onKeyDown={onKeyDown}
    >
      {[...elements].map(([path, element]) => (
        <div
          id={id + path}
          role="treeitem"
          aria-level={path.split(".").length}
          aria-selected={path === selected}
          data-drop={drop?.row === path ? drop.side : undefined}
          style={{ "--level": path.split(".").length }}
          onPointerDown={(event) => press(event, path)}
          onClick={() => onSelect(path)}
        >
          <Icon name={iconOf(asText(element.type))} />
          <span class="grow clipped">{labelOf(element)}</span>
          <small>{tagsOf(element)}</small>
        </div>
      ))}
    </div>
  );
}
