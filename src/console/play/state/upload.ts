/** Uploads the user's files and those of the examples. */
import { type Upload, reachableUrl, request, send } from "../../shared/api";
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

const samples = new Map<string, string>();

/** Uploads a file of the examples, once. */
export async function sampleUrl(path: string, onProgress: OnProgress): Promise<string> {
  const url = samples.get(path) ?? (await upload(await sampleFile(path), onProgress)).source_url;
  samples.set(path, url);
  return url;
}
