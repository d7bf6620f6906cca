/** A field of the property panel whose value is no object or array. */
import type { JSONPath } from "jsonc-parser";
import type { JSX } from "preact";
import { useId, useState } from "preact/hooks";
import type { Upload } from "../../shared/api";
import { isComputed } from "../canvas/words";
import { candidatesFor, withAim, withTarget } from "../commands/aim";
import type { Context, Edit } from "../commands/command";
import { declarationOf } from "../commands/declare";
import { squareFields } from "../commands/gestures";
import { withField, withSeed } from "../commands/seeds";
import { keepingOverlays } from "../commands/overlays";
import { type PoseWriter, posing } from "../commands/posing";
import { TIMES, retype } from "../commands/typed-times";
import { withoutLostWords } from "../commands/word-styles";
import { variablesIn } from "../document/bindings";
import {
  type Composition,
  type Values,
  asText,
  containerAt,
  isObject,
  parse,
  pathOf,
  steps,
  valueAt,
} from "../document/composition";
import { DIRECTIVES, type Field, amountOf, isExpression, typedValue } from "../document/fields";
import { withBranch } from "../document/formulas";
import { nodeAt, withFields } from "../document/json";
import { momentOf, poseOf, tracksOf } from "../document/keyframes";
import { listOf, wordsOf } from "../document/labels";
import { quantity } from "../document/lengths";
import { successorsOf } from "../document/matching";
import type { Schema } from "../document/schema";
import type { Holder } from "../document/selection";
import { withTwinsRestyled } from "../document/twins";
import { addFiles, replacing, slotAt } from "../shell/drops";
import { run } from "../state/dispatch";
import { layout, placements } from "../state/preview";
import { shownAt } from "../state/shown";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { IconButton } from "../widgets/icons";
import { MediaInput, browse, useSource } from "../widgets/media";
import { Swatches, gradientFrom } from "./colors";
import { showDeclaration } from "./declaration";
import { FONT_FILES, FontInput } from "./fonts";
import { Naming, declareTyped } from "./naming";
import { OriginMark } from "./reach";
import { ReferenceInput } from "./reference";
import { ValueControl, enteredAt } from "./variables";

export const MIXED = "Mixed";
const WEIGHTS = ["Thin", "Extra light", "Light", "Regular", "Medium", "Semibold", "Bold", "Extra bold", "Black"];
/** A longer value gets a row of its own. */
const SHORT_VALUE = 16;
/** These quote a variable that the video shows, so typing in them must not change its value. */
const OFF_SCREEN = ["output_filename", "metadata", "destination"];
const NO_PLACEHOLDERS: JSONPath = ["variables", "values", "let", "repeat"];

/** What all fields of the panel share. */
export interface Panel {
  schema: Schema;
  composition: Composition;
  /** The element's path, or "" for the canvas. */
  selected: string;
  /** The value that is being shown, in each selected element that has its owner. That of `selected` is the first. */
  holders: Holder[];
  fonts: string[];
  errors: { location: JSONPath; message: string }[];
}

export interface PropertyProps {
  panel: Panel;
  location: JSONPath;
  label: string;
  field: Field;
  value: unknown;
  /** Whether the selected elements have different values. It then has none. */
  isMixed?: boolean;
  onFocus?: () => void;
}

/** The errors at a location, and within it. */
export function errorsAt({ errors }: Panel, location: JSONPath): Panel["errors"] {
  return errors.filter((error) => location.every((step, index) => error.location[index] === step));
}

type HolderEdit = (text: string, holder: Holder) => string;

function changed({ text, selected, selection }: Context, { holders }: Panel, edit: HolderEdit): Edit {
  const edited = holders.reduce((text, holder) => edit(text, holder), text);
  const restyled = holders.reduce((after, { path }) => withTwinsRestyled(text, after, path, selection), edited);
  return { text: restyled, selected, kind: "field" };
}

/** Makes a change of the text for each holder, as one undo step or as part of `group`. */
export function change(panel: Panel, edit: HolderEdit, group?: string): void {
  run(
    keepingOverlays((context) => changed(context, panel, edit)),
    { isVerbatim: true, group },
  );
}

/** The values that a field offers, with their labels. */
function choicesOf({ name, options }: Field): [string, string][] {
  if (name === "font_weight") return WEIGHTS.map((label, index) => [`${index + 1}00`, label]);
  return options.map((option) => [option, wordsOf(option)]);
}

/** Input since the field got the focus. Each keystroke replaces the previous one's edit, so a refilled field keeps its place. */
interface Typing {
  typed: string;
  /** The undo step that has it. */
  step: number;
  /** The field as it was before. Its control stays until the typing ends. */
  written: unknown;
  branch?: number;
}

