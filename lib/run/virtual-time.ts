import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { CodedError } from "../core/errors.ts";
import type { SimulatedTime } from "../model/deployer.ts";
import type { RunEvent } from "../model/events.ts";
import type { CustomPieces } from "./pieces.ts";
import type { RunOptions } from "./run.ts";
import type { RunReport } from "./run-report.ts";

/** Executes a run in virtual time, without processes, threads or the time of day. */
export async function inVirtualTime(
  options: RunOptions,
  time: SimulatedTime,
  execute: (options: RunOptions) => Promise<RunReport>,
): Promise<RunReport> {
  // Threads and the machine run in real time, which would make simulated runs differ.
  const { setup, signAhead: _, watchMachine: __, fetch: ___, ...inTime } = options;
  const outside = new AbortController();
  const watch = new OutsideWatch((error) => outside.abort(error));
  time.onStandstill(() => watch.standstill());
  const { path, events, writeJson, freeReserve } = options.folder;
  watch.start();
  try {
    return await time.drive(
      execute({
        ...inTime,
        clock: time,
        wallAtStart: time.now(),
        customs: watch.pieces(options.customs),
        listeners: options.listeners.map((listener) => watch.listener(listener)),
        folder: {
          path,
          freeReserve,
          writeJson: (name, value) => time.outside(() => writeJson(name, value)),
          events: { append: (line) => events.append(line), close: () => time.outside(() => events.close()) },
        },
        interrupt: AbortSignal.any([options.interrupt, outside.signal]),
        keep: "never",
        // Task events depend on what is cached, so they would make simulated runs differ.
        ...(setup && { setup: (_, signal) => time.outside(() => setup(null, signal)) }),
      }),
    );
  } finally {
    watch.stop();
  }
}

/** Asynchronous context of a custom workload or expectation. */
interface Watched {
  readonly who: string;
  told: boolean;
}

/** Asynchronous resources that wait for the real world, with their usual names. */
const OUTSIDE: Readonly<Record<string, string>> = {
  Timeout: "a real timer",
  FSREQCALLBACK: "a file",
  FSREQPROMISE: "a file",
  TCPWRAP: "a socket",
  PIPEWRAP: "a socket or another process",
  UDPWRAP: "a socket",
  PROCESSWRAP: "another process",
  GETADDRINFOREQWRAP: "a name's address",
  WORKER: "a worker thread",
};

const hints = {
  start:
    "In a simulation only ctx.clock makes time pass. Wait with ctx.clock.sleep and read files while the scenario loads, or run it with --deployer local.",
  standstill: "In a simulation time passes only while all code sleeps. Give ctx.clock.sleep more than 0 ms.",
};

/**
 * Watches custom workloads and expectations in a simulated run. While their code waits for the real world, virtual
 * minutes can pass, and a different number in each run.
 */
class OutsideWatch {
  readonly #storage = new AsyncLocalStorage<Watched | null>();
  readonly #onOutside: (error: CodedError) => void;
  readonly #hook: { enable(): unknown; disable(): unknown };

  /** @param onOutside called for the first such wait of each workload or expectation */
  constructor(onOutside: (error: CodedError) => void) {
    this.#onOutside = onOutside;
    const init = (_id: number, type: string) => {
      const watched = this.#storage.getStore();
      const what = OUTSIDE[type];
      if (!watched || watched.told || what === undefined) return;
      watched.told = true;
      onOutside(new CodedError("NR-SIM-OUTSIDE", `${watched.who} waits for ${what}`, { hint: hints.start }));
    };
    // Following every promise would halve the simulation's speed, and promises by themselves wait for nothing.
    const callbacks = { init, trackPromises: false };
    this.#hook = createHook(callbacks);
  }

  start(): void {
    this.#hook.enable();
  }

  stop(): void {
    this.#hook.disable();
  }

  /** Reports that the code that is running keeps time from passing. */
  standstill(): void {
    const who = this.#storage.getStore()?.who ?? "the run";
    const message = `${who} keeps sleeping for 0 ms, so no time passes`;
    this.#onOutside(new CodedError("NR-SIM-STANDSTILL", message, { hint: hints.standstill }));
  }

  /** Wraps workloads and expectations so that everything they do is watched. */
  pieces({ workloads, expectations }: CustomPieces): CustomPieces {
    const watch = <T extends object>(who: string, piece: T): T =>
      new Proxy(piece, {
        get: (target, key) => {
          const value: unknown = Reflect.get(target, key);
          if (typeof value !== "function") return value;
          return (...args: unknown[]) =>
            this.#storage.run({ who, told: false }, () => Reflect.apply(value, target, args) as unknown);
        },
      });
    return {
      workloads: new Map([...workloads].map(([name, piece]) => [name, watch(`the workload ${name}`, piece)])),
      expectations: new Map([...expectations].map(([name, piece]) => [name, watch(`the expectation ${name}`, piece)])),
    };
  }

  /** Wraps a listener, so that its work doesn't count as a wait of the code that emits the event. */
  listener(listener: (event: RunEvent) => void): (event: RunEvent) => void {
    return (event) => this.#storage.run(null, () => listener(event));
  }
}
