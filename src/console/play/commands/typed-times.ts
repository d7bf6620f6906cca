/** A time that is typed into the property panel. On a clip, it does what a drag in the timeline does. */
import { clipsOf, isSingle } from "../document/clips";
import { type Element, elementsOf, isContainer, parentOf, parse, steps } from "../document/composition";
import { withFields } from "../document/json";
import type { Span } from "../document/layout";
import { type Command, type Context, type Edit, forAll, layoutOf, rippled, spanOf } from "./command";
import { repaired } from "./overlays";
import { canDrag, isLinear, playsSource, retimed, withContentToEnd } from "./retime";

export const TIMES = ["time", "duration", "in_point", "out_point", "speed"];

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
  const written = (text: string): Edit => ({ text: withFields(text, steps(selected), { [name]: value }), selected });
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

/** Sets one of `TIMES` in every selected element. `undefined` removes it. */
export function retype(name: string, value: unknown): Command {
  return (context) => {
    const edit = repaired(context, forAll((context) => withTime(context, name, value))(context));
    const hasRepairs = (plain: Edit): boolean => JSON.stringify(parse(plain.text)) !== JSON.stringify(parse(edit.text));
    const plain = forAll(({ text, selected }) => ({
      text: withFields(text, steps(selected), { [name]: value }),
      selected,
    }))(context);
    // A half-typed or wrong value gets its error, and moves nothing else.
    const isWrong = hasRepairs(plain) && !context.inspect(edit.text).isValid && context.inspect(context.text).isValid;
    return isWrong ? plain : edit;
  };
}
