/** Commands that turn the selection into a component, and a use into plain elements. Neither changes the video. Both need the text as it is written. */
import {
  type Element,
  type Values,
  asText,
  containerAt,
  elementsOf,
  inline,
  isObject,
  isWithin,
  parse,
  pathOf,
  steps,
  unusedName,
} from "../document/composition";
import { sourceAt, withFields, withSource, withValue, without } from "../document/json";
import { UNMERGED, variantsIn } from "../document/layers";
import { readsIn } from "../document/names";
import { idsOf, mapIds, referencesOf, targetsOf } from "../document/references";
import { argumentsFor, isLocal } from "./arguments";
import { type Command, type Context, type Edit, validated } from "./command";
import { asTemplate } from "./declare";
import { definitionsIn, withoutAbandoned } from "./definitions";
import { onEffectiveFields } from "./effective";
import { withArguments } from "./parameters";
import { wrapped } from "./wrapping";

const MAX_NAME_BYTES = 64;
/** These say which one it is, and where and when it shows, so each use has its own. */
const OF_USE =
  "id name comment repeat let if unless visible time duration x y position z_index keyframes morph_name mask mask_mode".split(
    " ",
  );
/** These are of no use on the item. */
const OF_DEFINITION = ["type", "use", "values", "elements"];

/** "Lower third" is `lower_third`. */
function definitionName(words: string, taken: Set<string>): string {
  const name = (words.toLowerCase().match(/[\p{L}\p{N}-]+/gu) ?? []).join("_");
  if (!name || new Blob([name]).size > MAX_NAME_BYTES)
    throw new Error(`A component's name has from 1 to ${MAX_NAME_BYTES} letters and digits.`);
  if (taken.has(name)) throw new Error(`The component “${name}” exists. Choose another name.`);
  return name;
}

function nonEmpty<T extends object>(value: T): T | undefined {
  return Object.keys(value).length ? value : undefined;
}

function picked(object: Values, keeps: (name: string) => boolean): Values {
  return Object.fromEntries(Object.entries(object).filter(([name]) => keeps(name)));
}

/** The variants that still set a field. */
function variantsWith(item: Values, keeps: (name: string) => boolean): Values[] {
  return variantsIn(item)
    .map((variant) => picked(variant, (name) => UNMERGED.includes(name) || keeps(name)))
    .filter((variant) => Object.keys(variant).some((name) => !UNMERGED.includes(name)));
}

/** The fields of the element at `path` that stay on its use, also because they depend on what is around it. */
function fieldsOfUse(text: string, path: string): Set<string> {
  const composition = parse(text);
  const element = containerAt(composition, path) ?? {};
  const location = steps(path);
  const fields = new Set(OF_USE);
  const inner = idsOf({ elements: element.elements });
  for (const { owner, field, value } of referencesOf(composition))
    if (owner === path && !targetsOf(value, inner).length) fields.add(String(field[0]));
  for (const read of readsIn(text, location).filter((read) => isLocal(read, location))) {
    const [field, index, inVariant] = read.location.slice(location.length);
    const variant = field === "variants" ? variantsIn(element)[Number(index)] : undefined;
    const decided = variant && (UNMERGED.includes(String(inVariant)) ? Object.keys(variant) : [inVariant]);
    for (const name of decided ?? [field]) fields.add(String(name));
  }
  for (const name of OF_DEFINITION) fields.delete(name);
  return fields;
}

/** Outside of its definition, `bar` is `first/bar`. */
function withInnerIdsQualified(original: string, path: string, staying: Set<string>, name: string): string {
  const composition = parse(original);
  const element = containerAt(composition, path);
  const inner = idsOf({ elements: element?.elements });
  const id = asText(element?.id) || unusedName(name, "-", idsOf(composition));
  let text = original;
  for (const { owner, field, location, value } of referencesOf(composition)) {
    const moves = owner === path ? !staying.has(String(field[0])) : isWithin(owner, path);
    const qualified = mapIds(value, inner, (one) => `${id}/${one}`);
    if (!moves && qualified !== value)
      text = withValue(withValue(text, location, qualified), [...steps(path), "id"], id);
  }
  return text;
}

