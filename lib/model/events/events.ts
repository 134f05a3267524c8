import * as v from "valibot";
import { CHAIN_RULE_EVENTS } from "../node/chain-rules.ts";
import { ProbesSchema } from "../node/known-fault.ts";
import { loggedPanic, nodeStop } from "../node/node-stop.ts";
import { figures, JudgementSchema } from "./judgement-schema.ts";
import { LOG_EVENTS } from "./log-events.ts";
import { PEER_EVENTS } from "./peer-events.ts";
import { TRAFFIC_EVENTS } from "./traffic-events.ts";
import { USAGE_EVENTS } from "./usage-events.ts";

const id = v.string();
const ms = v.number();
const int = v.pipe(v.number(), v.integer());

const nodeProcess = v.object({ kind: v.picklist(["pid", "container"]), id });
/** The process or container in which a node runs. */
export type NodeProcess = v.InferOutput<typeof nodeProcess>;

/** For a build of the node that nomos-run doesn't know: the known release whose configuration format it accepts. */
const treatedAs = v.optional(v.string());
/** What the probes of known bugs have found in a build of the real node. Older runs lack it. */
const probes = v.optional(ProbesSchema);

const programBuild = v.object({
  name: v.string(),
  version: v.string(),
  sha256: v.optional(v.string()),
  /**
   * The checksum of the test copy that runs in place of the user's executable. Set only if the nodes use dev proofs.
   */
  copySha256: v.optional(v.string()),
  /** The digest of the genesis tool and its inputs. Set if the tool of a node's checkout makes the genesis. */
  genesisDigest: v.optional(v.string()),
  /**
   * The path of the program, if it is a script. The checksum alone doesn't identify a script, because two identical
   * copies can start different programs.
   */
  scriptPath: v.optional(v.string()),
  isUntried: v.optional(v.boolean()),
  treatedAs,
  probes,
});
/** A named program, its version, and the checksum of its file or image. A simulation has no checksum. */
export type ProgramBuild = v.InferOutput<typeof programBuild>;

const diskCondition = v.picklist(["sound", "full", "volatile"]);
const linkConditions = v.array(
  v.object({ from: id, to: id, delayMs: ms, jitterMs: ms, loss: v.number(), bandwidthKbit: v.optional(v.number()) }),
);

/** A message on a channel: an inscription, or a blob's reference. */
const channelMessage = v.object({ channel: id, id, blob: v.nullable(id) });

/**
 * Data of every event type that a run can record. `events.ndjson` has one event a line; {@link RunEvent} adds the
 * fields that all lines share. `t` is the run's clock in ms. Names under `workload` and `expectation` are those in the
 * plan.
 */
