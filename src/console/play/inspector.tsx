/** The panel that lists and arranges the elements, and shows the properties of the selected one. */
import type { Diagnostic } from "@codemirror/lint";
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo, useState } from "preact/hooks";
import { Alert, Empty } from "../shared/components";
import { useAction } from "../shared/hooks";
import { duplicated, reordered } from "./arrange";
import type { Schema } from "./completion";
import { type Composition, type Element, asText, childPath, elementsOf, indexOf } from "./composition";
import { isObject, isWithin, parentOf, parse } from "./composition";
import { type Edit, commit, elementAt, select } from "./edits";
import { type Field, fieldsOf } from "./fields";
import { IconButton } from "./icons";
import "./inspector.css";
import { Outline } from "./outline";
import { PRESETS, added } from "./presets";
import type { Preview } from "./preview";
import { Property } from "./property";
import { removed } from "./removal";
import { sampleUrl } from "./upload";

interface InspectorProps {
  view: EditorView;
  schema: Schema;
  fonts: string[];
  preview: Preview;
  text: string;
  selected: string;
  time: number;
  onSeek: (time: number) => void;
}

function compositionOf(text: string): Composition | undefined {
  try {
    const composition = parse(text);
    return isObject(composition) ? composition : undefined;
  } catch {
    return undefined;
  }
}

export function Inspector({ view, schema, fonts, preview, text, selected, time, onSeek }: InspectorProps): JSX.Element {
  const composition = useMemo(() => compositionOf(text), [text]);
  const elements = useMemo(() => elementsOf(composition), [composition]);
  const element = elements.get(selected);
  const layout = preview.frame?.text === text ? preview.frame.layout : undefined;
  const action = useAction();
  /** The last command's note or error shows until the text changes. */
  const [outcome, setOutcome] = useState<{ text: string; note?: string }>();
  /** The element to bring into the preview, once its time is known. */
  const [sought, setSought] = useState<string>();
  useEffect(() => {
    if (!sought || !layout) return;
    setSought(undefined);
    const spans = layout.elements.filter(({ path, start }) => path === sought && start < layout.duration);
    if (spans[0] && !spans.some(({ start, end }) => start <= time && time < end))
      onSeek((spans[0].start + Math.min(spans[0].end, layout.duration)) / 2);
  }, [sought, layout]);

  function run(command: () => Edit | Promise<Edit>, onDone?: (selected: string) => void): void {
    setOutcome({ text });
    action.run(async () => {
      const edit = await command();
      commit(view, edit);
      setOutcome(edit);
      onDone?.(edit.selected);
    });
  }
  function add(preset: Element): void {
    run(async () => {
      const source_url = preset.type === "image" ? await sampleUrl("media/photo-1.jpg", () => undefined) : undefined;
      // The text may have changed during the upload.
      const text = view.state.sliceDoc();
      return added(text, elementAt(text, view.state.selection.main.from), { ...preset, source_url });
    }, setSought);
  }
  function show(path: string): void {
    select(view, path);
    setSought(path);
  }
  const reorder = (path: string, index: number): void => run(() => reordered(view.state.sliceDoc(), path, index));
  const canMove = (by: number): boolean => elements.has(childPath(parentOf(selected), indexOf(selected) + by));
  const move = (by: number): void => void (canMove(by) && reorder(selected, indexOf(selected) + by));
  const duplicate = (): void => run(() => duplicated(text, selected));
  const remove = (): void => run(() => removed(text, selected, layout));
  useLayoutEffect(() => {
    function onKeyDown(event: KeyboardEvent): void {
      const { key, altKey, ctrlKey, metaKey } = event;
      const target = event.target as HTMLElement;
      if (!element || event.repeat || document.querySelector("dialog[open]")) return;
      if (target !== document.body && !target.closest(".stage, .elements")) return;
      if (key === "Delete" || key === "Backspace") remove();
      else if (key.toLowerCase() === "d" && (ctrlKey || metaKey)) duplicate();
      else if (key === "ArrowUp" && altKey) move(-1);
      else if (key === "ArrowDown" && altKey) move(1);
      else if (key === "Escape") view.dispatch({ selection: { anchor: 0 } });
      else return;
      event.preventDefault();
    }
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  });
  return (
    <div class="inspector">
      <section class="elements">
        <div class="row">
          <h2 class="grow">Elements</h2>
          <IconButton icon="up" label="Move up" shortcut="Alt-↑" isDisabled={!canMove(-1)} onClick={() => move(-1)} />
          <IconButton icon="down" label="Move down" shortcut="Alt-↓" isDisabled={!canMove(1)} onClick={() => move(1)} />
          <IconButton icon="copy" label="Duplicate" shortcut="Ctrl-D" isDisabled={!element} onClick={duplicate} />
          <IconButton icon="bin" label="Delete" shortcut="Del" isDisabled={!element} onClick={remove} />
        </div>
        {elements.size > 0 && <Outline elements={elements} selected={selected} onSelect={show} onReorder={reorder} />}
        <div class="row presets">
          <span class="muted">Add</span>
          {Object.entries(PRESETS).map(([name, preset]) => (
            <button aria-label={`Add ${name}`} disabled={!composition} onClick={() => add(preset)}>
              {name}
            </button>
          ))}
        </div>
        <small class="muted" aria-live="polite">
          {outcome?.text === text && outcome.note}
        </small>
        {outcome?.text === text && <Alert error={action.error} />}
      </section>
      {composition && element ? (
        <Properties
          key={`${selected} of ${elements.size}`}
          {...{ view, composition, element }}
          path={selected}
          fields={fieldsOf(schema, composition, selected, element).map((field) =>
            field.name === "font_family" ? { ...field, options: fonts } : field,
          )}
          diagnostics={preview.diagnostics}
        />
      ) : (
        <Empty>
          {composition
            ? "Select an element, here or in the preview, to edit it."
            : "Fix the JSON to edit its elements."}
        </Empty>
      )}
    </div>
  );
}

