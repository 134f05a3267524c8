/**
 * Finds the faults that direct calls of `cluster.control` have caused. Unlike planned faults, they have no `fault.*`
 * events, so they are derived from the calls.
 */

import type { EventOf, RunEvent } from "../../events/events.ts";
import type { Draft } from "./start.ts";

type Call = EventOf<"control.called">;
type Link = NonNullable<Call["conditions"]>[number];

/** A fault that a call of `cluster.control` caused. It lasts until a later call or the run undoes it. */
export interface ControlFault {
  /** The fault's name in reports, such as `control call 2`. */
  readonly fault: string;
  /** The kind of planned fault that has the same effect as the call. */
  readonly kind: keyof typeof OF_LINKS | (typeof OF_PROCESSES)[number] | "pause" | "clock-offset" | "disk-full";
  readonly targets: readonly string[];
  readonly links: readonly Link[];
  readonly call: Call;
  /** The event that undid the fault; null while it lasts. */
  readonly undone: RunEvent | null;
  /** The time at which the chain of every target had grown again; null until then. */
  readonly recoveredAt: number | null;
}

/** The faults that end a node's process. Its next start undoes them. */
const OF_PROCESSES = ["stop", "kill", "restart", "power-cut", "wipe"] as const;

const OF_LINKS = {
  partition: cutsOff,
  loss: (link, call) => link.loss > 0 && !cutsOff(link, call),
  delay: ({ loss, delayMs, jitterMs }) => loss < 1 && delayMs + jitterMs > 0,
  bandwidth: ({ loss, bandwidthKbit }) => loss < 1 && bandwidthKbit !== undefined,
} as const satisfies Record<string, (link: Link, call: Call) => boolean>;
const LINK_KINDS = Object.keys(OF_LINKS) as (keyof typeof OF_LINKS)[];

function cutsOff({ from, to, loss }: Link, { cutOff = [] }: Call): boolean {
  return loss === 1 && (cutOff.includes(from) || cutOff.includes(to));
}

export function foldControlFaults(events: readonly RunEvent[]): readonly ControlFault[] {
  const faults = new ControlFaults();
  for (const event of events) faults.take(event);
  return faults.all;
}

/** Returns true for a fault that ends a node's process. */
export function endsProcess({ kind }: ControlFault): boolean {
  return OF_PROCESSES.some((one) => one === kind);
}

/** Returns true for a fault that ends or freezes a node's process. */
export function holdsProcess(fault: ControlFault): boolean {
  return endsProcess(fault) || fault.call.call === "pause";
}

/** Follows the calls, and the events that show their effects. It needs every event of a run, in order. */
export class ControlFaults {
  readonly #all = new Set<Draft<ControlFault>>();
  readonly #open = new Set<Draft<ControlFault>>();
  /**
   * The faults that were undone but whose targets are still recovering. Each entry has the network's height when the
   * fault was undone, and the targets that haven't passed that height yet.
   */
  readonly #recovering = new Map<Draft<ControlFault>, { readonly height: number; readonly nodes: Set<string> }>();
  readonly #running = new Set<string>();
  readonly #volatile = new Set<string>();
  readonly #withChain = new Set<string>();
  #height = 0;
  #count = 0;

