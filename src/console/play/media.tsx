/** Shows media as a thumbnail and a file name. */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Alert } from "../shared/components";
import { useAction } from "../shared/hooks";
import { Icon, type IconName } from "./icons";
import "./media.css";
import { type Kind, type Source, guessSource, sourceOf, thumbnailOf } from "./sources";
import { upload } from "./upload";

const ICONS: Record<Kind, IconName> = { video: "video", image: "image", audio: "audio", font: "text", file: "page" };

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
        <Icon name={ICONS[kind]} />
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
        {action.isBusy ? `${Math.floor(fraction * 100)}%` : <Icon name="file" />}
      </button>
      <Alert error={action.error} />
    </div>
  );
}
