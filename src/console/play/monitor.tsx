/** The preview and the timeline. It shows exact frames while paused, and a draft render while playing. */
import type { EditorView } from "@codemirror/view";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ApiError } from "../shared/api";
import { Alert, Empty, Progress } from "../shared/components";
import { Boxes } from "./boxes";
import type { MotionRoles } from "./catalogue";
import type { Composition } from "./composition";
import type { Cut } from "./cuts";
import { useDraft } from "./draft";
import type { Editing } from "./editing";
import { IconButton } from "./icons";
import type { Preview } from "./preview";
import { Timeline } from "./timeline";
import { TextEditor, type TextVariables } from "./typing";

/** The work that previews leave to a render, by warning. */
const PENDING = { speech_pending: "voice", transcript_pending: "captions", faces_pending: "face tracking" };

interface MonitorProps {
  view: EditorView;
  preview: Preview;
  text: string;
  editing: Editing;
  variables: TextVariables;
  roles: MotionRoles;
  selected: string;
  time: number;
  onSeek: (time: number) => void;
  onCut: (cut: Cut) => void;
  /** A double click on an element. */
  onEdit: (path: string) => void;
  /** Notices, above the preview. */
  children: ComponentChildren;
}

export function Monitor(props: MonitorProps): JSX.Element {
  const { view, preview, text, editing, variables, roles, selected, time, onSeek, onCut, onEdit, children } = props;
  const { frame, expanded, diagnostics } = preview;
  /** The playhead while playing. */
  const [played, setPlayed] = useState<number>();
  const [failure, setFailure] = useState<ApiError>();
  const isPlaying = played !== undefined;
  const { layout, composition, url } = frame ?? {};
  const hasErrors = diagnostics.some(({ severity }) => severity === "error");
  // The size may be that of an earlier frame, unless the composition states it.
  const sides = [expanded?.width ?? layout?.width, expanded?.height ?? layout?.height];
  // A voice may cost money, so a click holds for one composition, and not for the edits after it.
  const [approved, setApproved] = useState<Composition>();
  const isApproved = approved !== undefined && approved === expanded;
  const draft = useDraft(expanded, Math.max(...sides.map(Number)), isPlaying || isApproved);
  const pending = Object.entries(PENDING).flatMap(([code, work]) => (frame?.warnings?.includes(code) ? [work] : []));
  useEffect(() => {
    if (draft.url) preview.redraw();
  }, [draft.url]);
  function pause(at = played): void {
    setPlayed(undefined);
    if (at !== undefined) onSeek(at);
  }
  function toggle(): void {
    setFailure(undefined);
    if (isPlaying) pause();
    else if (!hasErrors) setPlayed(layout && time < layout.duration - 0.1 ? time : 0);
  }
  useLayoutEffect(() => pause(), [text, variables.values, hasErrors]);
  useEffect(() => {
    if (!draft.error) return;
    pause();
    setApproved(undefined);
  }, [draft.error]);
  useLayoutEffect(() => {
    function onKeyDown(event: KeyboardEvent): void {
      const target = event.target as HTMLElement;
      if (target !== document.body && !target.closest(".stage, .timeline")) return;
      if (target.closest(".notice, textarea") || (event.key === " " && target.closest("button"))) return;
      const frames = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (frames && layout) pause(Math.max(0, Math.min(time, layout.duration) + frames / layout.frame_rate));
      else if (event.key !== " ") return;
      else if (!event.repeat) toggle();
      event.preventDefault();
    }
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  });
  const drawn = layout && composition && { composition, layout, selected, isCurrent: frame?.text === text };
  return (
    <>
      <div class="stack stage">
        {children}
        <Alert error={failure ?? draft.error} />
        <div
          class="frame"
          data-stale={hasErrors}
          tabIndex={-1}
          onPointerDown={({ target }) => (target as Element).matches(".frame, .frame > svg") && editing.select("")}
          style={{ "--ratio": layout && layout.width / layout.height }}
        >
          {url ? (
            <img src={url} alt="Preview" />
          ) : (
            <Empty>{hasErrors ? "Fix the errors to see a preview." : "Drawing…"}</Empty>
          )}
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
            drawn && <Boxes {...drawn} view={view} onEdit={onEdit} />
          )}
          {editing.typing && (
            <TextEditor
              key={editing.typing}
              {...{ view, variables }}
              path={editing.typing}
              layout={drawn?.isCurrent ? layout : undefined}
              onEnd={() => editing.setTyping()}
            />
          )}
          {layout?.elements.length === 0 && (
            <p class="hint">Drop your clips, photos and music here, or use Add file.</p>
          )}
        </div>
        <div class="row transport">
          <IconButton
            icon={isPlaying ? "pause" : "play"}
            label={isPlaying ? "Pause" : "Play"}
            shortcut="Space"
            isDisabled={hasErrors}
            onClick={toggle}
          />
          {isPlaying && !draft.url ? (
            <Progress fraction={draft.progress} />
          ) : (
            <small class={editing.note ? "grow" : "muted grow"} aria-live="polite">
              {editing.note ?? "Playing renders a small draft, which counts as a render."}
            </small>
          )}
        </div>
        {pending.length > 0 && !draft.url && !hasErrors && (
          <div class="notice row">
            <button disabled={!expanded || isApproved || isPlaying} onClick={() => setApproved(expanded)}>
              Generate {new Intl.ListFormat("en-GB").format(pending)}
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
      <section class="timeline" aria-label="Timeline" data-tab="Timeline">
        {drawn && (
          <Timeline
            {...drawn}
            {...{ view, editing, roles, onCut }}
            text={frame?.text ?? ""}
            expanded={frame?.expanded}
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
