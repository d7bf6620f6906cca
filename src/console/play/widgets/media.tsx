/** Shows media as a thumbnail and a file name. */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Upload } from "../../shared/api";
import { type Kind, type Source, guessSource } from "../document/media";
import { useImage } from "../state/images";
import { sourceOf, thumbnailOf } from "../state/sources";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { upload } from "../state/upload";
import { Icon, type IconName } from "./icons";
import "./media.css";

const ICONS: Record<Kind, IconName> = { video: "video", image: "image", audio: "audio", font: "text", file: "page" };

/** Opens the browser's file picker. */
export function browse(
  options: { multiple?: boolean; accept?: string },
  onPick: (files: [File, ...File[]]) => void,
): void {
  const input = Object.assign(document.createElement("input"), { type: "file", ...options });
  input.onchange = () => {
    const [first, ...others] = input.files ?? [];
    if (first) onPick([first, ...others]);
  };
  input.click();
}

/** Fails if another document is open by the time that the file is ready. */
export async function uploadForDocument(file: File, serial = store.serial.value): Promise<Upload> {
  const uploaded = await upload(file, ui.onProgress);
  if (store.serial.value !== serial) throw new Error(`${file.name} was not used, because you opened another design.`);
  return uploaded;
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
  const image = useImage(`${at.toFixed(2)} ${url}`, () => thumbnailOf(url, at));
  return (
    <span class="thumb">{image ? <img src={image} alt="" draggable={false} /> : <Icon name={ICONS[kind]} />}</span>
  );
}

interface MediaInputProps {
  id: string;
  label: string;
  value: string;
  placeholder?: string;
  onInput: (text: string) => void;
  /** The field may be gone by then. */
  onUpload: (upload: Upload) => void;
}

export function MediaInput({ id, label, value, placeholder = "", onInput, onUpload }: MediaInputProps): JSX.Element {
  const [isEditing, setEditing] = useState(false);
  const input = useRef<HTMLInputElement>(null);
  // A half-typed URL is not fetched.
  const url = isEditing ? "" : value || placeholder;
  const { name } = useSource(url);
  useLayoutEffect(() => {
    if (!isEditing || document.activeElement === input.current) return;
    input.current?.focus();
    input.current?.select();
  }, [isEditing]);
  function send(file: File): void {
    ui.task(async () => onUpload(await uploadForDocument(file)));
  }
  function onDrop(event: DragEvent): void {
    const [file, ...others] = event.dataTransfer?.files ?? [];
    if (
      !file ||
      others.length ||
      /\.(json|[ct]sv|xlsx)$/i.test(file.name) ||
      (event.target as Element).closest(":disabled")
    )
      return;
    event.preventDefault();
    send(file);
  }
  return (
    <div class="media-input" onDrop={onDrop}>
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
        title="Choose a file, or drop one here"
        onClick={() => browse({}, ([file]) => send(file))}
      >
        <Icon name="file" />
      </button>
    </div>
  );
}
