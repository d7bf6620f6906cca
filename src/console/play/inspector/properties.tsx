/** The property panel: the fields of the selected elements, or else those of the canvas. */
import type { JSONPath } from "jsonc-parser";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Empty } from "../../shared/components";
import { editWords } from "../canvas/words";
import { ALIGNMENTS, type Alignment, align, distribute } from "../commands/align";
import { spanOf } from "../commands/command";
import { group, ungroup } from "../commands/grouping";
import { type Element, asText, containerAt, labelOf, parentOf, steps } from "../document/composition";
import { canvasFieldsOf, fieldsOf, isExpression } from "../document/fields";
import { secondsOf } from "../document/footage";
import { withFields } from "../document/json";
import { applying, definitionsOf, layersOf } from "../document/layers";
import { isGroup } from "../document/placement";
import { run } from "../state/dispatch";
import { checked, layout } from "../state/preview";
import * as store from "../state/store";
import { Icon, IconButton, iconOf } from "../widgets/icons";
import { Segments } from "../widgets/panes";
import { BehindPeople } from "./behind-people";
import { ComponentSection, askForComponent } from "./component";
import { Fields } from "./nested";
import { type Panel, change, errorsAt } from "./property";
import { ReachChoice } from "./reach";
import { RegionTimes } from "./region-times";
import { LABELS, STYLES, kindOf, sectionsOf } from "./sections";

export const SIZES = [
  { ratio: "16:9", use: "Landscape", width: 1920, height: 1080 },
  { ratio: "9:16", use: "Reel or story", width: 1080, height: 1920 },
  { ratio: "1:1", use: "Square", width: 1080, height: 1080 },
  { ratio: "4:5", use: "Portrait post", width: 1080, height: 1350 },
];

function Ratios({ panel }: { panel: Panel }): JSX.Element | null {
  const { width = 16, height = 9, aspect_ratio } = panel.composition;
  if ([width, height, aspect_ratio].some((side) => isExpression(panel.composition, side))) return null;
  function resize(ratio: string): void {
    const { width, height } = SIZES.find((size) => size.ratio === ratio) ?? {};
    change(panel, (text) => withFields(text, [], { width, height, aspect_ratio: undefined }));
  }
  const current = SIZES.find((size) =>
    aspect_ratio ? size.ratio === aspect_ratio : Number(width) * size.height === Number(height) * size.width,
  );
  return (
    <Segments label="Aspect ratio" options={SIZES.map(({ ratio }) => ratio)} value={current?.ratio} onChange={resize} />
  );
}

function Styles({ panel, element }: { panel: Panel; element?: Element }): JSX.Element {
  return (
    <div class="styles">
      {Object.entries(STYLES[kindOf(element)] ?? {}).map(([name, fields]) => (
        <button
          data-style={name}
          onClick={() => change(panel, (text, { location }) => withFields(text, location, fields))}
        >
          <span>{name}</span>
        </button>
      ))}
    </div>
  );
}

function Arrangement({ element, count }: { element: Element; count: number }): JSX.Element {
  const shortcut = count > 1 ? "with each other" : "on the canvas";
  return (
    <div class="row arrangement" role="group" aria-label="Arrange">
      {(Object.keys(ALIGNMENTS) as Alignment[]).map((name) => (
        <IconButton icon={name} label={`Align ${name}`} shortcut={shortcut} onClick={() => run(align(name))} />
      ))}
      {count > 2 && (
        <>
          <IconButton icon="horizontally" label="Distribute horizontally" onClick={() => run(distribute(0))} />
          <IconButton icon="vertically" label="Distribute vertically" onClick={() => run(distribute(1))} />
        </>
      )}
      <BehindPeople />
      {count > 1 && (
        <button title="Ctrl-G" onClick={() => run(group)}>
          Group
        </button>
      )}
      {count === 1 && isGroup(element) && (
        <button title="Ctrl-Shift-G" onClick={() => run(ungroup)}>
          Ungroup
        </button>
      )}
      {(count > 1 || !element.use || element.elements) && (
        <IconButton icon="component" label="Make component" caption="Component" onClick={askForComponent} />
      )}
    </div>
  );
}

