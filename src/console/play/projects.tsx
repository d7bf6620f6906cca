/** Saves and opens projects. */
import { undoDepth } from "@codemirror/commands";
import type { EditorView } from "@codemirror/view";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type EditResult, type Project, type ProjectList, request } from "../shared/api";
import { Alert, Dialog, Empty } from "../shared/components";
import { dateTime } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { read } from "./edits";

/** `depth` is the length of the undo history when it was opened. Earlier steps belong to another composition. */
export type Opened = Pick<Project, "id" | "name" | "version"> & { depth?: number };

interface ProjectsProps {
  view: EditorView;
  project?: Opened;
  /** Replaces the composition. */
  onLoad: (text: string) => void;
  onOpen: (project: Opened) => void;
  onClose: () => void;
}

export function Projects({ view, project, onLoad, onOpen, onClose }: ProjectsProps): JSX.Element {
  const [name, setName] = useState("");
  const [cursor, setCursor] = useState("");
  const list = usePoll<ProjectList>(`v1/projects?limit=50${cursor && `&cursor=${cursor}`}`, () => true);
  const action = useAction(onClose);
  async function save(opened: Opened): Promise<void> {
    const ops = [{ op: "replace_request", render_request: read(view) }];
    const { version } = await request<EditResult>("POST", `v1/projects/${opened.id}/ops`, {
      if_version: opened.version,
      ops,
    });
    onOpen({ ...opened, version });
  }
  function create(event: Event): void {
    event.preventDefault();
    action.run(async () => onOpen(await request<Project>("POST", "v1/projects", { name, render_request: read(view) })));
  }
  async function open(id: string): Promise<void> {
    const opened = await request<Project>("GET", `v1/projects/${id}?view=full`);
    onLoad(JSON.stringify(opened.render_request, null, 2));
    onOpen({ ...opened, depth: undoDepth(view.state) });
  }
  const saveButton = project && (
    <button class="primary" disabled={action.isBusy} onClick={() => action.run(() => save(project))}>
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
