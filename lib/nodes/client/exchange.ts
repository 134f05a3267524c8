import type { Dispatcher } from "undici";
import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import type { Interruptible } from "../../core/interruptions.ts";
import { BLOCKED_MS } from "../../core/wait.ts";
import type { NodeRequest, NodeResponse } from "../../model/node/node-client.ts";
import { LongAnswerError } from "../../model/node/status-error.ts";

/** The longest response accepted. A node sends at most a few blocks of 1,024 transactions, 2 MB of JSON each. */
const MAX_BYTES = 64 * 2 ** 20;

/** Receives the outcome of each attempt at a request, and settles the request's promise. */
export interface ExchangeOwner {
  answered(exchange: Exchange, response: NodeResponse): void;
  failed(exchange: Exchange, reason: unknown): void;
  /** Creates the error for an exchange that timed out. */
  timeoutError(exchange: Exchange): CodedError;
}

/**
 * One request and its response. It handles undici's events directly, because the stream that undici's `request` creates
 * would double the cost of a small exchange. It is also its own timeout and abort handler, which saves allocations.
 */
export class Exchange implements Dispatcher.DispatchHandler, Interruptible {
  readonly request: NodeRequest;
  /** The time at which the request times out, in ms. */
  due: number;
  readonly result = Promise.withResolvers<NodeResponse>();
  readonly #owner: ExchangeOwner;
  /** Most responses are a single chunk, so `#chunks` is only allocated for a second one. */
  #first: Buffer | undefined;
  #chunks: Buffer[] | undefined;
  #bytes = 0;
  #status = 0;
  #controller: Dispatcher.DispatchController | undefined;
  #cancelled: { readonly reason: unknown } | undefined;
  #retried = false;
  #renewed = false;
  #over = false;

  constructor(request: NodeRequest, due: number, owner: ExchangeOwner) {
    this.request = request;
    this.due = due;
    this.#owner = owner;
  }

  /** Only a GET may be retried, only once, and not after it was cancelled. */
  get canRetry(): boolean {
    return this.request.method === "GET" && !this.#retried && this.#cancelled === undefined;
  }

  resetForRetry(): void {
    this.#retried = true;
    this.#first = undefined;
    this.#chunks = undefined;
    this.#bytes = 0;
    this.#over = false;
  }

  /**
   * Restarts the request's timeout. Only the first call has an effect, so that a request can't be extended for ever.
   */
  renew(now: number): void {
    if (!this.#renewed) this.due = now + this.request.timeoutMs;
    this.#renewed = true;
  }

  timedOut(): void {
    this.#cancel(this.#owner.timeoutError(this));
  }

  interrupted(): void {
    this.#cancel(this.request.signal?.reason);
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#controller = controller;
    if (this.#cancelled) controller.abort(asError(this.#cancelled.reason));
  }

  onResponseStart(_controller: Dispatcher.DispatchController, status: number): void {
    this.#status = status;
  }

  onResponseData(_controller: Dispatcher.DispatchController, chunk: Buffer): void {
    this.#bytes += chunk.length;
    if (this.#bytes > MAX_BYTES) this.#cancel(new LongAnswerError(this.#status, MAX_BYTES));
    else if (this.#first === undefined) this.#first = chunk;
    else (this.#chunks ??= [this.#first]).push(chunk);
  }

  onResponseEnd(): void {
    if (this.#over) return;
    this.#over = true;
    const bytes = this.#chunks ? Buffer.concat(this.#chunks) : this.#first;
    this.#owner.answered(this, { status: this.#status, text: bytes?.toString("utf8") ?? "" });
  }

  onResponseError(_controller: Dispatcher.DispatchController | undefined, error: Error): void {
    if (this.#over) return;
    this.#over = true;
    this.#owner.failed(this, error);
  }

  /** Cancels the request, whether it is in flight or queued for a socket. Does nothing once the exchange has ended. */
  #cancel(reason: unknown): void {
    if (this.#over) return;
    this.#cancelled ??= { reason };
    this.#over = true;
    this.#owner.failed(this, reason);
    this.#controller?.abort(asError(reason));
  }
}

function asError(reason: unknown): Error {
  return reason instanceof Error ? reason : new Error(errorText(reason));
}

/** Times out many exchanges with a single timer. A timer and signal per exchange would add 10 % to its cost. */
export class Deadlines {
  readonly #clock: Clock;
  readonly #pending = new Set<Exchange>();
  #wakesAt = Number.POSITIVE_INFINITY;
  #sleep = new AbortController();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(exchange: Exchange): void {
    this.#pending.add(exchange);
    if (exchange.due < this.#wakesAt) this.#wakeAt(exchange.due);
  }

  end(exchange: Exchange): void {
    this.#pending.delete(exchange);
  }

  stop(): void {
    this.#pending.clear();
    this.#wakesAt = Number.POSITIVE_INFINITY;
    this.#sleep.abort();
  }

  #wakeAt(due: number): void {
    this.#sleep.abort();
    this.#sleep = new AbortController();
    this.#wakesAt = due;
    this.#clock.sleep(Math.max(0, due - this.#clock.now()), this.#sleep.signal).then(
      () => this.#expire(),
      // Ignore the rejection, which only means that the timer was stopped or replaced by an earlier one.
      () => undefined,
    );
  }

  #expire(): void {
    const now = this.#clock.now();
    // If the timer fired very late, this process was blocked and could neither send requests nor read answers. That
    // isn't the node's fault, so restart the timeouts.
    if (now - this.#wakesAt >= BLOCKED_MS) for (const exchange of this.#pending) exchange.renew(now);
    this.#wakesAt = Number.POSITIVE_INFINITY;
    const late = [...this.#pending].filter(({ due }) => due <= now);
    for (const exchange of late) {
      this.#pending.delete(exchange);
      exchange.timedOut();
    }
    if (this.#pending.size > 0) this.#wakeAt(Math.min(...[...this.#pending].map(({ due }) => due)));
  }
}
