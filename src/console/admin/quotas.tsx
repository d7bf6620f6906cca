/** A workspace's usage against its quotas, and the dialog that overrides them. */
import type { JSX, TargetedSubmitEvent } from "preact";
import { useState } from "preact/hooks";
import { type AdminWorkspace, request } from "../shared/api";
import { Alert, Dialog } from "../shared/components";
import { bytes, decimal } from "../shared/format";
import { useAction } from "../shared/hooks";

interface Quota {
  field: keyof AdminWorkspace["quota"];
  usage: keyof AdminWorkspace["usage"];
  label: string;
  format: (amount: number) => string;
  /** The unit of the input, and its size in the API's unit. */
  unit: string;
  scale: number;
}

export const QUOTAS: Quota[] = [
  {
    field: "render_minutes",
    usage: "render_minutes",
    label: "Render minutes",
    format: decimal,
    unit: "minutes",
    scale: 1,
  },
  { field: "bytes", usage: "bytes_stored", label: "Storage", format: bytes, unit: "GiB", scale: 1024 ** 3 },
  {
    field: "provider_characters",
    usage: "provider_characters",
    label: "Provider characters",
    format: decimal,
    unit: "characters",
    scale: 1,
  },
];

const NEARLY_FULL = 0.8;

function tone(fraction: number): string {
  if (fraction >= 1) return "bad";
  return fraction >= NEARLY_FULL ? "warn" : "";
}

interface MeterProps {
  workspace: AdminWorkspace;
  quota: Quota;
}

export function Meter({ workspace, quota }: MeterProps): JSX.Element {
  const used = workspace.usage[quota.usage];
  const limit = workspace.quota[quota.field];
  if (!limit) return <>{quota.format(used)}</>;
  return (
    <span class={`meter ${tone(used / limit)}`}>
      <span>
        {quota.format(used)} <small class="muted">of {quota.format(limit)}</small>
      </span>
      <progress value={used / limit} aria-hidden="true" />
    </span>
  );
}

/** How much of the quota is used, and where the quota is set. */
export function quotaNote({ workspace, quota }: MeterProps): string {
  const limit = workspace.quota[quota.field];
  const share = limit ? `${Math.floor((100 * workspace.usage[quota.usage]) / limit)}% used` : "No limit";
  return `${share} · ${workspace.overrides[quota.field] == null ? "server setting" : "override"}`;
}

export interface WorkspaceDialogProps {
  workspace: AdminWorkspace;
  onClose: () => void;
}

export function QuotaDialog({ workspace, onClose }: WorkspaceDialogProps): JSX.Element {
  const [initial] = useState(workspace);
  const action = useAction(onClose);
  function save(event: TargetedSubmitEvent<HTMLFormElement>): void {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const overrides: AdminWorkspace["overrides"] = {};
    for (const { field, scale } of QUOTAS) {
      const value = form.has(field) ? Math.round(Number(form.get(field)) * scale) : null;
      // Only edited fields are sent, so another operator's concurrent change stays.
      if (value !== (initial.overrides[field] ?? null)) overrides[field] = value;
    }
    if (Object.keys(overrides).length === 0) onClose();
    else action.run(() => request("PATCH", `admin/v1/workspaces/${workspace.name}`, { overrides }));
  }
  return (
    <Dialog title={`Quotas of ${workspace.name}`} onClose={onClose}>
      <form class="stack" onSubmit={save}>
        <p class="muted">An override applies immediately. Minutes and characters count over the last 30 days.</p>
        {QUOTAS.map((quota) => (
          <Override workspace={initial} quota={quota} />
        ))}
        <Alert error={action.error} />
        <button class="primary" disabled={action.isBusy}>
          Save quotas
        </button>
      </form>
    </Dialog>
  );
}

function modeOf(override?: number | null): string {
  if (override == null) return "setting";
  return override === 0 ? "unlimited" : "custom";
}

function Override({ workspace, quota: { field, label, unit, scale } }: MeterProps): JSX.Element {
  const [mode, setMode] = useState(modeOf(workspace.overrides[field]));
  const limit = workspace.quota[field];
  return (
    <div class="override">
      <label class="field">
        {label}
        <select value={mode} onChange={(event) => setMode(event.currentTarget.value)}>
          <option value="setting">Server setting</option>
          <option value="unlimited">No limit</option>
          <option value="custom">Custom limit</option>
        </select>
      </label>
      {mode === "unlimited" && <input type="hidden" name={field} value={0} />}
      {mode === "custom" && (
        <label class="field">
          Limit in {unit}
          <input
            type="number"
            name={field}
            required
            min={1 / scale}
            max={Math.floor(Number.MAX_SAFE_INTEGER / scale)}
            step={scale === 1 ? 1 : "any"}
            defaultValue={limit ? String(limit / scale) : ""}
          />
        </label>
      )}
    </div>
  );
}
