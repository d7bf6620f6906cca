import type { JSX, TargetedSubmitEvent } from "preact";
import { useState } from "preact/hooks";
import { type Key, type KeyList, apiKey, request, setApiKey } from "../shared/api";
import { Alert, Badge, CopyButton } from "../shared/components";
import { dateTime, plural } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { Controls } from "./access";
import { Card, Loaded, Table } from "./layout";
import { fullAccessUntil, hasSecret, revocationEffect } from "./lockout";

const DAY_MS = 86_400_000;
const LIFETIME_DAYS = [1, 7, 30, 90, 365];
const SCOPES: Record<string, string> = {
  full: "A full key can use every route of its API.",
  write: "A write key cannot purge, delete projects, or use the routes of webhooks and API keys.",
  read: "A read key cannot create, change or delete anything.",
};

function expiry({ expires_at }: Key): JSX.Element {
  if (!expires_at) return <span class="muted">Never</span>;
  const time = dateTime(expires_at);
  return <span title={time}>{Date.parse(expires_at) <= Date.now() ? <Badge state="expired" /> : time}</span>;
}

export function Keys(): JSX.Element {
  const keys = usePoll<KeyList>("admin/v1/keys");
  const action = useAction(keys.reload);
  const [created, setCreated] = useState<Key & { key: string }>();
  const [api, setApi] = useState("workspace");
  const [scope, setScope] = useState("full");
  const [days, setDays] = useState(0);
  // The first key closes an open server. A workspace key or a restricted one would lock the operator out.
  const isFirst = keys.data?.data.length === 0;
  const admin = isFirst || api === "admin";
  const ownExpiry = keys.data?.data.find((key) => hasSecret(key, apiKey()))?.expires_at;

  function selectApi(api: string): void {
    setApi(api);
    // Admin keys have no `write` scope. The narrower one replaces it.
    if (api === "admin" && scope === "write") setScope("read");
  }

  function create(event: TargetedSubmitEvent<HTMLFormElement>): void {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(event.currentTarget));
    if (!isFirst) fields.scope = scope;
    if (!isFirst && days > 0) fields.expires_at = new Date(Date.now() + days * DAY_MS).toISOString();
    action.run(async () => {
      const key = await request<Key & { key: string }>("POST", "admin/v1/keys", { ...fields, admin });
      if (isFirst) setApiKey(key.key);
      setCreated(key);
    });
  }
  function revoke(key: Key): void {
    action.run(async () => {
      // Another operator may have revoked a key since the last refresh.
      const { data } = await request<KeyList>("GET", "admin/v1/keys");
      const isOwn = hasSecret(key, apiKey());
      // The sign-in page would replace the only view of the new key's secret.
      const successors = data.filter(({ id }) => id === created?.id && id !== key.id);
      const successor = isOwn && fullAccessUntil(successors) > Date.now() ? created : undefined;
      const session = successor ? "switch" : isOwn ? "sign-out" : "none";
      if (!confirm(`Revoke ${key.hint}? ${revocationEffect(key, data, session, Date.now())}`)) return;
      if (successor) setApiKey(successor.key);
      await request("DELETE", `admin/v1/keys/${key.id}`);
      if (key.id === created?.id) setCreated(undefined);
    });
  }
  return (
    <Loaded resource={keys}>
      {({ data }) => (
        <>
          <Card title="New key">
            <form class="row" onSubmit={create}>
              <Controls>
                <label class="field grow">
                  Name
                  <input name="name" maxLength={100} />
                </label>
                <label class="field">
                  API
                  <select
                    value={admin ? "admin" : api}
                    disabled={isFirst}
                    onChange={(event) => selectApi(event.currentTarget.value)}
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
                {!isFirst && (
                  <>
                    <label class="field">
                      Scope
                      <select value={scope} onChange={(event) => setScope(event.currentTarget.value)}>
                        <option value="full">Full</option>
                        <option value="write" disabled={admin}>
                          Write
                        </option>
                        <option value="read">Read</option>
                      </select>
                    </label>
                    <label class="field">
                      Expires
                      <select value={days} onChange={(event) => setDays(Number(event.currentTarget.value))}>
                        <option value={0}>Never</option>
                        {LIFETIME_DAYS.map((days) => (
                          <option value={days}>In {plural(days, "day")}</option>
                        ))}
                      </select>
                    </label>
                  </>
                )}
                <button class="primary" disabled={action.isBusy}>
                  Create key
                </button>
              </Controls>
            </form>
            <small class="muted">
              {isFirst ? "The first key is an admin key with full access." : SCOPES[scope]}
              {admin && ownExpiry && ` It expires no later than your key, on ${dateTime(ownExpiry)}.`}
            </small>
            {created && (
              <div class="notice good row" role="status">
                This key is shown only once: <code>{created.key}</code>
                <CopyButton text={created.key} />
              </div>
            )}
          </Card>
          <Alert error={action.error} />
          <Table
            rows={data}
            empty="No keys: anyone on this machine can use the server. After the first key, every request needs one."
            columns={{
              Key: (key) => (
                <>
                  <code>{key.hint}</code> {hasSecret(key, apiKey()) && <span class="badge">yours</span>}
                </>
              ),
              Name: (key) => key.name,
              Workspace: (key) =>
                key.workspace ? <a href={`#/workspaces/${key.workspace}`}>{key.workspace}</a> : <Badge state="admin" />,
              Scope: (key) => <Badge state={key.scope} />,
              Created: (key) => dateTime(key.created_at),
              "Last used": (key) => (key.last_used_at ? dateTime(key.last_used_at) : "–"),
              Expires: expiry,
              Action: (key) => (
                <Controls>
                  <button class="danger" onClick={() => revoke(key)}>
                    Revoke
                  </button>
                </Controls>
              ),
            }}
          />
        </>
      )}
    </Loaded>
  );
}
