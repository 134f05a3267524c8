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
const names = v.pipe(v.array(name), v.minLength(1));
const hash = v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/, "expected 64 hex digits in lower case"));
const duration = v.pipe(
  v.string(),
  v.check((text) => (parseDuration(text) ?? 0) > 0, 'expected a duration above 0, such as "500ms", "90s" or "1h"'),
);
const within = v.optional(described(duration, "The deadline; by default what the lottery all but surely allows"));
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
  /** Set if only `attach --run` makes this call. That command verifies its faults itself, so the call doesn't. */
  readonly isForAttach?: true;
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
  cut: post(
    "/links/cut",
    "Cuts nodes or services off from all others. Their APIs stay reachable",
    v.strictObject({ nodes: described(names, "One side of the cut") }),
  ),
  slow: post(
    "/links/slow",
    "Delays all links of nodes or services",
    v.strictObject({
      nodes: described(names, "Those whose links are slowed"),
      delay: described(duration, "The added latency in each direction"),
      jitter: v.optional(described(duration, "Further random latency, from 0 to this")),
    }),
  ),
  heal: post("/links/heal", "Ends all cuts and delays. Returns when the running nodes share a chain again", nothing),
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
      }),
    ),
    answer: v.object({ transaction: v.string(), fee: v.number() }),
  },
  wait: post(
    "/wait",
    "Waits for a height or a transaction",
    v.strictObject({
      height: v.optional(described(whole(0), "The height to reach")),
      transaction: v.optional(described(hash, "The transaction to be in the chain")),
      final: v.optional(described(v.boolean(), "With true, it must be final too")),
      on: v.optional(described(names, "The nodes whose chains count; by default all that run and aren't paused")),
      within,
    }),
  ),
  skip: post(
    "/skip",
    "Lets the nodes live through some time as fast as they can. Needs up --clock fast",
    v.strictObject({
      duration: v.optional(described(duration, "The time to skip")),
      epoch: v.optional(described(v.literal("next"), "Skips to the start of the next epoch")),
      transaction: v.optional(described(hash, "Skips until this transaction is final")),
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

/** The status of an answer with each code. Any other error has 500. */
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
