/** The font picker. The fonts are the server's, so it draws their samples. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Dialog, Empty } from "../../shared/components";
import { matches } from "../document/labels";
import { fetchImage, useImage } from "../state/images";
import * as ui from "../state/ui";

/** The samples in one image. */
const SHEET = 12;
const SAMPLE = { width: 400, height: 64 };

interface FontProps {
  fonts: string[];
  value: string;
  onPick: (font: string) => void;
  onBrowse?: () => void;
}

function sheetOf(fonts: string[]): Promise<Blob> {
  const style = {
    type: "text",
    text: "Big news 123",
    duration: 1,
    font_size: 40,
    text_color: "#1a1d26",
    text_wrap: "nowrap",
  };
  const elements = fonts.map((font_family, row) => ({ ...style, font_family, y: `${(row + 0.5) * SAMPLE.height}px` }));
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

function FontPicker({ fonts, value, onPick, onBrowse }: FontProps): JSX.Element {
  const [search, setSearch] = useState("");
  const found = fonts.filter((font) => matches(search, font));
  function pick(font?: string): void {
    if (!font) return;
    ui.closeDialog();
    onPick(font);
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
          <button key={font} aria-pressed={font === value} onClick={() => pick(font)}>
            <Sample fonts={fonts} index={fonts.indexOf(font)} />
            {font}
          </button>
        ))}
      </div>
    </Dialog>
  );
}

export function FontInput({ id, ...props }: FontProps & { id: string }): JSX.Element {
  return (
    <button
      id={id}
      class="font grow clipped"
      aria-haspopup="dialog"
      onClick={() => (ui.dialog.value = <FontPicker {...props} />)}
    >
      {props.value || "Default"}
    </button>
  );
}
