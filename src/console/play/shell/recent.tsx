/** Lists the workspace's recent renders and batches, with their downloads. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import {
  type Batch,
  type BatchList,
  type Render,
  type RenderList,
  isActive,
  reachableUrl,
  request,
} from "../../shared/api";
import { Alert, Badge, Dialog, Empty, Progress, Thumbnail } from "../../shared/components";
import { bytes, dateTime, duration } from "../../shared/format";
import { useAction, usePoll } from "../../shared/hooks";
import { BatchRows, BatchStatus } from "../batches/running";
import { Warnings } from "../widgets/warnings";
import "./recent.css";

const MIN_RENDERS = 10;
const MAX_PAGES = 10;
const BATCHES_PER_PAGE = 5;

export function Recent({ onClose }: { onClose: () => void }): JSX.Element {
  return (
    <Dialog title="Recent" onClose={onClose}>
      <Batches />
      <Renders />
    </Dialog>
  );
}

function Renders(): JSX.Element {
  const [list, setList] = useState<RenderList>();
  const action = useAction();
  /** The API has no filter for drafts and batch rows, so whole pages may be skipped. */
  async function loadOlder(): Promise<void> {
    const found: Render[] = [];
    let cursor = list?.next_cursor;
    for (let pages = 0; pages < MAX_PAGES && found.length < MIN_RENDERS; pages++) {
      const path = `v1/renders?limit=100${cursor ? `&cursor=${cursor}` : ""}`;
      const page = await request<RenderList>("GET", path, undefined, { retryOn: ["rate_limited"] });
      found.push(...page.data.filter(({ batch, metadata }) => !batch && metadata.playground !== "draft"));
      setList({ ...page, data: [...(list?.data ?? []), ...found] });
      cursor = page.next_cursor;
      if (!page.has_more) break;
    }
  }
  useEffect(() => action.run(loadOlder), []);
  return (
    <section class="recent" aria-label="Renders">
      <h3>Renders</h3>
      {list?.data.length === 0 && !list.has_more && <Empty>No renders yet.</Empty>}
      <ul>
        {list?.data.map((render) => (
          <RenderItem key={render.id} listed={render} />
        ))}
      </ul>
      <Alert error={action.error} />
      {list?.has_more && (
        <button disabled={action.isBusy} onClick={() => action.run(loadOlder)}>
          Older renders
        </button>
      )}
    </section>
  );
}

function RenderItem({ listed }: { listed: Render }): JSX.Element {
  const path = isActive(listed.status) ? `v1/renders/${listed.id}` : undefined;
  const { data: render = listed } = usePoll<Render>(path, ({ status }) => !isActive(status), 5000);
  const { id, output, status } = render;
  const facts = output && [
    output.width && `${output.width} × ${output.height}`,
    duration(output.duration * 1000),
    bytes(output.size_bytes),
  ];
  return (
    <li>
      <Heading name={output?.filename ?? id} time={render.created_at} output={output} />
      <div class="row">
        <Badge state={status} />
        <span class="grow muted">
          {isActive(status) ? <Progress fraction={render.progress} /> : facts?.filter(Boolean).join(", ")}
        </span>
        {output?.captions_url && (
          <a href={reachableUrl(output.captions_url)} download>
            Subtitles
          </a>
        )}
        {output?.url && (
          <a href={reachableUrl(output.url)} download>
            Download
          </a>
        )}
        {output && !output.url && <span class="muted">Expired or purged</span>}
      </div>
      <Alert error={render.error} />
      <Warnings warnings={render.warnings} />
    </li>
  );
}

function Batches(): JSX.Element | null {
  const [cursor, setCursor] = useState("");
  const {
    data: list,
    error,
    reload,
  } = usePoll<BatchList>(`v1/batches?limit=${BATCHES_PER_PAGE}${cursor && `&cursor=${cursor}`}`, ({ data }) =>
    data.every(({ status }) => !isActive(status)),
  );
  if (!list?.data.length) return <Alert error={error} />;
  return (
    <section class="recent" aria-label="Batches">
      <h3>Batches</h3>
      <ul>
        {list.data.map((batch) => (
          <BatchItem key={batch.id} batch={batch} onChange={reload} />
        ))}
      </ul>
      <Alert error={error} />
      <div class="row">
        {cursor && <button onClick={() => setCursor("")}>Newest batches</button>}
        {list.has_more && <button onClick={() => setCursor(list.next_cursor ?? "")}>Older batches</button>}
      </div>
    </section>
  );
}

function BatchItem({ batch, onChange }: { batch: Batch; onChange: () => void }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  const path = batch.rows.completed ? `v1/renders?batch_id=${batch.id}&status=completed&limit=1` : undefined;
  const output = usePoll<RenderList>(path, () => true).data?.data[0]?.output;
  return (
    <li>
      <Heading name={batch.metadata.file ?? batch.id} time={batch.created_at} output={output} />
      <BatchStatus batch={batch} onChange={onChange} />
      <Warnings warnings={batch.warnings} />
      {!batch.purged && (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>Rows and their warnings</summary>
          {isOpen && <BatchRows id={batch.id} />}
        </details>
      )}
    </li>
  );
}

function Heading({ name, time, output }: { name: string; time: string; output: Render["output"] }): JSX.Element {
  return (
    <div class="row">
      <Thumbnail output={output} />
      <div class="grow clipped">
        <p class="clipped" title={name}>
          <b>{name}</b>
        </p>
        <time class="muted" dateTime={time}>
          {dateTime(time)}
        </time>
      </div>
    </div>
  );
}
