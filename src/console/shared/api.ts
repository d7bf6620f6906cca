/** Requests to the server that served this page. Paths are relative, so a proxy may add a prefix. */

export type * from "./schema";

/** Any error, violation or warning. */
export interface Problem {
  code: string;
  message: string;
  path?: string | null;
  details?: Problem[];
}

export class ApiError extends Error {
  /** `status` is 0 if no response arrived. */
  constructor(
    message: string,
    readonly status = 0,
    readonly details: Problem[] = [],
    readonly code = "",
  ) {
    super(message);
  }
}

/** Dispatched on `window` when the server rejects the key. */
export const UNAUTHORIZED = "framelane:unauthorized";

const KEY_ITEM = `key:${location.pathname}`;
const READ_TIMEOUT_MS = 10_000;
const WRITE_TIMEOUT_MS = 90_000;

export function apiKey(): string {
  return sessionStorage.getItem(KEY_ITEM) ?? "";
}

export function setApiKey(key: string): void {
  sessionStorage.setItem(KEY_ITEM, key);
}

export function isActive(status?: string): boolean {
  return status === "queued" || status === "processing";
}

export interface SendOptions {
  accept?: string;
  signal?: AbortSignal;
  /** A 429 with one of these codes is retried after its `Retry-After`. */
  retryOn?: ("rate_limited" | "queue_full")[];
  idempotencyKey?: string;
}

/** A string is sent as JSON text, a file as CSV, and a form as such. */
export async function send(
  method: string,
  path: string,
  body?: object | string,
  options: SendOptions = {},
): Promise<Response> {
  const timeout = AbortSignal.timeout(method === "GET" ? READ_TIMEOUT_MS : WRITE_TIMEOUT_MS);
  const key = apiKey();
  // The browser declares a form's type, with its boundary.
  const isForm = body instanceof FormData;
  const response = await fetch(path, {
    method,
    headers: {
      Accept: options.accept ?? "application/json",
      ...(key && { Authorization: `Bearer ${key}` }),
      ...(options.idempotencyKey && { "Idempotency-Key": options.idempotencyKey }),
      ...(body !== undefined && !isForm && { "Content-Type": body instanceof Blob ? "text/csv" : "application/json" }),
    },
    body: typeof body === "string" || body instanceof Blob || isForm ? body : JSON.stringify(body),
    signal: options.signal ? AbortSignal.any([timeout, options.signal]) : timeout,
  }).catch(() => {
    throw new ApiError("The server is not responding.");
  });
  if (response.ok) return response;
  if (response.status === 401 && key === apiKey()) dispatchEvent(new Event(UNAUTHORIZED));
  const { error } = (await response.json().catch(() => ({}))) as { error?: Problem };
  // A proxy's response has no code.
  if (response.status === 429 && options.retryOn?.some((code) => code === (error?.code ?? "rate_limited"))) {
    const seconds = Number(response.headers.get("Retry-After")) || 1;
    await new Promise((resolve) => setTimeout(resolve, seconds * 1000));
    return send(method, path, body, options);
  }
  throw new ApiError(
    error?.message ?? `The server responded with ${response.status}.`,
    response.status,
    error?.details,
    error?.code,
  );
}

export async function request<T>(
  method: string,
  path: string,
  body?: object | string,
  options?: SendOptions,
): Promise<T> {
  return (await (await send(method, path, body, options)).json()) as T;
}

/** By path, the idempotency key of a request that may have created something without this page learning of it. */
const unconfirmed = new Map<string, string>();

/**
 * A POST that can be repeated after a lost response, and then returns what the first has created. If the body has changed
 * since, it creates another, or with a `conflictMessage` fails once.
 */
export async function createOnce<T>(
  path: string,
  body: object | string,
  options: SendOptions & { conflictMessage?: string } = {},
): Promise<T> {
  // `randomUUID` needs HTTPS.
  const idempotencyKey = unconfirmed.get(path) ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  unconfirmed.set(path, idempotencyKey);
  try {
    const created = await request<T>("POST", path, body, { ...options, idempotencyKey });
    unconfirmed.delete(path);
    return created;
  } catch (error) {
    const { code, status } = asApiError(error);
    if (code !== "idempotency_conflict") throw error;
    unconfirmed.delete(path);
    if (options.conflictMessage) throw new ApiError(options.conflictMessage, status, [], code);
    return createOnce(path, body, options);
  }
}

export function download(content: Blob, name: string): void {
  Object.assign(document.createElement("a"), { href: URL.createObjectURL(content), download: name }).click();
}

export function asApiError(error: unknown): ApiError {
  return error instanceof ApiError ? error : new ApiError(error instanceof Error ? error.message : String(error));
}

/** A signed URL may name another server of the cluster, which the CSP blocks. Every server accepts the signature. */
export function reachableUrl(url: string): string {
  return /\/((?:files\/(?:render|batch)_|v1\/uploads\/upload_).*[?&]signature=.*)/.exec(url)?.[1] ?? url;
}
