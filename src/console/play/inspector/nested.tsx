/** The property panel's objects and lists, to any depth. */
import type { JSONPath } from "jsonc-parser";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { plural } from "../../shared/format";
import { itemsOf } from "../commands/catalogue";
import { withSeed } from "../commands/seeds";
import { asText, containerAt, isObject, parse, steps, valueAt } from "../document/composition";
import { type Field, entryOf, fieldsIn, groupSchemaOf, inheritedValue } from "../document/fields";
import { nodeAt, withItemMoved, withValue, without } from "../document/json";
import { momentOf, sample, tracksOf } from "../document/keyframes";
import { matches, wordsOf } from "../document/labels";
import { type Holder, differ, holdersOf, itemRowsOf } from "../document/selection";
import { layout } from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { IconButton } from "../widgets/icons";
import { MIXED, type Panel, Property, change, errorsAt } from "./property";
import { OriginMark } from "./reach";

const ITEMS_PER_PAGE = 50;
/** These start unfolded. */
const OPEN = ["speech", "motion", "effects", "redact"];

interface FieldsProps {
  /** Its holders have the objects. */
  panel: Panel;
  fields: Field[];
  /** Selects fields by their label or name. */
  query?: string;
}

/** The common fields and those that are set, and the others on request. */
export function Fields({ panel, fields, query }: FieldsProps): JSX.Element {
  const [showsAll, setShowsAll] = useState(false);
  /** These stay when they are emptied. */
  const [touched, setTouched] = useState<string[]>([]);
  const isInUse = (name: string): boolean =>
    touched.includes(name) ||
    panel.holders.some(
      ({ location, value }) =>
        (isObject(value) && Object.hasOwn(value, name)) || errorsAt(panel, [...location, name]).length > 0,
    );
  const shown = fields.filter(({ name, label, isCommon }) =>
    query ? matches(query, name, label) : showsAll || isCommon || isInUse(name),
  );
  return (
    <div class="fields">
      {shown.map((field) => (
        <Entry
          key={field.name}
          panel={{ ...panel, holders: holdersOf(panel.holders, field.name) }}
          field={field}
          label={field.label ?? wordsOf(field.name)}
          onFocus={() => setTouched((touched) => [...new Set([...touched, field.name])])}
        />
      ))}
      {query && shown.length === 0 && <p class="muted wide">No field has that name.</p>}
      {!query && (showsAll || shown.length < fields.length) && (
        <button class="quiet wide" onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? "Show fewer fields" : `Show all ${fields.length} fields`}
        </button>
      )}
    </div>
  );
}

function summaryOf(value: unknown): string {
  if (Array.isArray(value)) return plural(value.length, "item");
  if (!isObject(value)) return "";
  const type = asText(value.type ?? value.preset ?? value.custom);
  if (type) return wordsOf(type) + (value.reversed ? ", exit" : "");
  return Object.entries(value)
    .map(([name, one]) => `${wordsOf(name)} ${asText(one)}`.trim())
    .join(", ");
}

/** An animated field of an element has its value at the playhead. An aim is edited in the keyframe that has it. */
function atPlayhead({ composition }: Panel, holder: Holder): Holder & { seconds?: number } {
  const { path, location } = holder;
  const element = containerAt(composition, path);
  if (!element?.keyframes || location.length !== steps(path).length + 1) return holder;
  const name = String(location.at(-1));
  const moment = momentOf(layout.value, path, ui.time.value);
  const track = tracksOf(element, moment.length).get(name);
  if (!track) return holder;
  const { value } = sample(track, moment);
  if (!isObject(value)) return { ...holder, value };
  const index = track.findIndex((keyframe) => keyframe.value === value);
  return { path, location: [...steps(path), "keyframes", name, index, "value"], value, seconds: track[index]?.seconds };
}

/** A keyframe needs a value, so one that no longer aims takes that of its neighbour. */
function withoutAim(text: string, location: JSONPath): string {
  const index = Number(location.at(-2));
  const values = itemsOf(valueAt(parse(text), location.slice(0, -2))).map(({ value }) => value);
  const plain = [...values.slice(0, index).reverse(), ...values.slice(index)].find((value) => !isObject(value));
  return withValue(text, location, plain ?? "50%");
}

interface EntryProps {
  /** Its holders have the values. */
  panel: Panel;
  label: string;
  field: Field;
  isNew?: boolean;
  onFocus?: () => void;
}

