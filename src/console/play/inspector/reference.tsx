/** Chooses the element that a field names: by its name, or by a click in the preview. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { type Composition, elementsOf, labelOf, scenesAbove } from "../document/composition";
import * as ui from "../state/ui";
import { IconButton } from "../widgets/icons";

/** No ID has a space. */
const BY_PATH = "path ";
const BY_HAND = "by hand";

interface ReferenceProps {
  id: string;
  label: string;
  composition: Composition;
  /** The paths of the elements that it may name. */
  candidates: string[];
  value: string;
  isMixed?: boolean;
  onPick: (path: string) => void;
  /** For an ID that no element has as it is written, such as that of a repeat's copy. */
  onType: () => void;
}

/** Until it is cancelled, a click in the preview picks the front candidate under the pointer, and selects nothing. */
function usePicking(candidates: string[], onPick: (path: string) => void): [boolean, (isOn: boolean) => void] {
  const [isPicking, setPicking] = useState(false);
  useEffect(() => {
    if (!isPicking) return undefined;
    function onPointerDown(event: PointerEvent): void {
      if (!(event.target as Element).closest(".boxes")) return;
      event.stopPropagation();
      const paths = document
        .elementsFromPoint(event.clientX, event.clientY)
        .flatMap((one) => one.getAttribute("data-path") ?? one.getAttribute("data-part-of") ?? []);
      const target = paths
        .flatMap((path) => [path, ...scenesAbove(path).reverse()])
        .find((path) => candidates.includes(path));
      if (!target) return ui.tell("This field cannot name that. Click another element, or press Escape.");
      setPicking(false);
      onPick(target);
    }
    function onKeyDown(event: KeyboardEvent): void {
      if (event.key !== "Escape") return;
      event.stopPropagation();
      setPicking(false);
      ui.message.value = {};
    }
    const listeners = new AbortController();
    const options = { capture: true, signal: listeners.signal };
    addEventListener("pointerdown", onPointerDown, options);
    addEventListener("keydown", onKeyDown, options);
    return () => listeners.abort();
  });
  return [isPicking, setPicking];
}

export function ReferenceInput(props: ReferenceProps): JSX.Element {
  const { id, label, composition, candidates, value, isMixed, onPick, onType } = props;
  const [isPicking, setPicking] = usePicking(candidates, onPick);
  const elements = elementsOf(composition);
  const labels = candidates.map((path) => labelOf(elements.get(path)));
  const options = candidates.map((path, index) => {
    const name = labels[index];
    const ordinal = labels.slice(0, index + 1).filter((other) => other === name).length;
    return { path, key: elements.get(path)?.id || BY_PATH + path, name: ordinal > 1 ? `${name} (${ordinal})` : name };
  });
  function choose(key: string): void {
    const option = options.find((one) => one.key === key);
    if (option) onPick(option.path);
    else if (key === BY_HAND) onType();
  }
  function toggle(): void {
    setPicking(!isPicking);
    ui.message.value = isPicking ? {} : { note: "Click the element in the preview, or press Escape." };
  }
  return (
    <>
      <select id={id} value={value} onChange={(event) => choose(event.currentTarget.value)}>
        {!options.some(({ key }) => key === value) && <option value={value}>{isMixed ? "Mixed" : value}</option>}
        {options.map(({ key, name }) => (
          <option value={key}>{name}</option>
        ))}
        <option value={BY_HAND}>Type an ID…</option>
      </select>
      <IconButton icon="target" label={`Pick ${label} in the preview`} isPressed={isPicking} onClick={toggle} />
    </>
  );
}