  /** The faults in the order of their calls. */
  get all(): readonly ControlFault[] {
    return [...this.#all];
  }

  /** The faults that haven't been undone. */
  get open(): readonly ControlFault[] {
    return [...this.#open];
  }

  take(event: RunEvent): void {
    switch (event.type) {
      case "control.called":
        return this.#called(event);
      case "control.failed":
        return this.#failed(event);
      case "node.started":
      case "service.started":
        this.#running.add(nameIn(event));
        return this.#undo(event, OF_PROCESSES, nameIn(event));
      case "node.ended":
      case "service.ended":
        this.#running.delete(nameIn(event));
        return this.#undo(event, ["pause"], nameIn(event));
      case "node.paused":
      case "service.paused":
        return this.#undo(event, event.paused ? [] : ["pause"], nameIn(event));
      case "node.clock":
        return this.#undo(event, event.offsetMs === 0 ? ["clock-offset"] : [], event.node);
      case "node.disk":
        this.#volatile[event.condition === "volatile" ? "add" : "delete"](event.node);
        return this.#undo(event, event.condition === "full" ? [] : ["disk-full"], event.node);
      case "stage.started":
        // The heal stage clears all link faults. No other event would show that for the links of services.
        return this.#undo(event, event.stage === "heal" ? LINK_KINDS : []);
      case "chain.view":
        return this.#viewed(event);
    }
  }

  #called(call: Call): void {
    if (call.call === "setLinks" || call.call === "release") return this.#setLinks(call);
    const { target: node = "" } = call;
    const kind = this.#kindOf(call, node);
    if (kind === null || this.open.some((one) => one.kind === kind && one.targets.includes(node))) return;
    this.#begin(call, kind, [node]);
  }

  /** Returns the kind of fault that a control call causes on a node, or null if the call does no harm. */
  #kindOf({ call, offsetMs, condition }: Call, node: string): ControlFault["kind"] | null {
    // A call to wipe a running node is refused, so it causes no fault.
    if (call === "wipe") return this.#running.has(node) ? null : call;
    if (call === "setClockOffset") return offsetMs === 0 ? null : "clock-offset";
    if (call === "setDisk") return condition === "full" ? "disk-full" : null;
    if (!this.#running.has(node)) return null;
    if (call === "pause") return call;
    if (call !== "stop" && call !== "kill" && call !== "restart") return null;
    return this.#volatile.has(node) ? "power-cut" : call;
  }

  #setLinks(call: Call): void {
    for (const kind of LINK_KINDS) {
      const links = (call.conditions ?? []).filter((link) => OF_LINKS[kind](link, call));
      const before = this.open.find((one) => one.kind === kind)?.links ?? [];
      if (JSON.stringify(links) === JSON.stringify(before)) continue;
      this.#undo(call, [kind]);
      const targets = (links.every((link) => cutsOff(link, call)) && call.cutOff) || fewestEnds(links);
      if (links.length > 0) this.#begin(call, kind, targets, links);
    }
  }

  /**
   * Discards the faults of a control call that failed. Such a call has changed nothing, so checks must not blame it for
   * a node's misbehaviour.
   */
  #failed({ call }: EventOf<"control.failed">): void {
    const isFailed = (event: RunEvent | null) => event?.type === "control.called" && event.seq === call;
    for (const fault of this.#all) {
      if (isFailed(fault.undone)) {
        Object.assign(fault, { undone: null, recoveredAt: null });
        this.#recovering.delete(fault);
        this.#open.add(fault);
      }
      // Keep the fault of a failed restart if the restart has already ended the node's process.
      const hasEnded = fault.call.call === "restart" && !this.#running.has(fault.call.target ?? "");
      if (!isFailed(fault.call) || fault.undone || hasEnded) continue;
      this.#all.delete(fault);
      this.#open.delete(fault);
    }
  }

  #begin(call: Call, kind: ControlFault["kind"], targets: readonly string[], links: ControlFault["links"] = []): void {
    const fault = {
      fault: `control call ${++this.#count}`,
      kind,
      targets,
      links,
      call,
      undone: null,
      recoveredAt: null,
    };
    this.#all.add(fault);
    this.#open.add(fault);
  }

  #undo(event: RunEvent, kinds: readonly ControlFault["kind"][], target?: string): void {
    for (const fault of this.#open) {
      if (!kinds.includes(fault.kind) || (target !== undefined && !fault.targets.includes(target))) continue;
      this.#open.delete(fault);
      fault.undone = event;
      const nodes = new Set(fault.targets.filter((name) => this.#withChain.has(name)));
      if (nodes.size > 0) this.#recovering.set(fault, { height: this.#height, nodes });
      else fault.recoveredAt = event.t;
    }
  }

  #viewed({ node, height, t }: EventOf<"chain.view">): void {
    this.#withChain.add(node);
    this.#height = Math.max(this.#height, height);
    for (const [fault, waiting] of this.#recovering) {
      if (height > waiting.height) waiting.nodes.delete(node);
      if (waiting.nodes.size > 0) continue;
      fault.recoveredAt = t;
      this.#recovering.delete(fault);
    }
  }
}

function nameIn(event: { readonly node: string } | { readonly service: string }): string {
  return "node" in event ? event.node : event.service;
}

/** Returns a small set of nodes that touches every link, so that a node cut off from all others is the only target. */
function fewestEnds(links: readonly Link[]): string[] {
  const chosen: string[] = [];
  for (let left = links; left.length > 0; ) {
    const ends = Map.groupBy([...left.map(({ from }) => from), ...left.map(({ to }) => to)], (name) => name);
    const [busiest] = [...ends].reduce((most, one) => (one[1].length > most[1].length ? one : most));
    chosen.push(busiest);
    left = left.filter(({ from, to }) => from !== busiest && to !== busiest);
  }
  return chosen;
}
