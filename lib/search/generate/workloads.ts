import * as v from "valibot";
import { must } from "../../core/errors.ts";
import { type Action, listedActions } from "../../model/actions.ts";
import type { Json } from "../../model/plan.ts";
import type { JsonObject, WrittenComponent } from "../../plan/written.ts";
import { BUILT_IN_WORKLOADS, type WorkloadName } from "../../scenario/builder/workloads.ts";
import { PeerActionSchema, peerActionInWords } from "../../workloads/peer/options.ts";
import { RequestSchema, requestInWords } from "../../workloads/traffic/odd-requests/options.ts";
import { OperationSchema, operationInWords } from "../../workloads/traffic/operations/action.ts";
import { FLAW_KINDS, FLAWS } from "../../workloads/traffic/operations/flaws.ts";
import { SIZES } from "../../workloads/traffic/operations/kind.ts";
import { USUAL_KINDS } from "../../workloads/traffic/operations/kinds.ts";
import { changed, defaultsOf } from "./document.ts";
import {
  chaosCalls,
  operationCalls,
  rateName,
  requestCalls,
  sendCalls,
  setters,
  transactionCalls,
} from "./print-workloads.ts";
import { call, closureCall } from "./source-text.ts";

/** The functions that a search needs to describe and shrink a workload's actions. */
interface SearchedList {
  /** Describes an action as a lower-case imperative. */
  inWords(action: Action): string;
  /** The optional fields that shrinking may remove to simplify an action. */
  readonly details: readonly string[];
  /** Returns variants with one field simplified, the largest simplification first. */
  simpler?(action: Action): readonly Action[];
  /** Returns the usual duration of an action, and the extra time to allow after the last one. */
  lasts(blockMs: number): { readonly usualMs: number; readonly spareMs: number };
  /** A harmless action that every node handles routinely. */
  readonly ordinary: Action;
}

/** What a search must be able to do with a built-in workload. */
export interface SearchedWorkload {
  /** Describes what the workload does during the drive, as a lower-case imperative. */
  readonly about: string;
  /** Absent if the workload takes no list of actions. */
  readonly list?: SearchedList;
  /** Returns the options of a trial whose load is `factor` times the scenario's. */
  draw(options: JsonObject, factor: number): JsonObject;
  /** Returns the builder call that adds it. @param options those that differ from their defaults */
  print(options: JsonObject): string;
  /** Yields simpler options, largest change first, each with a name. `shrink` itself tries removing the workload. */
  cut(options: JsonObject): Iterable<readonly [change: string, options: JsonObject]>;
}

