/** The operator console: navigation and keyboard shortcuts. */
import { type JSX, render } from "preact";
import { useEffect, useState } from "preact/hooks";
import "../shared/base.css";
import { Empty } from "../shared/components";
import { usePoll } from "../shared/hooks";
import { Brand, KeyGate, OTHER_PAGE, SessionButtons } from "../shared/session";
import { ExpiryBanner, HasQuorum, ReadOnly, hasReadOnlyKey, useKeys } from "./access";
import { Actors } from "./actors";
import { Batches } from "./batches";
import { Deliveries } from "./deliveries";
import { Keys } from "./keys";
import { Nodes } from "./nodes";
import { Overview } from "./overview";
import { QuorumBanner, RaftGroup, SettingsBanner } from "./raft";
import { RenderDetail } from "./render";
import { Renders } from "./renders";
import { WorkspaceDetail, Workspaces } from "./workspaces";
import "./style.css";
import "./workspaces.css";
import type { Raft } from "../shared/api";

const PAGES = [
  { path: "", title: "Overview", shortcut: "o", View: Overview },
  { path: "renders", title: "Renders", shortcut: "r", View: Renders, Detail: RenderDetail },
  { path: "batches", title: "Batches", shortcut: "b", View: Batches },
  { path: "deliveries", title: "Webhooks", shortcut: "w", View: Deliveries },
  { path: "nodes", title: "Nodes", shortcut: "n", View: Nodes },
  { path: "actors", title: "Actors", shortcut: "a", View: Actors },
  { path: "raft", title: "Raft", shortcut: "f", View: RaftGroup },
  { path: "workspaces", title: "Workspaces", shortcut: "s", View: Workspaces, Detail: WorkspaceDetail },
  { path: "keys", title: "API keys", shortcut: "k", View: Keys },
];

let previousKey = "";
addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || document.activeElement?.matches("input, select")) return;
  const page = PAGES.find(({ shortcut }) => previousKey === "g" && shortcut === event.key);
  previousKey = event.key;
  if (page) location.hash = `/${page.path}`;
  if (event.key === "/") {
    event.preventDefault();
    document.querySelector<HTMLElement>("[type=search]")?.focus();
  }
});

function Console(): JSX.Element {
  const [hash, setHash] = useState(location.hash);
  const [route = "", query] = hash.split("?");
  const [, path = "", id] = route.split("/");
  const page = PAGES.find((page) => page.path === path);
  const raft = usePoll<Raft>("admin/v1/raft");
  const keys = useKeys();
  const isReadOnly = hasReadOnlyKey(keys);
  useEffect(() => {
    const navigate = (): void => setHash(location.hash);
    navigate();
    addEventListener("hashchange", navigate);
    return () => removeEventListener("hashchange", navigate);
  }, []);
  useEffect(() => {
    document.title = `${id ?? page?.title ?? "Not found"} · framelane`;
  }, [route]);

  return (
    <div class="console">
      <nav>
        <Brand />
        {PAGES.map((link) => (
          <a href={`#/${link.path}`} aria-current={link === page && "page"}>
            {link.title} <kbd aria-hidden="true">g {link.shortcut}</kbd>
          </a>
        ))}
        <a href={OTHER_PAGE} target="_blank" rel="noopener">
          Playground
        </a>
        <SessionButtons />
      </nav>
      <main class="stack">
        <QuorumBanner raft={raft} />
        <SettingsBanner raft={raft} />
        <ExpiryBanner keys={keys} />
        {isReadOnly && <p class="notice muted">Your admin key is read-only, so changes are disabled.</p>}
        <ReadOnly.Provider value={isReadOnly}>
          <HasQuorum.Provider value={raft.data?.has_quorum ?? true}>
            {page?.Detail && id ? (
              <page.Detail key={id} id={id} query={new URLSearchParams(query)} />
            ) : (
              <>
                <h1>{page?.title ?? "Not found"}</h1>
                {page ? (
                  <page.View raft={raft} query={new URLSearchParams(query)} />
                ) : (
                  <Empty>There is no such page.</Empty>
                )}
              </>
            )}
          </HasQuorum.Provider>
        </ReadOnly.Provider>
      </main>
    </div>
  );
}

render(
  <KeyGate
    probe="admin/v1/raft"
    label="Admin key"
    command="framelane keys create --admin"
    advice="If no admin key is left, stop the server first, and run the command on its machine."
  >
    <Console />
  </KeyGate>,
  document.body,
);
