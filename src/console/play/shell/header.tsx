/** The page's header: the document's name, and what opens, saves and renders it. */
import type { JSX } from "preact";
import { download } from "../../shared/api";
import { Brand, OTHER_PAGE, SessionButtons } from "../../shared/session";
import { shapeOf } from "../batches/csv";
import { parse } from "../document/composition";
import { SIZES } from "../inspector/properties";
import { Projects, Versions, confirmRemoval, saveOrAsk, showRename, showSaveAs } from "../projects/dialogs";
import { STARTER, forgetWorkspace, open } from "../projects/documents";
import { UseTemplate } from "../projects/use-template";
import { versionLabel } from "../projects/versions";
import { travel } from "../state/dispatch";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { Icon, IconButton } from "../widgets/icons";
import { browse } from "../widgets/media";
import { addFiles } from "./drops";
import { type Choice, Picker, loadExample, useExamples } from "./pickers";
import { Recent } from "./recent";
import { submit } from "./result";

function showSizes(): void {
  const choices = SIZES.map(({ ratio, use }) => ({ name: ratio, title: `${ratio} ${use}` }));
  function create(name: string): void {
    const { width, height } = SIZES.find(({ ratio }) => ratio === name) ?? {};
    ui.task(() => open({ base: JSON.stringify({ width, height, elements: [] }, null, 2) }));
  }
  ui.dialog.value = <Picker title="Blank canvas" choices={choices} onPick={create} onClose={ui.closeDialog} />;
}

function showExamples(examples: Choice[]): void {
  function pick(name: string): void {
    const { title, rows } = examples.find((example) => example.name === name) ?? {};
    ui.closeDialog();
    ui.task(async () => {
      const base = name ? await loadExample(name, ui.onProgress) : STARTER;
      open({ base, title, sample: { rows, variables: shapeOf(parse(base).variables) } });
    });
  }
  const choices = [...examples, { name: "", title: "Starter" }];
  ui.dialog.value = <Picker title="Examples" choices={choices} onPick={pick} onClose={ui.closeDialog} />;
}

function toggleJson(): void {
  ui.showsJson.value = !ui.showsJson.value;
  localStorage.setItem("json", ui.showsJson.value ? "shown" : "hidden");
  if (ui.showsJson.value) ui.showPane("JSON");
}

function browseJson(): void {
  browse({ accept: ".json" }, addFiles);
}

function Menu(): JSX.Element {
  const { project } = store.origin.value;
  const item = (label: string, onClick: () => unknown): JSX.Element => (
    <button class="quiet" popovertarget="menu" popovertargetaction="hide" onClick={onClick}>
      {label}
    </button>
  );
  return (
    <nav id="menu" popover="auto">
      {project && (
        <>
          {item("Rename…", () => showRename(project))}
          {item("Earlier versions…", () => (ui.dialog.value = <Versions project={project} />))}
          {item("Save a copy…", showSaveAs)}
          {item("Delete project…", () => ui.task(() => confirmRemoval(project)))}
          <hr />
        </>
      )}
      {item("Open a JSON file…", browseJson)}
      {item("Download JSON", () =>
        download(new Blob([store.toSave.value.text]), `${store.title.value ?? "composition"}.json`),
      )}
      <hr />
      <a href="docs" target="_blank">
        Docs
      </a>
      {OTHER_PAGE && (
        <a href={OTHER_PAGE} target="_blank">
          Console
        </a>
      )}
      <SessionButtons beforeSignOut={forgetWorkspace} />
    </nav>
  );
}

export function Header(): JSX.Element {
  const examples = useExamples();
  const { project } = store.origin.value;
  return (
    <header class="row">
      <Brand />
      <div class="row documents">
        <button class="quiet" onClick={showSizes}>
          New
        </button>
        <button class="quiet" disabled={!examples.length} onClick={() => showExamples(examples)}>
          Examples
        </button>
        <button class="quiet" onClick={() => (ui.dialog.value = <Projects onBrowse={browseJson} />)}>
          Projects
        </button>
        <button class="quiet" onClick={() => (ui.dialog.value = <Recent onClose={ui.closeDialog} />)}>
          Recent
        </button>
        <IconButton icon="braces" label="JSON" caption="JSON" isPressed={ui.showsJson.value} onClick={toggleJson} />
        <IconButton
          icon="undo"
          label="Undo"
          shortcut="Ctrl-Z"
          isDisabled={!store.canUndo.value}
          onClick={() => travel("undo")}
        />
        <IconButton
          icon="redo"
          label="Redo"
          shortcut="Ctrl-Shift-Z"
          isDisabled={!store.canRedo.value}
          onClick={() => travel("redo")}
        />
      </div>
      <div class="grow title">
        <h1>
          <button class="quiet clipped" title="Rename" onClick={() => (project ? showRename(project) : showSaveAs())}>
            {store.title.value ?? "Untitled"}
          </button>
        </h1>
        {project && (
          <button
            class="quiet version"
            title="Earlier versions"
            onClick={() => (ui.dialog.value = <Versions project={project} />)}
          >
            {versionLabel(project)}
          </button>
        )}
        {store.isUnsaved.value && <span class="badge warn">Unsaved</span>}
      </div>
      <button title="Ctrl-S" onClick={saveOrAsk}>
        Save
      </button>
      <button title="The API call" onClick={() => (ui.dialog.value = <UseTemplate />)}>
        Use template
      </button>
      <button class="primary" title="Ctrl-Enter" disabled={ui.tasks.value > 0} onClick={submit}>
        Render
      </button>
      <button class="quiet icon" aria-label="Menu" popovertarget="menu">
        <Icon name="more" />
      </button>
      <Menu />
    </header>
  );
}
