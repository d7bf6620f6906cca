/** The dialogs of projects: the list, names, versions and conflicts. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { ProjectList } from "../../shared/api";
import { Alert, Dialog, Empty } from "../../shared/components";
import { dateTime } from "../../shared/format";
import { useAction, usePoll } from "../../shared/hooks";
import { compositionOf, elementsOf, labelOf } from "../document/composition";
import { fetchImage, useImage } from "../state/images";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { IconButton } from "../widgets/icons";
import { NamedValue } from "../widgets/value";
import { openEarlier, openNewest, openProject, openUnsaved } from "./documents";
import type { Change } from "./saving";
import * as unsaved from "./unsaved";
import { conflict, remove, rename, save } from "./versions";

/** The server retains this many. */
const VERSIONS = 20;

interface NameProps {
  initial?: string;
  label: string;
  onSubmit: (name: string) => Promise<void>;
  onDone?: () => void;
}

export function NameForm({ initial = "", label, onSubmit, onDone }: NameProps): JSX.Element {
  const [name, setName] = useState(initial);
  const input = useRef<HTMLInputElement>(null);
  const isMounted = useRef(true);
  const action = useAction(() => isMounted.current && onDone?.());
  // The cleanup of `useEffect` would run only after the next paint.
  useLayoutEffect(() => () => void (isMounted.current = false), []);
  function submit(event: Event): void {
    event.preventDefault();
    action.run(() =>
      onSubmit(name.trim() || "Untitled").catch((error: unknown) => {
        if (isMounted.current) throw error;
        ui.report(error);
      }),
    );
  }
  return (
    <>
      <form class="row" onSubmit={submit}>
        <input
          ref={input}
          class="grow"
          aria-label="Project name"
          placeholder="Untitled"
          autofocus
          maxLength={255}
          value={name}
          onFocus={() => input.current?.select()}
          onInput={(event) => setName(event.currentTarget.value)}
        />
        <button class="primary" disabled={action.isBusy}>
          {label}
        </button>
      </form>
      <Alert error={action.error} />
    </>
  );
}

export function showSaveAs(): void {
  const isCopy = store.origin.value.project !== undefined;
  const initial = isCopy ? `${store.title.value} (copy)` : store.title.value;
  ui.dialog.value = (
    <Dialog title={isCopy ? "Save a copy" : "Save as a project"} onClose={ui.closeDialog}>
      <NameForm initial={initial} label="Save" onSubmit={save} onDone={ui.closeDialog} />
      <Changes changes={store.toSave.value.changes} />
    </Dialog>
  );
}

export function saveOrAsk(): void {
  if (store.origin.value.project) ui.task(save);
  else showSaveAs();
}

export function showRename({ id, name }: store.Opened): void {
  ui.dialog.value = (
    <Dialog title="Rename" onClose={ui.closeDialog}>
      <NameForm initial={name ?? ""} label="Rename" onSubmit={(name) => rename(id, name)} onDone={ui.closeDialog} />
    </Dialog>
  );
}

export async function confirmRemoval({ id, name }: store.Opened): Promise<void> {
  if (confirm(`Delete “${name?.trim() || id}” with all its versions? Calls that use its ID will fail.`))
    await remove(id);
}

