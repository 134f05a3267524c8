import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import { Turns } from "../../core/turns.ts";
import { pause } from "../../core/wait.ts";
import { callControl, controlUrlOf } from "../../host/control-client.ts";
import { processUsage } from "../../host/processes/process-usage.ts";
import { processesOf } from "../../host/processes/processes.ts";
import { logLines } from "../../host/run-folder/log-lines.ts";
import { type Capability, DISK_FAULTS } from "../../model/backend/capability.ts";
import {
  type FilteredPeer,
  type Node,
  type NodeControl,
  type ProcessObservation,
  type ProcessUsage,
  type RunningNode,
} from "../../model/backend/cluster.ts";
import { type DeployContext } from "../../model/backend/deployer.ts";
import type { LinkCondition } from "../../model/conditions.ts";
import type { AnswerOf } from "../../model/control-calls.ts";
import type { EventSink, NodeProcess } from "../../model/events/events.ts";
import { plainLines } from "../../model/logs/log-text.ts";
import { BackendCluster, type NodeAct, observationOf } from "../cluster.ts";
import { nodeLog } from "../managed/node-files.ts";

/** The run on this machine that deployed the network. */
export interface OwnRun {
  readonly runId: string;
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** True if that run's nodes are local processes, which can be checked directly. Other nodes are polled over HTTP. */
  readonly hasProcesses: boolean;
  /** Set if the process that runs the network serves the control API, through which this run can inject faults. */
  readonly control?: RemoteControl | undefined;
}

export interface RemoteControl {
  readonly url: string;
  readonly capabilities: readonly Capability[];
  /** True if the network's backend counts the packets that faults affect. */
  readonly countsPackets: boolean;
}

/** Asks a network what it can do for an attached run. Returns undefined if it has no control API. */
export async function remoteControlOf(folder: string): Promise<RemoteControl | undefined> {
  const url = controlUrlOf(folder);
  if (url === null) return undefined;
  const signal = AbortSignal.timeout(SILENT_MS);
  const isPassedOn = (capability: Capability) => !DISK_FAULTS.includes(capability) && capability !== "node.join";
  try {
    const { capabilities, nodes } = await callControl(url, "status", { signal });
    const { packets } = await callControl(url, "observe", { name: nodes[0]?.name, signal });
    return { url, capabilities: capabilities.filter(isPassedOn), countsPackets: packets !== undefined };
  } catch {
    // Continue without the control API if the network's runner is frozen or exiting. Its nodes can still be watched.
    return undefined;
  }
}

const POLL_MS = 1_000;
/**
 * The polling interval is short, because checks tolerate the effects of another caller's fault only from the time at
 * which this run learns of that fault.
 */
const FOLLOW_MS = 200;
const CALL_TIMEOUT_MS = 2_000;
/** A node that isn't a local process counts as down if it hasn't responded for this long. */
const SILENT_MS = 10_000;

export type AttachedNode = Pick<RunningNode, "planned" | "bound" | "client">;

interface Member extends AttachedNode {
  /** Cached, because scanning the process table takes milliseconds and `view` is called often. */
  handle: string;
  process?: NodeProcess;
  /** Who paused the node: this run, or another caller of the control API. This run records its own pauses elsewhere. */
  pausedBy: "run" | "call" | null;
  /**
   * The start number of the node's last process that exited, as reported by the network's runner. Absent until first
   * queried.
   */
  endedStart?: number;
  /** Number of starts. A node that responds again after an outage counts as restarted. */
  start: number;
  downReason: string | null;
  answeredAt: number;
  view(): Node;
}

/** Nodes that existed before the run. The run controls them only through the runner that started them. */
export class AttachedCluster extends BackendCluster<Member> {
  declare control: NodeControl;
  readonly filtered?: (name: string) => Promise<readonly FilteredPeer[] | null>;
  readonly log?: (name: string) => Iterable<string>;
  readonly usage?: (name: string) => Promise<ProcessUsage | null>;
  readonly #clock: Clock;
  readonly #events: EventSink;
  readonly #own: OwnRun | null;
  #hasLinks = false;
  #recordedLinks: readonly LinkCondition[] = [];
  /** Runs control calls one at a time, so that an older response is never applied after a newer one. */
  readonly #calls = new Turns();
  /** Ends the faults that this run injected. Faults from other callers of the control API stay active. */
  readonly releaseOwn: NodeControl["release"];

