/** The draft render that playback shows. */
import { useEffect, useState } from "preact/hooks";
import { type ApiError, type Render, asApiError, isActive, reachableUrl, request } from "../../shared/api";
import type { Composition } from "../document/composition";
import { withPhrase } from "../document/failure";
import { undelivered } from "../document/requests";

const MAX_SIDE = 640;

export interface Draft {
  progress: number;
  url?: string;
  error?: ApiError;
}

/** A small MP4 that goes nowhere else. Equal settings let the segment cache serve what an edit has not changed. */
function draftOf(composition: Composition, longerSide: number): Composition {
  const { loudness } = (composition.encoding ?? {}) as { loudness?: number };
  return {
    ...undelivered(composition, "draft"),
    output_format: "mp4",
    alpha: null,

    window: null,
    render_scale: Math.max(0.1, Math.min(1, MAX_SIDE / longerSide)),
    encoding: { quality: "draft", loudness },
  };
}

/** Renders `composition` once `isWanted`. Another composition cancels the render. */
export function useDraft(
  composition: Composition | undefined,
  longerSide: number | undefined,
  isWanted: boolean,
): Draft {
  const [requested, setRequested] = useState<{ composition?: Composition; draft?: Draft }>({});
  const isRequested = composition !== undefined && requested.composition === composition;
  useEffect(() => {
    if (isWanted && longerSide && !isRequested) setRequested({ composition });
    if (!isWanted && requested.draft?.error) setRequested({ draft: requested.draft });
  }, [isWanted, composition, longerSide]);
  useEffect(() => {
    if (!isRequested || !longerSide) return undefined;
    let [isStale, unfinished] = [false, ""];
    const show = (draft: Draft): void => void (isStale || setRequested({ composition, draft }));
    // It may have completed meanwhile.
    const cancel = (): void => void (unfinished && request("DELETE", unfinished).catch(() => undefined));
    async function render(body: Composition): Promise<void> {
      let render = await request<Render>("POST", "v1/renders", body);
      unfinished = `v1/renders/${render.id}`;
      if (isStale) cancel();
      while (isActive(render.status) && !isStale) {
        show({ progress: render.progress });
        render = await request<Render>("GET", `${unfinished}?wait=1`);
      }
      unfinished = "";
      if (render.error) throw new Error(withPhrase(render.error, body).message);
      if (!render.output?.url) throw new Error("The draft was cancelled.");
      show({ progress: 1, url: reachableUrl(render.output.url) });
    }
    render(draftOf(composition, longerSide)).catch((error: unknown) => show({ progress: 0, error: asApiError(error) }));
    return () => {
      isStale = true;
      cancel();
    };
  }, [isRequested, composition]);
  return ((isRequested || !requested.composition) && requested.draft) || { progress: 0 };
}
