import type { Readable } from "node:stream";
import { CodedError, errorText } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { KubeApi } from "../../host/kubernetes/api.ts";
import { proxyPath } from "../../host/kubernetes/resources.ts";
import {
  type News,
  type OutputPlace,
  type ProgramState,
  SUPERVISOR_PORT,
  type SupervisorCalls,
  TOKEN_HEADER,
} from "../../host/supervisor/protocol.ts";

/** Talks to the supervisor of one pod, through the API server. */
export class SupervisorClient {
  /** How far the output has been read. */
  place: OutputPlace = { id: "", offset: 0 };
  /** The reason why the supervisor can't be followed at present. */
  trouble: string | null = "it hasn't answered yet";
  readonly pod: string;
  readonly #api: KubeApi;
  readonly #path: string;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(api: KubeApi, namespace: string, pod: string, token: string) {
    this.pod = pod;
    this.#api = api;
    this.#path = proxyPath(namespace, pod, SUPERVISOR_PORT);
    this.#headers = { [TOKEN_HEADER]: token };
  }

  /** @throws CodedError NR-K8S-* */
  async call<Name extends keyof SupervisorCalls>(
    name: Name,
    body: Parameters<SupervisorCalls[Name]>[0],
    signal: AbortSignal,
  ): Promise<ReturnType<SupervisorCalls[Name]>> {
    const request = {
      method: "POST",
      path: `${this.#path}/${name}`,
      headers: this.#headers,
      body: JSON.stringify(body),
      signal,
    };
    return await this.#api.call(`call ${name} in the pod ${this.pod}`, request);
  }

  /** Opens a file of the supervisor's folder. */
  async file(path: string, signal: AbortSignal): Promise<Readable> {
    const response = await this.#api.open({
      path: `${this.#path}/file?path=${encodeURIComponent(path)}`,
      headers: this.#headers,
      signal,
    });
    if (response.statusCode === 200) return response;
    response.resume();
    throw new CodedError(
      "NR-K8S-REFUSED",
      `can't fetch ${path} from the pod ${this.pod}: status ${response.statusCode}`,
    );
  }

  /** Passes on output and states until the signal aborts. After a break, it continues where it was. */
  async follow(receive: (output: Buffer, state: ProgramState) => Promise<void>, signal: AbortSignal): Promise<void> {
    for (let failures = 0; !signal.aborted; failures++) {
      const path = `${this.#path}/follow?id=${this.place.id}&offset=${this.place.offset}`;
      try {
        for await (const news of this.#api.stream<News>(`reach ${this.pod}`, {
          path,
          headers: this.#headers,
          signal,
        })) {
          failures = 0;
          this.trouble = null;
          this.place = news.place;
          await receive(Buffer.from(news.base64, "base64"), news.state);
        }
      } catch (thrown) {
        this.trouble = errorText(thrown);
      }
      await pause(this.#api.clock, Math.min(1_000, 100 * 2 ** failures), signal);
    }
  }
}
