/** Runs a command on the effective fields of a composition, and writes its changes where they belong. */
import { flattened, restored } from "../document/flat";
import type { Kept } from "../document/layers";
import type { Shapes } from "../document/shapes";
import type { Reach } from "../document/targets";
import type { Command, Edit } from "./command";

export interface Coverage {
  shapes?: Shapes;
  /** What the user has chosen. */
  reach: Reach;
}

/** Unless the user has chosen otherwise, a gesture is for the shape in which it is seen. */
function reachOf({ kind, reach: own }: Edit, { reach }: Coverage): Reach {
  if (own) return own;
  if (!kind) return "automatic";
  return reach === "automatic" && kind === "gesture" ? "shape" : reach;
}

/** `kept` is that of the context's text. */
export function onEffectiveFields(command: Command, kept: Kept, coverage: Coverage): Command {
  const { shapes } = coverage;
  return (context) => {
    const text = flattened(context.text, kept);
    const written = (edited: string, reach: Reach, reverts?: boolean): string =>
      edited === text ? context.text : restored(edited, context.text, kept, { shapes, reach, reverts });
    const edit = command({ ...context, text, inspect: (edited) => context.inspect(written(edited, "automatic")) });
    const reach = reachOf(edit, coverage);
    const result = { ...edit, text: written(edit.text, reach, edit.kind === "field") };
    if (!shapes || edit.kind !== "gesture" || reach !== "shape" || edit.text === text) return result;
    const { selected, selection, time, isKeyframing } = context;
    const everywhere: Command = (later) => ({
      ...command({ ...later, selected, selection, time, isKeyframing }),
      reach: "all",
    });
    return {
      ...result,
      note: `${edit.note ?? ""} Changed in ${shapes.current.label} alone.`.trim(),
      offers: [...(edit.offers ?? []), { label: "Apply to all shapes", command: everywhere, isInstead: true }],
    };
  };
}
