/** Binds a field to a new or an existing variable. */
import type { JSONPath } from "jsonc-parser";
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Alert } from "../../shared/components";
import { useAction } from "../../shared/hooks";
import { type Command, type Context, layoutOf } from "../commands/command";
import {
  type Declaration,
  declared,
  fitFields,
  nameOf,
  pictureFields,
  suitableNames,
  takenNames,
  withPlaceholder,
  withTypedVariables,
} from "../commands/declare";
import { FOOTAGE } from "../document/clips";
import { elementsOf, parse, pathOf, steps, unusedName } from "../document/composition";
import { withFields } from "../document/json";
import { listOf } from "../document/labels";
import { SIZE, placementsOf } from "../document/placement";
import { withTwinsRestyled } from "../document/twins";
import { focus, run, runOrThrow } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";

/** Makes the text at `path` shrink to the space that it has before the command. */
function withFit(context: Context, text: string, path: string): string {
  const placement = placementsOf(parse(context.text), layoutOf(context)).find(({ box }) => box.path === path);
  return withFields(text, steps(path), placement ? fitFields(placement) : { text_fit: "shrink" });
}

/** Makes a picture at `holder` whose size follows its source keep the space that it has before the command. */
function withPictureBox(context: Context, text: string, holder: string): string {
  const composition = parse(context.text);
  const [path = "", element] = [...elementsOf(composition)].find(([path]) => pathOf(steps(path)) === holder) ?? [];
  if (!element || !FOOTAGE.includes(element.type)) return text;
  // Only in a layout is a size `auto` by default.
  const isNested = steps(path).length > 2;
  if (!SIZE.some((side) => element[side] === "auto" || (isNested && element[side] === undefined))) return text;
  const placement = placementsOf(composition, layoutOf(context)).find(({ box }) => box.path === path);
  return placement ? withFields(text, steps(path), pictureFields(placement)) : text;
}

/** `paths` are those of the objects that have the field, in each selected element. */
function bind([path = "", ...others]: string[], name: string, declaration: Declaration): Command {
  return (context) => {
    const { selected, selection } = context;
    const composition = parse(context.text);
    const first = suitableNames(composition, declaration).includes(name)
      ? withPlaceholder(context.text, path, name, declaration)
      : declared(context.text, path, name, declaration).text;
    const text = others.reduce((text, other) => withPlaceholder(text, other, name, declaration), first);
    if (declaration.field === "source_url") {
      const boxed = [path, ...others].reduce((text, one) => withPictureBox(context, text, one), text);
      const note = boxed === text ? undefined : "Other pictures stay within this one's box.";
      return { text: withTwinsRestyled(context.text, boxed, selected, selection), selected, note };
    }
    if (declaration.field !== "text" || path !== pathOf(steps(selected)))
      return { text: withTwinsRestyled(context.text, text, selected, selection), selected };
    const fitted = withFit(context, text, selected);
    return {
      text: fitted,
      selected,
      note: fitted === text ? undefined : "Longer values shrink to fit the dashed box.",
    };
  };
}

/** For the end of typing in `field` of the element at `path`. */
export function declareTyped(path: string, field: JSONPath): void {
  const location = [...steps(path), ...field];
  if (!store.composition.value || !withTypedVariables(store.text.value, location).names.length) return;
  run((context) => {
    const { text, names } = withTypedVariables(context.text, location);
    const note = `Variables now has ${listOf(names)}.`;
    return { text: field.length === 1 ? withFit(context, text, path) : text, selected: context.selected, note };
  });
}

export function Naming({
  paths,
  declaration,
  onEnd,
}: {
  paths: string[];
  declaration: Declaration;
  onEnd: () => void;
}): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const [words, setWords] = useState(() =>
    unusedName(declaration.field.replace(/_url$/, ""), "_", takenNames(store.text.value)),
  );
  const action = useAction(onEnd);
  const name = nameOf(words);
  const existing = suitableNames(store.composition.value ?? {}, declaration);
  useLayoutEffect(() => {
    input.current?.focus();
    input.current?.select();
  }, []);
  function use(name: string): void {
    ui.showPane("Properties");
    // A text is measured where it shows.
    if (store.selection.value.length === 1) focus(store.selected.value);
    action.run(() => runOrThrow(bind(paths, name, declaration), { reveals: true }));
  }
  function submit(event: Event): void {
    event.preventDefault();
    use(name);
  }
  return (
    <form class="naming" onSubmit={submit} onKeyDown={({ key }) => key === "Escape" && onEnd()}>
      <label class="field">
        Variable name
        <input
          ref={input}
          value={words}
          autocapitalize="off"
          onInput={(event) => setWords(event.currentTarget.value)}
        />
      </label>
      {name && name !== words && (
        <small>
          In API calls, it is <code>{name}</code>.
        </small>
      )}
      <Alert error={action.error} />
      <div class="row">
        <button class="primary">{existing.includes(name) ? "Use variable" : "Make variable"}</button>
        <button type="button" onClick={onEnd}>
          Cancel
        </button>
      </div>
      {existing.length > 0 && (
        <div class="row" role="group" aria-label="Existing variables">
          <small>Or use:</small>
          {existing.map((name) => (
            <button type="button" onClick={() => use(name)}>
              {name}
            </button>
          ))}
        </div>
      )}
    </form>
  );
}
