/** The property panel's part for components: making one, a use's parameters, and the content that all uses share. */
import type { JSONPath } from "jsonc-parser";
import type { JSX } from "preact";
import { useId, useState } from "preact/hooks";
import { Alert, Dialog } from "../../shared/components";
import { plural } from "../../shared/format";
import { useAction } from "../../shared/hooks";
import type { Command } from "../commands/command";
import { detach, makeComponent } from "../commands/components";
import { type Declaration, declarationOf, nameOf } from "../commands/declare";
import { definitionsIn, usesIn } from "../commands/definitions";
import { addParameter, changeParameter, detachParameter, namesOfComponent } from "../commands/parameters";
import {
  type Composition,
  type Element,
  type Values,
  type Variable,
  asText,
  elementsOf,
  isObject,
  labelOf,
  steps,
  unusedName,
} from "../document/composition";
import { type Field, fieldsOf, isExpression, parameterField, typedValue } from "../document/fields";
import { wordsOf } from "../document/labels";
import { effectiveItem, variantsIn } from "../document/layers";
import { readsIn } from "../document/names";
import { holdersOf } from "../document/selection";
import { run, runOrThrow } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { IconButton } from "../widgets/icons";
import { Entry, Fields } from "./nested";
import type { Panel } from "./property";
import { LABELS, sectionsOf } from "./sections";

const AS_WRITTEN = { isWholeText: true };
/** A change of these would break the uses, or the references within the definition. */
const UNEDITED = ["id", "use", "let", "repeat"];
const NO_PARAMETERS = ["name", "comment", "if", "unless", "morph_name"];
/** The most likely parameters come first. */
const KINDS: Field["kind"][] = ["text", "url", "color", "number", "enum", "boolean"];

/** The root of a definition, or an element in it. */
interface Part {
  label: string;
  location: JSONPath;
  written: Values;
  /** With the fields of the definitions that it uses. */
  element: Element;
  fields: Field[];
}

function partsOf({ schema }: Panel, composition: Composition, name: string): Part[] {
  const definition = definitionsIn(composition).get(name) as Element;
  const parts = [["", definition] as const, ...elementsOf(definition)].map(([path, written]) => {
    const element = effectiveItem(composition, written);
    const fields = fieldsOf(schema, composition, "", element)
      .filter((field) => !UNEDITED.includes(field.name) && !field.isReference)
      .map((field) => {
        const varies = variantsIn(written).some((variant) => Object.hasOwn(variant, field.name));
        return { ...field, label: (LABELS[field.name] ?? wordsOf(field.name)) + (varies ? " (see Variants)" : "") };
      });
    const label = path ? labelOf(element) : `Whole ${asText(element.type)}`;
    return { label, location: ["define", name, ...steps(path)], written, element, fields };
  });
  return parts.map((part, index) => {
    const ordinal = parts.slice(0, index + 1).filter(({ label }) => label === part.label).length;
    return ordinal > 1 ? { ...part, label: `${part.label} (${ordinal})` } : part;
  });
}

interface NameDialogProps {
  title: string;
  label: string;
  name: string;
  verb: string;
  command: (name: string) => Command;
  children?: JSX.Element;
  /** Another way to end the dialog. */
  alternative?: { label: string; command: Command };
}

function NameDialog({ title, label, name, verb, command, children, alternative }: NameDialogProps): JSX.Element {
  const [words, setWords] = useState(name);
  const action = useAction(ui.closeDialog);
  function submit(event: Event): void {
    event.preventDefault();
    action.run(() => runOrThrow(command(words), AS_WRITTEN));
  }
  return (
    <Dialog title={title} onClose={ui.closeDialog}>
      <form class="stack" onSubmit={submit}>
        <label class="field">
          {label}
          <input
            autofocus
            value={words}
            autocapitalize="off"
            onFocus={(event) => event.currentTarget.select()}
            onInput={(event) => setWords(event.currentTarget.value)}
          />
        </label>
        {children}
        <Alert error={action.error} />
        <div class="row">
          <button class="primary">{verb}</button>
          {alternative && (
            <button type="button" onClick={() => action.run(() => runOrThrow(alternative.command, AS_WRITTEN))}>
              {alternative.label}
            </button>
          )}
        </div>
      </form>
    </Dialog>
  );
}

export function askForComponent(): void {
  const name = unusedName("component", "-", new Set(definitionsIn(store.written.value ?? {}).keys()));
  ui.dialog.value = (
    <NameDialog title="Component" label="Component name" name={name} verb="Make component" command={makeComponent}>
      <small>Its copies stay alike: a change of the component applies to all of them.</small>
    </NameDialog>
  );
}

function ParameterDialog({ component, field, use }: { component: string; field: Field; use: JSONPath }): JSX.Element {
  const [typed, setTyped] = useState<string>();
  const fields = typed === undefined ? {} : { default: typed === "" ? null : typedValue(field, typed) };
  return (
    <NameDialog
      title="Parameter"
      label="Parameter name"
      name={field.name}
      verb="Apply"
      command={(words) => changeParameter(component, field.name, words === field.name ? words : nameOf(words), fields)}
      alternative={{ label: "Detach parameter", command: detachParameter(use, field.name) }}
    >
      <>
        <label class="field">
          Default
          <input value={typed ?? asText(field.fallback)} onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
        <small>Detaching removes the parameter, and gives every use the value of this one.</small>
      </>
    </NameDialog>
  );
}

