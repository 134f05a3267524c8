import { CodedError } from "../core/errors.ts";
import type {
  Cluster,
  DiskCondition,
  Node,
  NodeControl,
  NodeEnd,
  NodeStarts,
  ProcessObservation,
  RunningNode,
} from "../model/backend/cluster.ts";
import type { LinkCondition } from "../model/conditions.ts";
import type { EventSink } from "../model/events/events.ts";
import { finalPanics, type LoggedPanic, type Panic, panicsIn } from "../model/logs/log-text.ts";
import type { NodeStop } from "../model/node/node-stop.ts";
import type { StartSettings } from "../model/node/start-settings.ts";

/** A stop's event records at most this many panics. The check of the logs reports any further ones. */
const MOST_PANICS = 20;

/**
 * The base class of every backend's cluster. Everything that custom code may call is a property instead of a method, so
 * that it can be destructured: `const { node, running } = ctx.cluster`.
 */
export abstract class BackendCluster<Member extends { view(): Node }> implements Cluster, Controlled {
  readonly control: NodeControl;
  readonly #events: EventSink;
  readonly #members = new Map<string, Member>();
  readonly #listeners = new Set<(end: NodeEnd) => void>();
  /**
   * The length of each node's log at its last crash. A log spans all restarts, so only the panics after this position
   * can explain the next crash.
   */
  readonly #linesAtCrash = new Map<string, number>();
  /** The nodes that the scenario allows to exit, each with the length of its log when the exit was allowed. */
  readonly #mayExit = new Map<string, number>();
  readonly #disks = new Map<string, DiskCondition>();

