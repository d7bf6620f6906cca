import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { type Key, type KeyList, request, setApiKey } from "../shared/api";
import { Alert, Badge, CopyButton } from "../shared/components";
import { dateTime } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { Card, Loaded, Table } from "./layout";

export function Keys(): JSX.Element {
  const keys = usePoll<KeyList>("admin/v1/keys");
  const action = useAction(keys.reload);
  const [created, setCreated] = useState("");
  const [scope, setScope] = useState("workspace");
  // The first key closes an open server. A workspace key would lock the operator out.
  const isFirst = keys.data?.data.length === 0;
  const admin = isFirst || scope === "admin";

  function create(event: JSX.TargetedSubmitEvent<HTMLFormElement>): void {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(event.currentTarget));
    action.run(async () => {
      const { key } = await request<{ key: string }>("POST", "admin/v1/keys", { ...fields, admin });
      if (isFirst) setApiKey(key);
      setCreated(key);
    });
  }
  function revoke({ id, hint }: Key): void {
    const effect = keys.data?.data.length === 1 ? "It is the last key." : "Its users lose access immediately.";
    if (confirm(`Revoke ${hint}? ${effect}`)) action.run(() => request("DELETE", `admin/v1/keys/${id}`));
  }
  return (
    <Loaded resource={keys}>
      {({ data }) => (
        <>
          <Card title="New key">
            <form class="row" onSubmit={create}>
              <label class="field grow">
                Name
                <input name="name" maxLength={100} />
              </label>
              <label class="field">
                Scope
                <select
                  value={admin ? "admin" : scope}
                  disabled={isFirst}
                  onChange={(event) => setScope(event.currentTarget.value)}
                >
                  <option value="workspace">Client API</option>
                  <option value="admin">Admin API</option>
                </select>
              </label>
              {!admin && (
                <label class="field">
                  Workspace
                  <input name="workspace" required defaultValue="default" />
                </label>
              )}
              <button class="primary" disabled={action.isBusy}>
                Create key
              </button>
            </form>
            {created && (
              <div class="notice good row" role="status">
                This key is shown only once: <code class="grow">{created}</code>
                <CopyButton text={created} />
              </div>
            )}
          </Card>
          <Alert error={action.error} />
          <Table
            rows={data}
            empty="No keys: anyone on this machine can use the server. After the first key, every request needs one."
            columns={{
              Key: (key) => <code>{key.hint}</code>,
              Name: (key) => key.name,
              Workspace: (key) => key.workspace ?? <Badge state="admin" />,
              Created: (key) => dateTime(key.created_at),
              Action: (key) => (
                <button class="danger" onClick={() => revoke(key)}>
                  Revoke
                </button>
              ),
            }}
          />
        </>
      )}
    </Loaded>
  );
}
