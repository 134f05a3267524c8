import { must } from "../core/errors.ts";
import type { Json } from "../model/plan.ts";
import type { JsonObject, WrittenPiece } from "../plan/written.ts";
import { BUILT_IN_WORKLOADS, type WorkloadName } from "../scenario/workloads.ts";
import { BURSTS, FLAWS, OPERATION_KINDS } from "../traffic/operations/options.ts";
import { changed, defaultsOf } from "./document.ts";
import { chaosCalls, operationCalls, rateName, setters, transactionCalls } from "./print-workloads.ts";
import { closureCall } from "./source-text.ts";

/** What a search must be able to do with a built-in workload. */
export interface SearchedWorkload {
  /** Returns the options of a trial whose load is `factor` times the scenario's. */
  draw(options: JsonObject, factor: number): JsonObject;
  /** Returns the builder call that adds it. @param options those that differ from their defaults */
  print(options: JsonObject): string;
  /** Yields simpler options, boldest first, each with a name for the change. `shrink` itself tries it without the workload. */
  cut(options: JsonObject): Iterable<readonly [change: string, options: JsonObject]>;
}

const SEARCHED: Readonly<Record<WorkloadName, SearchedWorkload>> = {
  chaos: {
    // Faults have their own draws and cuts.
    draw: (options) => options,
    print: (options) => closureCall("chaosWith", "chaos", chaosCalls(options)),
    cut: () => [],
  },
  transactions: {
    draw: scaling("rate", "to"),
    print: (options) => closureCall("transactionsWith", "txs", transactionCalls(options)),
    cut: resetting("invalid", "groups", "othersPercent"),
  },
  "data-availability": {
    draw: scaling("blobRate"),
    print: ({ channels = 1, ...others }) => closureCall("daWith", "da", setters({ channelRate: channels, ...others })),
    cut: () => [],
  },
  inscriptions: {
    draw: scaling("rate"),
    print: ({ rate = 1, per, ...others }) =>
      closureCall("inscriptionsWith", "messages", setters({ [rateName(per)]: rate, ...others })),
    cut: resetting("size"),
  },
  operations: {
    draw: scaling("rate"),
    print: (options) => closureCall("operationsWith", "ops", operationCalls(options)),
    *cut(options) {
      yield* narrowing(
        options,
        "kinds",
        OPERATION_KINDS.filter((kind) => !BURSTS.includes(kind)),
      );
      const { kinds } = options;
      if (!Array.isArray(kinds) || kinds.includes("wrong")) yield* narrowing(options, "flaws", FLAWS);
      yield* resetting("idle", "rate")(options);
    },
  },
  "odd-requests": {
    draw: scaling("rate"),
    print: ({ rate, ...others }) =>
      closureCall(
        "oddRequestsWith",
        "requests",
        setters({ ...(rate !== undefined && { ratePerSecond: rate }), ...others }),
      ),
    cut: (options) => narrowing(options, "routes", []),
  },
};

export function searched({ kind }: Pick<WrittenPiece, "kind">): SearchedWorkload {
  return must(SEARCHED[kind as WorkloadName], `the workload ${kind}`);
}

/** Returns the options of a built-in workload that differ from their defaults. */
export function ownOptions({ kind, options }: WrittenPiece): JsonObject {
  return changed(options, defaultsOf(must(BUILT_IN_WORKLOADS.get(kind), `the workload ${kind}`).options));
}

/** Returns a draw that multiplies the numbers with these keys, at any depth. */
function scaling(...keys: readonly string[]): SearchedWorkload["draw"] {
  return (options, factor) =>
    JSON.parse(JSON.stringify(options), (key, value: Json) =>
      keys.includes(key) && typeof value === "number" ? Number((value * factor).toPrecision(2)) : value,
    );
}

/** Returns a cut that gives these options their defaults, one at a time. */
function resetting(...keys: readonly string[]): SearchedWorkload["cut"] {
  return (options) =>
    keys
      .filter((key) => key in options)
      .map((key) => [`usual ${key}`, Object.fromEntries(Object.entries(options).filter(([other]) => other !== key))]);
}

/** Yields the options with each half of a list of names, and then without single names. @param all stands for null */
function* narrowing(options: JsonObject, key: string, all: readonly string[]): ReturnType<SearchedWorkload["cut"]> {
  const written = options[key];
  const names: readonly Json[] = Array.isArray(written) ? written : all;
  if (names.length < 2) return;
  const half = names.length >> 1;
  const parts = [names.slice(0, half), names.slice(half)];
  if (names.length <= 4) parts.push(...names.map((name) => names.filter((other) => other !== name)));
  for (const part of parts) yield [`${key} ${JSON.stringify(part)}`, { ...options, [key]: part }];
}
