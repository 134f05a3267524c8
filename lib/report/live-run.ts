import { basename } from "node:path";
import type { Clock } from "../core/clock.ts";
import type { EventOf, RunEvent } from "../model/events/events.ts";
import { stepName } from "../model/evidence/folds/steps.ts";
import { seconds } from "../model/evidence/text.ts";
import type { Plan } from "../model/plan.ts";
import { hasSteps } from "../model/steps.ts";
import { nodesText } from "../plan/topology/check-program.ts";
import { type Detail, type EventLine, Narrator } from "./narrator.ts";
import { printable } from "./printable.ts";
import type { RunHeader } from "./reporter.ts";
import { shortIds } from "./shorten.ts";

/** Beyond this many events, traffic events are dropped, because a reporter may hold a second copy of them. */
const MOST_EVENTS = 1_000_000;
const TRAFFIC = /^(tx|block|blob)\.|^chain\.view$/;

/** Tracks a run in progress for the live reporters. */
export class LiveRun {
  readonly #plan: Plan;
  readonly #clock: Clock;
  readonly #progress = new ProgressFold();
  readonly #narrator: Narrator;
  readonly now: ProgressFold["now"] = this.#progress.now;
  /** The start of the run on this process's clock. Each event corrects it. */
  #startedAt: number;
  readonly #settleMs: number | undefined;
  #events: RunEvent[] = [];
  #isLong = false;

  constructor({ plan, program, forecast, verbose }: RunHeader, detail: Detail, clock: Clock) {
    // Show only the program's file name, so that the first line fits a terminal. The verdict has the whole path.
    const short = program && { ...program, program: basename(program.program) };
    this.#narrator = new Narrator(nodesText(plan.nodeKind, short), verbose ? "all" : detail);
    this.#settleMs = forecast && forecast.settleSlots * plan.consensus.slotMs;
    this.#plan = plan;
    this.#clock = clock;
    this.#startedAt = clock.now();
  }

