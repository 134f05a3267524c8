import { createHash } from "node:crypto";
import { type FileHandle, open } from "node:fs/promises";
import type { Clock } from "../../core/clock.ts";
import { formatDuration } from "../../core/duration.ts";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import { orWriteError } from "./disk-errors.ts";
import { verifyDigest } from "./file-digest.ts";

/** Maximum number of download attempts. Retries resume where they left off if the server supports it. */
const ATTEMPTS = 6;
/** Delay before the first retry. It doubles with each further retry. */
const FIRST_BACKOFF_MS = 500;
/** Upper limit on the delay that a server can request with Retry-After. */
const MAX_RETRY_AFTER_MS = 60_000;
/** A download attempt times out after this long without data. */
const SILENCE_MS = 30_000;
/** HTTP status codes that are worth a retry: timeouts, too many requests, server errors (RFC 9110 and 6585). */
const RETRYABLE_STATUSES = new Set([408, 425, 429, 500, 502, 503, 504]);

export interface DownloadOptions {
  readonly url: string;
  /** The file to write. After an error it may be incomplete. */
  readonly path: string;
  /** The expected SHA-256, in hexadecimal. */
  readonly sha256?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** Sends the requests, possibly through a proxy; Node's `fetch` by default. */
  readonly fetch?: typeof fetch;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Timeout for all attempts together; 30 minutes by default. */
  readonly timeoutMs?: number;
  /** Overrides {@link SILENCE_MS}. */
  readonly silenceMs?: number;
  /** Called with the bytes received so far and the size of the file, if the server reports it. */
  readonly onProgress?: (done: number, total: number | null) => void;
  /** Called with the reason before each retry. */
  readonly onRetry?: (why: string) => void;
}

/**
 * Downloads a file over HTTP and returns its size and SHA-256. Retries after broken or stalled connections, incomplete
 * responses and server errors, and resumes where it left off if the server still has the same file.
 * @throws CodedError NR-HOST-DOWNLOAD, NR-HOST-DOWNLOAD-MISSING, NR-HOST-CHECKSUM, NR-HOST-DISK-FULL, NR-HOST-WRITE,
 *   NR-CORE-DEADLINE
 */
export async function download(options: DownloadOptions): Promise<{ bytes: number; sha256: string }> {
  const { url, path, clock, signal, timeoutMs = 30 * 60_000 } = options;
  await using file = await orWriteError(open(path, "w"), path, "task");
  const part = new Part(file, path);
  await withDeadline({ clock, what: `fetching ${url}`, timeoutMs, signal, seen: () => part.seen }, (inner) =>
    withRetries({ ...options, signal: inner }, part),
  );
  return { bytes: part.bytes, sha256: verifyDigest(url, part.digest(), options.sha256) };
}

/** The part of the file received so far. */
class Part {
  readonly #file: FileHandle;
  readonly #path: string;
  #hash = createHash("sha256");
  bytes = 0;
  total: number | null = null;
  /** The server's ETag or date, which changes when the file does; null if the server sends neither. */
  validator: string | null = null;
  problem = "no answer";

  constructor(file: FileHandle, path: string) {
    this.#file = file;
    this.#path = path;
  }

  get seen(): string {
    return `${this.bytes} of ${this.total ?? "an unknown number of"} bytes, ${this.problem}`;
  }

