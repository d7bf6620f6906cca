import type { JSX } from "preact";
import { useContext } from "preact/hooks";
import type { WebhookDelivery } from "../shared/api";
import { Badge } from "../shared/components";
import { dateTime } from "../shared/format";
import { HasQuorum } from "./access";
import { List } from "./layout";

export function Deliveries({ query }: { query: URLSearchParams }): JSX.Element {
  const hasQuorum = useContext(HasQuorum);
  return (
    <List<WebhookDelivery>
      path="admin/v1/deliveries"
      query={query}
      statuses={["pending", "delivered", "failed", "dropped"]}
      empty="No webhook deliveries."
      columns={{
        Event: ({ event: { type, object_id } }) => (
          <>
            {type}
            <div>
              {type.startsWith("render.") ? (
                <a href={`#/renders/${object_id}`}>
                  <code>{object_id}</code>
                </a>
              ) : (
                <code>{object_id}</code>
              )}
            </div>
          </>
        ),
        Status: ({ status }) => <Badge state={status} />,
        Receiver: ({ url, attempts }) => {
          const last = attempts.at(-1);
          return (
            <>
              <div class="summary" title={url ?? ""}>
                {url ?? "Deleted endpoint"}
              </div>
              <div class="muted summary" title={last?.error ?? ""}>
                {last?.error ?? last?.status}
              </div>
            </>
          );
        },
        Attempts: ({ attempts, next_attempt_at }) => (
          <>
            {attempts.length}
            {next_attempt_at && (
              <div class="muted">
                Next: {hasQuorum ? new Date(next_attempt_at).toLocaleTimeString() : "once there is a quorum"}
              </div>
            )}
          </>
        ),
        Workspace: (delivery) => delivery.workspace_id,
        Created: (delivery) => dateTime(delivery.created_at),
      }}
    />
  );
}