  constructor({ clock, events }: DeployContext, nodes: readonly AttachedNode[], own: OwnRun | null) {
    super(events);
    this.#clock = clock;
    this.#events = events;
    this.#own = own;
    const url = own?.control?.url;
    // Without a control API this run can't inject faults, so it has none to undo.
    this.releaseOwn = url ? this.control.release : async () => undefined;
    const release = async (signal?: AbortSignal) => {
      await this.releaseOwn(signal);
      if (url) await this.#releaseOthers(url, signal);
    };
    this.control = { ...this.control, release };
    for (const { planned, bound, client } of nodes) {
      const pid = this.#process(bound.name)?.pid;
      const handle = pid === undefined ? (bound.apiUrl ?? `http://${bound.host}:${bound.apiPort}`) : `pid ${pid}`;
      const known = pid !== undefined && ({ process: { kind: "pid", id: String(pid) } } as const);
      const state = { start: 1, pausedBy: null, downReason: null, answeredAt: clock.now() };
      const node: Member = { planned, bound, client, handle, ...known, ...state, view: () => viewOf(node) };
      this.add(planned.name, node);
      events.emit("node.started", { node: planned.name, start: 1, handle, ...known, by: "foreign" });
    }
    if (!own) return;
    const { control } = own;
    if (control?.countsPackets) {
      this.filtered = async (name) => (await callControl(control.url, "observe", { name })).packets as FilteredPeer[];
    }
    this.log = (name) => plainLines(logLines(nodeLog(own.folder, this.member(name).planned.name)));
    if (!own.hasProcesses) return;
    this.usage = async (name) => {
      const pid = this.#process(this.member(name).planned.name)?.pid;
      return pid === undefined ? null : processUsage(pid);
    };
  }

  readonly observe = async (name: string): Promise<ProcessObservation> => {
    const node = this.member(name);
    const url = this.#own?.control?.url;
    if (url && !this.#own?.hasProcesses)
      return (await callControl(url, "observe", { name })).process as ProcessObservation;
    if (!this.#own?.hasProcesses) return { alive: node.downReason === null, paused: false, identity: null };
    const found = this.#process(name);
    return observationOf(found ? { paused: found.paused, identity: `pid ${found.pid} @ ${found.startTicks}` } : null);
  };

  async act(name: string, act: NodeAct, signal?: AbortSignal): Promise<void> {
    const url = this.#controlUrl();
    const node = this.member(name);
    if (act === "pause") node.pausedBy ??= "run";
    await callControl(url, "act", { name, body: { act }, signal });
    await this.#follow(url, signal);
    if (act !== "pause" && typeof act === "string" && node.pausedBy === "run") node.pausedBy = null;
  }

  async setLinks(conditions: readonly LinkCondition[], signal?: AbortSignal): Promise<void> {
    const url = this.#controlUrl();
    // Don't clear link faults that this run never set, because they may belong to another attached run.
    if (conditions.length === 0 && !this.#hasLinks) return;
    this.#hasLinks = true;
    await this.#calls.take(async () => {
      this.#recordedLinks = conditions;
      await callControl(url, "setLinks", { body: { conditions }, signal });
    });
    this.#hasLinks = conditions.length > 0;
  }

  /** Ends the faults of other callers too, because the final checks need every node running and connected. */
  async #releaseOthers(url: string, signal?: AbortSignal): Promise<void> {
    for (const { planned, pausedBy } of this.members()) {
      if (pausedBy === "call") await this.act(planned.name, "resume", signal);
    }
    await this.#follow(url, signal);
    if (this.#recordedLinks.length === 0) return;
    await callControl(url, "heal", { signal });
    await this.#follow(url, signal);
  }

  /** Records what the network's runner has seen or done since the last poll, whether for this run or another caller. */
  #follow(url: string, signal?: AbortSignal): Promise<void> {
    return this.#calls.take(async () => {
      const { nodes, links } = await callControl(url, "conditions", { signal });
      for (const told of nodes) this.#followNode(told);
      if (isDeepStrictEqual(links, this.#recordedLinks)) return;
      this.#recordedLinks = links;
      this.#events.emit("links.set", { conditions: links });
    });
  }

