import type { JSX } from "preact";
import { type DryRun, type Render, createOnce, isActive, request } from "../../shared/api";
import { Alert, Badge, Dialog, Player, Progress } from "../../shared/components";
import { duration } from "../../shared/format";
import { useAction, usePoll } from "../../shared/hooks";
import type { Command } from "../commands/command";
import { fitClipsTo, overhangOf, voicesOf } from "../commands/slideshow";
import { clipsOf } from "../document/clips";
import { type Composition, type Values, parse, valueAt } from "../document/composition";
import { withPhrase } from "../document/failure";
import { isExpression } from "../document/fields";
import { withValue } from "../document/json";
import { listOf } from "../document/labels";
import { STILL_TIME, deliveryFields, isStill, undelivered } from "../document/requests";
import { run, settled } from "../state/dispatch";
import { expanded, inspect, layout, redraw } from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { Warnings } from "../widgets/warnings";

function close(): void {
  ui.closeDialog();
  redraw();
}

async function start(body: Composition, withheld?: Composition): Promise<void> {
  const { id } = await createOnce<Render>("v1/renders", body);
  ui.dialog.value = <Result key={id} {...{ id, withheld }} at={valueAt(body, STILL_TIME)} />;
}

/** The time of the frame that the preview shows, which is the last one if the playhead is at the end. */
function timeInView(): number {
  const { duration = Infinity, frame_rate = 1 } = layout.value ?? {};
  return Math.max(0, Math.min(ui.time.value, duration - 1 / frame_rate));
}

/** Asks before a render whose voice would continue over a held picture. */
function Overhang({ path, seconds }: { path: string; seconds: number }): JSX.Element {
  function proceed(command?: Command): void {
    ui.closeDialog();
    if (command) run(command);
    renderNow();
  }
  return (
    <Dialog title="The voice is longer than the pictures" onClose={ui.closeDialog}>
      <p>It is about {seconds.toFixed(1)} s longer.</p>
      <div class="row">
        <button class="primary" onClick={() => proceed(fitClipsTo(path))}>
          Fit the pictures and render
        </button>
        <button onClick={() => proceed()}>Render as it is</button>
      </div>
    </Dialog>
  );
}

export function submit(): void {
  if (ui.tasks.value || ui.dialog.value || (ui.batch.value && !store.row.value)) return;
  const composition = store.composition.value ?? {};
  if (!voicesOf(composition).size || !clipsOf(composition, "").size || isStill(composition.output_format))
    return renderNow();
  ui.task(async () => {
    await settled();
    // The preview may not have the latest script yet.
    const exact = await inspect(store.text.value, store.values.value, 0).catch(() => undefined);
    const overhang = exact?.layout && overhangOf(store.composition.value ?? {}, exact.layout);
    if (overhang) ui.dialog.value = <Overhang {...overhang} />;
    else renderNow();
  });
}

function renderNow(): void {
  ui.task(async () => {
    await settled();
    const body = parse(store.text.value);
    if (store.values.value) body.values = store.values.value;
    const known = isExpression(body, body.output_format)
      ? (await request<DryRun>("POST", "v1/preview", { ...body, dry_run: true })).expanded
      : body;
    if (isStill(known?.output_format)) body.encoding = { ...(known?.encoding as Values | undefined), at: timeInView() };
    await start(undelivered(body, "render"), deliveryFields(body).length ? body : undefined);
  });
}

function OtherFrame({ at }: { at: number }): JSX.Element | null {
  const saved = valueAt(store.composition.value, STILL_TIME) ?? 0;
  if (typeof saved !== "number" || saved === at || !isStill(store.composition.value?.output_format)) return null;
  return (
    <div class="notice row">
      <span class="grow">
        This is the frame at {at.toFixed(2)} s. Calls and batches export the one at {saved.toFixed(2)} s.
      </span>
      <button onClick={() => run(({ text, selected }) => ({ text: withValue(text, STILL_TIME, at), selected }))}>
        Use this frame for all
      </button>
    </div>
  );
}

interface ResultProps {
  id: string;
  /** The request with the delivery fields that this render lacks. */
  withheld?: Composition;
  at: unknown;
}

/** Follows a render, and plays it. */
function Result({ id, withheld, at }: ResultProps): JSX.Element {
  const deliver = useAction();
  const path = `v1/renders/${id}`;
  const { data: render, error, reload } = usePoll<Render>(path, (render) => !isActive(render.status), 700);
  const cancel = useAction(reload);
  const actions = (
    <>
      <code>{id}</code>
      <span role="status">{render && <Badge state={render.status} />}</span>
      {isActive(render?.status) && (
        <button class="danger" onClick={() => cancel.run(() => request("DELETE", path))}>
          Cancel render
        </button>
      )}
    </>
  );
  return (
    <Dialog title="Render" actions={actions} onClose={close}>
      {withheld && (
        <div class="notice row">
          <span class="grow">This render leaves out the design's {listOf(deliveryFields(withheld))}.</span>
          <button disabled={deliver.isBusy} onClick={() => deliver.run(() => start(withheld))}>
            Render again and deliver
          </button>
        </div>
      )}
      {typeof at === "number" && <OtherFrame at={at} />}
      <Alert
        error={error ?? cancel.error ?? deliver.error ?? (render?.error && withPhrase(render.error, expanded.value))}
      />
      {render && isActive(render.status) && (
        <div>
          <Progress fraction={render.progress} />
          <span class="muted">
            {render.frames.done} of {render.frames.total ?? "…"} frames
            {typeof render.eta_seconds === "number" && `, ${duration(render.eta_seconds * 1000)} left`}
          </span>
        </div>
      )}
      {render?.output && <Player output={render.output} autoPlay />}
      <Warnings warnings={render?.warnings ?? []} />
    </Dialog>
  );
}