export function Entry({ panel: outer, label, field, isNew, onFocus }: EntryProps): JSX.Element {
  const holders = outer.holders.map((holder) => atPlayhead(outer, holder));
  const groups = holders.filter(({ value }) => typeof value === "object");
  const { path, location, value, seconds } = groups[0] ?? holders[0] ?? { path: "", location: [], value: undefined };
  // An object that the user adds is unfolded.
  const [isOpen, setOpen] = useState(isNew || !groups.length || OPEN.includes(field.name));
  const [added, setAdded] = useState<number>();
  const unfolded = field.name === "redact" ? (store.region.value ?? added) : added;
  const [pages, setPages] = useState(1);
  const panel = { ...outer, selected: path, holders };
  const isScalar = field.kind === "group" ? !groups.length && value !== undefined : groups.length < holders.length;
  if (isScalar) {
    const [own = { path, location, value }] = holders;
    const inherited = (path: string): unknown =>
      location.length === steps(path).length + 1 ? inheritedValue(outer.composition, path, field.name) : undefined;
    const isMixed = differ(holders.map((one) => one.value ?? inherited(one.path) ?? field.fallback));
    return (
      <Property
        {...{ label, field, isMixed, onFocus }}
        panel={{ ...panel, selected: own.path }}
        location={own.location}
        value={isMixed ? undefined : own.value}
      />
    );
  }

  const within = { ...panel, holders: groups };
  const schema = groupSchemaOf(field, value);
  const rows = itemRowsOf(groups);
  const index = location.at(-1);
  const errors = groups.length ? groups.flatMap((one) => errorsAt(panel, one.location)) : errorsAt(panel, location);
  const error = errors.find((error) => !isOpen || error.location.length === location.length);
  const itemField = (item: unknown): Field => entryOf(panel.schema, field, schema, "", item);
  const total = path ? store.selection.value.length : 1;
  const isMixed = differ(holders.map(({ value }) => value));
  const hasKind = Boolean(summaryOf(value)) && typeof index === "number";
  const canAdd = holders.some(({ value }) => (Array.isArray(value) ? value.length !== schema.maxItems : !value));
  function add(): void {
    const count = itemsOf(holders[0]?.value).length;
    setOpen(true);
    setAdded(count);
    if (field.name === "redact") ui.regionIndex.value = count;
    setPages(Math.floor(count / ITEMS_PER_PAGE) + 1);
    change(panel, (text, { path, location, value }) => {
      const scope = { ...panel, selected: path };
      const items: unknown[] = Array.isArray(value) ? value : [];
      if (items.length)
        return withSeed(scope, text, [...location, items.length], itemField(items.at(-1)), items.at(-1));
      return value && !Array.isArray(value) ? text : withSeed(scope, text, location, field);
    });
  }
  return (
    <div class="nested wide" role="group" aria-label={label} onFocusIn={onFocus}>
      <div class="caption">
        {value === undefined ? (
          <span class="grow muted" title={field.description}>
            {label}
          </span>
        ) : (
          <button
            class="fold grow clipped"
            title={field.description}
            aria-expanded={isOpen}
            onClick={() => setOpen(!isOpen)}
          >
            {typeof index === "number" ? `${label.split(" ").at(-1)}.` : label}{" "}
            <span class="muted">{isMixed && !hasKind ? MIXED : summaryOf(value)}</span>
          </button>
        )}
        {isObject(value) && groups.length < total && (
          <small title="A change applies to the selected elements that have it.">
            {groups.length} of {total}
          </small>
        )}
        {seconds !== undefined && <small title="This keyframe aims.">◆ {Number(seconds.toFixed(2))} s</small>}
        {location.length === steps(path).length + 1 && <OriginMark path={path} name={field.name} />}
        {typeof index === "number" && groups.every((one) => Number(one.location.at(-1)) > 0) && (
          <IconButton
            icon="up"
            label={`Move ${label} up`}
            onClick={() =>
              change(within, (text, { location }) => {
                const from = Number(location.at(-1));
                return withItemMoved(text, location.slice(0, -1), from, from - 1);
              })
            }
          />
        )}
        {canAdd && <IconButton icon="plus" label={`Add ${label}`} onClick={add} />}
        {value !== undefined && (
          <IconButton
            icon="reset"
            label={`Remove ${label}`}
            onClick={() =>
              change(within, (text, { location }) => (seconds === undefined ? without : withoutAim)(text, location))
            }
          />
        )}
      </div>
      {error && <small class="bad">{error.message}</small>}
      {isOpen && isObject(value) && <Fields panel={within} fields={fieldsIn(panel.schema, field, value)} />}
      {isOpen && isObject(value) && !schema.properties && (
        <NewEntry
          label={label}
          onAdd={(name) =>
            change(within, (text, { location }) =>
              nodeAt(text, [...location, name]) ? text : withValue(text, [...location, name], ""),
            )
          }
        />
      )}
      {isOpen && rows.length > 0 && (
        <div class="fields">
          {rows.slice(0, pages * ITEMS_PER_PAGE).map((holders, index) => (
            <Entry
              key={`${index} ${index === unfolded}`}
              panel={{ ...panel, holders }}
              label={`${label} ${index + 1}`}
              field={itemField(holders[0]?.value)}
              isNew={index === unfolded}
            />
          ))}
          {rows.length > pages * ITEMS_PER_PAGE && (
            <button class="quiet wide" onClick={() => setPages(pages + 1)}>
              Show more items
            </button>
          )}
        </div>
      )}
    </div>
  );
}

/** For an object whose keys are the user's, such as `metadata`. */
function NewEntry({ label, onAdd }: { label: string; onAdd: (name: string) => void }): JSX.Element {
  const [name, setName] = useState("");
  function submit(event: Event): void {
    event.preventDefault();
    onAdd(name);
    setName("");
  }
  return (
    <form class="fields" onSubmit={submit}>
      <input
        required
        aria-label={`New key of ${label}`}
        placeholder="New key"
        value={name}
        onInput={(event) => setName(event.currentTarget.value)}
      />
      <button>Add key</button>
    </form>
  );
}