  #followNode({ name, state, lastEnd }: AnswerOf<"conditions">["nodes"][number]): void {
    const node = this.members().find(({ planned }) => planned.name === name);
    if (!node) return;
    const hasEnded = lastEnd && (state === "stopped" || lastEnd.start > (node.endedStart ?? lastEnd.start));
    node.endedStart = lastEnd?.start ?? 0;
    node.answeredAt = this.#clock.now();
    if (hasEnded && node.downReason === null) this.#end(node, lastEnd.why, lastEnd.expected);
    if (state !== "stopped" && node.downReason !== null) this.#start(node, "fault");
    const paused = state === "paused";
    if (node.pausedBy === "run" || paused === (node.pausedBy === "call")) return;
    node.pausedBy = paused ? "call" : null;
    this.#events.emit("node.paused", { node: name, paused });
  }

  #controlUrl(): string {
    if (this.#own?.control) return this.#own.control.url;
    throw new CodedError("NR-ATTACH-CONTROL", "a run can't stop, start or disconnect nodes that it is attached to", {
      hint: "To inject faults, use `nomos-run run`, or attach with --run to a network of `nomos-run up`.",
    });
  }

  /** Reports nodes that go down or come back, until the signal aborts. Polls each node if their runner is gone. */
  async watch(signal: AbortSignal): Promise<void> {
    const url = this.#own?.control?.url;
    while (!signal.aborted) {
      const isFollowed =
        url !== undefined && (await Promise.allSettled([this.#follow(url, signal)]))[0].status === "fulfilled";
      if (!isFollowed && !signal.aborted) await Promise.all(this.members().map((node) => this.#poll(node, signal)));
      await pause(this.#clock, isFollowed ? FOLLOW_MS : POLL_MS, signal);
    }
  }

  async #poll(node: Member, signal: AbortSignal): Promise<void> {
    const { name } = node.planned;
    if (this.#own?.hasProcesses) {
      if (node.downReason === null && !this.#process(name)) this.#end(node, "its process ended unexpectedly");
      return;
    }
    try {
      await node.client.info({ signal, timeoutMs: CALL_TIMEOUT_MS });
    } catch (thrown) {
      if (signal.aborted || node.downReason !== null) return;
      const silent = this.#clock.now() - node.answeredAt;
      if (silent >= SILENT_MS) this.#end(node, `no response for ${Math.round(silent / 1_000)}s: ${errorText(thrown)}`);
      return;
    }
    node.answeredAt = this.#clock.now();
    if (node.downReason !== null) this.#start(node, "foreign");
  }

  #start(node: Member, by: "fault" | "foreign"): void {
    const { name } = node.planned;
    const pid = this.#process(name)?.pid;
    if (pid !== undefined) Object.assign(node, { handle: `pid ${pid}`, process: { kind: "pid", id: String(pid) } });
    node.downReason = null;
    const { handle, process } = node;
    this.#events.emit("node.started", { node: name, start: ++node.start, handle, ...(process && { process }), by });
  }

  #end(node: Member, why: string, expected = false): void {
    node.downReason = why;
    this.ended({ node: node.planned.name, start: node.start, expected, why });
  }

  #process(name: string) {
    if (!this.#own?.hasProcesses) return undefined;
    return processesOf(this.#own.runId).find((process) => process.role === "node" && process.node === name);
  }
}

function viewOf({ planned, bound, client, start, downReason, handle, process }: Member): Node {
  if (downReason !== null) return { state: "stopped", planned, bound, why: downReason };
  return { state: "running", planned, bound, client, start, handle, ...(process && { process }) };
}
