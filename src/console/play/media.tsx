/** Shows media as a thumbnail and a file name. */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Alert } from "../shared/components";
import { useAction } from "../shared/hooks";
import "./media.css";
import { type Kind, type Source, guessSource, sourceOf, thumbnailOf } from "./sources";
import { upload } from "./upload";

const ICONS: Record<Kind, string> = {
  video: "M2 3h12v10H2zM6.5 6v4L10 8z",
  image: "M2 3h12v10H2zM2 11l4-4 6 6M11 6h.1",
  audio: "M2 7v2M5 4v8M8 2v12M11 5v6M14 7v2",
  font: "M3.5 13L8 3l4.5 10M5 10h6",
  file: "M3.5 2H9l3.5 3.5V14h-9zM9 2v3.5h3.5",
};

/** Opens the browser's file picker. */
export function browse(options: { multiple?: boolean }, onPick: (files: [File, ...File[]]) => void): void {
  const input = Object.assign(document.createElement("input"), { type: "file", ...options });
  input.onchange = () => {
    const [first, ...others] = input.files ?? [];
    if (first) onPick([first, ...others]);
  };
  input.click();
}

export function useSource(url: string): Source {
  const [known, setKnown] = useState<{ url: string; source: Source }>();
  useEffect(() => {
    const request = new AbortController();
    void sourceOf(url).then((source) => request.signal.aborted || setKnown({ url, source }));
    return () => request.abort();
  }, [url]);
  return known?.url === url ? known.source : guessSource(url);
}

/** `at` is a time in the source, in seconds. */
export function Thumb({ url, at = 0 }: { url: string; at?: number }): JSX.Element {
  const { kind } = useSource(url);
  const [drawn, setDrawn] = useState<{ url: string; image?: string }>();
  useEffect(() => {
    const request = new AbortController();
    void thumbnailOf(url, at, request.signal).then((image) => request.signal.aborted || setDrawn({ url, image }));
    return () => request.abort();
  }, [url, at]);
  return (
    <span class="thumb">
      {drawn?.url === url && drawn.image ? (
        <img src={drawn.image} alt="" draggable={false} />
      ) : (
        <svg viewBox="0 0 16 16" aria-hidden="true">
          <path d={ICONS[kind]} />
        </svg>
      )}
    </span>
  );
}

interface MediaInputProps {
  id: string;
  label: string;
  value: string;
  placeholder?: string;
  onInput: (text: string) => void;
  onUpload: (url: string) => void;
}

export function MediaInput({ id, label, value, placeholder = "", onInput, onUpload }: MediaInputProps): JSX.Element {
  const [isEditing, setEditing] = useState(false);
  const [fraction, setFraction] = useState(0);
  const input = useRef<HTMLInputElement>(null);
  // Other fields may change during an upload.
  const latest = useRef(onUpload);
  latest.current = onUpload;
  const action = useAction();
  // A half-typed URL is not fetched.
  const url = isEditing ? "" : value || placeholder;
  const { name } = useSource(url);
  useLayoutEffect(() => {
    if (!isEditing || document.activeElement === input.current) return;
    input.current?.focus();
    input.current?.select();
  }, [isEditing]);
  async function send(file: File): Promise<void> {
    const { source_url } = await upload(file, (_, fraction) => setFraction(fraction));
    latest.current(source_url);
  }
  return (
    <div class="media-input">
      <Thumb url={url} />
      {isEditing || !value ? (
        <input
          ref={input}
          id={id}
          value={value}
          placeholder={name || "URL"}
          inputMode="url"
          spellcheck={false}
          onFocus={() => setEditing(true)}
          onBlur={() => setEditing(false)}
          onInput={(event) => onInput(event.currentTarget.value)}
        />
      ) : (
        <button id={id} class="file-name" title={`${name}: edit the URL`} onClick={() => setEditing(true)}>
          {name}
        </button>
      )}
      <button
        class="upload"
        aria-label={`Upload ${label}`}
        title="Upload a file"
        disabled={action.isBusy}
        onClick={() => browse({}, ([file]) => action.run(() => send(file)))}
      >
        {action.isBusy ? (
          `${Math.floor(fraction * 100)}%`
        ) : (
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <path d="M8 10V2.5M5 5.5l3-3 3 3M2.5 10v3.5h11V10" />
          </svg>
        )}
      </button>
      <Alert error={action.error} />
    </div>
  );
}
