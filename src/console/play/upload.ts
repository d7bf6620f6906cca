/** Uploads a file and adds it to the composition. */
import type { EditorView } from "@codemirror/view";
import { type Upload, reachableUrl, request, send } from "../shared/api";
import { sleep } from "../shared/hooks";
import { elementsOf } from "./composition";
import { append, read, set, target } from "./edits";

const IMAGE_SECONDS = 5;

const LOGO = { width: "14%", height: "auto", x: "96%", x_anchor: "100%", y: "6%", y_anchor: 0, z_index: 10 };
/** An image with no longer side is an overlay, not a slide. */
const MAX_LOGO_SIDE = 400;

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

/** Whether an image is named like a logo, or is a vector image, small or partly transparent. */
async function isLogo(file: File): Promise<boolean> {
  if (/logo|\.svgz?$/i.test(file.name)) return true;
  const image = await createImageBitmap(file).catch(() => undefined);
  const context = new OffscreenCanvas(32, 32).getContext("2d");
  if (!image || !context) return false;
  context.drawImage(image, 0, 0, 32, 32);
  const hasAlpha = context.getImageData(0, 0, 32, 32).data.some((value, index) => index % 4 === 3 && value < 250);
  return hasAlpha || Math.max(image.width, image.height) <= MAX_LOGO_SIDE;
}

/** Takes the composition's duration, and returns the new one. */
export async function addFile(view: EditorView, file: File, duration: number, onProgress: OnProgress): Promise<number> {
  read(view);
  const { id, content_type, source_url, probe } = await upload(file, onProgress);
  const [type = "", subtype] = (content_type ?? "").split("/");
  const add = (element: object): void => void append(view, { ...element, name: file.name });
  function apply(field: string, types: string[]): void {
    const path = target(view, types);
    if (!path) throw new Error(`${file.name} needs an element of type ${types.join(" or ")}.`);
    set(view, path, { [field]: source_url });
  }
  const elements = [...elementsOf(read(view)).values()];
  if (type === "image" && (await isLogo(file))) {
    add({ type, source_url, duration: elements.length ? "end" : IMAGE_SECONDS, ...LOGO });
    return duration;
  }
  // Further footage follows the existing one, which would hide it.
  const time = elements.some(({ type, z_index }) => ["video", "image", "media", "scene"].includes(type) && !z_index)
    ? duration
    : 0;
  if (type === "audio") add({ type, source_url });
  else if (type === "video") add({ type, source_url, time });
  else if (type === "image") add({ type, id, source_url, time, duration: IMAGE_SECONDS });
  else if (type === "font") apply("font_url", ["text"]);
  else if (subtype === "x-cube") apply("lut_url", ["video", "image", "media"]);
  else add({ type: "text", captions_url: source_url, duration, y: "90%", font_size: 48, z_index: 2 });
  const length = { video: probe?.duration, image: IMAGE_SECONDS }[type] ?? 0;
  return Math.max(duration, time + length);
}