/** A problem in a definition or a kept variant of the element at `path` shows at that element's field. */
function locationOf(source: string, path: string): JSONPath {
  const location = steps(source);
  const written = store.written.value ?? {};
  const layers = path ? layersOf(written, containerAt(written, path) ?? {}, path) : [];
  const kept = applying(layers, store.kept.value[path]);
  for (const layer of kept) {
    const prefix = steps(layer.path);
    const field = location.slice(prefix.length);
    const isInEffect = kept.findLast(({ fields }) => Object.hasOwn(fields, field[0] ?? "")) === layer;
    if (isInEffect && prefix.every((step, index) => location[index] === step)) return [...steps(path), ...field];
  }
  return location;
}

export function Properties(shared: Omit<Panel, "errors" | "selected" | "holders">): JSX.Element {
  const { schema, composition } = shared;
  const [search, setSearch] = useState("");
  const [showsMore, setShowsMore] = useState(false);
  const elements = store.elements.value;
  const selection = store.selection.value;
  const selected = store.selected.value;
  const element = elements.get(selected);
  const errors = (checked.value?.diagnostics ?? [])
    .filter(({ severity, source }) => severity === "error" && !source?.startsWith("values"))
    .map(({ source = "", message }) => ({ location: locationOf(source, selected), message }));
  const holders = [selected, ...selection.slice(0, -1)].map((path) => {
    const own = elements.get(path);
    const value = own ? { ...own, ...secondsOf(own, spanOf(layout.value, path)) } : composition;
    return { path, location: steps(path), value };
  });
  const panel = { ...shared, selected, holders, errors };
  const all = (element ? fieldsOf(schema, composition, selected, element) : canvasFieldsOf(schema)).map((field) => ({
    ...field,
    label: LABELS[field.name],
  }));
  const isOneOfSeveral = selection.length > 1;
  const isInFlow = elements.get(parentOf(selected))?.type === "box" && element?.position !== "absolute";
  const isOneKind = selection.every((path) => kindOf(elements.get(path)) === kindOf(element));
  const query = isOneOfSeveral ? "" : search.trim();
  const sections = isOneKind && !query ? sectionsOf(element, { isInFlow, isOneOfSeveral }) : [];
  const others = all.filter(({ name }) => !sections.some(([, names]) => names.includes(name)));
  const isMoreOpen = showsMore || others.some(({ name }) => errorsAt(panel, [...steps(selected), name]).length);
  const component = element && !query && <ComponentSection panel={panel} />;
  // A definition without parameters and elements is only a style.
  const leadsWithComponent = [...definitionsOf(composition, element).values()].some(
    (one) => one.variables ?? one.elements,
  );
  const extras: Record<string, JSX.Element | false> = {
    Size: <Ratios panel={panel} />,
    Style: <Styles panel={panel} element={element} />,
    Blur: !isOneOfSeveral && Boolean(element?.redact) && <RegionTimes />,
    Content: kindOf(element) === "captions" && <button onClick={() => editWords(selected)}>Correct the words…</button>,
  };
  return (
    <>
      <div class="row heading">
        {element && <Icon name={isOneOfSeveral ? "layers" : iconOf(asText(element.type))} />}
        <h2 class="grow clipped">
          {isOneOfSeveral ? `${selection.length} elements` : element ? labelOf(element) : "Canvas"}
        </h2>
        <input
          type="search"
          aria-label="Find a field"
          placeholder="Find a field"
          hidden={isOneOfSeveral}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
      </div>
      {element && <ReachChoice />}
      {element && element.type !== "audio" && <Arrangement element={element} count={selection.length} />}
      {leadsWithComponent && component}
      {sections
        .filter(([title, names]) => names.length || extras[title])
        .map(([title, names]) => (
          <section key={title}>
            <h3>{title}</h3>
            {extras[title]}
            <Fields
              panel={panel}
              fields={names
                .flatMap((name) => all.filter((field) => field.name === name))
                .map((field) => ({ ...field, isCommon: true }))}
            />
          </section>
        ))}
      {!leadsWithComponent && component}
      {!isOneOfSeveral && (
        <section onFocusIn={({ target }) => (target as HTMLElement).closest(".fields") && !query && setShowsMore(true)}>
          {!query && (
            <h3>
              <button class="fold" aria-expanded={isMoreOpen} onClick={() => setShowsMore(!showsMore)}>
                More
              </button>
            </h3>
          )}
          {(isMoreOpen || query) && <Fields panel={panel} fields={others} query={query} />}
        </section>
      )}
      {all.length === 0 && <Empty>The element's type is unknown.</Empty>}
    </>
  );
}