interface PropertiesProps {
  view: EditorView;
  composition: Composition;
  path: string;
  element: Element;
  fields: Field[];
  diagnostics: Diagnostic[];
}

function Properties({ view, composition, path, element, fields, diagnostics }: PropertiesProps): JSX.Element {
  const [search, setSearch] = useState("");
  const [showsAll, setShowsAll] = useState(false);
  /** These stay when they are emptied. */
  const [touched, setTouched] = useState<Record<string, boolean>>({});
  function errorOf(name: string): string | undefined {
    return diagnostics.find(({ severity, source = "" }) => severity === "error" && isWithin(source, `${path}.${name}`))
      ?.message;
  }
  const query = search.trim().toLowerCase().replaceAll(" ", "_");
  const shown = fields.filter(({ name, isCommon }) =>
    query ? name.includes(query) : showsAll || isCommon || name in element || touched[name] || errorOf(name),
  );
  return (
    <section class="properties" aria-label="Properties">
      <div class="row">
        <h2 class="grow clipped">{asText(element.type) || "Element"}</h2>
        <input
          type="search"
          aria-label="Find a field"
          placeholder="Find a field"
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
      </div>
      <div class="fields">
        {shown.map((field) => (
          <Property
            key={field.name}
            {...{ view, composition, path, field }}
            value={element[field.name] ?? undefined}
            error={errorOf(field.name)}
            onFocus={() => setTouched((touched) => ({ ...touched, [field.name]: true }))}
          />
        ))}
      </div>
      {shown.length === 0 && (
        <Empty>{fields.length ? "No field has that name." : "The element's type is unknown."}</Empty>
      )}
      {!query && fields.length > 0 && (
        <button onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? "Show fewer fields" : `Show all ${fields.length} fields`}
        </button>
      )}
    </section>
  );
}
