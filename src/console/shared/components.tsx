import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type ApiError, type Batch, type Problem, type RenderOutput, reachableUrl } from "./api";
import { bytes, duration, percent } from "./format";

export function Badge({ state }: { state: string }): JSX.Element {
  return (
    <span class="badge" data-state={state}>
      {state}
    </span>
  );
}

export function Alert({ error }: { error?: ApiError | Problem | null }): JSX.Element | null {
  if (!error) return null;
  // The details repeat the violation that follows the count.
  const heading = /^The request has \d+ violations?\./.exec(error.message)?.[0] ?? error.message;
  const details = error.details ?? [];
  // Only the path of such a detail is news.
  const repeated = details.filter((detail) => detail.message === error.message);
  return (
    <div class="notice bad" role="alert">
      {!(error instanceof Error) && <code>{error.code} </code>}
      {repeated.map(({ path }) => path && <code>{path} </code>)}
      {heading}
      <Problems problems={details.filter((detail) => !repeated.includes(detail))} />
    </div>
  );
}

export function Problems({ problems }: { problems: Problem[] }): JSX.Element {
  return (
    <>
      {problems.map(({ path, message }) => (
        <p>
          {path && (
            <>
              <code>{path}</code>{" "}
            </>
          )}
          {message}
        </p>
      ))}
    </>
  );
}

export function Empty({ children }: { children: ComponentChildren }): JSX.Element {
  return <p class="empty">{children}</p>;
}

export function Progress({ fraction }: { fraction: number }): JSX.Element {
  return (
    <span class="row">
      <progress value={fraction} aria-label="Progress" /> {Math.floor(fraction * 100)}%
    </span>
  );
}

/** A time axis with ticks at round numbers. */
export function Ruler({ milliseconds, maxTicks = 8 }: { milliseconds: number; maxTicks?: number }): JSX.Element {
  const steps = [1, 5, 20, 50, 100, 200, 500, 1e3, 2e3, 5e3, 1e4, 3e4, 6e4, 3e5, 6e5, 18e5, 72e5];
  const step = steps.find((step) => milliseconds / step <= maxTicks) ?? milliseconds / maxTicks;
  const ticks = Array.from(
    { length: Math.ceil((milliseconds * (1 - 0.4 / maxTicks)) / step) },
    (_, index) => index * step,
  );
  return (
    <div class="ruler" aria-hidden="true">
      {ticks.map((tick) => (
        <span style={{ left: percent(tick / milliseconds) }}>{tick && duration(tick)}</span>
      ))}
    </div>
  );
}

export function CopyButton({ text, label = "Copy" }: { text: string; label?: string }): JSX.Element {
  const [outcome, setOutcome] = useState<string>();
  async function copy(button: HTMLElement): Promise<void> {
    try {
      await navigator.clipboard.writeText(text);
      setOutcome("Copied");
    } catch {
      // Browsers offer that API only over HTTPS and on localhost. Outside an open dialog, the field would be inert.
      const field = Object.assign(document.createElement("textarea"), { value: text, readOnly: true });
      button.after(field);
      field.select();
      setOutcome(document.execCommand("copy") ? "Copied" : "Failed to copy");
      field.remove();
      button.focus();
    }
    setTimeout(() => setOutcome(undefined), 1500);
  }
  return (
    <button aria-live="polite" onClick={({ currentTarget }) => void copy(currentTarget)}>
      {outcome ?? label}
    </button>
  );
}

export function Player({ output, autoPlay }: { output: RenderOutput; autoPlay?: boolean }): JSX.Element {
  const [hasFailed, setFailed] = useState(false);
  // Every response signs new URLs, which would restart the playback. They are taken once the old ones fail.
  const [loaded, setLoaded] = useState(output);
  if (!output.url) return <Empty>The output has expired or was purged.</Empty>;
  const media = {
    src: reachableUrl(loaded.url ?? output.url),
    onError: () => (loaded.url === output.url ? setFailed(true) : setLoaded(output)),
  };
  const poster = loaded.thumbnail_url ? reachableUrl(loaded.thumbnail_url) : undefined;
  let player = <video {...media} controls autoPlay={autoPlay} poster={poster} aria-label="Output" />;
  if (["gif", "png", "jpg"].includes(output.format)) player = <img {...media} alt="Output" />;
  if (["mp3", "m4a", "wav"].includes(output.format)) player = <audio {...media} controls aria-label="Output" />;
  return (
    <div class="player">
      {hasFailed ? <Empty>This browser failed to load or decode the file.</Empty> : player}
      <a href={reachableUrl(output.url)} download>
        Download {output.format.toUpperCase()}, {bytes(output.size_bytes)}
      </a>
    </div>
  );
}

/** Keeps its first URL: every response signs a new one, which would load the image again. */
export function Thumbnail({ output }: { output?: RenderOutput | null }): JSX.Element {
  const url = useRef<string | null>(undefined);
  url.current = output?.thumbnail_url && (url.current || output.thumbnail_url);
  return <span class="thumbnail">{url.current && <img src={reachableUrl(url.current)} alt="" loading="lazy" />}</span>;
}

export function RowCounts({ batch: { rows } }: { batch: Batch }): JSX.Element {
  return (
    <span>
      {rows.completed} of {rows.total} completed{rows.failed > 0 && <span class="bad">, {rows.failed} failed</span>}
      {!!rows.invalid && <span class="bad">, {rows.invalid} invalid</span>}
    </span>
  );
}

interface DialogProps {
  title: string;
  /** Shown between the title and the close button. */
  actions?: ComponentChildren;
  onClose: () => void;
  children: ComponentChildren;
}

export function Dialog({ title, actions, onClose, children }: DialogProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog ref={dialog} class="card" aria-label={title} onClose={onClose}>
      <div class="stack">
        <div class="row">
          <h2 class="grow">{title}</h2>
          {actions}
          <button onClick={() => dialog.current?.close()}>Close</button>
        </div>
        {children}
      </div>
    </dialog>
  );
}
