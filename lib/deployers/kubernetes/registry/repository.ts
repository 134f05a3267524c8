import type { Clock } from "../../../core/clock.ts";
import { CodedError, errorText, systemCode } from "../../../core/errors.ts";
import { jsonOrNull } from "../../../host/files/attempt.ts";
import { DOCKER_HUB, encodedLogin, type RegistryLogin, TOKEN_USER } from "./credentials.ts";

const ANSWER_MS = 15_000;
/** The slowest upload speed that the timeout allows for. */
const LEAST_BYTES_PER_MS = 20;
const TRIES = 3;
const RETRY_MS = 1_000;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])(:\d+)?$/;

export interface RegistryAccess {
  readonly fetch: typeof fetch;
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
  /** Called only if the registry asks for a login. */
  login(host: string): Promise<RegistryLogin | null>;
}

interface Request {
  readonly method: "GET" | "HEAD" | "POST" | "PUT";
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array<ArrayBuffer> | string;
}

interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
}

/** A client for one repository, by the distribution specification of the Open Container Initiative. */
export class Repository {
  readonly host: string;
  /** True if the registry has denied a request that asks whether a manifest or blob exists. */
  wasDenied = false;
  readonly #name: string;
  readonly #access: RegistryAccess;
  #base: URL;
  #authorization: string | undefined;
  #login: RegistryLogin | null = null;

  /** @param written an image's name without a tag. It begins with `http://` if the registry has no TLS. */
  constructor(written: string, access: RegistryAccess) {
    const parts = written.replace(/^https?:\/\//, "").split("/");
    const hasHost = /[.:]|^localhost$/.test(parts[0] ?? "") || written.includes("://");
    this.host = (hasHost && parts.shift()) || DOCKER_HUB;
    this.#name = parts.join("/");
    this.#access = access;
    const server = this.host === DOCKER_HUB ? `registry-1.${DOCKER_HUB}` : this.host;
    this.#base = new URL(`${written.startsWith("http://") ? "http" : "https"}://${server}/v2/${this.#name}/`);
  }

  /**
   * Sends a request, and logs in if the registry asks for that.
   * @param target a path below the repository, or a location that the registry has named
   * @throws CodedError NR-HOST-REGISTRY for any status but the expected ones
   */
  async ask(target: string, request: Request, expected: readonly number[]): Promise<Answer> {
    let answer = await this.#send(target, request);
    if (answer.status === 401 && this.#isOwn(target)) {
      await this.#logIn(answer.headers.get("www-authenticate") ?? "", request.method === "HEAD" ? "pull" : "pull,push");
      answer = await this.#send(target, request);
    }
    if (!expected.includes(answer.status)) throw this.#refusal(answer);
    return answer;
  }

  /** Returns true if the repository has this manifest or blob. @throws CodedError NR-HOST-REGISTRY */
  async has(target: string, headers: Request["headers"] = {}): Promise<boolean> {
    const answer = await this.ask(target, { method: "HEAD", headers }, [200, 401, 403, 404]);
    if (answer.status === 200 || answer.status === 404) return answer.status === 200;
    // Quay and Artifactory deny access to a repository that doesn't exist yet, even with a valid login. Only an upload
    // then shows whether the user has access.
    const wasTaken = this.#login && (answer.status === 403 || this.#authorization?.startsWith("Bearer "));
    if (!wasTaken) throw this.#refusal(answer);
    this.wasDenied = true;
    return false;
  }

  /** Don't send the login if the upload goes to another server than the registry. */
  #isOwn(target: string): boolean {
    return new URL(target, this.#base).origin === this.#base.origin;
  }

  async #send(target: string, request: Request): Promise<Answer> {
    const authorization = this.#isOwn(target) && this.#authorization;
    const headers = { ...request.headers, ...(authorization && { authorization }) };
    try {
      return await this.#exchange(new URL(target, this.#base), { ...request, headers });
    } catch (thrown) {
      // As in Docker, a registry on this machine needs no TLS.
      const mayBePlain = LOOPBACK.test(this.host) && this.#base.protocol === "https:";
      if (!mayBePlain || !lacksTls((thrown as Error).cause)) throw thrown;
      this.#base = new URL(this.#base.href.replace("https:", "http:"));
      return await this.#send(target, request);
    }
  }