const SEARCHED: Readonly<Record<WorkloadName, SearchedWorkload>> = {
  chaos: {
    about: "inject faults",
    // Faults are generated and shrunk by separate code.
    draw: (options) => options,
    print: (options) => closureCall("chaosWith", "chaos", chaosCalls(options)),
    cut: () => [],
  },
  transactions: {
    about: "keep sending transfers",
    draw: scaling("rate", "to"),
    print: (options) => closureCall("transactionsWith", "txs", transactionCalls(options)),
    cut: resetting("invalid", "groups", "othersPercent"),
  },
  "data-availability": {
    about: "keep sending blobs",
    draw: scaling("blobRate"),
    print: ({ channels = 1, ...others }) => closureCall("daWith", "da", setters({ channelRate: channels, ...others })),
    cut: () => [],
  },
  inscriptions: {
    about: "keep sending messages to channels",
    draw: scaling("rate"),
    print: ({ rate = 1, per, ...others }) =>
      closureCall("inscriptionsWith", "messages", setters({ [rateName(per)]: rate, ...others })),
    cut: resetting("size"),
  },
  operations: {
    about: "keep sending operations of several kinds",
    list: {
      inWords: (action) => operationInWords(v.parse(OperationSchema, action)),
      details: ["seed", "wallet", "age", "order", "by", ...SIZES],
      simpler(action) {
        const { flaw, in: type, ...sizes } = v.parse(OperationSchema, action);
        const types = (flaw && !type && FLAW_KINDS[flaw].in) || [];
        return [
          ...(types.length > 1 ? types.map((one) => ({ in: one })) : []),
          ...SIZES.flatMap((name) => smallerThan(sizes[name] ?? 0).map((size) => ({ [name]: size }))),
        ];
      },
      ordinary: { kind: "payment" },
      lasts: (blockMs) => ({ usualMs: 4 * blockMs, spareMs: 8 * blockMs }),
    },
    draw: scaling("rate"),
    print: (options) => closureCall("operationsWith", "ops", operationCalls(options)),
    *cut(options) {
      // Listed actions are shrunk separately, so only `maxBytes` is left to simplify here.
      if (listedActions(options)) return yield* resetting("maxBytes")(options);
      yield* narrowing(options, "kinds", USUAL_KINDS);
      const { kinds } = options;
      if (!Array.isArray(kinds) || kinds.includes("wrong")) yield* narrowing(options, "flaws", FLAWS);
      yield* resetting("idle", "rate", "uneven")(options);
    },
  },
  "odd-requests": {
    about: "keep sending odd requests",
    list: {
      inWords: (action) => requestInWords(v.parse(RequestSchema, action)),
      details: [],
      ordinary: { route: "GET /cryptarchia/info" },
      // Leave spare time, because the run needs a few seconds to notice that a request has crashed a node.
      lasts: () => ({ usualMs: 200, spareMs: 5_000 }),
    },
    draw: scaling("rate"),
    print: (options) => closureCall("oddRequestsWith", "requests", requestCalls(options)),
    cut: (options) => narrowing(options, "routes", []),
  },
  "test-peer": {
    about: "offer invalid blocks and faulty downloads",
    list: {
      inWords: (action) => peerActionInWords(v.parse(PeerActionSchema, action)),
      details: ["by"],
      ordinary: { case: "unknown-parent" },
      // Before and after each case, the test peer waits for valid blocks from one node.
      lasts: (blockMs) => ({ usualMs: 2 * blockMs, spareMs: 16 * blockMs }),
    },
    draw: (options) => options,
    print: (options) =>
      options["bySteps"] ? call("allowTestPeer") : closureCall("testPeerWith", "peer", sendCalls(options, "case")),
    cut: () => [],
  },
};

export function searched({ kind }: Pick<WrittenComponent, "kind">): SearchedWorkload {
  return must(SEARCHED[kind as WorkloadName], `the workload ${kind}`);
}

/** Returns the options of a built-in workload that differ from their defaults. */
export function ownOptions({ kind, options }: WrittenComponent): JsonObject {
  return changed(options, defaultsOf(must(BUILT_IN_WORKLOADS.get(kind), `the workload ${kind}`).options));
}

/** Returns a function that scales the numbers with these keys, at any depth. It leaves a list of actions unchanged. */
function scaling(...keys: readonly string[]): SearchedWorkload["draw"] {
  return (options, factor) =>
    listedActions(options)
      ? options
      : JSON.parse(JSON.stringify(options), (key, value: Json) =>
          keys.includes(key) && typeof value === "number" ? Number((value * factor).toPrecision(2)) : value,
        );
}

/** Returns round numbers below a size, the smallest first. Shrinking ends within about a tenth of a bug's threshold. */
function smallerThan(size: number): number[] {
  const round = (value: number) => Number(Math.floor(value).toPrecision(2));
  return [...new Set([Math.sqrt(size), size / 2, 0.75 * size, 0.9 * size].map(round))].filter(
    (one) => one > 0 && one < size,
  );
}

/** Returns a shrinking step that resets these options to their defaults, one at a time. */
function resetting(...keys: readonly string[]): SearchedWorkload["cut"] {
  return (options) =>
    keys
      .filter((key) => key in options)
      .map((key) => [`usual ${key}`, Object.fromEntries(Object.entries(options).filter(([other]) => other !== key))]);
}

/**
 * Shrinks an option that lists names: yields each half of the list, and then the list without one name at a time.
 * @param all the names to use if the option is null
 */
function* narrowing(options: JsonObject, key: string, all: readonly string[]): ReturnType<SearchedWorkload["cut"]> {
  const written = options[key];
  const names: readonly Json[] = Array.isArray(written) ? written : all;
  if (names.length < 2) return;
  const half = names.length >> 1;
  const parts = [names.slice(0, half), names.slice(half)];
  if (names.length <= 4) parts.push(...names.map((name) => names.filter((other) => other !== name)));
  for (const part of parts) yield [`${key} ${JSON.stringify(part)}`, { ...options, [key]: part }];
}
