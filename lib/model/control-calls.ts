/** The calls of the control API. Its server, its clients and its OpenAPI description all follow from this table. */

import * as v from "valibot";
import { parseDuration } from "../core/duration.ts";
import { CAPABILITIES } from "./backend/capability.ts";
import type { LinkCondition } from "./conditions.ts";

/** The largest body of a request, in bytes. */
export const MAX_BODY_BYTES = 65_536;

const described = <Schema extends v.GenericSchema>(schema: Schema, text: string) => v.pipe(schema, v.description(text));
const whole = (least: number) => v.pipe(v.number(), v.safeInteger(), v.minValue(least));
const name = v.pipe(v.string(), v.maxLength(200));
const names = v.union(
  [name, v.pipe(v.array(name), v.minLength(1, "expected at least one name"))],
  "expected a name or a list of names",
);
const hash = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/, "expected 64 hex digits in lower case"));
const duration = v.pipe(
  v.string(),
  v.check((text) => (parseDuration(text) ?? 0) > 0, 'expected a duration above 0, such as "500ms", "90s" or "1h"'),
);
const within = v.optional(described(duration, "The deadline; by default what the lottery all but surely allows"));
const on = v.optional(described(names, "The nodes whose chains count; by default all that run and aren't paused"));
const delays = {
  delay: described(duration, "The added latency in each direction"),
  jitter: v.optional(described(duration, "Further random latency, from 0 to this")),
};
const paid = v.object({ transaction: v.string(), fee: v.number() });
const nothing = v.strictObject({});

const node = v.object({
  name: v.string(),
  state: v.picklist(["running", "paused", "stopped"]),
  api: v.string(),
  height: described(v.nullable(v.number()), "Null for a service, and for a node that doesn't answer"),
  finalHeight: v.nullable(v.number()),
  tip: v.nullable(v.string()),
});
const status = v.object({
  run: v.string(),
  time: described(v.string(), "The nodes' time of day, in ISO 8601"),
  slot: v.number(),
  nodes: v.array(node),
  links: described(v.array(v.string()), "The faults of links that are in force"),
  capabilities: v.array(v.picklist(CAPABILITIES)),
});
export type NetworkStatus = v.InferOutput<typeof status>;

const share = v.pipe(v.number(), v.minValue(0), v.maxValue(1));
const time = v.pipe(v.number(), v.minValue(0), v.maxValue(3_600_000));
const condition = v.strictObject({
  from: name,
  to: name,
  delayMs: time,
  jitterMs: time,
  loss: share,
  bandwidthKbit: v.exactOptional(v.pipe(v.number(), v.minValue(1), v.maxValue(1e9))),
});

interface Call {
  readonly method: "GET" | "POST";
  /** `{name}` stands for a node or service. */
  readonly path: string;
  readonly summary: string;
  readonly body: v.GenericSchema;
  readonly answer: v.GenericSchema;
  /**
   * Set if only the command `attach --run` makes this call. That command verifies the effect of its faults itself, so
   * the server skips that verification.
   */
  readonly isForAttach?: true;
  /** Set if this is the old name of a call. Another call does the same, under the name that scenarios use. */
  readonly isFormer?: true;
}

const post = <Body extends v.GenericSchema>(path: string, summary: string, body: Body) =>
  ({ method: "POST", path, summary, body, answer: status }) as const;
const onNode = (verb: string, summary: string) => post(`/nodes/{name}/${verb}`, summary, nothing);

