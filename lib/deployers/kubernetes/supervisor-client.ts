import type { Readable } from "node:stream";
import { CodedError, errorText } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { KubeApi } from "../../host/kubernetes/api.ts";
import { proxyPath } from "../../host/kubernetes/resources.ts";
import {
  type CallBody,
  type CallName,
  type CallResult,
  type OutputPlace,
  type ProgramState,
  SUPERVISOR_PORT,
  TOKEN_HEADER,
  type Update,
} from "../../host/supervisor/protocol.ts";

/** Talks to the supervisor of one pod, through the API server. */
export class SupervisorClient {
  /** How far the output has been read. */
  place: OutputPlace = { id: "", offset: 0 };
  /** Explains why the supervisor's stream is down; null while it is connected. */
  problem: string | null = "its supervisor hasn't responded yet";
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
  async call<Name extends CallName>(name: Name, body: CallBody<Name>, signal: AbortSignal): Promise<CallResult<Name>> {
    const path = `${this.#path}/${name}`;
    const request = { method: "POST", path, headers: this.#headers, body: JSON.stringify(body), signal };
    return await this.#api.call(`call ${name} in the pod ${this.pod}`, request);
  }

  /** Streams a file from the supervisor's folder. */
  async file(path: string, signal: AbortSignal): Promise<Readable> {
    const url = `${this.#path}/file?path=${encodeURIComponent(path)}`;
    const { status, body } = await this.#api.open({ path: url, headers: this.#headers, signal });
    if (status === 200) return body;
    body.resume();
    const message = `can't fetch ${path} from the pod ${this.pod}: status ${status}`;
    throw new CodedError("NR-K8S-REFUSED", message);
  }

  /** Streams output and state changes until the signal aborts. After a disconnect, resumes where it left off. */
  async follow(receive: (output: Buffer, state: ProgramState) => Promise<void>, signal: AbortSignal): Promise<void> {
    for (let failures = 0; !signal.aborted; failures++) {
      const path = `${this.#path}/follow?id=${this.place.id}&offset=${this.place.offset}`;
      const request = { path, headers: this.#headers, signal };
      try {
        for await (const update of this.#api.stream<Update>(`reach ${this.pod}`, request)) {
          failures = 0;
          this.problem = null;
          this.place = update.place;
          await receive(Buffer.from(update.base64, "base64"), update.state);
        }
        this.problem = "its supervisor has closed the connection";
      } catch (thrown) {
        this.problem = errorText(thrown);
      }
      await pause(this.#api.clock, Math.min(1_000, 100 * 2 ** failures), signal);
    }
  }
}