  async append(chunk: Uint8Array): Promise<void> {
    for (let at = 0; at < chunk.length; ) {
      const write = this.#file.write(chunk, at, chunk.length - at, this.bytes + at);
      at += (await orWriteError(write, this.#path, "task")).bytesWritten;
    }
    this.#hash.update(chunk);
    this.bytes += chunk.length;
  }

  async restart(): Promise<void> {
    this.bytes = 0;
    this.validator = null;
    this.#hash = createHash("sha256");
    await this.#file.truncate(0);
  }

  digest(): string {
    return this.#hash.digest("hex");
  }
}

/** The error for a download that the server has refused permanently, so that a retry is pointless. */
export class RefusedDownload extends CodedError {
  readonly status: number;

  constructor(url: string, { status, headers }: Response) {
    const isMissing = status === 404 || status === 410;
    const message = `${url} ${isMissing ? "doesn't exist" : "can't be fetched"}: the server answered ${status}`;
    const hint = isMissing ? "Check the version and the URL." : refusalHint(status, headers);
    super(isMissing ? "NR-HOST-DOWNLOAD-MISSING" : "NR-HOST-DOWNLOAD", message, { hint });
    this.status = status;
  }
}

function refusalHint(status: number, headers: Headers): string {
  if (headers.get("x-ratelimit-remaining") === "0") {
    return "The server's rate limit is used up. Try again later; GitHub allows more requests with GITHUB_TOKEN.";
  }
  return status === 401 || status === 403 ? "Check whether the server needs a login or a token." : "Check the URL.";
}

/** A temporary failure that is worth a retry. */
class RetryableError extends Error {
  readonly pauseMs: number;

  constructor(message: string, pauseMs = 0, cause?: unknown) {
    super(message, { cause });
    this.pauseMs = pauseMs;
  }
}

async function withRetries(options: DownloadOptions, part: Part): Promise<void> {
  const { url, clock, signal, onRetry } = options;
  for (let attempt = 1; ; attempt++) {
    try {
      return await fetchOnce(options, part);
    } catch (thrown) {
      signal.throwIfAborted();
      if (!(thrown instanceof RetryableError)) throw thrown;
      part.problem = thrown.message;
      if (attempt === ATTEMPTS) {
        throw new CodedError("NR-HOST-DOWNLOAD", `${url} can't be fetched: ${thrown.message} (${ATTEMPTS} attempts)`, {
          hint: "Check the connection and the URL, or download the file yourself and pass its path.",
          cause: thrown,
        });
      }
      const pauseMs = Math.max(thrown.pauseMs, FIRST_BACKOFF_MS * 2 ** (attempt - 1));
      onRetry?.(`${thrown.message}; attempt ${attempt + 1} of ${ATTEMPTS} in ${formatDuration(pauseMs)}`);
      await clock.sleep(pauseMs, signal);
    }
  }
}

async function fetchOnce(options: DownloadOptions, part: Part): Promise<void> {
  const { url, headers, fetch: send = fetch, clock, signal, silenceMs = SILENCE_MS, onProgress } = options;
  const own = new AbortController();
  const given = AbortSignal.any([signal, own.signal]);
  const inTime = <T>(work: Promise<T>) =>
    withDeadline({ clock, what: "an answer", timeoutMs: silenceMs, signal: given }, () => work);
  const resumes = part.bytes > 0 && part.validator !== null;
  if (part.bytes > 0 && !resumes) await part.restart();
  try {
    const response = await inTime(
      send(url, {
        signal: given,
        headers: {
          // Lengths and ranges must refer to the file itself, not to its compressed form.
          "accept-encoding": "identity",
          "user-agent": "nomos-run",
          ...headers,
          ...(resumes && { range: `bytes=${part.bytes}-`, "if-range": part.validator as string }),
        },
      }),
    );
    await checkResponse(response, options, part, resumes);
    const reader = (response.body ?? new ReadableStream<Uint8Array>({ start: (stream) => stream.close() })).getReader();
    for (;;) {
      const { done, value } = await inTime(reader.read());
      if (done) break;
      await part.append(value);
      onProgress?.(part.bytes, part.total);
    }
  } catch (thrown) {
    if (thrown instanceof CodedError && thrown.code === "NR-CORE-DEADLINE") {
      throw new RetryableError(`no data received for ${formatDuration(silenceMs)}`);
    }
    if (thrown instanceof CodedError || thrown instanceof RetryableError) throw thrown;
    signal.throwIfAborted();
    throw new RetryableError(networkText(thrown), 0, thrown);
  } finally {
    own.abort("this attempt is over");
  }
  if (part.total !== null && part.bytes !== part.total) {
    throw new RetryableError(`only ${part.bytes} of ${part.total} bytes arrived`);
  }
}

/** Checks a response's status and headers, and records the file's size and validator. */
async function checkResponse(
  response: Response,
  { url }: DownloadOptions,
  part: Part,
  resumes: boolean,
): Promise<void> {
  const { status } = response;
  if (url.startsWith("https:") && !response.url.startsWith("https:")) {
    throw new CodedError("NR-HOST-DOWNLOAD", `${url} redirects to ${response.url}, which is not encrypted`, {
      hint: "If you trust the network, use the unencrypted URL directly.",
    });
  }
  // Also retry a 403 that has Retry-After, because GitHub uses that status for rate limits.
  if (RETRYABLE_STATUSES.has(status) || (status === 403 && response.headers.has("retry-after"))) {
    throw new RetryableError(`the server answered ${status}`, retryAfterMs(response));
  }
  if (status === 416 && resumes) {
    await part.restart();
    throw new RetryableError("the file changed on the server during the download");
  }
  if (!response.ok) throw new RefusedDownload(url, response);
  if (status === 206) {
    const [, start, total] = /^bytes (\d+)-\d+\/(\d+)$/.exec(response.headers.get("content-range") ?? "") ?? [];
    const isSameSize = part.total === null || part.total === Number(total);
    if (!resumes || Number(start) !== part.bytes || !isSameSize) {
      await part.restart();
      throw new RetryableError("the server sent a different part of the file than requested");
    }
    part.total = Number(total);
    return;
  }
  if (part.bytes > 0) await part.restart();
  const length = response.headers.get("content-length") ?? "";
  part.total = /^\d+$/.test(length) ? Number(length) : null;
  const tag = response.headers.get("etag");
  part.validator = tag !== null && !tag.startsWith("W/") ? tag : response.headers.get("last-modified");
}

/** Reads Retry-After, which holds seconds or a date by the server's clock. */
function retryAfterMs({ headers }: Response): number {
  const after = headers.get("retry-after") ?? "0";
  const ms = Number.isNaN(Number(after))
    ? Date.parse(after) - Date.parse(headers.get("date") ?? "")
    : Number(after) * 1_000;
  return Number.isFinite(ms) ? Math.min(Math.max(0, ms), MAX_RETRY_AFTER_MS) : 0;
}

/** Returns the network's error, which `fetch` hides in `cause`. */
function networkText(thrown: unknown): string {
  const cause = thrown instanceof Error && thrown.cause instanceof Error ? thrown.cause : thrown;
  const code = systemCode(cause);
  return code === undefined || errorText(cause).includes(code) ? errorText(cause) : `${errorText(cause)} (${code})`;
}
