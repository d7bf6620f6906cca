/** The preview and the timeline. It shows exact frames while paused, and a draft render while playing. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ApiError } from "../../shared/api";
import { Alert, Empty, Progress } from "../../shared/components";
import { fitClipsTo, overhangOf } from "../commands/slideshow";
import type { Composition } from "../document/composition";
import { listOf } from "../document/labels";
import { addFiles, dropTarget, localPaths } from "../shell/drops";
import { isShortcut } from "../shell/shortcuts";
import { type Capabilities, showTransitions } from "../shell/toolbar";
import { run, select } from "../state/dispatch";
import * as preview from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { Timeline } from "../timeline/timeline";
import { IconButton } from "../widgets/icons";
import { browse } from "../widgets/media";
import { Boxes } from "./boxes";
import { useDraft } from "./draft";
import { ShapeStrip } from "./shapes";
import { TextEditor } from "./typing";

/** The work that previews leave to a render, by warning. */
const PENDING = { speech_pending: "voice", transcript_pending: "captions", faces_pending: "face tracking" };

/** A smaller change of the view, in pixels, mostly needs no new frame. */
const SIZE_STEP = 32;

interface MonitorProps {
  capabilities: Capabilities;
  /** Notices, above the preview. */
  children: ComponentChildren;
}

/** Offers to share a narration among the clips, instead of holding the last one. */
function Overhang(): JSX.Element | null {
  const overhang = preview.layout.value && overhangOf(store.composition.value ?? {}, preview.layout.value);
  if (!overhang || ui.typing.value) return null;
  return (
    <div class="notice warn row">
      <span class="grow">The voice is {overhang.seconds.toFixed(1)} s longer than the pictures.</span>
      <button onClick={() => run(fitClipsTo(overhang.path))}>Fit the pictures to the voice</button>
    </div>
  );
}

/** What stands in for a frame. */
function placeholderOf(hasErrors: boolean): ComponentChildren {
  const error = preview.error.value;
  if (error?.status === 403 && error.code === "forbidden")
    return "This key can only read, so it cannot preview. Sign in with a write key.";
  if (error) return preview.isRejected.value ? "No preview: the server has rejected it." : "No preview yet. Retrying…";
  const missing = hasErrors ? localPaths(store.text.value) : [];
  if (missing.length)
    return (
      <span class="missing-files">
        <b>This design needs {listOf(missing)}.</b>
        <button class="primary" onClick={() => browse({ multiple: true }, addFiles)}>
          Choose or drop the files
        </button>
      </span>
    );
  return hasErrors ? "Fix the errors to see a preview." : "Drawing…";
}

function measure({ clientWidth, clientHeight }: Element): void {
  const pixels = (length: number): number => Math.ceil((length * devicePixelRatio) / SIZE_STEP) * SIZE_STEP;
  preview.viewSize.value = { width: pixels(clientWidth), height: pixels(clientHeight) };
}

