import type { JSX } from "preact";
import { request } from "../shared/api";
import { Alert, Badge } from "../shared/components";
import { bytes } from "../shared/format";
import { useAction, usePoll } from "../shared/hooks";
import { Controls } from "./access";
import { Loaded, Table } from "./layout";
import type { NodeList, Node } from "../shared/api";

const ACTIONS: Record<string, string> = {
  ready: "Drain",
  suspect: "Drain",
  draining: "Undrain",
  quarantined: "Readmit",
};

export function Nodes(): JSX.Element {
  const nodes = usePoll<NodeList>("admin/v1/nodes");
  const action = useAction(nodes.reload);
  function change({ id, state, name }: Node): void {
    const isLast = !nodes.data?.data.some((other) => other.id !== id && other.state === "ready");
    const question = `Drain ${name ?? id}? No other node is ready, so renders wait until you undrain it.`;
    if (ACTIONS[state] === "Drain" && isLast && !confirm(question)) return;
    action.run(() => request("POST", `admin/v1/nodes/${id}/${ACTIONS[state]?.toLowerCase()}`));
  }
  return (
    <>
      <Alert error={action.error} />
      <Loaded resource={nodes}>
        {({ data, has_quorum }) => (
          <Table
            rows={data}
            empty="No render node has registered. Start a server with the render role."
            columns={{
              Node: (node) => (
                <>
                  <div title={node.address}>{node.name ?? node.address}</div>
                  <a href={`#/actors?node=${node.id}`}>
                    <code>{node.id}</code>
                  </a>
                </>
              ),
              State: (node) => <Badge state={has_quorum ? node.state : "unknown"} />,
              "Slots busy": ({ slots, state }) =>
                state === "dead" || !has_quorum ? (
                  "–"
                ) : (
                  <span class="row">
                    <progress value={slots.busy} max={slots.total} aria-hidden="true" /> {slots.busy} of {slots.total}
                  </span>
                ),
              Backend: ({ gpu, warnings }) => (
                <>
                  {gpu}
                  {warnings.map((warning) => (
                    <p class="warn">{warning}</p>
                  ))}
                </>
              ),
              Fingerprint: ({ render_fingerprints: [fingerprint], missing_fonts }) => (
                <>
                  <code title={fingerprint}>{fingerprint?.slice(0, 12)}</code>
                  {missing_fonts.length > 0 && <p class="warn">Missing fonts: {missing_fonts.join(", ")}</p>}
                </>
              ),
              Cache: (node) => (has_quorum ? bytes(node.cache_bytes) : "–"),
              Version: (node) => node.version,
              Action: (node) =>
                has_quorum &&
                ACTIONS[node.state] && (
                  <Controls>
                    <button onClick={() => change(node)}>{ACTIONS[node.state]}</button>
                  </Controls>
                ),
            }}
          />
        )}
      </Loaded>
    </>
  );
}
