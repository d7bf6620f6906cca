/** The font picker. The fonts are the server's, so it draws their samples. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Upload } from "../../shared/api";
import { Dialog, Empty } from "../../shared/components";
import { usePoll } from "../../shared/hooks";
import { asText } from "../document/composition";
import { writtenItemsOf } from "../document/items";
import { matches } from "../document/labels";
import { described } from "../document/media";
import { fetchImage, useImage } from "../state/images";
import { sourceOf } from "../state/sources";
import * as store from "../state/store";
import * as ui from "../state/ui";

export const FONT_FILES = ".ttf,.otf,.woff,.woff2";
/** The samples in one image. */
const SHEET = 12;
const SAMPLE = { width: 400, height: 64 };

interface FontProps {
  fonts: string[];
  value: string;
  onPick: (font: string) => void;
  onBrowse?: () => void;
  onPickFile?: (url: string) => void;
}

/** A font is a family or a URL. */
function sheetOf(fonts: string[]): Promise<Blob> {
  const style = {
    type: "text",
    text: "Big news 123",
    duration: 1,
    font_size: 40,
    text_color: "#1a1d26",
    text_wrap: "nowrap",
  };
  const elements = fonts.map((font, row) => ({
    ...style,
    [font.includes("://") ? "font_url" : "font_family"]: font,
    y: `${(row + 0.5) * SAMPLE.height}px`,
  }));
  return fetchImage("v1/preview", { ...SAMPLE, height: SAMPLE.height * SHEET, background_color: "white", elements });
}

/** It is fetched once it is scrolled into view. */
function Sample({ fonts, index }: { fonts: string[]; index: number }): JSX.Element {
  const host = useRef<HTMLElement>(null);
  const [isSeen, setSeen] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver(
      (entries) => entries.some((entry) => entry.isIntersecting) && setSeen(true),
    );
    if (host.current) observer.observe(host.current);
    return () => observer.disconnect();
  }, []);
  const row = index % SHEET;
  const sheet = isSeen ? fonts.slice(index - row, index - row + SHEET) : [];
  const image = useImage(JSON.stringify(sheet), async () => (isSeen ? sheetOf(sheet) : undefined));
  return <i ref={host} style={image && { background: `url(${image}) 0 ${(100 * row) / (SHEET - 1)}% / 100%` }} />;
}

/** The names of font files by URL: the design's, and those among the workspace's recent uploads. */
function useFontFiles(): Map<string, string> {
  const uploads = usePoll<{ data: Upload[] }>("v1/uploads?limit=100", () => true).data?.data ?? [];
  const [used, setUsed] = useState<[string, string][]>([]);
  useEffect(() => {
    const urls = [...writtenItemsOf(store.written.value ?? {}).values()]
      .map((one) => asText(one.font_url))
      .filter((url) => /^https?:[^{]+$/.test(url));
    void Promise.all(urls.map(async (url): Promise<[string, string]> => [url, (await sourceOf(url)).name])).then(
      setUsed,
    );
  }, []);
  const fonts = uploads.filter((upload) => upload.status === "ready" && described(upload).kind === "font");
  return new Map([...used, ...fonts.map((upload) => [upload.source_url, described(upload).name] as const)]);
}

function FontPicker({ fonts, value, onPick, onBrowse, onPickFile }: FontProps): JSX.Element {
  const [search, setSearch] = useState("");
  const files = useFontFiles();
  const nameOf = (font: string): string => files.get(font) ?? font;
  const found = [...(onPickFile ? files.keys() : []), ...fonts].filter((font) => matches(search, nameOf(font)));
  function pick(font?: string): void {
    if (!font) return;
    ui.closeDialog();
    (files.has(font) ? onPickFile : onPick)?.(font);
  }
  const actions = (
    <>
      <input
        type="search"
        aria-label="Filter"
        placeholder="Filter"
        onInput={(event) => setSearch(event.currentTarget.value)}
        onKeyDown={({ key }) => key === "Enter" && pick(found[0])}
      />
      {onBrowse && <button onClick={onBrowse}>Upload a font…</button>}
    </>
  );
  return (
    <Dialog title="Font" actions={actions} onClose={ui.closeDialog}>
      <div class="choices" data-kind="Font">
        {found.length === 0 && <Empty>The server has no such font.</Empty>}
        {found.map((font) => (
          <button key={font} aria-pressed={nameOf(font) === value} onClick={() => pick(font)}>
            {files.has(font) ? (
              <Sample fonts={[font]} index={0} />
            ) : (
              <Sample fonts={fonts} index={fonts.indexOf(font)} />
            )}
            {nameOf(font)}
          </button>
        ))}
      </div>
    </Dialog>
  );
}

/** A font file that is dropped on the field of a `variable` takes its place. */
export function FontInput({ id, variable, ...props }: FontProps & { id: string; variable?: string }): JSX.Element {
  return (
    <button
      id={id}
      class="font grow clipped"
      aria-haspopup="dialog"
      data-font-variable={variable}
      onClick={() => (ui.dialog.value = <FontPicker {...props} />)}
    >
      {props.value || "Default"}
    </button>
  );
}
