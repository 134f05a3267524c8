import { bootstrapMs } from "../../../model/node/chain-definition.ts";
import { stakeOf } from "../../../model/stake.ts";
import type { WrittenDocument } from "../../../plan/written.ts";
import type { FaultEffect } from "../../../workloads/faults/kind.ts";
import { FAULT_KINDS, type FaultName, kindOf } from "../../../workloads/faults/kinds.ts";
import type { Moment } from "../../../workloads/faults/moments.ts";
import { keepsQuorum } from "../../../workloads/faults/targets.ts";
import { byWeight, type Weights } from "../../../workloads/traffic/draws.ts";
import { type FixedFault, faultsOf, fixedFault } from "../document.ts";
import { driveFor, RECONNECT_MS } from "../episodes.ts";
import { drawAbsence, drawTargets, type Scope, withOutages } from "../outage.ts";
import { type ThemeDraw, withDrive } from "./theme.ts";

/** A margin in blocks. Blocks are random, so the mean time for k blocks often yields fewer than k. */
const SPARE_BLOCKS = 8;

/** After faults with these effects, the nodes needn't connect again. */
const KEEPS_CONNECTIONS: readonly FaultEffect[] = ["delay", "bandwidth", "clock"];

/** The targets of faults that must leave a quorum, such as a wipe. */
export const FEW: Weights<Scope> = { spare: 3, minority: 1 };
export const ANY: Weights<Scope> = { any: 4, minority: 1, majority: 2 };

/** The options of a fault that the caller sets. All others are drawn at random. */
interface Chosen {
  readonly when?: Moment;
  readonly targets?: string[];
  readonly oneWay?: false;
}

/** The weights with which a theme draws an outage. */
interface Outage {
  /** The faults that take the nodes down. */
  readonly by: Weights<FaultName>;
  /** The faults that may already affect the same nodes when the outage begins. */
  readonly inside: Weights<FaultName | "nothing">;
  readonly forMs: number;
  /** How long the enclosing fault continues after the nodes return. Without this, it may also end earlier. */
  readonly outlastedMs?: number;
}

/**
 * Builds a sequence of faults on the same nodes, after the trial's existing faults, and extends the drive to fit them.
 */
export class FaultSequence {
  readonly targets: string[];
  readonly blockMs: number;
  readonly #draw: ThemeDraw;
  readonly #document: WrittenDocument;
  readonly #faults: FixedFault[];
  #now: number;

  /**
   * Starts a sequence.
   * @param targets the names of the nodes, or the weights by which they are drawn
   */
  constructor(document: WrittenDocument, draw: ThemeDraw, targets: Weights<Scope> | string[]) {
    const { plan, forecast } = draw.resolved;
    this.#draw = draw;
    this.#document = document;
    this.#faults = [...faultsOf(document)];
    this.targets = Array.isArray(targets) ? targets : drawTargets(draw.random, plan, targets);
    this.blockMs = Math.max(plan.consensus.slotMs, forecast.blockIntervalMs);
    this.#now = this.#faults.length === 0 ? 0 : this.#recovered();
  }

  get hasFaults(): boolean {
    return this.#faults.length > 0;
  }

  /** The fault that makes the nodes start with an empty disk. A late join is possible only if no fault came before. */
  get arrival(): "join" | "wipe" {
    return !this.hasFaults && this.#draw.random.int(0, 1) === 0 ? "join" : "wipe";
  }

