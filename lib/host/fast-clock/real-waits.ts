import { AsyncLocalStorage, createHook } from "node:async_hooks";
import type { ChildProcess } from "node:child_process";
import type { Socket as UdpSocket } from "node:dgram";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Server, Socket } from "node:net";
import { getCallSites } from "node:util";
import type { Clock } from "../../core/clock.ts";
import type { Keeper } from "./keeper.ts";

/** A timer, or the handle of a worker. */
interface Timer {
  hasRef(): boolean | undefined;
  /** Node sets this on a timer that has fired or was cleared. */
  readonly _destroyed?: boolean;
  readonly _onTimeout?: object;
}

/** Returns true for the loopback addresses of nodes and services. Any other server may listen on 127.0.0.x. */
const isOfRun = (address = "") => /^(::ffff:)?127\.(?!0\.0\.)/.test(address);

/**
 * Returns true if a request waits for the socket's timeout. The HTTP agent's own `timeout` listener only closes idle
 * connections, so it doesn't count. The agent adds one `free` listener along with it.
 */
const awaitsTimeout = (socket: Socket) =>
  Boolean(socket.timeout) && socket.listenerCount("timeout") > socket.listenerCount("free");

/**
 * Caches the timer callbacks that don't come from a scenario. The HTTP client sets a timer for each request, and
 * finding the caller from the stack is slow.
 */
const housekeeping = new WeakSet<object>();

/** Returns true if a scenario's file creates the current timer. Node and packages mostly set housekeeping timers. */
function isTimerOfScenario({ _onTimeout: callback = {} }: Timer): boolean {
  if (housekeeping.has(callback)) return false;
  // Skip the first two frames, which are this function and the async hook. Files inside the executable have no paths.
  const files = getCallSites().map(({ scriptName }) => scriptName);
  const caller = files.slice(2).find((file) => !/^node:(internal\/(async_hooks|timers)|timers)/.test(file)) ?? "";
  const isOfScenario = /^(file:|\/)/.test(caller) && !caller.includes("/node_modules/");
  if (!isOfScenario) housekeeping.add(callback);
  return isOfScenario;
}

const realTimeout = AbortSignal.timeout.bind(AbortSignal);

/**
 * Notices when a run waits for something that keeps real time: a timer, a worker, or a server outside the run. Such a
 * wait looks like sleep, so a fast clock would jump to its deadline at once. Child processes are tracked by the
 * timekeeping process instead.
 */
export class RealWaits implements Disposable {
  static readonly #open = new Set<RealWaits>();
  readonly #clock: Clock;
  readonly #isWatched = new AsyncLocalStorage<boolean>();
  readonly #onChange: () => void;
  readonly #onServer: Keeper["addServer"];
  readonly #hook: ReturnType<typeof createHook>;
  /** The current waits in real time, each as a function that returns true while the wait lasts. */
  #waits: (() => boolean)[] = [];
  readonly #sockets = new Set<Socket>();
  #watchesCommands = false;

  /**
   * Replaces `AbortSignal.timeout` with a timer on the run's clock. It can't be tracked as a wait in real time, because
   * there is no way to tell whether anyone still waits for the signal.
   */
  static #timeout(this: void, ms: number): AbortSignal {
    const run = [...RealWaits.#open].find((waits) => waits.#isWatched.getStore());
    if (!run || !Number.isInteger(ms) || ms < 0) return realTimeout(ms);
    const late = new AbortController();
    const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
    void run.#clock.sleep(ms).then(() => late.abort(reason));
    return late.signal;
  }

  /** @param onServer gets the port of each server that the run opens, such as the one for metrics. Its waits are watched too */
  constructor(clock: Clock, onChange: () => void, onServer: Keeper["addServer"]) {
    RealWaits.#open.add(this);
    AbortSignal.timeout = RealWaits.#timeout;
    this.#clock = clock;
    this.#onChange = onChange;
    this.#onServer = onServer;
    const init = (_id: number, type: string, _trigger: number, timer: Timer) => {
      if (type !== "Timeout" && type !== "WORKER") return;
      // Count a scenario's timer as a wait even if it is unref'd, as timeouts often are.
      const isLimit = type === "Timeout" && this.#isWatched.getStore() === true && isTimerOfScenario(timer);
      this.#add(() => !timer._destroyed && (isLimit || timer.hasRef() === true));
    };
    const callbacks = { init, trackPromises: false };
    this.#hook = createHook(callbacks).enable();
    for (const [name, listener] of this.#channels) subscribe(name, listener);
  }

  /**
   * From now on, counts each shell command as a wait in real time until its output closes. The timekeeping process
   * can't find the orphaned children of a command.
   */
  watchCommands(): void {
    this.#watchesCommands = true;
  }

  /** Runs `work`, and tracks every timer, worker and socket that it starts, now or later. */
  watch<T>(work: () => T): T {
    return this.#isWatched.run(true, work);
  }

  ignore<T>(work: () => T): T {
    return this.#isWatched.run(false, work);
  }

  get isUnderWay(): boolean {
    this.#waits = this.#waits.filter((lasts) => lasts());
    return this.#waits.length > 0 || [...this.#sockets].some(awaitsTimeout);
  }

  [Symbol.dispose](): void {
    RealWaits.#open.delete(this);
    if (RealWaits.#open.size === 0) AbortSignal.timeout = realTimeout;
    this.#hook.disable();
    this.#isWatched.disable();
    for (const [name, listener] of this.#channels) unsubscribe(name, listener);
  }

  readonly #onConnection = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    this.#add(() => !socket.destroyed && !isOfRun(socket.remoteAddress));
    if (this.#isWatched.getStore()) this.#sockets.add(socket.once("close", () => this.#sockets.delete(socket)));
    socket.once("connect", this.#onChange).once("close", this.#onChange);
  };

  readonly #onListening = (message: unknown): void => {
    const at = (message as { readonly server: Server }).server.address();
    if (this.#isWatched.getStore() && at && typeof at === "object" && !isOfRun(at.address))
      this.#onServer("tcp", at.port);
  };

  readonly #onUdpSocket = (message: unknown): void => {
    const { socket } = message as { readonly socket: UdpSocket };
    if (this.#isWatched.getStore()) socket.once("listening", () => this.#onServer("udp", socket.address().port));
  };

  readonly #onCommand = (message: unknown): void => {
    if (!this.#watchesCommands) return;
    const { process: child } = message as { readonly process: ChildProcess };
    let isOpen = true;
    child.once("close", () => (isOpen = false));
    this.#add(() => isOpen && child.pid !== undefined);
  };

  readonly #channels = Object.entries({
    "net.client.socket": this.#onConnection,
    "tracing:net.server.listen:asyncEnd": this.#onListening,
    "udp.socket": this.#onUdpSocket,
    child_process: this.#onCommand,
  });

  #add(lasts: () => boolean): void {
    if (!this.#isWatched.getStore()) return;
    this.#waits.push(lasts);
    this.#onChange();
  }
}
