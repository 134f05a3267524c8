import { must } from "../../core/errors.ts";
import { FAULT_KINDS, type FaultName } from "../../faults/kinds.ts";
import type { Moment } from "../../faults/moments.ts";
import { bootstrapMs } from "../../model/chain-definition.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { chaosOf, type FixedFault, faultsOf, fixedFault, withFaults } from "../document.ts";
import { driveFor, RECONNECT_MS } from "../episodes.ts";
import { type ThemeDraw, withDrive } from "./theme.ts";

/** Blocks come by chance, so the time of k blocks often has fewer. */
const SPARE_BLOCKS = 8;

/** The options of a fault that a story doesn't leave to chance. */
interface Chosen {
  readonly when?: Moment;
  readonly targets?: string[];
  readonly oneWay?: false;
}

/** Lays fixed faults on one node after those that the trial has, and makes the drive long enough for them. */
export class Story {
  /** The last node. No other node depends on its links in any layout. */
  readonly node: string;
  readonly blockMs: number;
  readonly #draw: ThemeDraw;
  readonly #document: WrittenDocument;
  readonly #faults: FixedFault[];
  #now: number;

  constructor(document: WrittenDocument, draw: ThemeDraw) {
    const { plan, forecast } = draw.resolved;
    this.#draw = draw;
    this.#document = document;
    this.#faults = [...faultsOf(document)];
    this.node = must(plan.topology.nodes.at(-1), "the last node").name;
    this.blockMs = Math.max(plan.consensus.slotMs, forecast.blockIntervalMs);
    this.#now = this.#faults.length === 0 ? 0 : this.#recovered();
  }

  /** Returns the way in which the node starts with an empty disk. Only one that no fault has hit yet can join. */
  get arrival(): "join" | "wipe" {
    return this.#faults.length === 0 && this.#draw.random.int(0, 1) === 0 ? "join" : "wipe";
  }

  /** The time after which the nodes have final blocks. Only a simulation can afford to wait for a large k. */
  get finalityMs(): number {
    const { k } = this.#draw.resolved.plan.consensus;
    return this.blockMs * (this.#draw.isSimulated ? k + 3 : Math.min(k + SPARE_BLOCKS, 30));
  }

  wait(ms: number): this {
    this.#now += ms;
    return this;
  }

  /** Waits until the nodes have recovered from the faults so far. */
  recover(): this {
    this.#now = this.#recovered();
    return this;
  }

  /** Starts a fault now. @param forMs its length, of which a kind may draw a part */
  hit(kind: FaultName, forMs: number, options: Chosen = {}): this {
    const { random, resolved } = this.#draw;
    const room = { random, plan: resolved.plan, targets: [this.node], forMs: 1_000 * Math.ceil(forMs / 1_000) };
    const drawn = FAULT_KINDS[kind].draw(room) ?? { targets: room.targets };
    this.#faults.push(fixedFault({ kind, ...drawn, ...options }, 1_000 * Math.ceil(this.#now / 1_000)));
    return this;
  }

  /** Returns the trial, with this much of the drive left after the node has recovered. */
  end(afterMs = 0): WrittenDocument {
    const hit = this.#faults.map(({ targets }) => (Array.isArray(targets) ? targets.length : 1));
    const mostDown = Math.max(chaosOf(this.#document).maxUnavailable, ...hit);
    return withDrive(withFaults(this.#document, this.#faults, mostDown), this.#recovered() + afterMs);
  }

  #recovered(): number {
    const { isSimulated, resolved } = this.#draw;
    return driveFor(this.#faults, resolved.plan) + bootstrapMs(this.#document) + (isSimulated ? 0 : RECONNECT_MS);
  }
}

/** Keeps the kinds of fault that both the backend and the nodes can take. */
export function possible({ resolved: { capabilities } }: ThemeDraw, kinds: readonly FaultName[]): readonly FaultName[] {
  const able = capabilities.filter(({ backend, nodeKind }) => backend && nodeKind).map(({ capability }) => capability);
  return kinds.filter((kind) => FAULT_KINDS[kind].needs.every((need) => able.includes(need)));
}