export const EVENT_SCHEMAS = {
  /**
   * This event is always the first line, and the only one with wall-clock time. `plan` is the digest of the plan. A
   * simulation has no `wallTime`.
   */
  "run.started": v.object({
    runId: v.string(),
    wallTime: v.nullable(v.string()),
    plan: v.string(),
    seed: v.string(),
    build: v.string(),
  }),
  /** A stage of the run began. */
  "stage.started": v.object({ stage: v.string(), deadlineMs: ms }),
  /** A stage of the run ended after `ms` milliseconds. */
  "stage.ended": v.object({ stage: v.string(), outcome: v.picklist(["done", "failed", "late", "cancelled"]), ms }),
  /**
   * A task of the plan started. `options` are the values in use. Simulations record no task events, except notes about
   * the creation of many wallets.
   */
  "task.started": v.object({ task: v.string(), options: v.record(v.string(), v.string()) }),
  /** A task reported its current activity. There is at most one such event every 2 s. */
  "task.progress": v.object({ task: v.string(), text: v.string() }),
  /** A task reported a message that should stay visible, unlike its progress reports. */
  "task.note": v.object({ task: v.string(), text: v.string() }),
  /** A task ended with the outcome `done`, `skipped`, `failed` or `cancelled`. */
  "task.ended": v.object({
    task: v.string(),
    outcome: v.picklist(["done", "skipped", "failed", "cancelled"]),
    why: v.string(),
    ms,
  }),
  /**
   * The version of the real nodes, with `+` and the commit if they report one. Known bugs are looked up by this
   * version. For an unknown build, `treatedAs` is the known release whose configuration format it accepts. `probes`
   * says for each known bug with a probe whether it is `present` in the build, `absent` or `undecided`.
   */
  "build.found": v.object({ version: v.string(), treatedAs, probes }),
  /** The time at which slot 0 starts, on the run's clock. */
  "chain.scheduled": v.object({ chainStart: ms, slotMs: ms }),
  /** A node's process started. `by` shows whether the deployment, a fault or something outside the run started it. */
  "node.started": v.object({
    node: id,
    start: int,
    handle: v.string(),
    /**
     * The same process that the text `handle` describes, as structured data. Absent if the node is simulated or its
     * process is unknown.
     */
    process: v.optional(nodeProcess),
    /** The machine of a cluster that runs the node's pod. */
    machine: v.optional(id),
    /** The program of this start, with its version and checksum. Set if the plan names programs. */
    program: v.optional(programBuild),
    by: v.picklist(["run", "fault", "foreign"]),
  }),
  /**
   * A step told the node to connect to these peers. If `atStart` is set, the node started with these peers and dials no
   * others.
   */
  "node.dialled": v.object({ node: id, peers: v.array(id), atStart: v.boolean() }),
  /**
   * A stopped node was restored from `snapshot`. `of` names the node whose saved state it got, and `height` is the last
   * height that this source node had reported.
   */
  "node.restored": v.object({
    node: id,
    snapshot: v.string(),
    of: id,
    height: int,
    /** The state is guaranteed to contain a chain of this height, and this final block. */
    stored: v.optional(v.object({ height: int, lib: id, libHeight: v.nullable(int) })),
    /**
     * Set if the restored state contains only the wallet of this other node. The restored node then can't find its own
     * stake, and makes no blocks.
     */
    walletOf: v.optional(id),
  }),
  /** A step used the wallet that holds the node's stake. From then on, the node may have no stake. */
  "stake.used": v.object({ node: id }),
  /** A step saved the states of these nodes. `path` is as the step gave it, or else relative to the run folder. */
  "snapshot.saved": v.object({ name: v.string(), path: v.string(), nodes: v.array(id) }),
  /** The node answered a request for the first time since it was started or restarted. */
  "node.answered": v.object({ node: id, start: int }),
  /** The node has its peers and, if blobs are planned, its subnetwork membership. */
  "node.ready": v.object({ node: id, start: int, peers: int }),
  /**
   * A node's process exited. `expected` is true if the run caused the exit. `allowed` is set if the node exited by
   * itself while a step expected that, and `panics` then lists the related panics. `cause` is `memory` if the node
   * exceeded its memory limit, and `backend` if the backend reported another cause.
   */
  "node.ended": v.object({
    node: id,
    start: int,
    expected: v.boolean(),
    why: v.string(),
    /** The signal that ended its process. Absent, like `code`, if the node is simulated or attached. */
    signal: v.optional(v.nullable(v.string())),
    code: v.optional(v.nullable(int)),
    /** `memory` if the node exceeded its own memory limit, `backend` if the backend knows another cause. */
    cause: v.optional(v.picklist(["memory", "backend"])),
    /** Set if the node ended by itself while a step expected that, or while its disk was full. */
    allowed: v.optional(v.literal(true)),
    /** The panics that belong to an exit that a step expected. `time` is that of the line, in ms since 1970. */
    panics: v.optional(v.array(v.object({ ...loggedPanic.entries, time: v.optional(v.number()) }))),
  }),
  /**
   * A node that was asked to stop has exited or was killed, after `ms`. Not recorded if the backend can't tell how the
   * node ended. `panic` is set if the node's log ends with a panic.
   */
  "node.stopped": nodeStop,
  /**
   * The machine ran out of memory and killed the node. The node had used `bytes`, and every other node at most
   * `peerBytes`.
   */
  "node.outgrew": v.object({ node: id, bytes: v.number(), peerBytes: v.number() }),
  /** The node stopped answering, or answers again. */
  "node.reachable": v.object({ node: id, reachable: v.boolean(), why: v.string() }),
  /** A control call paused or resumed the node. */
  "node.paused": v.object({ node: id, paused: v.boolean() }),
  /** A control call set the node's clock ahead, or behind when negative; 0 corrects it. */
  "node.clock": v.object({ node: id, offsetMs: v.number() }),
  /** A control call set the condition of the node's disk. A `volatile` disk loses new writes when the node exits. */
  "node.disk": v.object({ node: id, condition: diskCondition }),
  /** A service's process started. The fields are those of `node.started`. */
  "service.started": v.object({
    service: id,
    start: int,
    handle: v.string(),
    process: v.optional(nodeProcess),
    machine: v.optional(v.string()),
    by: v.picklist(["run", "fault"]),
  }),
  /** The service passed its readiness check for the first time since it was started or restarted. */
  "service.ready": v.object({ service: id, start: int }),
  /** A service's process ended. The fields are those of `node.ended`. */
  "service.ended": v.object({
    service: id,
    start: int,
    expected: v.boolean(),
    why: v.string(),
    signal: v.nullable(v.string()),
    code: v.nullable(int),
    cause: v.optional(v.picklist(["memory", "backend"])),
  }),
  /** A control call paused or resumed the service. */
  "service.paused": v.object({ service: id, paused: v.boolean() }),
  /**
   * A control call replaced the conditions of all links; those not listed are clear. Each entry of `conditions`
   * describes a link with `from`, `to`, `delayMs`, `jitterMs`, `loss` and `bandwidthKbit`.
   */
  "links.set": v.object({ conditions: linkConditions }),
  /** A call of `cluster.control` begins, outside any planned fault. The optional fields are its arguments. */
  "control.called": v.object({
    /** The name of a workload or an expectation, `steps`, or `library`. */
    by: v.string(),
    /** Set if the call is the work of a step, such as `node.stop()`. */
    inStep: v.optional(v.literal(true)),
    call: v.picklist([
      "restart",
      "stop",
      "start",
      "kill",
      "pause",
      "resume",
      "wipe",
      "setLinks",
      "setClockOffset",
      "setDisk",
      "release",
    ]),
    /** A node or a service. */
    target: v.optional(id),
    conditions: v.optional(linkConditions),
    /** The nodes and services that the conditions cut off from the part of the network with the most stake. */
    cutOff: v.optional(v.array(id)),
    offsetMs: v.optional(v.number()),
    condition: v.optional(diskCondition),
  }),
  /** A call was refused or failed. `call` is the `seq` of its `control.called`. */
  "control.failed": v.object({ call: int }),
  ...USAGE_EVENTS,
  /**
   * Metrics that a node pushed, or that were scraped from `/metrics` for thresholds. Each value is the sum of the
   * metric's samples.
   */
  "node.metrics": v.object({ node: id, values: v.record(v.string(), v.number()) }),
  ...LOG_EVENTS,
  /**
   * An observer saw a block for the first time, on any node and any branch. Each entry of `messages` has a `channel`,
   * an `id` and, for a blob, the field `blob`.
   */
  "block.seen": v.object({
    node: id,
    block: id,
    parent: id,
    height: int,
    slot: int,
    txs: v.array(id),
    messages: v.array(channelMessage),
    /** The node that made the block; absent when the header doesn't show it. */
    leader: v.optional(id),
    /** Set if the header proves that the block's leader holds no stake in this network. */
    isForeign: v.optional(v.literal(true)),
  }),
  /**
   * A node's log says that it made this block. Recorded for real nodes, some time after the proposal. `at` is the time
   * of the log's line, on the run's clock. `evicted` counts the transactions that the node removed from its mempool
   * while it made the block.
   */
  "block.proposed": v.object({ node: id, block: id, at: v.optional(ms), evicted: v.optional(int) }),
  /**
   * A node's stream says that it has applied this block, on any branch, and which tip it had afterwards. Recorded only
   * if a limit depends on these times.
   */
  "block.applied": v.object({ node: id, block: id, parent: id, tip: id }),
  /** A node's view of the chain changed. `libHeight` is null until the feed has seen that block. */
  "chain.view": v.object({
    node: id,
    tip: id,
    height: int,
    slot: int,
    lib: id,
    libHeight: v.nullable(int),
    /** When the node was asked, if its answer and its blocks took more than a second to read. */
    askedAt: v.optional(ms),
  }),
  /**
   * A node reported something about its chain that can't be true: the `height` or `slot` of its tip doesn't match its
   * blocks, its `lib` is not an ancestor of its tip, or it lacks a `block` of its own chain. `said` is what the node
   * reported, and `seen` is what its blocks show.
   */
  "node.contradiction": v.object({
    node: id,
    about: v.picklist(["height", "slot", "lib", "block"]),
    tip: id,
    said: v.string(),
    seen: v.string(),
  }),
  ...CHAIN_RULE_EVENTS,
  /**
   * The period that the checks judge began. The event has the first judged slot, and the height of the canonical chain
   * at that time.
   */
  "window.opened": v.object({ slot: int, height: int }),
  /**
   * The period that the checks judge ended. The event has the last judged slot, which is old enough that observers have
   * seen its block.
   */
  "window.closed": v.object({ slot: int, height: int }),
  /**
   * The run stops its workloads early, because the check `expectation` has failed for good. If that field is absent,
   * the run was interrupted, as when a search ends.
   */
  "window.cut": v.object({ expectation: v.optional(v.string()) }),
  /**
   * CPU usage of the runner's machine, in percent: the time that it was busy, and the time stolen by its hypervisor.
   * Covers the stage `drive`, in which the workloads run, or the whole run if it ended earlier. Recorded only on Linux,
   * and not in simulations.
   */
  "machine.load": v.object({
    cores: int,
    busyPercent: v.number(),
    stolenPercent: v.number(),
    /** Average share of the time that the nodes waited for a CPU; null if unknown. Absent in older runs. */
    waitedPercent: v.optional(v.nullable(v.number())),
    /** The run's CPU quota, and how long the quota throttled it. */
    quotaCpus: v.optional(v.number()),
    heldBackMs: v.optional(ms),
  }),
  /**
   * The runner was neither running nor runnable for the last `ms`, because its machine was frozen or suspended.
   * `asleep` is set if the machine was suspended.
   */
  "machine.stalled": v.object({ ms, asleep: v.boolean() }),
  /**
   * The Kubernetes API server, or the pods on `machines`, didn't answer for the last `ms`, so the runner could neither
   * see nor control the nodes. These periods may overlap.
   */
  "backend.away": v.object({ ms, machines: v.optional(v.array(id)) }),
  /** The wall clock of this machine, or of a cluster's `machine`, has jumped by `stepMs` since the last such event. */
  "machine.clock": v.object({ stepMs: v.number(), machine: v.optional(id) }),
  /**
   * Average share of the last `ms` that the nodes' processes waited for a CPU. On this machine, small values aren't
   * recorded. In a cluster, the value comes from the `machine` on which the nodes waited longest.
   */
  "machine.waits": v.object({ ms, percent: v.number(), machine: v.optional(id) }),
  ...TRAFFIC_EVENTS,
  ...PEER_EVENTS,
  /**
   * A fault was scheduled. `inStep` is set if a step injects it, and `by` names a custom workload that does. All faults
   * are scheduled before the first one begins. For an upgrade or rollback, `program` names the program that the node
   * changes to. If an upgrade repeats without end, `round` names the first fault of the same round.
   */
  "fault.planned": v.object({
    fault: v.string(),
    kind: v.string(),
    target: v.string(),
    at: ms,
    /** The program that an upgrade or its rollback must change the target to. */
    program: v.optional(v.string()),
    /**
     * For an upgrade that repeats until the run ends: the first fault of the same round. The run may skip such a round
     * as a whole.
     */
    round: v.optional(v.string()),
    /** Set if a step injects the fault. */
    inStep: v.optional(v.literal(true)),
    /** The custom workload that injects the fault. */
    by: v.optional(v.string()),
  }),
  /**
   * A planned fault was not started. `why` gives the reason: for example, too little stake would stay online, or too
   * little of the run was left.
   */
  "fault.skipped": v.object({ fault: v.string(), why: v.string() }),
  /** A fault began on the nodes in `targets`. For an upgrade, `program` names the new program. */
  "fault.started": v.object({
    fault: v.string(),
    kind: v.string(),
    target: v.string(),
    /** The same nodes that the text `target` describes, as a list of names. */
    targets: v.optional(v.array(id)),
    /** The program that the targets run after this upgrade or rollback. */
    program: v.optional(v.string()),
  }),
  /** An observer saw the effect of the fault, independently of the call that caused it. */
  "fault.effective": v.object({ fault: v.string(), seen: v.string() }),
  /** The run didn't observe the fault's effect. */
  "fault.ineffective": v.object({ fault: v.string(), seen: v.string() }),
  /**
   * The fault was undone: its processes were started again or its links cleared. From now on the network can recover.
   */
  "fault.ended": v.object({ fault: v.string() }),
  /** The target answers, and its chain grows again. */
  "fault.healed": v.object({ fault: v.string(), seen: v.string() }),
  /** The affected nodes didn't recover from the fault. */
  "fault.unhealed": v.object({ fault: v.string(), seen: v.string() }),
  /**
   * Other outages kept the nodes from recovering from this fault, so the run didn't wait for their recovery or judge
   * it.
   */
  "fault.unjudged": v.object({ fault: v.string() }),
  /** A sample of a metric that a custom workload or expectation declares. */
  "metric.recorded": v.object({ by: v.string(), name: v.string(), value: v.number(), node: v.optional(id) }),
  /**
   * The answer to a PromQL query: the value of each series by its labels. `error` says why there is none, or why the
   * answer is incomplete. `stale` counts the series that were left out, because their samples are from before the run.
   */
  "promql.answered": v.object({
    query: v.string(),
    values: v.record(v.string(), v.number()),
    error: v.nullable(v.string()),
    stale: v.optional(v.number()),
  }),
  /** The latencies of a round of requests to one endpoint of a node, or the failure that ended the round. */
  "bench.measured": v.object({
    node: id,
    endpoint: v.string(),
    phase: v.picklist(["load", "idle"]),
    samplesMs: v.array(ms),
    failure: v.nullable(v.string()),
  }),
  /** Free-form data that a custom workload or expectation records. */
  observation: v.object({ by: v.string(), data: v.record(v.string(), v.unknown()) }),
  /** A workload ended. The outcome is `cancelled` if the workload didn't stop when the run's duration was over. */
  "workload.ended": v.object({
    workload: v.string(),
    outcome: v.picklist(["done", "failed", "cancelled"]),
    why: v.string(),
    /** The place in the user's file that threw. Absent if the stack doesn't show it. */
    source: v.optional(v.object({ file: v.string(), line: int, column: int })),
    /** The message in `why`, without the file and line that threw. */
    unplaced: v.optional(v.string()),
    figures,
  }),
  /** A step began. `step` counts from 1, and `parent` is the step that it is part of. */
  "step.started": v.object({
    step: int,
    title: v.string(),
    parent: v.optional(int),
    /** The call in the user's file. Absent if the stack doesn't show it. */
    source: v.optional(v.object({ file: v.string(), line: int, column: int })),
    /** The nodes that the step acts on or watches. */
    nodes: v.array(id),
    /** The deadline of a wait, counted from now. */
    withinMs: v.optional(ms),
    /** Set if the step only groups other steps under a title. */
    isTitle: v.optional(v.literal(true)),
    /**
     * Set if the step isn't from the scenario, but is the command that follows `up --`, or a call of the control API.
     */
    kind: v.optional(v.picklist(["command", "call"])),
  }),
  /** A step still waits, and sees something new. `withinMs` is its deadline, counted from its start. */
  "step.waiting": v.object({ step: int, seen: v.string(), withinMs: ms }),
  /**
   * A step ended with the outcome `passed`, `failed` or `cancelled`. `failure` has the `nodes` concerned, what was
   * `expected`, and what was last `seen`. `isProof` marks a failed assertion that had no timeout, so a slow machine
   * can't be the cause. `check` identifies the failed assertion by its `label` and a digest of its `code`.
   */
  "step.ended": v.object({
    step: int,
    outcome: v.picklist(["passed", "failed", "cancelled"]),
    ms,
    /** What the step expected and last saw. `nodes` lists the nodes that didn't do what was expected. */
    failure: v.optional(v.object({ nodes: v.array(id), expected: v.string(), seen: v.string() })),
    /** Set if the failed check has no deadline, so that a slow machine can't explain the failure. */
    isProof: v.optional(v.literal(true)),
    /** Identifies the failed check by a digest of its code and by the user's label. */
    check: v.optional(v.object({ code: v.string(), label: v.optional(v.string()) })),
  }),
  /** A custom workload's `settle` failed, so what it sent may not be ready to judge. */
  "workload.unsettled": v.object({ workload: v.string(), why: v.string() }),
  /** A check was judged. The fields mean the same as in `run.json`. */
  "expectation.judged": v.object({
    expectation: v.string(),
    kind: v.string(),
    ...JudgementSchema.entries,
    /** The place in the user's file at which the judgement threw. */
    source: v.optional(v.object({ file: v.string(), line: int, column: int })),
    /** The message in `summary`, without the file and line that threw. */
    unplaced: v.optional(v.string()),
  }),
  /** The run created a process, socket, file or container. */
  "inventory.created": v.object({ kind: v.string(), id, name: v.string(), by: v.string() }),
  /**
   * `removed` says whether a process, socket, file or container of the run is gone. `by` is `foreign` if another
   * program removed the resource.
   */
  "inventory.removed": v.object({ id, removed: v.boolean(), by: v.optional(v.literal("foreign")) }),
  /** A human-readable warning. It doesn't change the outcome of the run. */
  warning: v.object({
    text: v.string(),
    /** Set if the run gave up on something. The verdict then repeats the text. */
    gaveUp: v.optional(v.literal(true)),
    /**
     * The check that has stopped observing the network. With incomplete evidence, that check can still fail, but can't
     * pass.
     */
    observer: v.optional(v.string()),
  }),
  /** An error ended the run. `quoted` has the log lines that the error message quotes. */
  error: v.object({
    code: v.string(),
    message: v.string(),
    hint: v.nullable(v.string()),
    stage: v.string(),
    /** The lines of a log or a command's output that the message ends with. */
    quoted: v.optional(v.array(v.string())),
  }),
  /** The run reached its verdict. */
  "run.verdict": v.object({
    verdict: v.picklist(["passed", "failed", "inconclusive", "error", "interrupted"]),
    why: v.string(),
  }),
  /** The last line: the number of lines before it, and the SHA-256 of their bytes including newlines. */
  "run.ended": v.object({ count: int, sha256: v.string() }),
} as const;

export type EventType = keyof typeof EVENT_SCHEMAS;
/** The fields of one event type. */
export type EventData<T extends EventType> = v.InferOutput<(typeof EVENT_SCHEMAS)[T]>;
/** An event of any type, as readers get it. */
export type RunEvent = {
  [T in EventType]: { readonly v: 1; readonly seq: number; readonly t: number; readonly type: T } & EventData<T>;
}[EventType];
/** An event of one type. */
export type EventOf<T extends EventType> = Extract<RunEvent, { type: T }>;

/** Records events, and adds sequence number and time. */
export interface EventSink {
  /**
   * Appends an event to `events.ndjson`.
   * @example ctx.events.emit("observation", { by: "reads", data: { height: 7 } });
   */
  emit<T extends EventType>(type: T, data: EventData<T>): void;
}