  constructor(events: EventSink) {
    this.#events = events;
    this.control = controlOf(this, events, this.#disks);
  }

  abstract act(name: string, act: NodeAct, signal?: AbortSignal): Promise<void>;
  abstract setLinks(conditions: readonly LinkCondition[], signal?: AbortSignal): Promise<void>;
  abstract readonly observe: (name: string) => Promise<ProcessObservation>;

  readonly nodes = (): readonly Node[] => this.members().map((member) => member.view());
  readonly node = (name: string): Node => this.member(name).view();
  readonly running = (): readonly RunningNode[] => this.nodes().filter((node) => node.state === "running");
  /** Always throws, because the plan has no services. A run with services overrides this function. */
  readonly service = (name: string): never => {
    const hint = "Declare it with .service(...) in the scenario.";
    throw new CodedError("NR-SERVICE-USE", `the plan has no service ${JSON.stringify(name)}`, { hint });
  };
  readonly onEnd = (listener: (end: NodeEnd) => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  /** Returns the backend's internal object for each node, validators first. */
  members(): readonly Member[] {
    return [...this.#members.values()];
  }

  /** @throws CodedError NR-NODE-UNKNOWN */
  protected member(name: string): Member {
    const member = this.#members.get(name);
    if (member) return member;
    throw new CodedError("NR-NODE-UNKNOWN", `there is no node ${JSON.stringify(name)} in this network`, {
      hint: `Its nodes are ${[...this.#members.keys()].join(", ")}.`,
    });
  }

  protected add(name: string, member: Member): void {
    this.#members.set(name, member);
  }

  /**
   * Creates the accessors for the nodes' start settings, for a backend that stores those settings on its node objects.
   */
  protected startsOf(member: (name: string) => { settings: StartSettings }): NodeStarts {
    return {
      settingsOf: (name) => member(name).settings,
      choose(name, settings) {
        member(name).settings = settings;
      },
      allowExit: (name) => {
        this.#mayExit.set(name, this.#logLength(name, this));
        return () => this.#mayExit.delete(name);
      },
    };
  }

  /**
   * Records that a node has exited and notifies the listeners.
   * @param sinceRequest the log since the node was asked to stop, because the stop can't have caused an earlier panic
   */
  protected ended(exit: NodeEnd, stop?: NodeStop, sinceRequest?: Iterable<string>): void {
    if (stop) {
      // This also keeps these panics from explaining the node's next crash.
      const last = stop.code ? this.#finalPanics(exit.node, this) : [];
      const isFailure = Boolean(stop.code) || stop.outcome !== "clean";
      const logged = isFailure && sinceRequest ? [...panicsIn(sinceRequest)] : last.slice(0, 1);
      const [panic, ...laterPanics] = logged.slice(0, MOST_PANICS).map(({ time: _time, ...untimed }) => untimed);
      const panics = { ...(panic && { panic }), ...(laterPanics.length > 0 && { laterPanics }) };
      this.#events.emit("node.stopped", { node: exit.node, start: exit.start, ...stop, ...panics });
    }
    // Even if the node may exit, its exit is unexpected if the backend killed it or another program took its port.
    const mayExit = this.#mayExit.has(exit.node) || this.#disks.get(exit.node) === "full";
    const expected = mayExit && exit.cause === undefined;
    const panics = exit.expected ? [] : this.#finalPanics(exit.node, this);
    const end = exit.expected ? exit : { ...exit, expected, why: exit.why + panicText(panics[0]) };
    // Don't attach panics to an exit that a full disk allows. Checks match those panics by their timestamps instead.
    const own = this.#mayExit.has(exit.node) && { panics };
    this.#events.emit("node.ended", { ...end, ...(!exit.expected && expected && { allowed: true, ...own }) });
    for (const listener of this.#listeners) listener(end);
  }

  #finalPanics(node: string, { log }: Cluster): LoggedPanic[] {
    const afterLine = Math.max(this.#linesAtCrash.get(node) ?? 0, this.#mayExit.get(node) ?? 0);
    const { panics, lines } = finalPanics(log?.(node) ?? [], afterLine);
    this.#linesAtCrash.set(node, lines);
    return panics;
  }

  #logLength(node: string, { log }: Cluster): number {
    let lines = 0;
    for (const _ of log?.(node) ?? []) lines++;
    return lines;
  }
}

function panicText(panic: Panic | undefined): string {
  return panic ? `; it panicked${panic.location ? ` at ${panic.location}` : ""}: ${panic.message}` : "";
}

/** An action on one node. {@link NodeControl} describes each of them. */
export type NodeAct =
  | "restart"
  | "stop"
  | "start"
  | "kill"
  | "pause"
  | "resume"
  | "wipe"
  | `disk-${DiskCondition}`
  | { readonly clockOffsetMs: number };

/** The operations that a backend must provide for {@link controlOf}. */
export interface Controlled {
  nodes(): readonly Node[];
  act(name: string, act: NodeAct, signal?: AbortSignal): Promise<void>;
  setLinks(conditions: readonly LinkCondition[], signal?: AbortSignal): Promise<void>;
}

/**
 * Creates the node control for workloads. It records every pause and every change to links and clocks, because
 * expectations must know the network's conditions.
 * @param disks is kept up to date with the disk faults that are active, by node
 */
export function controlOf(
  backend: Controlled,
  events: EventSink,
  disks = new Map<string, DiskCondition>(),
): NodeControl {
  const paused = new Set<string>();
  /** The nodes that may be paused. A node is listed even if the call to pause it failed or was aborted. */
  const frozen = new Set<string>();
  const shifted = new Set<string>();
  let linked = false;

  const perform = async (name: string, act: NodeAct, signal?: AbortSignal): Promise<void> => {
    // Note the clock shift before the call, because even a call that fails may have shifted the node's clock.
    if (typeof act === "object") shifted.add(name);
    if (act === "pause") frozen.add(name);
    await backend.act(name, act, signal);
    if (typeof act === "object") {
      if (act.clockOffsetMs === 0) shifted.delete(name);
      events.emit("node.clock", { node: name, offsetMs: act.clockOffsetMs });
    } else if (act === "pause") {
      frozen.add(name);
      paused.add(name);
      events.emit("node.paused", { node: name, paused: true });
    } else {
      if (act === "wipe") events.emit("node.wiped", { node: name });
      frozen.delete(name);
      if (paused.delete(name)) events.emit("node.paused", { node: name, paused: false });
    }
  };
  const setLinks = async (conditions: readonly LinkCondition[], signal?: AbortSignal): Promise<void> => {
    // New conditions may take effect as soon as the call begins, so record them first.
    if (conditions.length > 0) events.emit("links.set", { conditions: [...conditions] });
    linked ||= conditions.length > 0;
    await backend.setLinks(conditions, signal);
    if (conditions.length > 0 || !linked) return;
    events.emit("links.set", { conditions: [] });
    linked = false;
  };
  const setDisk = async (name: string, condition: DiskCondition, signal?: AbortSignal): Promise<void> => {
    // A disk fault can affect the node during the call, so record the fault's start before the call and its end after.
    if (condition !== "sound") {
      disks.set(name, condition);
      events.emit("node.disk", { node: name, condition });
    }
    await backend.act(name, `disk-${condition}`, signal);
    if (condition === "sound" && disks.delete(name)) events.emit("node.disk", { node: name, condition });
  };

  return {
    restart: (name, signal) => perform(name, "restart", signal),
    stop: (name, signal) => perform(name, "stop", signal),
    start: (name, signal) => perform(name, "start", signal),
    kill: (name, signal) => perform(name, "kill", signal),
    pause: (name, signal) => perform(name, "pause", signal),
    resume: (name, signal) => perform(name, "resume", signal),
    wipe: (name, signal) => perform(name, "wipe", signal),
    setClockOffset: (name, clockOffsetMs, signal) => perform(name, { clockOffsetMs }, signal),
    setLinks,
    setDisk,
    async release(signal) {
      // Resume only the nodes that this run paused. Resuming a node that froze by itself would hide that failure.
      await Promise.all([...frozen].map((name) => perform(name, "resume", signal)));
      await Promise.all([...shifted].map((name) => perform(name, { clockOffsetMs: 0 }, signal)));
      await Promise.all([...disks.keys()].map((name) => setDisk(name, "sound", signal)));
      await setLinks([], signal);
    },
  };
}

/** Converts the state of a node's process, which is null if it isn't running, to an observation. */
export function observationOf(process: Omit<ProcessObservation, "alive"> | null): ProcessObservation {
  return { alive: process !== null, paused: process?.paused ?? false, identity: process?.identity ?? null };
}

/** Creates the error for an action that the node's state doesn't allow. */
export function wrongState(act: string, name: string, state: string): CodedError {
  return new CodedError("NR-NODE-STATE", `can't ${act} ${name}: ${state}`);
}
