/** Whether a change of an animated field goes to one keyframe, or to its whole track. */
import { type Values, containerAt, parse, steps } from "../document/composition";
import { amountOf } from "../document/fields";
import { withValue } from "../document/json";
import { type Keyframe, type Moment, isAt, sample, tracksOf } from "../document/keyframes";
import { withPose } from "./animate";
import type { Command, Context, Edit } from "./command";

const ADDED = ["x", "y", "z_rotation"];
const MULTIPLIED = ["scale", "width", "height", "font_size"];

export interface Pose {
  path: string;
  moment: Moment;
  fields: Values;
}

export type PoseWriter = typeof withPose;

/** The values of a track that keeps its shape, and passes through `value`. Nothing if aims or units prevent that. */
function shifted(track: Keyframe[], moment: Moment, name: string, value: unknown): unknown[] | undefined {
  const from = amountOf(sample(track, moment).value);
  const to = amountOf(value);
  const isAdded = ADDED.includes(name);
  if (!from || !to || (from.unit !== to.unit && name !== "scale")) return undefined;
  if (!isAdded && !(MULTIPLIED.includes(name) && from.amount)) return undefined;
  const values = track.map((keyframe) => {
    const own = amountOf(keyframe.value);
    if (!own || (isAdded && own.unit !== to.unit)) return undefined;
    const exact = isAdded ? own.amount + to.amount - from.amount : (own.amount * to.amount) / from.amount;
    const amount = Number(exact.toFixed(2));
    return own.unit ? `${amount}${own.unit}` : amount;
  });
  return values.includes(undefined) ? undefined : values;
}

function withTracksShifted(original: string, path: string, moment: Moment, fields: Values): string {
  const tracks = tracksOf(containerAt(parse(original), path), moment.length);
  let text = original;
  for (const [name, value] of Object.entries(fields)) {
    const track = tracks.get(name);
    const values = track && shifted(track, moment, name, value);
    if (!values) text = withPose(text, path, moment, { [name]: value });
    for (const [index, one] of values?.entries() ?? [])
      text = withValue(text, [...steps(path), "keyframes", name, index, "value"], one);
  }
  return text;
}

/**
 * Between the keyframes of an animation, a change keeps its shape, unless the user is setting keyframes. Either way, a
 * note says what has happened, and offers the other choice. `write` writes `poses` with the writer that it gets.
 */
export function posing(poses: Pose[], write: (context: Context, writer: PoseWriter) => Edit): Command {
  return (context) => {
    const composition = parse(context.text);
    const changes = poses.flatMap(({ path, moment, fields }) =>
      [...tracksOf(containerAt(composition, path), moment.length)]
        .filter(([name]) => name in fields)
        .map(([name, track]) => ({
          isNew: !track.some((keyframe) => isAt(keyframe, moment)),
          isAnimation: track.length > 1,
          canShift: shifted(track, moment, name, fields[name]) !== undefined,
        })),
    );
    if (!changes.length) return write(context, withPose);
    const adds = changes.some(({ isNew }) => isNew);
    const keyframe: Command = (context) => ({
      note: `${adds ? "Added a" : "Changed the"} keyframe at the playhead.`,
      ...write(context, withPose),
      startsKeyframing: adds,
    });
    const whole: Command = (context) => ({
      note: "Changed the whole animation.",
      ...write(context, withTracksShifted),
    });
    if (!changes.every(({ canShift }) => canShift)) return keyframe(context);
    const keepsShape = !context.isKeyframing && changes.some(({ isNew, isAnimation }) => isNew && isAnimation);
    return keepsShape
      ? { ...whole(context), offers: [{ label: "Set a keyframe instead", command: keyframe, isInstead: true }] }
      : { ...keyframe(context), offers: [{ label: "Change the whole animation", command: whole, isInstead: true }] };
  };
}