export function makeComponent(words: string): Command {
  return (context) => {
    const name = definitionName(words, new Set(definitionsIn(parse(context.text)).keys()));
    const whole = onEffectiveFields((flat) => wrapped(flat, words.trim()), {}, { reach: "automatic" })(context);
    const path = whole.selected;
    const location = steps(path);
    const template = asTemplate(whole.text);
    const staying = fieldsOfUse(template, path);
    const qualified = withInnerIdsQualified(template, path, staying, name);
    const all = Object.keys(containerAt(parse(qualified), path) ?? {});
    const moving = all.filter((field) => !staying.has(field) && field !== "variants");
    const { text: bound, variables, values, let: names } = argumentsFor(qualified, location, moving);
    const element = containerAt(parse(bound), path) ?? {};

    // The source keeps its formatting.
    const source = all
      .filter((field) => !moving.includes(field))
      .reduce((source, field) => without(source, [field]), sourceAt(bound, location));
    const definition = withFields(source, [], {
      variants: nonEmpty(variantsWith(element, (field) => !staying.has(field))),
      variables: nonEmpty(variables),
      let: nonEmpty(names),
    });
    const use = {
      use: name,
      ...picked(element, (field) => staying.has(field)),
      variants: nonEmpty(variantsWith(element, (field) => staying.has(field))),
      values: nonEmpty(values),
    };
    const text = withSource(withValue(bound, location, use), ["define", name], definition);
    const note = `It is now the component “${name}”. Duplicate it for another use, and add parameters for what differs.`;
    return validated(context, { text, selected: path, selection: [path], note });
  };
}

/** Gives the elements of a definition IDs that the composition lacks, and follows them in the references. */
function withOwnIds(original: string, path: string, name: string): string {
  const composition = parse(original);
  const definition = definitionsIn(composition).get(name) ?? {};
  const root = `define${pathOf([name])}`;
  const inner = idsOf({ elements: definition.elements as Element[] });
  const ids = new Map<string, string>();
  for (const id of inner) ids.set(id, unusedName(id, "-", new Set([...idsOf(composition), ...ids.values()])));
  let text = original;
  for (const [owner, { id }] of elementsOf(definition, `${root}.`))
    if (id) text = withValue(text, [...steps(owner), "id"], ids.get(id));
  const useId = asText(containerAt(composition, path)?.id);
  const qualified = new Set([...inner].map((id) => `${useId}/${id}`));
  const outside = referencesOf(composition).map(({ location, value }) => ({
    location,
    value: mapIds(value, qualified, (id) => ids.get(id.slice(useId.length + 1)) ?? id),
  }));
  const inside = referencesOf(picked(definition, (field) => field !== "use")).map(({ location, value }) => ({
    location: [...steps(root), ...location],
    value: mapIds(value, inner, (id) => ids.get(id) ?? id),
  }));
  for (const { location, value } of [...outside, ...inside])
    if (sourceAt(original, location) !== inline(value)) text = withValue(text, location, value);
  return text;
}

/** Writes the selected use out, so that its elements can be changed alone. */
export function detach(context: Context): Edit {
  const { selected } = context;
  const composition = parse(context.text);
  const name = asText(containerAt(composition, selected)?.use);
  const written = definitionsIn(composition).get(name);
  if (!written) throw new Error("Select a use of a component.");
  const root = ["define", name];
  const hasOwnElements = Boolean(containerAt(composition, selected)?.elements);
  const renamed = hasOwnElements ? context.text : withOwnIds(context.text, selected, name);
  const { values, ...item } = containerAt(parse(renamed), selected) ?? {};
  const parameters = Object.keys(isObject(written.variables) ? written.variables : {});
  const filled = withArguments(renamed, name, parameters, isObject(values) ? values : {});
  const definition = definitionsIn(parse(filled)).get(name) ?? {};

  const fields: Values = {
    ...picked(item, (field) => field !== "use"),
    let: nonEmpty({ ...(definition.let as Values), ...(item.let as Values) }),
    variants: nonEmpty([...variantsWith(definition, (field) => !Object.hasOwn(item, field)), ...variantsIn(item)]),
    variables: undefined,
  };
  const removed = Object.keys(fields).filter((field) => fields[field] === null && !definition.use);
  const source = removed.reduce(
    (source, field) => without(source, [field]),
    withFields(sourceAt(filled, root), [], fields),
  );
  // Other uses need the definition as it was.
  const text = withSource(withSource(renamed, root, sourceAt(context.text, root)), steps(selected), source);
  const note = `It no longer follows “${name}”.`;
  return validated(context, { text: withoutAbandoned(composition, text), selected, note });
}
