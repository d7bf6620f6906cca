import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type AdminWorkspace, type AdminWorkspaceList, request } from "../shared/api";
import { Alert, Badge, Dialog } from "../shared/components";
import { decimal, duration, plural } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { Controls } from "./access";
import { Card, Loaded, Stat, StatusFilter, Table, filter } from "./layout";
import { Meter, QUOTAS, QuotaDialog, type WorkspaceDialogProps, quotaNote } from "./quotas";
import { Usage } from "./usage";

const PERIOD = "Renders, CPU time, minutes and characters cover the last 30 days.";
const SUSPENSION =
  "Its keys and signed URLs are rejected, and its batches wait. Renders that were accepted still finish.";
const NOTICES: Record<string, string> = {
  suspended: `This workspace is suspended. ${SUSPENSION}`,
  erasing: "This workspace is being erased. Its keys are revoked, and its records and files are being deleted.",
  erased: "This workspace was erased. Only its usage remains, for billing.",
};

const SORT_KEYS: Record<string, (workspace: AdminWorkspace) => number | string> = {
  Workspace: ({ name }) => name,
  Status: ({ status }) => status,
  Keys: ({ keys }) => keys,
  Renders: ({ usage }) => usage.renders,
  "CPU time": ({ usage }) => usage.cpu_ms,
  ...Object.fromEntries(QUOTAS.map((quota) => [quota.label, ({ usage }: AdminWorkspace) => usage[quota.usage]])),
};

export function Workspaces({ query }: { query: URLSearchParams }): JSX.Element {
  const workspaces = usePoll<AdminWorkspaceList>("admin/v1/workspaces");
  const search = query.get("search")?.toLowerCase() ?? "";
  const matches = ({ name, status }: AdminWorkspace): boolean =>
    name.includes(search) && status === (query.get("status") ?? status);
  return (
    <>
      <Usage query={query} />
      <div class="row" role="search">
        <input
          class="grow"
          type="search"
          aria-label="Search by name"
          placeholder="Search by name (press /)"
          {...filter(query, "search")}
        />
        <StatusFilter query={query} statuses={["active", "suspended", "erasing", "erased"]} />
      </div>
      <Loaded resource={workspaces}>
        {({ data }) => (
          <div class="workspaces">
            <Table
              rows={data.filter(matches).map((workspace) => ({ ...workspace, id: workspace.name }))}
              empty={
                data.length ? "No workspace matches these filters." : "No workspaces yet. Create an API key to add one."
              }
              sortKeys={SORT_KEYS}
              columns={{
                Workspace: ({ name }) => <a href={`#/workspaces/${name}`}>{name}</a>,
                Status: ({ status }) => <Badge state={status} />,
                Keys: ({ keys }) => decimal(keys),
                Renders: ({ usage }) => decimal(usage.renders),
                "CPU time": ({ usage }) => duration(usage.cpu_ms),
                ...Object.fromEntries(
                  QUOTAS.map((quota) => [
                    quota.label,
                    (workspace: AdminWorkspace) => <Meter workspace={workspace} quota={quota} />,
                  ]),
                ),
              }}
            />
          </div>
        )}
      </Loaded>
      <small class="muted">{PERIOD}</small>
    </>
  );
}

