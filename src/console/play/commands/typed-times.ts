/** A time that is typed into the property panel. On a clip, it does what a drag in the timeline does. */
import { clipsOf, isSingle } from "../document/clips";
import {
  type Element,
  compositionOf,
  elementsOf,
  isContainer,
  parentOf,
  parse,
  steps,
  valueAt,
} from "../document/composition";
import { withFields } from "../document/json";
import type { Span } from "../document/layout";
import { type Command, type Context, type Edit, forAll, layoutOf, rippled, spanOf } from "./command";
import { keepingOverlays, repaired } from "./overlays";
import { canDrag, isLinear, playsSource, retimed, withContentToEnd } from "./retime";
import { inSeconds, withStart } from "./ties";

export const TIMES = ["time", "duration", "in_point", "out_point", "speed"];
/** Each costs a request. */
const MAX_REJECTED = 8;

/** The drag that gives a field this value, if there is one. */
function dragged(context: Context, span: Span, element: Element, name: string, value: number): Edit | undefined {
  const isTrimmable = playsSource(element) && isLinear(element);
  const elapsed = (value - Number(element.in_point ?? 0)) / Number(element.speed ?? 1);
  if (name === "in_point" && isTrimmable && canDrag(element, "start") && value >= 0 && span.start + elapsed < span.end)
    return retimed(context, span, "start", span.start + elapsed);
  if (!canDrag(element, "end")) return undefined;
  if (name === "out_point" && isTrimmable && !element.hold && elapsed > 0)
    return retimed(context, span, "end", span.start + elapsed, name);
  return name === "duration" && value > 0 ? retimed(context, span, "end", span.start + value, name) : undefined;
}

function withTime(context: Context, name: string, value: unknown): Edit {
  const { text: original, selected } = context;
  const composition = parse(original);
  const element = elementsOf(composition).get(selected);
  function written(text: string): Edit {
    // Motions and words move with the start.
    if (element && name === "time" && typeof value === "number")
      return { text: withStart(text, selected, element, value), selected };
    return { text: withFields(text, steps(selected), { [name]: value }), selected };
  }
  const isClip = clipsOf(composition, parentOf(selected)).has(selected);
  const resizesContainer = name === "duration" && isContainer(element) && Number(value) > 0;
  const span = isClip || resizesContainer ? spanOf(layoutOf(context), selected) : undefined;
  if (!element || !span) return written(original);
  if (!isClip) return written(withContentToEnd(original, layoutOf(context), span));

  const drag = typeof value === "number" ? dragged(context, span, element, name, value) : undefined;
  if (drag) return drag;
  const edit = written(original);
  const next = spanOf(context.inspect(edit.text).layout, selected);
  if (!next || !isSingle(element) || name === "time") return edit;
  return { ...edit, text: rippled(edit.text, layoutOf(context), span, next.end - span.end) };
}

/** If the last values of the field were rejected, the edit starts from the one before them. */
function beforeRejection(context: Context, name: string): Context {
  const { text, selection, earlier = [], inspect } = context;
  if (inspect(text).isValid) return context;
  const restored = (old: string): string =>
    selection.reduce(
      (text, path) => withFields(text, steps(path), { [name]: valueAt(compositionOf(old), [...steps(path), name]) }),
      text,
    );
  const valid = earlier
    .slice(-MAX_REJECTED)
    .map(restored)
    .findLast((text) => inspect(text).isValid);
  return valid ? { ...context, text: valid } : context;
}

/** Sets one of `TIMES` in every selected element. `undefined` removes it. */
export function retype(name: string, value: unknown): Command {
  return (given) => {
    const context = beforeRejection(given, name);
    const edit = repaired(
      forAll((context) => inSeconds(context, context.selected, (free) => withTime(free, name, value))),
    )(context);
    const plain = keepingOverlays(
      forAll(({ text, selected }) => ({
        text: withFields(text, steps(selected), { [name]: value }),
        selected,
      })),
    );
    // A half-typed or wrong value gets its error, and moves nothing else.
    const isWrong = !context.inspect(edit.text).isValid && context.inspect(context.text).isValid;
    return isWrong ? plain(context) : edit;
  };
}
