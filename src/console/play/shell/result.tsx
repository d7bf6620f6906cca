import type { JSX } from "preact";
import { type Render, isActive, request } from "../../shared/api";
import { Alert, Badge, Dialog, Player, Progress } from "../../shared/components";
import { duration } from "../../shared/format";
import { useAction, usePoll } from "../../shared/hooks";
import { withPhrase } from "../document/failure";
import { expanded } from "../state/preview";
import { Warnings } from "../widgets/warnings";

/** Follows a render, and plays it. */
export function Result({ id, onClose }: { id: string; onClose: () => void }): JSX.Element {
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
    <Dialog title="Render" actions={actions} onClose={onClose}>
      <Alert error={error ?? cancel.error ?? (render?.error && withPhrase(render.error, expanded.value))} />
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
