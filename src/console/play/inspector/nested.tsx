/** The property panel's objects and lists, to any depth. */
import type { JSONPath } from "jsonc-parser";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { plural } from "../../shared/format";
import { withSeed } from "../commands/seeds";
import { type Values, asText, isObject, steps } from "../document/composition";
import { type Field, entryOf, fieldsIn, groupSchemaOf } from "../document/fields";
import { withItemMoved, withValue, without } from "../document/json";
import { matches, wordsOf } from "../document/labels";
import { IconButton } from "../widgets/icons";
import { type Panel, Property, type PropertyProps, change, errorsAt } from "./property";
import { OriginMark } from "./reach";

const ITEMS_PER_PAGE = 50;
/** These start unfolded. */
const OPEN = ["speech", "motion", "effects"];

interface FieldsProps {
  panel: Panel;
  location: JSONPath;
  fields: Field[];
  values: Values;
  /** Selects fields by their label or name. */
  query?: string;
}

/** The common fields and those that are set, and the others on request. */
export function Fields({ panel, location, fields, values, query }: FieldsProps): JSX.Element {
  const [showsAll, setShowsAll] = useState(false);
  /** These stay when they are emptied. */
  const [touched, setTouched] = useState<string[]>([]);
  const isInUse = (name: string): boolean =>
    Object.hasOwn(values, name) || touched.includes(name) || errorsAt(panel, [...location, name]).length > 0;
  const shown = fields.filter(({ name, label, isCommon }) =>
    query ? matches(query, name, label) : showsAll || isCommon || isInUse(name),
  );
  return (
    <div class="fields">
      {shown.map((field) => (
        <Entry
          key={field.name}
          {...{ panel, field }}
          location={[...location, field.name]}
          label={field.label ?? wordsOf(field.name)}
          value={values[field.name] ?? undefined}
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

function Entry(props: PropertyProps & { isNew?: boolean }): JSX.Element {
  const { panel, location, label, field, value, onFocus } = props;
  // An object that the user adds is unfolded.
  const [isOpen, setOpen] = useState(props.isNew || typeof value !== "object" || OPEN.includes(field.name));
  const [added, setAdded] = useState<number>();
  const [pages, setPages] = useState(1);
  if (value === undefined ? field.kind !== "group" : typeof value !== "object") return <Property {...props} />;

  const schema = groupSchemaOf(field, value);
  const items: unknown[] = Array.isArray(value) ? value : [];
  const index = location.at(-1);
  const errors = errorsAt(panel, location);
  const error = errors.find((error) => !isOpen || error.location.length === location.length);
  const itemField = (item: unknown): Field => entryOf(panel.schema, field, schema, "", item);
  function add(): void {
    setOpen(true);
    setAdded(items.length);
    setPages(Math.floor(items.length / ITEMS_PER_PAGE) + 1);
    change(panel, (text) =>
      items.length
        ? withSeed(panel, text, [...location, items.length], itemField(items.at(-1)), items.at(-1))
        : withSeed(panel, text, location, field),
    );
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
            {typeof index === "number" ? `${index + 1}.` : label} <span class="muted">{summaryOf(value)}</span>
          </button>
        )}
        {location.length === steps(panel.selected).length + 1 && <OriginMark path={panel.selected} name={field.name} />}
        {typeof index === "number" && index > 0 && (
          <IconButton
            icon="up"
            label={`Move ${label} up`}
            onClick={() => change(panel, (text) => withItemMoved(text, location.slice(0, -1), index, index - 1))}
          />
        )}
        {!isObject(value) && items.length !== schema.maxItems && (
          <IconButton icon="plus" label={`Add ${label}`} onClick={add} />
        )}
        {value !== undefined && (
          <IconButton
            icon="reset"
            label={`Remove ${label}`}
            onClick={() => change(panel, (text) => without(text, location))}
          />
        )}
      </div>
      {error && <small class="bad">{error.message}</small>}
      {isOpen && isObject(value) && (
        <Fields {...{ panel, location }} fields={fieldsIn(panel.schema, field, value)} values={value} />
      )}
      {isOpen && isObject(value) && !schema.properties && (
        <NewEntry
          label={label}
          onAdd={(name) =>
            Object.hasOwn(value, name) || change(panel, (text) => withValue(text, [...location, name], ""))
          }
        />
      )}
      {isOpen && items.length > 0 && (
        <div class="fields">
          {items.slice(0, pages * ITEMS_PER_PAGE).map((item, index) => (
            <Entry
              panel={panel}
              location={[...location, index]}
              label={`${label} ${index + 1}`}
              field={itemField(item)}
              value={item ?? undefined}
              isNew={index === added}
            />
          ))}
          {items.length > pages * ITEMS_PER_PAGE && (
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
