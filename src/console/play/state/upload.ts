/** Uploads the user's files and those of the examples. */
import { type Upload, apiKey, reachableUrl, request, send } from "../../shared/api";
import { sleep } from "../../shared/hooks";
import { remember } from "./sources";

export type OnProgress = (name: string, fraction: number) => void;

/** `fetch` does not report upload progress. */
function put({ upload_url, headers }: Upload, file: File, onProgress: OnProgress): Promise<void> {
  return new Promise((resolve, reject) => {
    const transfer = new XMLHttpRequest();
    transfer.open("PUT", reachableUrl(upload_url ?? ""));
    for (const [name, value] of Object.entries(headers)) transfer.setRequestHeader(name, value);
    transfer.upload.onprogress = (event) => onProgress(file.name, event.loaded / event.total);
    transfer.onloadend = () => {
      if (transfer.status >= 200 && transfer.status < 300) return resolve();
      const cause = transfer.status
        ? `status ${transfer.status}`
        : "no response. With S3, check the bucket's CORS rules";
      reject(new Error(`Failed to upload ${file.name}: ${cause}.`));
    };
    transfer.send(file);
  });
}

export async function upload(file: File, onProgress: OnProgress): Promise<Upload> {
  onProgress(file.name, 0);
  let state = await request<Upload>("POST", "v1/uploads", {
    filename: file.name,
    content_type: "application/octet-stream",
    size_bytes: file.size,
  });
  await put(state, file, onProgress);
  while (state.status !== "ready") {
    if (state.error) throw new Error(`${file.name}: ${state.error.message}`);
    await sleep(150);
    state = await request<Upload>("GET", `v1/uploads/${state.id}`);
  }
  remember(state);
  return state;
}

/** A file of the manual's examples. */
export async function sampleFile(path: string): Promise<File> {
  return new File([await (await send("GET", `play/examples/${path}`)).blob()], path.replace("media/", ""));
}

/** By key and path, because an upload belongs to one workspace. */
const samples = new Map<string, Upload>();

/** An upload may have expired, or been deleted. */
async function isStored({ id }: Upload): Promise<boolean> {
  const current = await request<Upload>("GET", `v1/uploads/${id}`).catch(() => undefined);
  return current?.status === "ready";
}

/** Uploads a file of the examples, unless this page has done so for the workspace. */
export async function sampleUrl(path: string, onProgress: OnProgress): Promise<string> {
  const key = JSON.stringify([apiKey(), path]);
  const known = samples.get(key);
  const sample = known && (await isStored(known)) ? known : await upload(await sampleFile(path), onProgress);
  samples.set(key, sample);
  return sample.source_url;
}
