/** Small images that the server draws: thumbnails of sources and versions, and samples of fonts. */
import { useEffect, useState } from "preact/hooks";
import { type PreviewImage, type SendOptions, request } from "../../shared/api";

export const RETRY: SendOptions = { retryOn: ["rate_limited", "queue_full"] };
export const AS_JPEG: SendOptions = { accept: "application/json, image/jpeg;matte=checkerboard;q=0.5" };

/** Object URLs by key. A failure is not retried. */
const images = new Map<string, string | undefined>();
let queue: Promise<unknown> = Promise.resolve();

export function imageOf({ image, content_type }: PreviewImage): Blob {
  return new Blob([Uint8Array.from(atob(image), (character) => character.charCodeAt(0))], { type: content_type });
}

export async function fetchImage(path: string, body: object): Promise<Blob> {
  return imageOf(await request<PreviewImage>("POST", path, body, { ...RETRY, ...AS_JPEG }));
}

/** The image for `key`, or until it arrives the previous one. Requests run one at a time, and only while they are wanted. */
export function useImage(key: string, draw: () => Promise<Blob | undefined>): string | undefined {
  const [last, setLast] = useState<string>();
  useEffect(() => {
    let isStale = false;
    queue = queue.then(async () => {
      if (isStale) return;
      if (!images.has(key)) {
        const image = await draw().catch(() => undefined);
        images.set(key, image && URL.createObjectURL(image));
      }
      setLast(images.get(key));
    });
    return () => {
      isStale = true;
    };
  }, [key]);
  return images.has(key) ? images.get(key) : last;
}
