import { AsyncLocalStorage, createHook } from "node:async_hooks";
import { CodedError } from "../core/errors.ts";
import type { SimulatedTime, Standstill } from "../model/backend/deployer.ts";
import type { CustomComponents } from "./components.ts";
import type { RunReport } from "./record/run-report.ts";
import type { RunOptions } from "./run.ts";

/** Executes a run in virtual time, without processes, threads or the time of day. */
export async function inVirtualTime(
  options: RunOptions,
  time: SimulatedTime,
  execute: (options: RunOptions) => Promise<RunReport>,
): Promise<RunReport> {
  // Threads, host monitoring and HTTP requests use real time, which would make the simulation nondeterministic.
  const { setup, signAhead: _, watchMachine: __, fetch: ___, ...inTime } = options;
  const outside = new AbortController();
  const caller = new AsyncLocalStorage<string | null>();
  const hook = realWaitHook(caller, outside);
  time.onStandstill((standstill) => outside.abort(standstillError(caller.getStore() ?? "the run", standstill)));
  const { path, events, writeJson, freeReserve } = options.folder;
  hook.enable();
  try {
    return await time.drive(
      execute({
        ...inTime,
        clock: time,
        wallAtStart: time.now(),
        customs: tracked(options.customs, caller),
        // Run event listeners outside the user's async context, so that their I/O isn't blamed on the code that emitted
        // the event.
        listeners: options.listeners.map(
          (listener) => (event) => (caller.getStore() ? caller.run(null, listener, event) : listener(event)),
        ),
        folder: {
          path,
          freeReserve,
          writeJson: (name, value) => time.outside(() => writeJson(name, value)),
          events: { append: (line) => events.append(line), close: () => time.outside(() => events.close()) },
        },
        interrupt: AbortSignal.any([options.interrupt, outside.signal]),
        keep: "never",
        tracked: (who, work) => caller.run(who, work),
        outside: (work) => caller.run(null, () => time.outside(work)),
        // Don't record task events: they depend on what is cached, which would make the simulation nondeterministic.
        ...(setup && { setup: (_, signal) => time.outside(() => setup(null, signal)) }),
      }),
    );
  } finally {
    hook.disable();
  }
}

/** Names the custom workload or expectation whose code is running. */
type Caller = AsyncLocalStorage<string | null>;

/** The types of async resource that wait for the real world, with descriptions for error messages. */
const OUTSIDE: Readonly<Record<string, string>> = {
  Timeout: "a real timer",
  FSREQCALLBACK: "a file",
  FSREQPROMISE: "a file",
  TCPWRAP: "a socket",
  // PIPEWRAP isn't listed: the first `console.log` creates one if the output is piped, but waits for nothing.
  PIPECONNECTWRAP: "a socket",
  PIPESERVERWRAP: "a socket",
  UDPWRAP: "a socket",
  PROCESSWRAP: "another process",
  GETADDRINFOREQWRAP: "a DNS lookup",
  WORKER: "a worker thread",
};

/**
 * Creates a hook that ends the run when custom code waits for the real world. Minutes of virtual time can pass during
 * such a wait, and a different amount in each run.
 */
function realWaitHook(caller: Caller, outside: AbortController) {
  const init = (_id: number, type: string) => {
    const who = caller.getStore();
    const what = OUTSIDE[type];
    if (!who || what === undefined || outside.signal.aborted) return;
    const hint =
      "In a simulation only ctx.clock makes time pass. Wait with ctx.clock.sleep, or sleep in steps, and read files while the scenario loads, or run it with --backend local.";
    outside.abort(new CodedError("NR-SIM-OUTSIDE", `${who} waits for ${what}`, { hint }));
  };
  // Tracking every promise would halve the simulation's speed, and promises themselves do no I/O.
  const callbacks = { init, trackPromises: false };
  return createHook(callbacks);
}

const STANDSTILLS: Readonly<Record<Standstill, { readonly does: string; readonly hint: string }>> = {
  sleeps: {
    does: "keeps sleeping for 0 ms",
    hint: "In a simulation time passes only while all code sleeps. Give ctx.clock.sleep more than 0 ms.",
  },
  reads: {
    does: "keeps reading the clock without sleeping",
    hint: "In a simulation time passes only while all code sleeps. Wait with ctx.clock.sleep.",
  },
  events: {
    does: "keeps scheduling work for the present moment",
    hint: "This is a bug in the simulation. Report it with the scenario and the seed, and use --backend local meanwhile.",
  },
};

function standstillError(who: string, standstill: Standstill): CodedError {
  const { does, hint } = STANDSTILLS[standstill];
  return new CodedError("NR-SIM-STANDSTILL", `${who} ${does}, so no time passes`, { hint });
}

/** Wraps custom workloads and expectations so that `caller` holds their name while their code runs. */
function tracked({ workloads, expectations, ...others }: CustomComponents, caller: Caller): CustomComponents {
  const track = <T extends object>(who: string, component: T): T =>
    new Proxy(component, {
      get: (target, key) => {
        const value: unknown = Reflect.get(target, key);
        if (typeof value !== "function") return value;
        return (...args: unknown[]) => caller.run(who, () => Reflect.apply(value, target, args) as unknown);
      },
    });
  return {
    ...others,
    workloads: new Map([...workloads].map(([name, component]) => [name, track(`the workload ${name}`, component)])),
    expectations: new Map(
      [...expectations].map(([name, component]) => [name, track(`the expectation ${name}`, component)]),
    ),
  };
}
