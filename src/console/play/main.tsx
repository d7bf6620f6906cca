/** The playground: an editor, a preview, a timeline and a property panel. */
import { redo, redoDepth, undo, undoDepth } from "@codemirror/commands";
import { type JSX, render } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { type Render, apiKey, asApiError, download, request } from "../shared/api";
import "../shared/base.css";
import { Alert, CopyButton, Empty, Progress } from "../shared/components";
import { useAction, usePoll, useSessionState } from "../shared/hooks";
import { Brand, KeyGate, OTHER_PAGE, SessionButtons } from "../shared/session";
import { BatchDialog, OpenedRow } from "./batch";
import type { Schema } from "./completion";
import { type Values, asCurl, compositionOf, elementsOf, typeFirst, withValues } from "./composition";
import { asCsv, withoutColumns } from "./csv";
import { useEditing } from "./editing";
import { Editor, createEditor } from "./editor";
import { commit, elementAt, read, replaceAll } from "./edits";
import example from "./example.json";
import { withFile } from "./files";
import { Form } from "./form";
import { Icon, IconButton } from "./icons";
import { Inspector } from "./inspector";
import { Monitor } from "./monitor";
import { type Tab, Tabs } from "./panes";
import { Picker, loadExample, useExamples } from "./pickers";
import { usePreview } from "./preview";
import { ProblemList } from "./problems";
import { type Opened, Projects } from "./projects";
import { timeOf } from "./proofs";
import { Properties, SIZES } from "./properties";
import type { Proof } from "./ranking";
import { Recent } from "./recent";
import { Result } from "./result";
import { type BatchInput, type Rows, isCsv, withMedia } from "./rows";
import { withEntered } from "./saving";
import { type Capabilities, Toolbar, editWords, showTransitions } from "./toolbar";
import { sampleFile, upload } from "./upload";
import { rowValues, sharedValues, valuesOf, without, withoutStaleCaptions } from "./values";
import { withFontOptions } from "./variables";
import "./style.css";
import "./inspector.css";
import "./layout.css";

const STARTER = JSON.stringify(example, null, 2);
/** Captions and audio are added after the footage that comes with them. */
const CAPTIONS = /\.(srt|vtt|ass|ssa)$/i;

/** The declarations without the values that saving changes. */
function shapeOf(variables: unknown): string {
  return JSON.stringify(variables, (name, value: unknown) =>
    ["example", "default"].includes(name) ? undefined : value,
  );
}