export function WorkspaceDetail({ id: name, query }: { id: string; query: URLSearchParams }): JSX.Element {
  const path = `admin/v1/workspaces/${encodeURIComponent(name)}`;
  const resource = usePoll<AdminWorkspace>(path);
  const [dialog, setDialog] = useState<"quotas" | "erase">();
  function closeDialog(): void {
    setDialog(undefined);
    resource.reload();
  }
  return (
    <>
      <a class="back" href="#/workspaces">
        All workspaces
      </a>
      {/* An active workspace without keys, records, usage or overrides ceases to exist. */}
      <Loaded resource={resource.error?.status === 404 ? { ...resource, data: undefined } : resource}>
        {(workspace) => (
          <>
            <header class="row">
              <h1>{name}</h1>
              <span class="grow" role="status">
                <Badge state={workspace.status} />
              </span>
              <a href={`#/renders?workspace=${name}`}>View renders</a>
            </header>
            {NOTICES[workspace.status] && <p class="notice warn">{NOTICES[workspace.status]}</p>}
            <div class="row unbroken">
              <div class="grow">
                <h2>Usage and quotas</h2>
                <small class="muted">{PERIOD}</small>
              </div>
              <Controls>
                <button disabled={["erasing", "erased"].includes(workspace.status)} onClick={() => setDialog("quotas")}>
                  Edit quotas
                </button>
              </Controls>
            </div>
            <div class="stats">
              <Stat label="Renders">{decimal(workspace.usage.renders)}</Stat>
              {QUOTAS.map((quota) => (
                <Stat label={quota.label} note={quotaNote({ workspace, quota })}>
                  <Meter workspace={workspace} quota={quota} />
                </Stat>
              ))}
            </div>
            <Usage query={query} workspace={name} />
            {workspace.status !== "erasing" && (
              <Lifecycle workspace={workspace} onChange={resource.reload} onErase={() => setDialog("erase")} />
            )}
            {dialog === "quotas" && <QuotaDialog workspace={workspace} onClose={closeDialog} />}
            {dialog === "erase" && <EraseDialog workspace={workspace} onClose={closeDialog} />}
          </>
        )}
      </Loaded>
    </>
  );
}

interface LifecycleProps {
  workspace: AdminWorkspace;
  onChange: () => void;
  onErase: () => void;
}

function Lifecycle({ workspace: { name, status }, onChange, onErase }: LifecycleProps): JSX.Element {
  const action = useAction(onChange);
  function setStatus(status: string): void {
    action.run(() => request("PATCH", `admin/v1/workspaces/${name}`, { status }));
  }
  function suspend(): void {
    if (confirm(`Suspend ${name}? ${SUSPENSION}`)) setStatus("suspended");
  }
  const activation = { disabled: action.isBusy, onClick: () => setStatus("active") };
  return (
    <Card title="Access and data">
      <Alert error={action.error} />
      {status === "active" && (
        <Operation verb="Suspend" effect={SUSPENSION} class="danger" disabled={action.isBusy} onClick={suspend} />
      )}
      {status === "suspended" && (
        <Operation
          verb="Resume"
          effect="Its keys work again, and its batches continue."
          class="primary"
          {...activation}
        />
      )}
      {status === "erased" ? (
        <Operation verb="Reopen" effect="The name can be used again, with new keys." {...activation} />
      ) : (
        <Operation
          verb="Erase"
          effect="Everything but its usage is deleted permanently. Only a suspended workspace can be erased."
          class="danger"
          disabled={status === "active"}
          onClick={onErase}
        />
      )}
    </Card>
  );
}

interface OperationProps {
  verb: string;
  effect: string;
  class?: string;
  disabled: boolean;
  onClick: () => void;
}

function Operation({ verb, effect, ...button }: OperationProps): JSX.Element {
  return (
    <div class="row unbroken operation">
      <div class="grow">
        {verb} this workspace
        <p class="muted">{effect}</p>
      </div>
      <Controls>
        <button {...button}>{verb}</button>
      </Controls>
    </div>
  );
}

function EraseDialog({ workspace: { name, keys }, onClose }: WorkspaceDialogProps): JSX.Element {
  const [typed, setTyped] = useState("");
  const action = useAction(onClose);
  function erase(event: Event): void {
    event.preventDefault();
    action.run(() => request("POST", `admin/v1/workspaces/${name}/erase`));
  }
  return (
    <Dialog title={`Erase ${name}`} onClose={onClose}>
      <form class="stack" onSubmit={erase}>
        <p class="notice bad">
          This revokes {plural(keys, "API key")}, and deletes the workspace's renders, uploads, projects, batches and
          webhooks. It cannot be undone.
        </p>
        <label class="field">
          <span>
            Type <strong>{name}</strong> to confirm
          </span>
          <input
            autoFocus
            autoComplete="off"
            autoCapitalize="none"
            value={typed}
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        </label>
        <Alert error={action.error} />
        <button class="primary danger" disabled={typed !== name || action.isBusy}>
          Erase permanently
        </button>
      </form>
    </Dialog>
  );
}
