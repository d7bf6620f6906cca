/** The playground: a list of elements, a preview, a timeline and panels around one store. */
import { type JSX, render } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import "../shared/base.css";
import { Alert, Empty, Progress } from "../shared/components";
import { useAction, usePoll } from "../shared/hooks";
import { KeyGate } from "../shared/session";
import { BatchDialog, OpenedRow } from "./batches/batch";
import { timeOf } from "./batches/proofs";
import type { Proof } from "./batches/ranking";
import type { BatchInput } from "./batches/rows";
import { Monitor } from "./canvas/monitor";
import type { Schema } from "./document/schema";
import { Form } from "./inspector/form";
import { Inspector } from "./inspector/inspector";
import { Editor } from "./inspector/json-pane";
import { ProblemList } from "./inspector/problems";
import { Properties } from "./inspector/properties";
import { Conflict } from "./projects/dialogs";
import { isKept, loadDocument, watchDocument } from "./projects/documents";
import { addFiles, onDragLeave, onDragOver, onDrop, showBatch } from "./shell/drops";
import { Header } from "./shell/header";
import { watchKeys } from "./shell/shortcuts";
import { type Capabilities, Toolbar } from "./shell/toolbar";
import { isReconciling } from "./state/dispatch";
import * as preview from "./state/preview";
import * as store from "./state/store";
import * as ui from "./state/ui";
import { type Tab, Tabs } from "./widgets/panes";
import "./shell/style.css";
import "./inspector/inspector.css";
import "./shell/layout.css";

/** Space plays, unless a button has the focus. Only the keyboard leaves it there. */
function releaseFocus({ detail, target }: MouseEvent): void {
  if (detail > 0) (target as Element).closest<HTMLElement>("button:not(dialog *)")?.blur();
}

function closeBatch(): void {
  ui.batch.value = undefined;
  preview.redraw();
}

function openRow(input: BatchInput, row: Proof): void {
  ui.batch.value = { input, row };
  ui.showPane("Variables");
  ui.task(async () => (ui.time.value = await timeOf(input, row)));
}

function Status(): JSX.Element {
  const uploading = ui.uploading.value;
  return (
    <>
      <Alert error={ui.message.value.error ?? preview.error.value} />
      {uploading && (
        <div class="notice row uploading" role="status">
          <span class="grow">Uploading {uploading.name}</span>
          <Progress fraction={uploading.fraction} />
        </div>
      )}
    </>
  );
}

function Playground({ schema, capabilities }: { schema: Schema; capabilities: Capabilities }): JSX.Element {
  useLayoutEffect(watchDocument, []);
  useLayoutEffect(preview.startPreviews, []);
  useLayoutEffect(watchKeys, []);
  const { fonts } = capabilities;
  const composition = store.composition.value;
  const template = store.template.value;
  const batch = ui.batch.value;
  const tabs: Tab[] = ["Timeline", "Elements", "Properties"];
  if (template) tabs.push("Variables");
  if (ui.showsJson.value) tabs.push("JSON");
  const tab = tabs.includes(ui.tab.value) ? ui.tab.value : "Timeline";
  const side = template ? ui.side.value : "Properties";
  return (
    <div
      class="playground"
      {...{ onDragOver, onDragLeave, onDrop }}
      onClickCapture={releaseFocus}
      onFocusOut={store.endGroup}
    >
      <Header />
      <main data-shown={tab} data-side={side} aria-busy={ui.tasks.value > 0 || isReconciling.value}>
        <Toolbar capabilities={capabilities} />
        <div class="side left">
          <Inspector />
        </div>
        {ui.showsJson.value && <Editor schema={schema} fonts={fonts} />}
        <Monitor key={store.serial.value} capabilities={capabilities}>
          <Conflict />
          {!isKept.value && (
            <p class="notice warn" role="alert">
              The browser's storage is full, so closing this tab loses your changes. Save them, or discard other unsaved
              work under Projects.
            </p>
          )}
          {batch?.row && (
            <OpenedRow
              row={batch.row}
              file={batch.input.rows.file}
              onBack={() => ui.task(() => showBatch(batch.input.rows))}
              onClose={closeBatch}
            />
          )}
          <Status />
        </Monitor>
        <div class="side right">
          {template && <Tabs tabs={["Variables", "Properties"]} tab={side} onChange={ui.showPane} />}
          {template && <Form key={store.serial.value} template={template} fonts={fonts} />}
          <section
            key={`${store.serial.value}: ${store.selected.value} ${store.elements.value.get(store.selected.value)?.type}`}
            class="properties"
            aria-label="Properties"
            data-tab="Properties"
          >
            {composition ? (
              <Properties {...{ schema, composition, fonts }} />
            ) : (
              <Empty>Fix the JSON to edit its elements.</Empty>
            )}
          </section>
          <ProblemList />
        </div>
        <Tabs {...{ tabs, tab }} onChange={ui.showPane} />
      </main>
      {batch && (
        <BatchDialog
          key={batch.input.rows.file}
          input={batch.input}
          isHidden={!!batch.row}
          onOpen={(row) => openRow(batch.input, row)}
          onFiles={addFiles}
          onClose={closeBatch}
        >
          <Status />
        </BatchDialog>
      )}
      {ui.dialog.value}
    </div>
  );
}

function Loader(): JSX.Element {
  const schema = usePoll<Schema>("schemas/composition.json", () => true);
  const capabilities = usePoll<Capabilities>("v1/capabilities", () => true);
  const workspace = usePoll<{ id: string }>("v1/workspace", () => true);
  const [isLoaded, setLoaded] = useState(false);
  const loading = useAction(() => setLoaded(true));
  const id = workspace.data?.id;
  useEffect(() => void (id && loading.run(() => loadDocument(id))), [id]);
  if (!schema.data || !capabilities.data || !isLoaded)
    return (
      <main class="gate">
        <Alert error={schema.error ?? capabilities.error ?? workspace.error ?? loading.error} />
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