  /** Returns the line to print for an event; null if it isn't shown. */
  event(event: RunEvent): EventLine | null {
    this.#startedAt = this.#clock.now() - event.t;
    this.#progress.event(event);
    if (!this.#isLong || !TRAFFIC.test(event.type)) this.#events.push(event);
    if (!this.#isLong && this.#events.length > MOST_EVENTS) {
      this.#isLong = true;
      this.#events = this.#events.filter(({ type }) => !TRAFFIC.test(type));
    }
    return this.#narrator.line(event);
  }

  /** The events so far, for the verdict. */
  get events(): readonly RunEvent[] {
    return this.#events;
  }

  /** Returns the suffix for the count of running nodes, such as `, 2 not answering`. */
  silence(): string {
    const { size } = this.now.nodesSilent;
    return size === 0 ? "" : `, ${size} not answering`;
  }

  /** True while the scenario's steps run. The stage `drive` ends when they do, so its length is unknown. */
  get isInSteps(): boolean {
    return this.now.stage === "drive" && hasSteps(this.#plan);
  }

  /**
   * Returns the planned time from the start of the stage `drive` until the verdict, and how much of it is left. Returns
   * null while the nodes start, while steps run, and once the run is judged.
   */
  timeLeft(): { readonly leftMs: number; readonly wholeMs: number } | null {
    const { stage, stageStartedAt } = this.now;
    const { durationMs } = this.#plan;
    const settleMs = this.#settleMs;
    if (settleMs === undefined || this.isInSteps) return null;
    const rest = (plannedMs: number) => Math.max(0, plannedMs - (this.time() - stageStartedAt));
    const leftMs = { drive: rest(durationMs) + settleMs, heal: settleMs, settle: rest(settleMs) }[stage];
    return leftMs ? { leftMs, wholeMs: durationMs + settleMs } : null;
  }

  /** Describes the innermost step that is running; null if none is. */
  step(): string | null {
    const step = [...this.#narrator.steps.values()].at(-1);
    if (!step) return null;
    const limit = step.withinMs === undefined ? "" : ` of at most ${seconds(step.withinMs)}`;
    const sinceMs = Math.max(0, this.time() - step.t);
    return `${stepName(step)}, ${Math.floor(sinceMs / 1_000)}s${limit}: ${printable(shortIds(step.title))}`;
  }

  /** Returns the latest observation of the innermost running step; null unless that step is waiting. */
  lastSeen(): string | null {
    const seen = [...this.#narrator.steps.values()].at(-1)?.seen;
    return seen === undefined ? null : printable(shortIds(seen));
  }

  /** Names the faults that have begun and not yet healed. */
  faults(): string[] {
    return this.#narrator.faults.map(({ kind, targets }) => `${kind} ${targets.join(", ")}`);
  }

  /** Returns the time on the run's clock. */
  time(): number {
    return this.#clock.now() - this.#startedAt;
  }

  /** Describes the chain: `height 15, LIB 5, slot 17`. Returns null for nodes without a blockchain. */
  chain(): string | null {
    const { chain, height, lib } = this.now;
    if (this.#plan.customNodeKind) return null;
    if (!chain) return "no chain yet";
    const slot = Math.floor((this.time() - chain.start) / chain.slotMs);
    return `height ${height}, LIB ${lib}, ${slot < 0 ? "before slot 0" : `slot ${slot}`}`;
  }

  /** Describes the transactions, blobs and faults, each with its title. Omits those that the run doesn't have. */
  traffic(): (readonly [title: string, text: string])[] {
    const { transactions: txs, blobs, faults } = this.now;
    const read = blobs.read > 0 ? `, ${blobs.read} read back` : "";
    const skipped = faults.skipped > 0 ? `, ${faults.skipped} not started` : "";
    const started = `${faults.started} of ${Math.max(faults.planned, faults.started)} started`;
    const txText = `${txs.sent} sent, ${txs.accepted} accepted, ${txs.included} in blocks, ${txs.refused} refused`;
    const blobText = `${blobs.sent} sent, ${blobs.dispersed} dispersed, ${blobs.included} in blocks${read}`;
    const faultText = `${started}, ${faults.effective} took effect, ${faults.healed} healed${skipped}`;
    const rows: [title: string, text: string][] = [];
    if (txs.sent > 0) rows.push(["transactions", txText]);
    if (blobs.sent > 0) rows.push(["blobs", blobText]);
    if (faults.planned + faults.started > 0) rows.push(["faults", faultText]);
    return rows;
  }
}

/** Formats the remaining time, to the second: `about 1m05s left`. */
export function leftText(ms: number): string {
  const whole = Math.ceil(ms / 1_000);
  const [h, m, s] = [Math.floor(whole / 3_600), Math.floor(whole / 60) % 60, whole % 60];
  const two = (n: number) => String(n).padStart(2, "0");
  return `about ${h > 0 ? `${h}h${two(m)}m` : m > 0 ? `${m}m${two(s)}s` : `${s}s`} left`;
}

/** State of a transaction that the run sent. */
interface SentTransaction {
  accepted: boolean;
  /** Height of the block that holds it; null if none does yet. */
  height: number | null;
}

/** Derives approximate progress counts from a run's events. */
export class ProgressFold {
  readonly now = {
    stage: "starting",
    /** When the stage started, on the run's clock. */
    stageStartedAt: 0,
    stageDeadlineMs: 0,
    nodesUp: new Set<string>(),
    /** The nodes that run, but don't answer. */
    nodesSilent: new Set<string>(),
    height: 0,
    lib: 0,
    /** The time of slot 0 on the run's clock, and the slot length; null until they are known. */
    chain: null as { readonly start: number; readonly slotMs: number } | null,
    /** Each transaction counts once, even if it was sent to several nodes or is in blocks of several branches. */
    transactions: { sent: 0, accepted: 0, included: 0, refused: 0 },
    blobs: { sent: 0, dispersed: 0, included: 0, read: 0 },
    faults: { planned: 0, started: 0, effective: 0, healed: 0, skipped: 0 },
  };
  /** Transactions that may still be sent again, because no final block holds them. */
  readonly #txs = new Map<string, SentTransaction>();
  /** Scheduled blobs by workload and number, because each attempt on real nodes has another blob id. */
  readonly #blobs = { sent: new Set<string>(), dispersed: new Set<string>(), included: new Set<string>() };
  readonly #scheduledAs = new Map<string, string>();

  event(event: RunEvent): void {
    const { now } = this;
    if (event.type === "stage.started") {
      now.stage = event.stage;
      now.stageStartedAt = event.t;
      now.stageDeadlineMs = event.deadlineMs;
    }
    if (event.type === "chain.scheduled") now.chain = { start: event.chainStart, slotMs: event.slotMs };
    if (event.type === "node.started") now.nodesUp.add(event.node);
    if (event.type === "node.ended") now.nodesUp.delete(event.node);
    if (event.type === "node.ended" || event.type === "node.reachable") now.nodesSilent.delete(event.node);
    if (event.type === "node.reachable" && !event.reachable) now.nodesSilent.add(event.node);
    if (event.type === "chain.view") {
      now.height = Math.max(now.height, event.height);
      this.#final(event.libHeight ?? 0);
    }
    if (event.type === "block.seen") this.#block(event);
    if (event.type === "tx.submitted" && !this.#txs.has(event.tx)) {
      now.transactions.sent++;
      this.#txs.set(event.tx, { accepted: false, height: null });
    }
    if (event.type === "tx.accepted") {
      const tx = this.#txs.get(event.tx);
      if (tx && !tx.accepted) now.transactions.accepted++;
      if (tx) tx.accepted = true;
      if (tx && event.made !== undefined) {
        this.#txs.delete(event.tx);
        this.#txs.set(event.made, tx);
      }
    }
    if (event.type === "tx.refused" && event.final) now.transactions.refused++;
    if (event.type === "blob.submitted" || event.type === "blob.dispersed") this.#blob(event);
    if (event.type === "blob.read" && event.ok) now.blobs.read++;
    if (event.type === "fault.planned") now.faults.planned++;
    if (event.type === "fault.started") now.faults.started++;
    if (event.type === "fault.effective") now.faults.effective++;
    if (event.type === "fault.healed") now.faults.healed++;
    if (event.type === "fault.skipped") now.faults.skipped++;
  }

  /** Counts the run's transactions and blobs in a block. Each counts once, on the first branch that includes it. */
  #block({ height, messages, txs }: EventOf<"block.seen">): void {
    for (const id of txs) {
      const tx = this.#txs.get(id);
      if (!tx) continue;
      if (tx.height === null) this.now.transactions.included++;
      tx.height = height;
    }
    for (const { blob } of messages) {
      const scheduled = this.#scheduledAs.get(blob ?? "");
      if (scheduled !== undefined) this.now.blobs.included = this.#blobs.included.add(scheduled).size;
    }
  }

  #blob(event: EventOf<"blob.submitted"> | EventOf<"blob.dispersed">): void {
    const { sent, dispersed, included } = this.#blobs;
    const scheduled = `${event.workload} ${event.n}`;
    if (event.type === "blob.dispersed") {
      this.#scheduledAs.set(event.blob, scheduled);
      dispersed.add(scheduled);
    } else {
      sent.add(scheduled);
      // A blob that is sent again no longer counts as included, because that happens only if its block was abandoned.
      included.delete(scheduled);
    }
    Object.assign(this.now.blobs, { sent: sent.size, dispersed: dispersed.size, included: included.size });
  }

  /** Forgets transactions that no reorganisation can remove: a long run has millions. */
  #final(height: number): void {
    if (height <= this.now.lib) return;
    this.now.lib = height;
    for (const [id, tx] of this.#txs) {
      if (tx.accepted && tx.height !== null && tx.height <= height) this.#txs.delete(id);
    }
  }
}
