import { Agent, get } from "node:http";
import { text as readAll } from "node:stream/consumers";
import { isDeepStrictEqual } from "node:util";
import { errorText, systemCode } from "../../../core/errors.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import type { WatchedAnswer, WatchedRequest } from "./protocol.ts";
import type { SupervisedProgram } from "./supervised-program.ts";

const agent = new Agent({ keepAlive: true });

/** Polls the program from inside its pod, so that only changes must travel to the runner. */
export class NodeWatch {
  readonly #program: SupervisedProgram;
  readonly #polled = new Set<string>();
  /** The latest response to each request, and the number of the poll that received it. */
  readonly #latest = new Map<string, { readonly answer: WatchedAnswer; readonly poll: number }>();
  #polls = 0;

  constructor(program: SupervisedProgram) {
    this.#program = program;
  }

  /** Returns the latest answers. An answer keeps its object identity until the request's outcome changes. */
  answers(): readonly WatchedAnswer[] {
    return [...this.#latest.values()].map(({ answer }) => answer);
  }

  /** Sends a request now and returns the response. Then repeats the request until the program exits. */
  watch(request: WatchedRequest): Promise<WatchedAnswer> {
    const id = `${this.#program.state.start} ${request.port}${request.path}`;
    if (!this.#polled.has(id)) void this.#repeat(id, request);
    return this.#poll(id, request);
  }

  async #repeat(id: string, request: WatchedRequest): Promise<void> {
    const { state } = this.#program;
    this.#polled.add(id);
    await systemClock.sleep(request.everyMs);
    while (this.#program.isRunning && this.#program.state === state) {
      await this.#poll(id, request);
      await systemClock.sleep(request.everyMs);
    }
    this.#polled.delete(id);
    this.#latest.delete(id);
  }

  async #poll(id: string, request: WatchedRequest): Promise<WatchedAnswer> {
    const poll = ++this.#polls;
    const outcome = await ask(request, AbortSignal.timeout(Math.ceil(request.timeoutMs)));
    const last = this.#latest.get(id);
    if (last && last.poll > poll) return last.answer;
    const answer =
      last && isDeepStrictEqual(last.answer.outcome, outcome) ? last.answer : { id, serial: poll, outcome };
    this.#latest.set(id, { answer, poll });
    if (answer !== last?.answer) this.#program.changes.notify();
    return answer;
  }
}

function ask(request: WatchedRequest, signal: AbortSignal): Promise<WatchedAnswer["outcome"]> {
  const { port, path } = request;
  return new Promise((resolve) => {
    const fail = (thrown: unknown) =>
      resolve({ error: systemCode(thrown) ?? errorText(thrown), isTimeout: signal.aborted });
    const sent = get({ host: "127.0.0.1", port, path, agent }, (response) => {
      readAll(response).then((text) => resolve({ status: response.statusCode ?? 0, text }), fail);
    });
    // Retry if a reused connection fails, because the program may just have closed it as idle.
    sent.on("error", (error) => (sent.reusedSocket && !signal.aborted ? resolve(ask(request, signal)) : fail(error)));
    // Abort by hand, because Node's `signal` option would close the connection even after another request has reused
    // it.
    const abort = () => sent.destroy(signal.reason);
    signal.addEventListener("abort", abort);
    sent.once("close", () => signal.removeEventListener("abort", abort));
  });
}
