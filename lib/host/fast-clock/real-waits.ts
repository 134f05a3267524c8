import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";

interface Timer {
  hasRef(): boolean;
  /** Node sets this on a timer that has fired or was cleared. */
  readonly _destroyed?: boolean;
}

const NEW_CONNECTION = "net.client.socket";

/** Nodes and services have loopback addresses of their own. Any server may listen on the usual one. */
const isOfRun = (address = "") => address.startsWith("127.") && !address.startsWith("127.0.0.");

/**
 * Notices when a run waits for something that keeps real time: a timer, or a server outside the run. Such a
 * wait looks like sleep, so a fast clock would jump to its deadline at once. The keeper itself notices commands.
 */
export class RealWaits implements Disposable {
  readonly #isWatched = new AsyncLocalStorage<boolean>();
  readonly #onChange: () => void;
  readonly #hook: ReturnType<typeof createHook>;
  /** Each function returns true while its wait lasts. */
  #waits: (() => boolean)[] = [];

  constructor(onChange: () => void) {
    this.#onChange = onChange;
    const init = (_id: number, type: string, _trigger: number, timer: Timer) => {
      if (type === "Timeout") this.#add(() => !timer._destroyed && timer.hasRef());
    };
    const callbacks = { init, trackPromises: false };
    this.#hook = createHook(callbacks).enable();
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
    this.#hook.disable();
    this.#isWatched.disable();
    unsubscribe(NEW_CONNECTION, this.#onConnection);
  }

  readonly #onConnection = (message: unknown): void => {
    const { socket } = message as { readonly socket: Socket };
    this.#add(() => !socket.destroyed && !isOfRun(socket.remoteAddress));
    socket.once("connect", this.#onChange).once("close", this.#onChange);
  };

  #add(lasts: () => boolean): void {
    if (!this.#isWatched.getStore()) return;
    this.#waits.push(lasts);
    this.#onChange();
  }
}