/** Space plays, unless a button has the focus. Only the keyboard leaves it there. */
function releaseFocus({ detail, target }: MouseEvent): void {
  if (detail > 0) (target as Element).closest<HTMLElement>("button:not(dialog *)")?.blur();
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
  const [typed, setEntered] = useSessionState<Values>("entered", {});
  /** The dropped CSV file, and the row of it that the preview shows. */
  const [batch, setBatch] = useState<{ input: BatchInput; row?: Proof }>();
  const [project, setProject] = useState<Opened>();
  const [dialog, setDialog] = useState<JSX.Element | "projects">();
  const [uploading, setUploading] = useState<{ name: string; fraction: number }>();
  /** The opened example's CSV file, and the declarations that it suits. */
  const [sample, setSample] = useSessionState<{ rows?: string; variables?: string }>("sample", {});
  const [showsJson, setShowsJson] = useState(localStorage.getItem("json") !== "hidden");
  const [chosenTab, setTab] = useState<Tab>("Timeline");
  /** The text that was last opened or saved, and the length of the undo history when it was opened. */
  const stored = useRef({ text: STARTER, depth: 0 });
  const action = useAction();
  const examples = useExamples();
  const composition = useMemo(() => compositionOf(text), [text]);
  const elements = useMemo(() => elementsOf(composition), [composition]);
  const template = composition?.variables ? composition : undefined;
  const entered = useMemo(() => withoutStaleCaptions(template, typed), [template, typed]);
  const row = batch?.row;
  const values = useMemo(
    () => template && (row ? rowValues(template, entered, row.values) : valuesOf(template, entered)),
    [template, entered, row],
  );
  const shared = sharedValues(template ?? {}, entered);
  const preview = usePreview(text, values, time);
  const editing = useEditing(view, { preview, values, time }, setTime);
  const tools = { editing, capabilities, setDialog: (dialog?: JSX.Element) => setDialog(dialog) };
  const tabs: Tab[] = ["Timeline", "Elements", "Properties"];
  if (template) tabs.push("Variables");
  if (showsJson) tabs.push("JSON");
  const tab = tabs.includes(chosenTab) ? chosenTab : "Timeline";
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
    // Undo then restores the form's values too.
    commit(view, { text: withEntered(view.state.sliceDoc(), entered).text, selected: "" });
    replaceAll(view, text);
    setEntered({});
    setBatch(undefined);
    setProject(undefined);
    setTab("Variables");
    stored.current = { text, depth: undoDepth(view.state) };
  }
  function onStored(project: Opened): void {
    setProject(project);
    stored.current.text = view.state.sliceDoc();
  }
  function toggleJson(): void {
    localStorage.setItem("json", showsJson ? "hidden" : "shown");
    setShowsJson(!showsJson);
    if (!showsJson) setTab("JSON");
  }
  function submit(): void {
    if (action.isBusy || editing.isBusy || dialog || (batch && !row)) return;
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
  /** A file that fails does not stop the others. */
  async function addMedia(files: File[]): Promise<void> {
    read(view);
    const isLate = ({ name, type }: File): number => Number(type.startsWith("audio/") || CAPTIONS.test(name));
    const failures = [];
    for (const file of files.toSorted((one, other) => isLate(one) - isLate(other))) {
      try {
        const uploaded = await upload(file, onProgress);
        await editing.apply((context) => withFile(context, file, uploaded));
      } catch (error) {
        const { message } = asApiError(error);
        failures.push(message.includes(file.name) ? message : `${file.name}: ${message}`);
      }
    }
    if (failures.length) throw new Error(failures.join(" "));
  }
  /** Files that come with a CSV file, or while its dialog is open, are the media of its rows. */
  function addFiles(files: File[]): void {
    const csv = files.find(isCsv) ?? (row ? undefined : batch?.input.rows.original);
    const media = [...(batch?.input.rows.media ?? []), ...files.filter((file) => file !== csv)];
    if (!row && files.some(isCsv)) setBatch(undefined);
    run(async () => (csv ? showBatch(await withMedia(csv, media, read(view), onProgress)) : addMedia(files)));
  }
  async function downloadRows(): Promise<void> {
    const variables = template?.variables ?? {};
    const omitted = Object.keys(shared);
    const path = sample.variables === shapeOf(variables) && sample.rows;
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
      if (event.key === "Enter" && !target.closest(".typing")) submit();
      else if (event.key.toLowerCase() === "z" && !isTyping) (event.shiftKey ? redo : undo)(view);
      else if (event.key === "y" && !isTyping) redo(view);
      else return;
      event.preventDefault();
    }
    addEventListener("keydown", onKeyDown, true);
    return () => removeEventListener("keydown", onKeyDown, true);
  });
  useLayoutEffect(() => {
    // Earlier steps belong to another composition.
    if (undoDepth(view.state) >= stored.current.depth) return;
    stored.current.depth = undoDepth(view.state);
    setProject(undefined);
  }, [text]);
  useEffect(() => {
    const confirmLoss = (event: Event): void =>
      void (withEntered(view.state.sliceDoc(), entered).text === stored.current.text || event.preventDefault());
    addEventListener("beforeunload", confirmLoss);
    return () => removeEventListener("beforeunload", confirmLoss);
  }, [entered]);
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
    setSample({ rows, variables: shapeOf(variables) });
    if (typeof thumbnail_time === "number") setTime(thumbnail_time);
  }
  function showExamples(): void {
    const load = (name: string): void => run(() => openExample(name));
    setDialog(
      <Picker title="Examples" choices={[...examples, { name: "", title: "Starter" }]} onPick={load} onClose={close} />,
    );
  }
  function showSizes(): void {
    const choices = SIZES.map(({ ratio, use }) => ({ name: ratio, title: `${ratio} ${use}` }));
    function create(name: string): void {
      const { width, height } = SIZES.find(({ ratio }) => ratio === name) ?? {};
      close();
      action.run(() => open(JSON.stringify({ width, height, elements: [] }, null, 2)));
      setTime(0);
    }
    setDialog(<Picker title="Blank canvas" choices={choices} onPick={create} onClose={close} />);
  }
  const progress = uploading && (
    <div class="notice row" role="status">
      <span class="grow">Uploading {uploading.name}</span>
      <Progress fraction={uploading.fraction} />
    </div>
  );
  const variables = {
    declared: without(template?.variables ?? {}, Object.keys(row?.values ?? {})),
    values,
    onEnter: (name: string, value: unknown) => setEntered({ ...typed, [name]: value }),
  };
  return (
    <div
      class="playground"
      onDragOver={(event) => event.preventDefault()}
      onDropCapture={onDrop}
      onClickCapture={releaseFocus}
    >
      <header class="row">
        <Brand />
        <div class="row documents">
          <button class="quiet" onClick={showSizes}>
            New
          </button>
          <button class="quiet" disabled={!examples.length} onClick={showExamples}>
            Examples
          </button>
          <button class="quiet" title="Save or open" onClick={() => setDialog("projects")}>
            Projects
          </button>
          <button class="quiet" onClick={() => setDialog(<Recent onClose={close} />)}>
            Recent
          </button>
          <IconButton icon="braces" label="JSON" caption="JSON" isPressed={showsJson} onClick={toggleJson} />
        </div>
        <h1 class="grow muted clipped" data-saved={!!project}>
          {project ? `${project.name ?? project.id}, version ${project.version}` : "Playground"}
        </h1>
        <IconButton
          icon="undo"
          label="Undo"
          shortcut="Ctrl-Z"
          isDisabled={!undoDepth(view.state)}
          onClick={() => undo(view)}
        />
        <IconButton
          icon="redo"
          label="Redo"
          shortcut="Ctrl-Shift-Z"
          isDisabled={!redoDepth(view.state)}
          onClick={() => redo(view)}
        />
        <button class="quiet icon menu" aria-label="Menu" popovertarget="menu">
          <Icon name="more" />
        </button>
        <nav id="menu" popover="auto">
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
        <button class="primary" title="Ctrl-Enter" disabled={action.isBusy || editing.isBusy} onClick={submit}>
          Render
        </button>
      </header>
      <main data-shown={tab} data-json={showsJson} aria-busy={action.isBusy || editing.isBusy}>
        <Toolbar {...tools} onFiles={addFiles} />
        <div class="side left">
          <Inspector {...{ editing, text, elements, selected }} />
          {values && (
            <div class="form" data-tab="Variables">
              <h2 class="row heading">Variables</h2>
              <Form
                variables={withFontOptions(template?.variables ?? {}, text, capabilities.fonts)}
                values={values}
                shared={shared}
                row={row}
                onEnter={setEntered}
                onDownload={() => action.run(downloadRows)}
              />
            </div>
          )}
        </div>
        <Editor view={view} checked={preview.checked} diagnostics={preview.diagnostics} />
        <Monitor
          {...{ view, preview, text, editing, variables, selected, time }}
          roles={capabilities.motion_roles}
          onSeek={setTime}
          onCut={(cut) => showTransitions(tools, cut)}
          onEdit={(path) => editWords(tools, composition ?? {}, path)}
        >
          <Alert error={editing.error ?? action.error ?? preview.error} />
          {row && (
            <OpenedRow
              row={row.row}
              file={batch.input.rows.file}
              onBack={() => action.run(() => showBatch(batch.input.rows))}
              onClose={closeBatch}
            />
          )}
          {progress}
        </Monitor>
        <div class="side right">
          <section
            key={`${selected} of ${elements.size}`}
            class="properties"
            aria-label="Properties"
            data-tab="Properties"
          >
            {composition ? (
              <Properties
                {...{ view, schema, composition, selected }}
                fonts={capabilities.fonts}
                diagnostics={preview.diagnostics}
              />
            ) : (
              <Empty>Fix the JSON to edit its elements.</Empty>
            )}
          </section>
          <ProblemList {...{ view, preview, elements }} />
        </div>
        <Tabs {...{ tabs, tab }} onChange={setTab} />
      </main>
      {batch && (
        <BatchDialog
          key={batch.input.rows.original}
          input={batch.input}
          isHidden={!!row}
          onOpen={(row) => openRow(batch.input, row)}
          onFiles={addFiles}
          onClose={closeBatch}
        >
          <Alert error={action.error} />
          {progress}
        </BatchDialog>
      )}
      {dialog === "projects" ? (
        <Projects view={view} project={project} entered={entered} onLoad={open} onOpen={onStored} onClose={close} />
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