  /** The time after which the nodes have final blocks. Only a simulation can afford to wait for a large k. */
  get finalityMs(): number {
    const { k } = this.#draw.resolved.plan.consensus;
    return this.blockMs * (this.#draw.isSimulated ? k + 3 : Math.min(k + SPARE_BLOCKS, 30));
  }

  /** Draws how long the nodes stay down. A majority must return before the others can finalise blocks without it. */
  absenceMs(longMs: number): number {
    const { random, resolved } = this.#draw;
    const { nodes } = resolved.plan.topology;
    const up = nodes.filter(({ name }) => !this.targets.includes(name));
    const isMost = up.length > 0 && !keepsQuorum(stakeOf(up), stakeOf(nodes));
    const safeMs = (resolved.plan.consensus.k * this.blockMs) / 2;
    return drawAbsence(random, resolved.plan, isMost ? Math.min(longMs, safeMs) : longMs);
  }

  wait(ms: number): this {
    this.#now += ms;
    return this;
  }

  /** Waits until this time of the drive, unless earlier faults last longer. */
  waitUntil(ms: number): this {
    this.#now = Math.max(this.#now, ms);
    return this;
  }

  /** Waits until the nodes have recovered from the faults so far. */
  recover(): this {
    this.#now = this.#recovered();
    return this;
  }

  /**
   * Adds a fault at the sequence's current time. @param forMs its duration; some kinds of fault use only a part of it
   */
  hit(kind: FaultName, forMs: number, options: Chosen = {}): this {
    const { random, resolved } = this.#draw;
    const room = { random, plan: resolved.plan, targets: this.targets, forMs: 1_000 * Math.ceil(forMs / 1_000) };
    const drawn = FAULT_KINDS[kind].draw(room) ?? { targets: room.targets };
    this.#faults.push(fixedFault({ kind, ...drawn, ...options }, 1_000 * Math.ceil(this.#now / 1_000)));
    return this;
  }

  /** Takes the nodes down with a random fault, alone or during another fault. */
  outage({ by, inside, forMs, outlastedMs }: Outage): this {
    const draw = this.#draw;
    const { random } = draw;
    const kind = random.pick(possible(draw, byWeight(by)));
    const outers = byWeight(inside).filter((one) => one === "nothing" || possible(draw, [one]).length > 0);
    const outer = random.pick(outers);
    if (outer === "nothing") return this.hit(kind, forMs);
    // This delay lets the enclosing fault take effect, and lets partitioned nodes make blocks of their own.
    const beforeMs = this.blockMs * random.int(5, 10);
    const afterMs = outlastedMs === undefined ? random.float() * (forMs + 5 * this.blockMs) : forMs + outlastedMs;
    const bothWays = outer === "partition" && outlastedMs !== undefined && ({ oneWay: false } as const);
    return this.hit(outer, beforeMs + afterMs, { ...bothWays })
      .wait(beforeMs)
      .hit(kind, forMs);
  }

  /** Returns the trial's scenario, which runs on for `afterMs` after the nodes have recovered from the last fault. */
  end(afterMs = 0): WrittenDocument {
    return this.#until(this.#recovered() + afterMs);
  }

  /** Like `end`, but the nodes may still reconnect after the drive, while the run waits for finality. */
  stop(afterMs = 0): WrittenDocument {
    return this.#until(this.#recovered(0) + afterMs);
  }

  #until(driveMs: number): WrittenDocument {
    return withDrive(withOutages(this.#document, this.#faults, this.#draw.resolved.plan), driveMs);
  }

  #recovered(reconnectMs = this.#draw.isSimulated ? 0 : RECONNECT_MS): number {
    const { plan } = this.#draw.resolved;
    const parting = this.#faults.filter((fault) => !KEEPS_CONNECTIONS.includes(kindOf(fault).effect));
    const endMs = Math.max(driveFor(this.#faults, plan), driveFor(parting, plan) + reconnectMs);
    return endMs + bootstrapMs(this.#document);
  }
}

/** Keeps the kinds of fault that both the backend and the nodes support. */
export function possible({ resolved: { capabilities } }: ThemeDraw, kinds: readonly FaultName[]): readonly FaultName[] {
  const able = capabilities.filter(({ backend, nodeKind }) => backend && nodeKind).map(({ capability }) => capability);
  return kinds.filter((kind) => FAULT_KINDS[kind].needs.every((need) => able.includes(need)));
}
