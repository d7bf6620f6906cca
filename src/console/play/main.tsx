/** The playground: an editor, a preview, a timeline and a property panel. */
import { redo, undo, undoDepth } from "@codemirror/commands";
import { type JSX, render } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Render, apiKey, download, request } from "../shared/api";
import "../shared/base.css";
import { Alert, CopyButton, Progress } from "../shared/components";
import { useAction, usePoll, useSessionState } from "../shared/hooks";
import { Brand, KeyGate, OTHER_PAGE, SessionButtons } from "../shared/session";
import { BatchDialog, OpenedRow } from "./batch";
import type { Schema } from "./completion";
import { type Values, asCurl, typeFirst, withValues } from "./composition";
import { asCsv, withoutColumns } from "./csv";
import { Editor, createEditor } from "./editor";
import { elementAt, read, replaceAll } from "./edits";
import example from "./example.json";
import { Form } from "./form";
import { Inspector } from "./inspector";
import { Monitor } from "./monitor";
import { type Family, Picker, catalogue, loadExample, pick, pickVoice, useExamples } from "./pickers";
import { usePreview } from "./preview";
import { type Opened, Projects } from "./projects";
import { timeOf } from "./proofs";
import type { Proof } from "./ranking";
import { Result } from "./result";
import { type BatchInput, type Rows, isCsv, withMedia } from "./rows";
import "./style.css";
import { addFile, sampleFile } from "./upload";
import { rowValues, sharedValues, valuesOf } from "./values";
import { withFontOptions, variablesOf } from "./variables";

type Capabilities = Record<Family, { supported: string[] }> & Record<"fonts" | "voices" | "speech_providers", string[]>;

const STARTER = JSON.stringify(example, null, 2);
const FAMILIES = [
  ["effects", "Effect"],
  ["motions", "Motion"],
  ["transitions", "Transition"],
] as const;

/** Space plays, unless a button has the focus. Only the keyboard leaves it there. */
function releaseFocus({ detail, target }: MouseEvent): void {
  if (detail > 0 && target instanceof HTMLButtonElement && !target.closest("dialog")) target.blur();
}