  async #exchange(url: URL, request: Request, tries = 1): Promise<Answer> {
    const { fetch, clock, signal } = this.#access;
    const late = AbortSignal.timeout(ANSWER_MS + Math.ceil((request.body?.length ?? 0) / LEAST_BYTES_PER_MS));
    try {
      const response = await fetch(url, { ...request, signal: AbortSignal.any(signal ? [signal, late] : [late]) });
      const { status, headers } = response;
      const text = await response.text();
      if ((status < 500 && status !== 429) || tries === TRIES) return { status, headers, text };
    } catch (thrown) {
      signal?.throwIfAborted();
      throw unreachable(url.host, (thrown as Error).cause ?? thrown);
    }
    await clock.sleep(RETRY_MS * tries, signal);
    return await this.#exchange(url, request, tries + 1);
  }

  async #logIn(challenge: string, wanted: string): Promise<void> {
    const login = (this.#login ??= await this.#access.login(this.host));
    const basic = login ? `Basic ${encodedLogin(login)}` : undefined;
    if (!/^bearer /i.test(challenge)) {
      this.#authorization = basic;
      return;
    }
    const field = (name: string) => new RegExp(`\\b${name}="([^"]*)"`, "i").exec(challenge)?.[1] ?? "";
    const realm = URL.parse(field("realm"));
    if (!realm || !["https:", this.#base.protocol].includes(realm.protocol)) {
      throw new CodedError("NR-HOST-REGISTRY", `the registry ${this.host} names no HTTPS server to log in to`);
    }
    // Ask for push access whenever there is a login, because Quay creates a repository when it issues a token for
    // pushing.
    const actions = login ? "pull,push" : wanted;
    const query = { service: field("service"), scope: `repository:${this.#name}:${actions}` };
    for (const [name, value] of Object.entries(query)) realm.searchParams.set(name, value);
    const answer = await this.#exchange(
      realm,
      login?.username === TOKEN_USER
        ? refreshRequest(query, login.password)
        : { method: "GET", headers: basic ? { authorization: basic } : {} },
    );
    const { access_token, token = access_token } = (jsonOrNull(answer.text) ?? {}) as Partial<Record<string, string>>;
    if (!token) throw this.#refusal(answer);
    this.#authorization = `Bearer ${token}`;
  }

  #refusal({ status, text }: Answer): CodedError {
    const said = (jsonOrNull(text) as { errors?: { message?: string }[] } | null)?.errors?.[0]?.message;
    const why = `status ${status}${said ? `, ${said}` : ""}`;
    if (status !== 401 && status !== 403) {
      return new CodedError(
        "NR-HOST-REGISTRY",
        `the registry ${this.host} refused a request for ${this.#name}: ${why}`,
        {
          hint: "Check that the repository exists and takes uploads.",
        },
      );
    }
    const problem = this.#login ? "rejects your login" : "needs a login";
    return new CodedError("NR-HOST-REGISTRY", `the registry ${this.host} ${problem} for ${this.#name}: ${why}`, {
      hint: `Run docker login ${this.host} as a user who may push there.`,
    });
  }
}

function refreshRequest(query: Readonly<Record<string, string>>, token: string): Request {
  const form = new URLSearchParams({
    ...query,
    grant_type: "refresh_token",
    client_id: "nomos-run",
    refresh_token: token,
  });
  return { method: "POST", headers: { "content-type": "application/x-www-form-urlencoded" }, body: form.toString() };
}

function lacksTls(cause: unknown): boolean {
  return /^ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/.test(systemCode(cause) ?? "");
}

function unreachable(host: string, cause: unknown): CodedError {
  const error = (why: string, hint: string) =>
    new CodedError("NR-HOST-REGISTRY", `can't reach the registry ${host}: ${why}`, { hint, cause });
  if (lacksTls(cause))
    return error("it doesn't speak TLS", "To push without TLS, put http:// before the registry's name.");
  const code = systemCode(cause) ?? "";
  const hint = /CERT|SIGNATURE/.test(code)
    ? "Set NODE_EXTRA_CA_CERTS to the certificate of its authority."
    : "Check its name, and your VPN or proxy.";
  return error(errorText(cause) || code, hint);
}