export const CONTROL_CALLS = {
  status: { ...post("/status", "Shows the nodes, their chains and the faults of links", nothing), method: "GET" },
  stop: onNode("stop", "Shuts a node or service down. Returns when its process has ended"),
  kill: onNode("kill", "Kills a node or service with SIGKILL"),
  start: onNode("start", "Starts a stopped node or service. Returns when it answers"),
  restart: onNode("restart", "Stops a node or service, and starts it again"),
  pause: onNode("pause", "Freezes a node or service, so that it accepts connections but never answers"),
  resume: onNode("resume", "Lets a paused node or service go on. Returns when it answers"),
  partition: post(
    "/links/partition",
    "Cuts nodes or services off from all others. Their APIs stay reachable",
    v.strictObject({ targets: described(names, "One side of the partition") }),
  ),
  delay: post(
    "/links/delay",
    "Delays all links of nodes or services",
    v.strictObject({ targets: described(names, "Those whose links are delayed"), ...delays }),
  ),
  cut: { ...post("/links/cut", "The former name of partition", v.strictObject({ nodes: names })), isFormer: true },
  slow: {
    ...post("/links/slow", "The former name of delay", v.strictObject({ nodes: names, ...delays })),
    isFormer: true,
  },
  heal: post(
    "/links/heal",
    "Ends all partitions and delays. Returns when the running nodes share a chain again",
    nothing,
  ),
  pay: {
    ...post(
      "/pay",
      "Pays from a named wallet. Returns when a node has accepted the transaction",
      v.strictObject({
        from: described(name, "A wallet that the scenario names"),
        to: described(name, "Such a wallet, or a public key"),
        amount: described(whole(1), "In the chain's smallest units"),
        via: v.optional(described(name, "The node that gets it; by default the first one that runs")),
        replaces: v.optional(described(hash, "An earlier payment, whose notes this one spends too")),
        reversible: v.optional(
          described(
            v.boolean(),
            "With true, the node is cut off first, and the call returns when its chain has the payment",
          ),
        ),
      }),
    ),
    answer: paid,
  },
  reorg: {
    ...post(
      "/reorg",
      "Takes a reversible payment back by a reorganisation, and heals the links. Returns the payment that replaced it",
      v.strictObject({
        transaction: described(hash, "A payment that only one side of a partition has"),
        to: v.optional(described(name, "The wallet or public key that gets the money instead; by default the sender")),
      }),
    ),
    answer: paid,
  },
  mine: post(
    "/mine",
    "Waits for the next blocks, and skips that time on a fast clock",
    v.strictObject({ blocks: v.optional(described(whole(1), "The number of blocks; by default 1")), on }),
  ),
  wait: post(
    "/wait",
    "Waits for a height or a transaction, and skips that time on a fast clock",
    v.strictObject({
      height: v.optional(described(whole(0), "The height to reach")),
      transaction: v.optional(described(hash, "The transaction to be in the chain")),
      final: v.optional(described(v.boolean(), "With true, it must be final too")),
      on,
      within,
      realTime: v.optional(described(v.boolean(), "With true, the wait skips no time")),
    }),
  ),
  skip: post(
    "/skip",
    "Lets the nodes live through some time as fast as they can. Needs up --clock fast",
    v.strictObject({
      duration: v.optional(described(duration, "The time to skip")),
      epoch: v.optional(described(v.literal("next"), "Skips to the start of the next epoch")),
      transaction: v.optional(described(hash, "Skips until this transaction is final")),
      on: v.optional(described(names, "The nodes on which it must be final; by default all that can get it")),
    }),
  ),
  act: {
    ...post(
      "/backend/nodes/{name}/act",
      "Passes an action on a process to the backend",
      v.strictObject({
        act: v.union([
          v.picklist(["restart", "stop", "start", "kill", "pause", "resume", "wipe"]),
          v.strictObject({ clockOffsetMs: v.pipe(v.number(), v.minValue(-1e12), v.maxValue(1e12)) }),
        ]),
      }),
    ),
    isForAttach: true,
  },
  setLinks: {
    ...post(
      "/backend/links",
      "Passes conditions of links to the backend",
      v.strictObject({ conditions: v.array(condition) }),
    ),
    isForAttach: true,
  },
  conditions: {
    method: "GET",
    path: "/backend/conditions",
    summary: "Returns the states of all processes and links, so that an attached run learns of other callers' faults",
    body: nothing,
    answer: v.object({
      nodes: v.array(
        v.object({
          name: v.string(),
          state: node.entries.state,
          lastEnd: v.optional(v.object({ start: v.number(), expected: v.boolean(), why: v.string() })),
        }),
      ),
      links: v.array(v.custom<LinkCondition>(() => true)),
    }),
    isForAttach: true,
  },
  observe: {
    method: "GET",
    path: "/backend/nodes/{name}",
    summary: "Returns what the backend sees of a process and its packets",
    body: nothing,
    answer: v.object({ process: v.unknown(), packets: v.optional(v.unknown()) }),
    isForAttach: true,
  },
} as const satisfies Record<string, Call>;

export type CallName = keyof typeof CONTROL_CALLS;
export type BodyOf<Name extends CallName> = v.InferOutput<(typeof CONTROL_CALLS)[Name]["body"]>;
export type AnswerOf<Name extends CallName> = v.InferOutput<(typeof CONTROL_CALLS)[Name]["answer"]>;

/** Returns the names in a field that takes one name or a list. */
export function listOf(names: string | readonly string[]): readonly string[];
export function listOf(names: string | readonly string[] | undefined): readonly string[] | undefined;
export function listOf(names: string | readonly string[] | undefined): readonly string[] | undefined {
  return typeof names === "string" ? [names] : names;
}

/** The HTTP status that the control API sends for each error code. Any other error gets status 500. */
export const CONTROL_STATUSES = {
  "NR-CONTROL-REQUEST": 400,
  "NR-CONTROL-DENIED": 403,
  "NR-CONTROL-UNKNOWN": 404,
  "NR-CONTROL-STATE": 409,
  "NR-CONTROL-SIZE": 413,
  "NR-CONTROL-ENDED": 503,
  "NR-CONTROL-FAILED": 504,
} as const;

export const ControlErrorSchema = v.object({
  error: v.object({ code: v.string(), message: v.string(), hint: v.optional(v.string()) }),
});
