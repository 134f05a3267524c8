import { randomBytes } from "node:crypto";
import { resolve as resolvePath } from "node:path";
import { type Duration, durationMs } from "../../core/duration.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { kindOfFile } from "../../host/programs/kind-of-file.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { isOptionsObject } from "../../plan/arguments.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { resolve } from "../../plan/resolve.ts";
import { shown } from "../../plan/shown.ts";
import { isWrittenPlan, type WrittenPlan } from "../../plan/written.ts";
import type { Parts, StartOptions } from "../start.ts";

/**
 * Options for running or deploying a plan from a program. Environment variables and command-line arguments have no
 * effect.
 */
export interface LibraryOptions {
  /** Folder that stores runs; by default `.nomos-run` in the working directory. */
  readonly out?: string;
  /** Seed of all random choices. If omitted, a random one is used, which you can read from `plan.seed`. */
  readonly seed?: string;
  /** `default`, or `fast`: 250 ms slots, with all durations of the plan scaled to match. */
  readonly profile?: "default" | "fast";
  /** Backend that the nodes run on; `local` by default. */
  readonly backend?: string;
  /** The former name of `backend`. */
  readonly deployer?: string;
  /** Kind of node; by default `embedded`. */
  readonly nodeKind?: string;
  /** If true, a plan that asks too much of its nodes is refused instead of adjusted automatically. */
  readonly strict?: boolean;
  /** The known bugs of real nodes to excuse in a build for which they aren't confirmed, or `["all"]`. */
  readonly tolerateBug?: readonly string[];
  /** How long the workloads of `run` send traffic. The profile doesn't shorten this time, and `deploy` ignores it. */
  readonly duration?: Duration;
  /** Replaces fields of the plan by their dotted paths: `{ "wallets.count": 5 }`. */
  readonly set?: Readonly<Record<string, string | number | boolean>>;
  /** Abort this signal to end the run cleanly and remove its network. */
  readonly signal?: AbortSignal;
  /** Called for every event, in order, when it is recorded. */
  readonly onEvent?: (event: RunEvent) => void;
}

export interface ReadOptions extends StartOptions {
  /** Stops listening to the caller's signal. */
  release(): void;
}

const DEFAULT_OUT = ".nomos-run";

/** Valid values of each option, worded to follow "must be". */
const FORMS: Readonly<Record<keyof LibraryOptions, readonly [form: string, is: (value: unknown) => boolean]>> = {
  out: ["the path of a folder", isText],
  seed: ["text", isText],
  profile: ["text: default or fast", isText],
  backend: ["text: the name of a backend", isText],
  deployer: ["text: the name of a backend", isText],
  strict: ["true or false", (value) => typeof value === "boolean"],
  nodeKind: ["text: the name of a node kind", isText],
  tolerateBug: ["a list of names of known bugs", (value) => Array.isArray(value) && value.every(isText)],
  duration: ["a duration, such as 90s", (value) => isText(value) || typeof value === "number"],
  set: [
    "an object with a text, a number, true or false for each path",
    (value) =>
      isOptionsObject(value) &&
      Object.values(value).every((one) => one === null || /^(string|number|boolean)$/.test(typeof one)),
  ],
  signal: ["an AbortSignal", (value) => value instanceof AbortSignal],
  onEvent: ["a function", (value) => typeof value === "function"],
};

/**
 * Checks the arguments of a library call and resolves the plan.
 * @throws CodedError NR-LIB-PLAN, NR-LIB-OPTION, NR-CORE-DURATION, RefusedPlan
 */
export function readOptions(parts: Parts, written: WrittenPlan, options: LibraryOptions): ReadOptions {
  checkPlan(written);
  checkOptions(options);
  const {
    out = DEFAULT_OUT,
    seed,
    profile,
    backend,
    deployer = backend,
    nodeKind,
    duration,
    set = {},
    signal,
  } = options;
  if (backend !== undefined && deployer !== backend) {
    const message = `the option backend is ${shown(backend)}, but deployer, its former name, is ${shown(deployer)}`;
    throw new CodedError("NR-LIB-OPTION", message, { hint: "Remove deployer." });
  }
  const settings = {
    seed,
    drawnSeed: randomBytes(8).toString("hex"),
    profile,
    deployer,
    nodeKind,
    kindOfFile,
    strict: options.strict,
    toleratedFaults: options.tolerateBug,
    durationMs: duration === undefined ? undefined : durationMs(duration),
    sets: Object.entries(set).map(([path, value]) => ({ path, value: String(value), at: `set ${path}` })),
  };
  const resolved = resolve(written, settings, parts.registry);
  const interrupt = new AbortController();
  const cancel = () => {
    const cause: unknown = signal?.reason;
    interrupt.abort(new CodedError("NR-CORE-INTERRUPTED", `cancelled: ${errorText(cause)}`, { cause }));
  };
  if (signal?.aborted) cancel();
  signal?.addEventListener("abort", cancel, { once: true });
  const onEvent = (event: RunEvent) => {
    try {
      options.onEvent?.(event);
    } catch (cause) {
      interrupt.abort(new CodedError("NR-LIB-EVENT", `onEvent threw at ${event.type}: ${errorText(cause)}`, { cause }));
    }
  };
  return {
    parts,
    resolved,
    scenarioDigest: null,
    out: resolvePath(out),
    keep: "never",
    // Aborts with NR-CORE-INTERRUPTED when the caller's signal does, and with NR-LIB-EVENT when `onEvent` throws.
    interrupt: interrupt.signal,
    onStart: () => onEvent,
    release: () => signal?.removeEventListener("abort", cancel),
  };
}

function checkPlan(written: unknown): void {
  if (isWrittenPlan(written)) return;
  const isBuilder = typeof (written as { build?: unknown } | null)?.build === "function";
  const what = isBuilder ? "a scenario that isn't built" : typeof written === "object" ? "an object" : shown(written);
  throw new CodedError("NR-LIB-PLAN", `the plan is ${what}, not what build() returns`, {
    hint: isBuilder ? "End it with .build()." : 'A plan is what scenario("name")...build() returns.',
  });
}

function checkOptions(options: unknown): void {
  if (!isOptionsObject(options)) {
    throw new CodedError("NR-LIB-OPTION", `the options are ${shown(options)}, not an object`, {
      hint: "Pass an object, such as { seed: ... }.",
    });
  }
  const names = Object.keys(FORMS).filter((name) => name !== "deployer");
  for (const [name, value] of Object.entries(options)) {
    const form = Object.hasOwn(FORMS, name) ? FORMS[name as keyof LibraryOptions] : undefined;
    if (!form) {
      throw new CodedError("NR-LIB-OPTION", `there is no option ${name}`, {
        hint: `${didYouMean(name, names)}The options are ${names.join(", ")}.`,
      });
    }
    const [wanted, is] = form;
    if (value === undefined || is(value)) continue;
    throw new CodedError("NR-LIB-OPTION", `the option ${name} is ${shown(value)}`, { hint: `It must be ${wanted}.` });
  }
}

function isText(value: unknown): boolean {
  return typeof value === "string" && value !== "";
}