/** A formula can be passed if it means the same at every use. */
function parameterFor(composition: Composition, { written, location }: Part, field: Field): Declaration | undefined {
  const value = written[field.name];
  if (!isExpression(composition, value)) return declarationOf(composition, field, value ?? field.fallback);
  const isPassable =
    ["text", "url", "color"].includes(field.kind) &&
    readsIn(store.text.value, [...location, field.name]).every(({ binder }) => !binder.length);
  return isPassable ? { field: field.name, variable: { type: field.kind } } : undefined;
}

function NewParameter({ component, parts }: { component: string; parts: Part[] }): JSX.Element {
  const composition = store.written.value ?? {};
  const choices = parts.flatMap((part) =>
    part.fields
      .filter(
        ({ name }) =>
          !NO_PARAMETERS.includes(name) &&
          (Object.hasOwn(part.written, name) || (name === "text_color" && part.element.text)),
      )
      .toSorted((one, other) => KINDS.indexOf(one.kind) - KINDS.indexOf(other.kind))
      .flatMap((field) => {
        const declaration = parameterFor(composition, part, field);
        return declaration ? { part, declaration, label: field.label ?? wordsOf(field.name) } : [];
      }),
  );
  function ask(select: HTMLSelectElement): void {
    const choice = choices[Number(select.value)];
    select.value = "";
    if (!choice) return;
    const { part, declaration, label } = choice;
    const stem = declaration.field.replace(/_url$/, "");
    ui.dialog.value = (
      <NameDialog
        title="Parameter"
        label="Parameter name"
        name={unusedName(stem, "_", namesOfComponent(store.text.value, component))}
        verb="Add parameter"
        command={(words) => addParameter(part.location, nameOf(words), declaration)}
      >
        <small>
          Each use can then have its own {label} in “{part.label}”.
        </small>
      </NameDialog>
    );
  }
  return (
    <select aria-label="Add a parameter" disabled={!choices.length} onChange={(event) => ask(event.currentTarget)}>
      <option value="">Add a parameter…</option>
      {choices.map(({ part, label }, index) => (
        <option value={index}>
          {part.label}: {label}
        </option>
      ))}
    </select>
  );
}

/** The fields of a definition, for all of its uses. */
function SharedContent({ panel, parts }: { panel: Panel; parts: Part[] }): JSX.Element {
  const [index, setIndex] = useState(Math.min(1, parts.length - 1));
  const id = useId();
  const part = parts[index] ?? parts[0];
  if (!part) return <></>;
  const common = sectionsOf(part.element, {}).flatMap(([, names]) => names);
  const rank = ({ name }: Field): number => (common.includes(name) ? common.indexOf(name) : common.length);
  const fields = part.fields
    .toSorted((one, other) => rank(one) - rank(other))
    .map((field) => ({
      ...field,
      fallback: part.element[field.name] ?? field.fallback,
      isCommon: common.includes(field.name),
    }));
  const holders = [{ path: "", location: part.location, value: part.written }];
  return (
    <div class="shared-content" role="group" aria-label="Content of the component">
      <div class="field" hidden={parts.length < 2}>
        <label for={id}>Part</label>
        <select id={id} value={index} onChange={(event) => setIndex(Number(event.currentTarget.value))}>
          {parts.map(({ label }, index) => (
            <option value={index}>{label}</option>
          ))}
        </select>
      </div>
      <Fields key={index} panel={{ ...panel, selected: "", holders }} fields={fields} />
    </div>
  );
}

/** For a selection whose elements all use one definition. */
export function ComponentSection({ panel }: { panel: Panel }): JSX.Element | null {
  const [isOpen, setOpen] = useState(false);
  const composition = store.written.value ?? {};
  const names = new Set(holdersOf(panel.holders, "use").map(({ value }) => asText(value)));
  const [component = ""] = names;
  const definition = names.size === 1 ? definitionsIn(composition).get(component) : undefined;
  if (!definition) return null;
  const parameters = Object.entries(isObject(definition.variables) ? definition.variables : {})
    .filter((entry): entry is [string, Variable] => isObject(entry[1]))
    .map(([name, variable]) => parameterField(name, variable));
  const values = holdersOf(panel.holders, "values");
  const parts = partsOf(panel, composition, component);
  const count = usesIn(composition).filter(({ name }) => name === component).length;
  const use = steps(panel.selected);
  return (
    <section class="component" aria-label="Component">
      <h3 class="clipped">
        Component “{component}” <span class="muted">{plural(count, "use")}</span>
      </h3>
      {parameters.map((field) => (
        <div class="fields parameter" key={field.name}>
          <Entry
            panel={{ ...panel, holders: holdersOf(values, field.name) }}
            field={field}
            label={wordsOf(field.name)}
          />
          <IconButton
            icon="pencil"
            label={`Edit parameter ${wordsOf(field.name)}`}
            onClick={() => (ui.dialog.value = <ParameterDialog {...{ component, field, use }} />)}
          />
        </div>
      ))}
      <div class="row">
        <NewParameter {...{ component, parts }} />
        {panel.holders.length === 1 && (
          <button title="Makes plain elements of this use" onClick={() => run(detach, AS_WRITTEN)}>
            Detach
          </button>
        )}
      </div>
      <button class="fold" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Edit all uses
      </button>
      {isOpen && <SharedContent {...{ panel, parts }} />}
    </section>
  );
}
