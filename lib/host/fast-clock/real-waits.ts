import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Server, Socket } from "node:net";
import type { Clock } from "../../core/clock.ts";

/** A timer, or the handle of a worker. */
interface Timer {
  hasRef(): boolean | undefined;
  /** Node sets this on a timer that has fired or was cleared. */
  readonly _destroyed?: boolean;
}

const NEW_CONNECTION = "net.client.socket";
const NEW_SERVER = "tracing:net.server.listen:asyncEnd";

/** Nodes and services have loopback addresses of their own. Any server may listen on the usual one. */
const isOfRun = (address = "") => /^(::ffff:)?127\.(?!0\.0\.)/.test(address);

const realTimeout = AbortSignal.timeout.bind(AbortSignal);

/**
 * Notices when a run waits for something that keeps real time: a timer, a worker, or a server outside the run.
 * Such a wait looks like sleep, so a fast clock would jump to its deadline at once. The keeper itself notices commands.
 */
export class RealWaits implements Disposable {
  static readonly #open = new Set<RealWaits>();
  readonly #clock: Clock;
  readonly #isWatched = new AsyncLocalStorage<boolean>();
  readonly #onChange: () => void;
  readonly #onServer: (port: number) => void;
  readonly #hook: ReturnType<typeof createHook>;
  /** Each function returns true while its wait lasts. */
  #waits: (() => boolean)[] = [];

  /** Nothing shows whether anybody still waits for such a signal, so in a run it follows the run's clock. */
  static #timeout(this: void, ms: number): AbortSignal {
    const run = [...RealWaits.#open].find((waits) => waits.#isWatched.getStore());
    if (!run || !Number.isInteger(ms) || ms < 0) return realTimeout(ms);
    const late = new AbortController();
    const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
    void run.#clock.sleep(ms).then(() => late.abort(reason));
    return late.signal;
  }

  /** @param onServer gets the port of each server that the run opens, such as the one for metrics. Its waits are watched too */
  constructor(clock: Clock, onChange: () => void, onServer: (port: number) => void) {
    RealWaits.#open.add(this);
    AbortSignal.timeout = RealWaits.#timeout;
    this.#clock = clock;
    this.#onChange = onChange;
    this.#onServer = onServer;
    const init = (_id: number, type: string, _trigger: number, timer: Timer) => {
      if (type === "Timeout" || type === "WORKER") this.#add(() => !timer._destroyed && timer.hasRef() === true);
    };
    const callbacks = { init, trackPromises: false };
    this.#hook = createHook(callbacks).enable();
    subscribe(NEW_SERVER, this.#onListening);
    subscribe(NEW_CONNECTION, this.#onConnection);
  }

  /** Watches everything that `work` starts, now or later. */
  watch<T>(work: () => T): T {
    return this.#isWatched.run(true, work);
  }

  ignore<T>(work: () => T): T {
    return this.#isWatched.run(false, work);
  }

  get isUnderWay(): boolean {
    this.#waits = this.#waits.filter((lasts) => lasts());
    return this.#waits.length > 0;
  }

  [Symbol.dispose](): void {
    RealWaits.#open.delete(this);
    if (RealWaits.#open.size === 0) AbortSignal.timeout = realTimeout;
    this.#hook.disable();
    this.#isWatched.disable();
    unsubscribe(NEW_SERVER, this.#onListening);
    unsubscribe(NEW_CONNECTION, this.#onConnection);
  }

  readonly #onConnection = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    this.#add(() => !socket.destroyed && !isOfRun(socket.remoteAddress));
    socket.once("connect", this.#onChange).once("close", this.#onChange);
  };

  readonly #onListening = (message: unknown): void => {
    const at = (message as { readonly server: Server }).server.address();
    if (this.#isWatched.getStore() && at && typeof at === "object" && !isOfRun(at.address)) this.#onServer(at.port);
  };

  #add(lasts: () => boolean): void {
    if (!this.#isWatched.getStore()) return;
    this.#waits.push(lasts);
    this.#onChange();
  }
}
