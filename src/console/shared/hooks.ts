import { useEffect, useState } from "preact/hooks";
import { type ApiError, asApiError, request } from "./api";

export interface Resource<T> {
  /** The last successful response; it stays while requests fail. */
  data?: T;
  error?: ApiError;
  reload: () => void;
}

/** This browser's clock may be wrong. */
const MAX_LINK_AGE_MS = 60_000;

/** Milliseconds until the first signed URL of a response expires. Even a final response is fetched again before that. */
function linkLifetime(data: unknown): number {
  if (typeof data !== "object" || !data) return Infinity;
  if ("url" in data && "expires_at" in data && typeof data.expires_at === "string")
    return Date.parse(data.expires_at) - Date.now() || Infinity;
  return Math.min(...Object.values(data).map(linkLifetime));
}

/** Polls `path` while the tab is visible, until `isFinal` accepts a response. */
export function usePoll<T>(path: string | undefined, isFinal?: (data: T) => boolean, intervalMs = 2000): Resource<T> {
  const [state, setState] = useState<{ path?: string; data?: T; error?: ApiError }>({});
  const [reloads, setReloads] = useState(0);
  useEffect(() => {
    let isStale = false;
    async function poll(path: string): Promise<void> {
      for (let isFirst = true; !isStale; isFirst = false) {
        try {
          if (isFirst || !document.hidden) {
            const data = await request<T>("GET", path);
            if (!isStale) setState({ path, data });
            if (isFinal?.(data)) {
              const lifetime = linkLifetime(data);
              if (lifetime === Infinity) return;
              await sleep(Math.min(lifetime / 2, MAX_LINK_AGE_MS));
            }
          }
        } catch (error) {
          if (!isStale) setState((last) => ({ ...(last.path === path && last), path, error: asApiError(error) }));
        }
        await sleep(intervalMs);
      }
    }
    if (path) void poll(path);
    return () => {
      isStale = true;
    };
  }, [path, reloads]);
  return { ...(state.path === path && state), reload: () => setReloads((count) => count + 1) };
}

export interface Action {
  isBusy: boolean;
  error?: ApiError;
  run: (work: () => unknown) => void;
}

/** Runs what a user asked for, and keeps its error for display. */
export function useAction(onDone?: () => void): Action {
  const [state, setState] = useState<Omit<Action, "run">>({ isBusy: false });
  async function run(work: () => unknown): Promise<void> {
    setState({ isBusy: true });
    try {
      await work();
      setState({ isBusy: false });
      onDone?.();
    } catch (error) {
      setState({ isBusy: false, error: asApiError(error) });
    }
  }
  return { ...state, run: (work) => void run(work) };
}

export function sleep(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
