import type { JSX } from "preact";
import { useContext, useState } from "preact/hooks";
import type { Actor } from "../shared/api";
import { usePoll } from "../shared/hooks";
import { HasQuorum } from "./access";
import { Loaded, Table } from "./layout";

interface Row extends Actor {
  id: string;
  depth: number;
  isOpen: boolean;
}

/** Among more siblings than this, each starts collapsed. */
const MAX_OPEN = 10;

function flatten(actors: Actor[], expanded: Record<string, boolean>, parent?: Row): Row[] {
  return actors.flatMap((actor) => {
    const id = [parent?.id, actor.name, actor.state.node].join("/");
    const row = {
      ...actor,
      id,
      depth: parent ? parent.depth + 1 : 0,
      isOpen: expanded[id] ?? actors.length <= MAX_OPEN,
    };
    return [row, ...flatten(row.isOpen ? actor.children : [], expanded, row)];
  });
}

export function Actors({ query }: { query: URLSearchParams }): JSX.Element {
  const tree = usePoll<Actor>(`admin/v1/actors?${query}`);
  const [expanded, setExpanded] = useState<Record<string, boolean>>({});
  const hasQuorum = useContext(HasQuorum);
  const isUnheard = !hasQuorum && tree.error?.status === 404;
  return (
    <>
      {!hasQuorum && (
        <p class="notice warn">
          Processes report to the leader, so others than this server may run without being listed.
        </p>
      )}
      {!isUnheard && (
        <Loaded resource={tree}>
          {(root) => (
            <Table
              rows={flatten(root.kind === "cluster" ? root.children : [root], expanded)}
              empty="No process has reported."
              columns={{
                Actor: ({ id, name, depth, isOpen, children }) => (
                  <span class="actor" style={{ marginLeft: `${depth + 1}em` }}>
                    {children.length === 0 ? (
                      name
                    ) : (
                      <button aria-expanded={isOpen} onClick={() => setExpanded({ ...expanded, [id]: !isOpen })}>
                        {name}
                      </button>
                    )}
                  </span>
                ),
                Kind: (actor) => <span class="muted">{actor.kind}</span>,
                State: ({ state }) => (
                  <p class="row">
                    {Object.entries(state).map(([key, value]) => (
                      <code>
                        <span class="muted">{key}=</span>
                        {String(value)}
                      </code>
                    ))}
                  </p>
                ),
                Mailbox: (actor) => actor.mailbox ?? "–",
                Restarts: ({ restarts }) => <span class={restarts ? "bad" : ""}>{restarts}</span>,
              }}
            />
          )}
        </Loaded>
      )}
    </>
  );
}
