/** Saves and opens projects. */
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type EditResult, type Project, type ProjectList, request } from "../shared/api";
import { Alert, Dialog, Empty } from "../shared/components";
import { dateTime } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { type Composition, type Values, parse } from "./composition";
import { commit, elementAt } from "./edits";
import { type Change, checkChanges, withEntered } from "./saving";
import { NamedValue } from "./value";

export type Opened = Pick<Project, "id" | "name" | "version">;

interface ProjectsProps {
  view: EditorView;
  project?: Opened;
  /** The form's values. They stay entered, and so still apply to every row of a batch. */
  entered: Values;
  /** Replaces the composition. */
  onLoad: (text: string) => void;
  onOpen: (project: Opened) => void;
  onClose: () => void;
}

export function Projects({ view, project, entered, onLoad, onOpen, onClose }: ProjectsProps): JSX.Element {
  const [name, setName] = useState("");
  const [cursor, setCursor] = useState("");
  const list = usePoll<ProjectList>(`v1/projects?limit=50${cursor && `&cursor=${cursor}`}`, () => true);
  const action = useAction(onClose);
  async function save(store: (composition: Composition) => Promise<Opened>): Promise<void> {
    const before = view.state.sliceDoc();
    const { text, changes } = withEntered(before, entered);
    await checkChanges(text, changes);
    const saved = await store(parse(text));
    // The dialog may have been closed, and the text edited, during the request.
    if (changes.length && view.state.sliceDoc() === before)
      commit(view, { text, selected: elementAt(before, view.state.selection.main.from) });
    onOpen(saved);
  }
  function update(opened: Opened): Promise<void> {
    return save(async (render_request) => {
      const edit = { if_version: opened.version, ops: [{ op: "replace_request", render_request }] };
      const { version } = await request<EditResult>("POST", `v1/projects/${opened.id}/ops`, edit);
      return { ...opened, version };
    });
  }
  function create(event: Event): void {
    event.preventDefault();
    action.run(() => save((render_request) => request<Project>("POST", "v1/projects", { name, render_request })));
  }
  async function open(id: string): Promise<void> {
    const opened = await request<Project>("GET", `v1/projects/${id}?view=full`);
    onLoad(JSON.stringify(opened.render_request, null, 2));
    onOpen(opened);
  }
  const saveButton = project && (
    <button class="primary" disabled={action.isBusy} onClick={() => action.run(() => update(project))}>
      Save as version {project.version + 1}
    </button>
  );
  return (
    <Dialog title="Projects" actions={saveButton} onClose={onClose}>
      <form class="row" onSubmit={create}>
        <input
          class="grow"
          aria-label="Project name"
          placeholder="Name"
          required
          maxLength={255}
          onInput={(event) => setName(event.currentTarget.value)}
        />
        <button disabled={action.isBusy}>Save as new project</button>
      </form>
      <Alert error={action.error ?? list.error} />
      <Changes changes={withEntered(view.state.sliceDoc(), entered).changes} />
      {list.data?.data.length === 0 && <Empty>No projects yet.</Empty>}
      <ul>
        {list.data?.data.map(({ id, name, version, updated_at }) => (
          <li class="row">
            <button class="quiet grow" onClick={() => action.run(() => open(id))}>
              {name ?? id}
            </button>
            <span class="muted">
              Version {version}, {dateTime(updated_at)}
            </span>
          </li>
        ))}
      </ul>
      {list.data?.next_cursor && <button onClick={() => setCursor(list.data?.next_cursor ?? "")}>Older</button>}
    </Dialog>
  );
}

function effectOf({ variable, value }: Change): string {
  if (value === null) return "Example removed";
  return variable.default === undefined ? "Example only: it stays required" : "Example and default";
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
            <dd class="muted">{effectOf(change)}</dd>
          </div>
        ))}
      </dl>
    </section>
  );
}