export function Projects({ onBrowse }: { onBrowse: () => void }): JSX.Element {
  const [cursor, setCursor] = useState("");
  const list = usePoll<ProjectList>(`v1/projects?limit=50${cursor && `&cursor=${cursor}`}`, () => true);
  const action = useAction(list.reload);
  const others = unsaved.list().filter(({ id }) => !unsaved.isOpen(id));
  return (
    <Dialog title="Projects" actions={<button onClick={onBrowse}>Open a JSON file…</button>} onClose={ui.closeDialog}>
      <Alert error={action.error ?? list.error} />
      {list.data?.data.length === 0 && <Empty>No projects yet. Save makes one of the open design.</Empty>}
      <ul class="projects" aria-label="Saved projects">
        {list.data?.data.map((project) => {
          const { id, name, version, updated_at } = project;
          return (
            <li class="row" key={id}>
              <button class="quiet grow clipped" onClick={() => action.run(() => openProject(id))}>
                {name?.trim() || id}
              </button>
              <span class="muted">
                Version {version}, {dateTime(updated_at)}
              </span>
              <IconButton icon="pencil" label={`Rename ${name?.trim() || id}`} onClick={() => showRename(project)} />
              <IconButton
                icon="bin"
                label={`Delete ${name?.trim() || id}`}
                onClick={() => action.run(() => confirmRemoval(project))}
              />
            </li>
          );
        })}
      </ul>
      {list.data?.next_cursor && <button onClick={() => setCursor(list.data?.next_cursor ?? "")}>Older</button>}
      {others.length > 0 && <h3>Unsaved work in this browser</h3>}
      <ul class="projects" aria-label="Unsaved work">
        {others.map((stored) => {
          const { project, title } = stored.work.origin;
          const [first] = elementsOf(compositionOf(stored.work.text)).values();
          const name = `${project?.name ?? title ?? (first ? labelOf(first) : "Untitled")} (unsaved)`;
          const discard = (): unknown => confirm(`Discard “${name}”?`) && unsaved.discard(stored.id);
          return (
            <li class="row" key={stored.id}>
              <button class="quiet grow clipped" onClick={() => action.run(() => openUnsaved(stored))}>
                {name}
              </button>
              <span class="muted">
                {project && `From version ${project.version}, `}
                {dateTime(stored.changedAt)}
              </span>
              <IconButton icon="bin" label={`Discard ${name}`} onClick={() => action.run(discard)} />
            </li>
          );
        })}
      </ul>
    </Dialog>
  );
}

function VersionImage({ id, version }: { id: string; version: number }): JSX.Element {
  const body = { version, at: ui.time.value, width: 256 };
  const image = useImage(JSON.stringify([id, body]), () => fetchImage(`v1/projects/${id}/preview`, body));
  return image ? <img src={image} alt="" /> : <i />;
}

export function Versions({ project: { id, version: newest } }: { project: store.Opened }): JSX.Element {
  const action = useAction(ui.closeDialog);
  return (
    <Dialog title="Earlier versions" onClose={ui.closeDialog}>
      <Alert error={action.error} />
      <div class="choices" data-kind="Versions">
        {Array.from({ length: Math.min(VERSIONS, newest) }, (_, age) => newest - age).map((version) => (
          <button onClick={() => action.run(() => openEarlier(id, version))}>
            <VersionImage id={id} version={version} />
            Version {version}
          </button>
        ))}
      </div>
    </Dialog>
  );
}

export function Conflict(): JSX.Element | null {
  const newer = conflict.value;
  if (!newer) return null;
  const { version } = newer.project;
  async function replace(): Promise<void> {
    const question = `Calls will render your design, without the changes of version ${version}. That stays under Earlier versions.`;
    if (confirm(`${question}\n\nSave yours as version ${version + 1}?`)) await save(undefined, newer);
  }
  return (
    <div class="notice warn row" role="alert">
      <span class="grow">Version {version} was saved in another tab, or by someone else.</span>
      <button onClick={() => ui.task(openNewest)}>Open that version</button>
      <button onClick={showSaveAs}>Save mine as a copy</button>
      <button onClick={() => ui.task(replace)}>Replace it with mine…</button>
    </div>
  );
}

function Changes({ changes }: { changes: Change[] }): JSX.Element | null {
  if (!changes.length) return null;
  return (
    <section class="shared" aria-label="Values to save">
      <h3>Values to save</h3>
      <dl class="row">
        {changes.map((change) => (
          <div key={change.name}>
            <NamedValue {...change} />
            <dd class="muted">{change.value === null ? "Example removed" : "Example only"}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