export function Monitor({ capabilities, children }: MonitorProps): JSX.Element {
  const frame = preview.frame.value;
  const expanded = preview.expanded.value;
  const layout = preview.layout.value;
  const composition = store.composition.value;
  const time = ui.time.value;
  const { note, offers } = ui.message.value;
  const view = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => entry && measure(entry.target));
    if (view.current) observer.observe(view.current);
    return () => observer.disconnect();
  }, []);
  /** The playhead while playing. */
  const [played, setPlayed] = useState<number>();
  const [failure, setFailure] = useState<ApiError>();
  const isPlaying = played !== undefined;
  const canvas = layout ?? frame?.layout;
  const hasErrors = !!preview.checked.value?.diagnostics.some(({ severity }) => severity === "error");
  const isBlocked = hasErrors || preview.isRejected.value;
  // The size may be that of an earlier frame, unless the composition states it.
  const sides = [expanded?.width ?? frame?.layout.width, expanded?.height ?? frame?.layout.height];
  // A voice may cost money, so a click holds for one composition, and not for the edits after it.
  const [approved, setApproved] = useState<Composition>();
  const isApproved = approved !== undefined && approved === expanded;
  const draft = useDraft(expanded, Math.max(...sides.map(Number)), isPlaying || isApproved);
  const pending = Object.entries(PENDING).flatMap(([code, work]) =>
    frame?.warnings.some((warning) => warning.code === code) ? [work] : [],
  );
  useEffect(() => {
    if (draft.url) preview.redraw();
  }, [draft.url]);
  function pause(at = played): void {
    setPlayed(undefined);
    if (at !== undefined) ui.time.value = at;
  }
  function toggle(): void {
    setFailure(undefined);
    if (isPlaying) pause();
    else if (!isBlocked) setPlayed(layout && time < layout.duration - 0.1 ? time : 0);
  }
  useLayoutEffect(() => pause(), [store.present.value.id, store.row.value, isBlocked]);
  useEffect(() => {
    if (!draft.error) return;
    pause();
    setApproved(undefined);
  }, [draft.error]);
  useLayoutEffect(() => {
    function onKeyDown(event: KeyboardEvent): void {
      const target = event.target as HTMLElement;
      if (!isShortcut(event) || event.altKey) return;
      if (target.closest(".notice") || (event.key === " " && target.closest("button"))) return;
      const frames = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (frames && layout) pause(Math.max(0, Math.min(time, layout.duration) + frames / layout.frame_rate));
      else if (event.key !== " ") return;
      else if (!event.repeat) toggle();
      event.preventDefault();
    }
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  });
  return (
    <>
      <div class="stack stage">
        {children}
        <Alert error={failure ?? draft.error} />
        <div class="views">
          <div
            ref={view}
            class="frame"
            aria-busy={!isBlocked && (!preview.isCurrent.value || frame?.time !== time)}
            data-stale={isBlocked}
            tabIndex={-1}
            onPointerDown={({ target }) => (target as Element).matches(".frame") && select([])}
            style={{ "--ratio": canvas && canvas.width / canvas.height }}
          >
            {frame ? <img src={frame.url} alt="Preview" /> : <Empty>{placeholderOf(hasErrors)}</Empty>}
            {isPlaying && draft.url ? (
              <Playback
                url={draft.url}
                from={played}
                onTime={(time) => setPlayed((played) => (played === undefined ? played : time))}
                onError={(message) => {
                  setFailure(new ApiError(message));
                  pause();
                }}
              />
            ) : (
              layout && <Boxes layout={layout} />
            )}
            {ui.typing.value && <TextEditor key={ui.typing.value} path={ui.typing.value} />}
            {layout?.elements.length === 0 && (
              <p class="hint">Drop your clips, photos and music here, or use Add file.</p>
            )}
          </div>
          <ShapeStrip />
        </div>
        <div class="row transport">
          <IconButton
            icon={isPlaying ? "pause" : "play"}
            label={isPlaying ? "Pause" : "Play"}
            shortcut="Space"
            isDisabled={isBlocked}
            onClick={toggle}
          />
          {isPlaying && !draft.url ? (
            <Progress fraction={draft.progress} />
          ) : (
            <small class={note ? "grow" : "muted grow"} aria-live="polite">
              {dropTarget.value?.hint ?? note ?? "Playing renders a small draft, which counts as a render."}
            </small>
          )}
          {offers?.map(({ label, accept }) => (
            <button onClick={accept}>{label}</button>
          ))}
        </div>
        <Overhang />
        {pending.length > 0 && !draft.url && !isBlocked && (
          <div class="notice row">
            <button disabled={!expanded || isApproved || isPlaying} onClick={() => setApproved(expanded)}>
              Generate {listOf(pending)}
            </button>
            {isApproved ? (
              <Progress fraction={draft.progress} />
            ) : (
              <small class="muted">
                Renders a draft to complete the preview.
                {pending.includes(PENDING.speech_pending) && " A voice provider may charge for it."}
              </small>
            )}
          </div>
        )}
      </div>
      <section class="timeline" aria-label="Timeline" data-tab="Timeline" tabIndex={-1}>
        {layout && composition && (
          <Timeline
            {...{ layout, composition }}
            roles={capabilities.motion_roles}
            onCut={(cut) => showTransitions(capabilities, cut)}
            time={played ?? time}
            onSeek={pause}
          />
        )}
      </section>
    </>
  );
}

interface PlaybackProps {
  url: string;
  from: number;
  onTime: (seconds: number) => void;
  onError: (message: string) => void;
}

function Playback({ url, from, onTime, onError }: PlaybackProps): JSX.Element {
  const video = useRef<HTMLVideoElement>(null);
  useEffect(() => {
    const element = video.current;
    if (!element) return undefined;
    element.currentTime = from;
    element
      .play()
      .catch((error: Error) => error.name !== "AbortError" && onError(`Failed to play the draft: ${error.message}`));
    let request = requestAnimationFrame(function follow() {
      onTime(element.currentTime);
      request = requestAnimationFrame(follow);
    });
    return () => {
      cancelAnimationFrame(request);
      element.pause();
    };
  }, [url]);
  return <video ref={video} src={url} loop playsInline aria-label="Draft" />;
}