function Playground({ schema, capabilities }: { schema: Schema; capabilities: Capabilities }): JSX.Element {
  const [{ text, cursor }, setEditor] = useState({ text: sessionStorage.getItem("draft") ?? STARTER, cursor: 0 });
  const [view] = useState(() =>
    createEditor(text, schema, capabilities.fonts, (text, cursor) => {
      setEditor({ text, cursor });
      sessionStorage.setItem("draft", text);
    }),
  );
  const [time, setTime] = useState(1.5);
  const [entered, setEntered] = useSessionState<Values>("entered", {});
  /** The dropped CSV file, and the row of it that the preview shows. */
  const [batch, setBatch] = useState<{ input: BatchInput; row?: Proof }>();
  const [project, setProject] = useState<Opened>();
  const [dialog, setDialog] = useState<JSX.Element | "projects">();
  const [uploading, setUploading] = useState<{ name: string; fraction: number }>();
  /** The opened example's CSV file, and the declarations that it suits. */
  const [sample, setSample] = useSessionState<{ rows?: string; variables?: string }>("sample", {});
  const fileInput = useRef<HTMLInputElement>(null);
  const action = useAction();
  const examples = useExamples();
  const template = useMemo(() => variablesOf(text), [text]);
  const row = batch?.row;
  const values = useMemo(
    () => template && (row ? rowValues(template, entered, row.values) : valuesOf(template, entered)),
    [template, entered, row],
  );
  const shared = sharedValues(template ?? {}, entered);
  const preview = usePreview(text, values, time);
  const layout = preview.frame?.layout;
  const selected = elementAt(text, cursor);
  const close = (): void => setDialog(undefined);
  const onProgress = (name: string, fraction: number): void => setUploading({ name, fraction });

  function closeAndRedraw(): void {
    close();
    preview.redraw();
  }
  function closeBatch(): void {
    setBatch(undefined);
    preview.redraw();
  }
  /** Runs what may upload files. */
  function run(work: () => Promise<void>): void {
    close();
    action.run(() => work().finally(() => setUploading(undefined)));
  }
  function open(text: string): void {
    replaceAll(view, text);
    setEntered({});
    setBatch(undefined);
    setProject(undefined);
  }
  function submit(): void {
    if (action.isBusy || dialog || (batch && !row)) return;
    action.run(async () => {
      const { id } = await request<Render>("POST", "v1/renders", withValues(text, values));
      setDialog(<Result id={id} onClose={closeAndRedraw} />);
    });
  }
  function showBatch(rows: Rows): void {
    const template = read(view);
    if (!template.variables)
      throw new Error("A batch needs a template: add variables, or open the example Year in review.");
    setBatch({ input: { template, shared: sharedValues(template, entered), rows } });
  }
  function openRow(input: BatchInput, row: Proof): void {
    setBatch({ input, row });
    action.run(async () => setTime(await timeOf(input, row)));
  }
  function addFiles(files: File[]): void {
    if (!row) setBatch(undefined);
    run(async () => {
      const csv = files.find(isCsv) ?? (row ? undefined : batch?.input.rows.original);
      const media = [...(batch?.input.rows.media ?? []), ...files.filter((file) => file !== csv)];
      if (csv) return showBatch(await withMedia(csv, media, read(view), onProgress));
      let end = layout?.duration ?? 0;
      for (const file of files) end = await addFile(view, file, end, onProgress);
    });
  }
  async function downloadRows(): Promise<void> {
    const variables = template?.variables ?? {};
    const omitted = Object.keys(shared);
    const path = sample.variables === JSON.stringify(variables) && sample.rows;
    const rows = path && (await withoutColumns(await sampleFile(path), variables, omitted));
    const file = rows || asCsv(variables, values ?? {}, omitted);
    download(file, file.name);
  }
  function onDrop(event: DragEvent): void {
    if (!event.dataTransfer?.files.length) return;
    event.preventDefault();
    addFiles([...event.dataTransfer.files]);
  }
  useLayoutEffect(() => {
    function onKeyDown(event: KeyboardEvent): void {
      const target = event.target as HTMLElement;
      // A property's input edits the composition, and shares its history.
      const isTyping =
        target.closest(".cm-editor, dialog, textarea, input:not([type=range])") &&
        !target.closest(".property .control");
      if (!event.ctrlKey && !event.metaKey) return;
      if (event.key === "Enter") submit();
      else if (event.key.toLowerCase() === "z" && !isTyping) (event.shiftKey ? redo : undo)(view);
      else return;
      event.preventDefault();
    }
    addEventListener("keydown", onKeyDown, true);
    return () => removeEventListener("keydown", onKeyDown, true);
  });
  useLayoutEffect(() => {
    if (undoDepth(view.state) < (project?.depth ?? 0)) setProject(undefined);
  }, [text]);
  // The console's "Open in playground".
  useEffect(() => {
    const linked = location.hash.slice(1);
    history.replaceState(null, "", location.pathname);
    if (linked) action.run(() => open(JSON.stringify(JSON.parse(decodeURIComponent(linked), typeFirst), null, 2)));
  }, []);

  async function openExample(name: string): Promise<void> {
    open(name ? await loadExample(name, onProgress) : STARTER);
    const rows = examples.find((example) => example.name === name)?.rows;
    const { variables, thumbnail_time } = read(view);
    setSample({ rows, variables: JSON.stringify(variables) });
    if (typeof thumbnail_time === "number") setTime(thumbnail_time);
  }
  function showExamples(): void {
    const load = (name: string): void => run(() => openExample(name));
    setDialog(
      <Picker title="Examples" choices={[...examples, { name: "", title: "Starter" }]} onPick={load} onClose={close} />,
    );
  }
  function showVoices(): void {
    action.run(async () => {
      const { voices, speech_providers } = await request<Capabilities>("GET", "v1/capabilities");
      const choices = [...voices, ...speech_providers].map((name) => ({ name, title: name }));
      if (!choices.length) throw new Error("No render node has a voice. On one, run: framelane models pull af_heart");
      function apply(name: string): void {
        close();
        action.run(() => pickVoice(view, voices.includes(name) ? { voice: name } : { provider: name }));
      }
      setDialog(<Picker title="Voices" choices={choices} onPick={apply} onClose={close} />);
    });
  }
  function showCatalogue(family: Family, title: string): void {
    const apply = (name: string): void => run(async () => setTime(await pick(view, family, name, layout, onProgress)));
    setDialog(
      <Picker
        title={title}
        choices={catalogue(family, capabilities[family].supported)}
        onPick={apply}
        onClose={close}
      />,
    );
  }
  return (
    <div
      class="playground"
      onDragOver={(event) => event.preventDefault()}
      onDropCapture={onDrop}
      onClickCapture={releaseFocus}
    >
      <header class="row">
        <Brand />
        <h1 class="grow muted clipped">
          {project ? `${project.name ?? project.id}, version ${project.version}` : "Playground"}
        </h1>
        <nav class="row">
          <a href="docs" target="_blank">
            Docs
          </a>
          {OTHER_PAGE && (
            <a href={OTHER_PAGE} target="_blank">
              Console
            </a>
          )}
          <SessionButtons />
          <CopyButton label="Copy as curl" text={asCurl(withValues(text, values), apiKey() !== "")} />
        </nav>
        <button class="primary" title="Ctrl-Enter" disabled={action.isBusy} onClick={submit}>
          Render
        </button>
      </header>
      <main>
        <section class="source">
          <div class="row toolbar">
            <button disabled={!examples.length} onClick={showExamples}>
              Examples
            </button>
            <button onClick={() => setDialog("projects")}>Projects</button>
            <button
              title="Media, a font, a LUT, captions, or CSV for a batch"
              onClick={() => fileInput.current?.click()}
            >
              Add file…
            </button>
            <input
              ref={fileInput}
              type="file"
              multiple
              hidden
              onChange={({ currentTarget }) => {
                addFiles([...(currentTarget.files ?? [])]);
                currentTarget.value = "";
              }}
            />
            {FAMILIES.map(([family, title]) => (
              <button onClick={() => showCatalogue(family, title)}>{title}</button>
            ))}
            <button onClick={showVoices}>Voice</button>
            <button class="quiet" title="Ctrl-Z" onClick={() => undo(view)}>
              Undo
            </button>
          </div>
          {values && (
            <Form
              variables={withFontOptions(template?.variables ?? {}, text, capabilities.fonts)}
              values={values}
              shared={shared}
              row={row}
              onEnter={setEntered}
              onDownload={() => action.run(downloadRows)}
            />
          )}
          <Editor view={view} checked={preview.checked} diagnostics={preview.diagnostics} />
        </section>
        <div class="stack stage">
          <Alert error={action.error ?? preview.error} />
          {row && (
            <OpenedRow
              row={row.row}
              file={batch.input.rows.file}
              onBack={() => action.run(() => showBatch(batch.input.rows))}
              onClose={closeBatch}
            />
          )}
          {uploading && (
            <div class="notice row" role="status">
              <span class="grow">Uploading {uploading.name}</span>
              <Progress fraction={uploading.fraction} />
            </div>
          )}
          <Monitor
            view={view}
            preview={preview}
            text={text}
            values={values}
            selected={selected}
            time={time}
            onSeek={setTime}
          />
        </div>
        <Inspector
          view={view}
          schema={schema}
          fonts={capabilities.fonts}
          preview={preview}
          text={text}
          selected={selected}
          time={time}
          onSeek={setTime}
        />
      </main>
      {batch && (
        <BatchDialog
          key={batch.input.rows}
          input={batch.input}
          isHidden={!!row}
          onOpen={(row) => openRow(batch.input, row)}
          onFiles={addFiles}
          onClose={closeBatch}
        />
      )}
      {dialog === "projects" ? (
        <Projects view={view} project={project} entered={entered} onLoad={open} onOpen={setProject} onClose={close} />
      ) : (
        dialog
      )}
    </div>
  );
}

function Loader(): JSX.Element {
  const schema = usePoll<Schema>("schemas/composition.json", () => true);
  const capabilities = usePoll<Capabilities>("v1/capabilities", () => true);
  if (!schema.data || !capabilities.data)
    return (
      <main class="gate">
        <Alert error={schema.error ?? capabilities.error} />
      </main>
    );
  return <Playground schema={schema.data} capabilities={capabilities.data} />;
}

render(
  <KeyGate probe="v1/renders?limit=1" label="API key" command="framelane keys create">
    <Loader />
  </KeyGate>,
  document.body,
);