export function Property({
  panel,
  location,
  label,
  field,
  value: stated,
  isMixed,
  onFocus,
}: PropertyProps): JSX.Element {
  const { composition, selected } = panel;
  const { name, kind, range } = field;
  const id = useId();
  const error = errorsAt(panel, location)[0]?.message;
  const choices = choicesOf(field);
  const inner = location.slice(steps(selected).length);
  const element = containerAt(composition, selected);
  const moment =
    inner.length === 1 && tracksOf(element, 0).has(name) && momentOf(layout.value, selected, ui.time.value);
  const current = moment && !isMixed ? poseOf(element, moment)[name] : stated;
  const [lastTyping, setTyping] = useState<Typing>();
  const [isNaming, setNaming] = useState(false);
  const [typesId, setTypesId] = useState(false);
  // These have no result in the expansion.
  const [showsFormula, setShowsFormula] = useState(
    isExpression(composition, current) && inner.some((step) => [...DIRECTIVES, "define"].includes(String(step))),
  );
  const typing = lastTyping?.step === store.present.value.id ? lastTyping : undefined;
  const written = typing ? typing.written : current;
  const isSet = current !== undefined || Boolean(isMixed);
  const isFormula = isExpression(composition, written);
  const shown = isFormula || isExpression(composition, field.fallback) ? shownAt(selected, inner) : undefined;
  const ownFallback = isExpression(composition, field.fallback) ? shown?.value : field.fallback;
  const fallback = isMixed ? undefined : ownFallback;
  const placeholder = isMixed ? MIXED : asText(fallback);
  const isOffScreen = isFormula && !selected && OFF_SCREEN.includes(String(location[0]));
  const binding = isFormula && !showsFormula && !typing && !isOffScreen ? shown?.binding : undefined;
  // A text with words of its own is edited with its placeholders.
  const asExpression =
    showsFormula || isOffScreen || (isFormula && !binding && kind === "text" && !isComputed(written));
  const value = isFormula && !asExpression && !typing ? (shown?.value ?? undefined) : current;
  const branch = asExpression ? undefined : (typing ?? shown)?.branch;
  // It is fixed, so that fields do not move under the pointer.
  const [isLong] = useState(!isFormula && asText(value).length > SHORT_VALUE);
  const canDeclare =
    field.isParameter ??
    (typeof location.at(-1) === "string" && !location.some((step) => NO_PLACEHOLDERS.includes(step)));
  const declaration =
    canDeclare && !isFormula && !moment ? declarationOf(composition, field, value ?? fallback) : undefined;
  const ownFont = useSource(inner.join() === "font_family" ? asText(containerAt(composition, selected)?.font_url) : "");

  const isTime = Boolean(selected) && inner.length === 1 && TIMES.includes(name) && !moment && !isFormula;

  function write(value: unknown): void {
    change(panel, (text, { path, location, value: own }) => {
      // Its own settings are switched on already.
      if (value === true && isObject(own)) return text;
      const placement = placements.value.find(({ box }) => box.path === path);
      const square = name === "mask_shape" && value && placement?.element.source_url ? squareFields(placement) : {};
      return withFields(withField(text, location, withBranch(written, branch, value)), location.slice(0, -1), square);
    });
  }
  function type(typed: string): void {
    const drawn = layout.value;
    const time = ui.time.value;
    const fields = inner.length === 1 && quantity(typed) ? { [name]: typedValue(field, typed) } : {};
    const poses = panel.holders.map(({ path }) => ({ path, moment: momentOf(drawn, path, time), fields }));
    function edit(text: string, { path, location }: Holder, writer: PoseWriter): string {
      if (inner.length === 1 && tracksOf(containerAt(composition, path), 0).has(name))
        return writer(text, path, momentOf(drawn, path, time), fields);
      // An empty field means its default, if it has one.
      const isKept = typed !== "" || ((name === "text" || field.isRequired) && nodeAt(text, location));
      return withField(text, location, isKept ? withBranch(written, branch, typedValue(field, typed)) : undefined);
    }
    const command = posing(poses, (context, writer) =>
      changed(context, panel, (text, holder) => {
        const edited = edit(text, holder, writer);
        return name === "text" ? withoutLostWords(text, edited, holder.path) : edited;
      }),
    );
    if (isTime) run(retype(name, typed ? typedValue(field, typed) : undefined), { isVerbatim: true, group: id });
    else run(keepingOverlays(command), { isVerbatim: true, group: id });
    setTyping({ typed, step: store.present.value.id, written, branch });
  }
  function endTyping(): void {
    if (typing && (field.isParameter ? kind : name) === "text") declareTyped(selected, inner);
    setTyping(undefined);
  }
  function step(event: KeyboardEvent): void {
    const direction = { ArrowUp: 1, ArrowDown: -1 }[event.key];
    const number = amountOf(typing?.typed ?? value ?? fallback);
    if (!range || !direction || !number) return;
    event.preventDefault();
    const { minimum = -Infinity, maximum = Infinity } = range;
    const size = (range.type === "number" && maximum <= 1 ? 0.01 : 1) * (event.shiftKey ? 10 : 1);
    const amount = Math.max(minimum, Math.min(maximum, number.amount + direction * size));
    type(`${Number(amount.toFixed(6))}${number.unit}`);
  }
  /** The button that had the focus disappears, and the control may be replaced. */
  function refocus(): void {
    onFocus?.();
    requestAnimationFrame(() => document.activeElement === document.body && document.getElementById(id)?.focus());
  }
  function reset(): void {
    // A variable leaves its value behind, with its unit or as its filters have formatted it.
    const own = binding && (enteredAt(binding.location) ?? binding.variable.default);
    const left = asText(written).includes("|")
      ? asText(shown?.value ?? own)
      : asText(written).replace(/^\{\{.*\}\}/, () => asText(own));
    if (isTime) run(retype(name, undefined), { isVerbatim: true });
    else
      change(panel, (text, { location }) =>
        withField(text, location, binding && (left || name === "text") ? typedValue(field, left) : undefined),
      );
    refocus();
  }
  function setFont(fields: Values): void {
    const own = field.isParameter ? { font_family: fields.font_family } : fields;
    change(panel, (text, { location }) => withFields(text, location.slice(0, -1), own));
  }
  /** Gives the field its object form. */
  function advance(): void {
    if (inner.length === 1 && valueAt(element, ["keyframes", name]) && !moment)
      return ui.report(`Keyframes set ${label}. Choose Advanced on one of their values, under More.`);
    const now = momentOf(layout.value, selected, ui.time.value);
    change(panel, (text, { path, location, value }) => {
      if (isObject(value)) return text;
      if (path && inner.length === 1 && (name === "x" || name === "y")) return withAim(text, path, name, now);
      return withSeed({ ...panel, selected: path }, text, location, field);
    });
  }
  function endNaming(): void {
    setNaming(false);
    refocus();
  }
  /** The selection and the paths may change during an upload. */
  function uploadHandler(): (upload: Upload) => void {
    const slot = inner.join() === "source_url" ? slotAt(selected) : undefined;
    return (upload) =>
      run((context) => {
        if (slot) return { ...replacing(slot, upload)(context), selected: context.selected };
        const path = successorsOf(composition, parse(context.text)).get(selected);
        if (path === undefined) throw new Error("The element was deleted during the upload.");
        return {
          text: withField(context.text, [...steps(path), ...inner], upload.source_url),
          selected: context.selected,
        };
      });
  }

  function control(): JSX.Element {
    const shared = { id, "aria-invalid": Boolean(error), "aria-describedby": error && `${id}-error` };
    if (binding) {
      const variable =
        name === "font_family"
          ? { ...binding.variable, options: binding.variable.options ?? panel.fonts }
          : binding.variable;
      return <ValueControl {...{ id, label, variable }} location={binding.location} />;
    }
    if (field.isReference && !isFormula && !typesId)
      return (
        <ReferenceInput
          {...{ id, label, composition, isMixed }}
          candidates={candidatesFor(composition, selected, inner).filter(
            (path) => !store.selection.value.includes(path),
          )}
          value={asText(value)}
          onPick={(target) => change(panel, (text, { location }) => withTarget(text, location, target))}
          onType={() => {
            setTypesId(true);
            refocus();
          }}
        />
      );
    if (name === "font_family" && !asExpression)
      return (
        <FontInput
          id={id}
          fonts={panel.fonts}
          value={isMixed ? MIXED : ownFont.name || asText(value ?? fallback)}
          onPick={(font_family) => setFont({ font_family, font_url: undefined })}
          onPickFile={(font_url) => setFont({ font_url })}
          onBrowse={() => browse({ accept: FONT_FILES }, addFiles)}
        />
      );
    if (kind === "url" && !asExpression)
      return (
        <MediaInput
          {...{ id, label }}
          value={asText(value)}
          placeholder={placeholder}
          onInput={type}
          onUpload={uploadHandler()}
        />
      );
    if (kind === "boolean" && !asExpression)
      return (
        <input
          {...shared}
          type="checkbox"
          checked={(value ?? fallback) === true}
          indeterminate={isMixed}
          onChange={(event) => write(event.currentTarget.checked)}
        />
      );
    if ((kind === "enum" || name === "font_weight") && !asExpression) {
      const labels = new Map(choices);
      const nameOf = (option: string): string => labels.get(option) ?? wordsOf(option);
      return (
        <select
          {...shared}
          value={isMixed ? MIXED : asText(value)}
          onChange={(event) => write(typedValue(field, event.currentTarget.value) || undefined)}
        >
          {isMixed && <option disabled>{MIXED}</option>}
          <option value="">{asText(ownFallback) && `${nameOf(asText(ownFallback))} (default)`}</option>
          {[...new Set([...labels.keys(), asText(value)])].filter(Boolean).map((option) => (
            <option value={option}>{nameOf(option)}</option>
          ))}
        </select>
      );
    }
    const props = {
      ...shared,
      value: typing?.typed ?? asText(value),
      placeholder,
      // Typing would cut a text off from its data.
      readOnly: isFormula && !asExpression && kind === "text" && branch === undefined,
      onInput: (event: { currentTarget: { value: string } }) => type(event.currentTarget.value),
    };
    if (field.isMultiline) return <textarea {...props} rows={1} dir="auto" />;
    return (
      <>
        <input
          {...props}
          list={choices.length ? `${id}-options` : undefined}
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onKeyDown={step}
        />
        <datalist id={`${id}-options`}>
          {choices.map(([value, label]) => (
            <option value={value} label={label} />
          ))}
        </datalist>
      </>
    );
  }
  const color = typing?.typed ?? asText(value ?? fallback);
  const takesGradient = kind === "color" && field.groups.length > 0;
  const isOnlyGradient = name.endsWith("_gradient");
  const isContent = name === "text" || name === "source_url";
  const sources = isFormula ? variablesIn(composition, selected, asText(written)) : [];
  return (
    <div
      class="property"
      data-long={
        isLong ||
        takesGradient ||
        isNaming ||
        asExpression ||
        field.isMultiline ||
        field.isReference ||
        kind === "url" ||
        name === "font_family"
      }
      data-set={isSet}
      data-expression={showsFormula}
      onFocusIn={onFocus}
      onFocusOut={endTyping}
    >
      <div class="caption">
        <label for={id} class="clipped" title={`${name}: ${field.description ?? ""}`}>
          {label}
        </label>
        {range?.minimum === 0 && range.maximum === 1 && <small>0 to 1</small>}
        {moment && <small title="Keyframes animate it. This is its value at the playhead.">◆</small>}
        {inner.length === 1 && <OriginMark path={selected} name={moment ? "keyframes" : name} />}
        {field.isInherited && !isSet && <small>inherited</small>}
        <span class="actions" data-prominent={isContent}>
          {field.groups.some(({ properties, items }) => properties ?? items) && (
            <IconButton icon="sliders" label={`Advanced ${label}`} onClick={advance} />
          )}
          {declaration && (
            <IconButton
              icon="braces"
              label={`Make variable from ${label}`}
              caption={isContent ? "Variable" : undefined}
              onClick={() => setNaming(true)}
            />
          )}
          {(isFormula || showsFormula) && (
            <IconButton
              icon="braces"
              label={`Formula of ${label}`}
              isPressed={showsFormula}
              onClick={() => setShowsFormula(!showsFormula)}
            />
          )}
          {isSet && !moment && (binding || !isContent) && (
            <IconButton icon="reset" label={`${binding ? "Detach" : "Reset"} ${label}`} onClick={reset} />
          )}
        </span>{" "}
      </div>
      <fieldset class="control" disabled={binding && shown?.isCell}>
        {!asExpression && !binding && kind === "color" && (
          <Swatches
            name={label}
            color={isOnlyGradient && !color.includes("gradient") ? gradientFrom(color) : color}
            onChange={type}
          />
        )}
        {control()}
        {takesGradient && !isFormula && !color.includes("gradient") && (
          <button onClick={() => write(gradientFrom(color))}>Gradient</button>
        )}
      </fieldset>
      {sources.length > 0 && (
        <button
          class="binding clipped"
          onClick={() => (binding ? showDeclaration(String(binding.location[0])) : ui.showPane("Variables"))}
        >
          {binding
            ? `Variable ${binding.location.map((step) => (typeof step === "number" ? step + 1 : step)).join(".")}`
            : `Depends on ${listOf(sources)}`}
        </button>
      )}
      {error && (
        <small id={`${id}-error`} class="bad">
          {error}
        </small>
      )}
      {isNaming && declaration && (
        <Naming
          paths={panel.holders.map(({ location }) => pathOf(location.slice(0, -1)))}
          declaration={declaration}
          onEnd={endNaming}
        />
      )}
    </div>
  );
}
