import type { EventData, EventSink } from "../../model/events/events.ts";
import { type KnownFault, recognises } from "../../model/node/known-fault.ts";
import type { Violation } from "../../model/verdict.ts";
import { nameViolation } from "../all-rules.ts";
import type { Replayed } from "./rules.ts";
import { blockText } from "./state.ts";
import { findingOn } from "./visit.ts";

/**
 * Each kind of violation is recorded for at most this many nodes, because a bug in the program affects all nodes alike.
 */
const NODES_PER_KIND = 5;

type Counts = Omit<EventData<"ledger.compared">, "nodes" | "unanswered" | "limits">;

/** Records the differences between the nodes and the ledger model. Blocks and correct answers are only counted. */
export class AuditRecord {
  readonly counts: { -readonly [K in keyof Counts]: number } = {
    looks: 0,
    blocks: 0,
    transactions: 0,
    balances: 0,
    statuses: 0,
    channels: 0,
    declarations: 0,
    fundings: 0,
  };
  readonly #events: EventSink;
  readonly #accused = new Map<string, Set<string | undefined>>();
  readonly #wrongWallets = new Set<string>();
  readonly #unknown = new Set<string>();

  readonly #listed: readonly KnownFault[];

  /** @param listed the known bugs of the scenario and of the nodes' kind */
  constructor(events: EventSink, listed: readonly KnownFault[] = []) {
    this.#listed = listed;
    this.#events = events;
  }

  /** Records a violation, unless its node already has a similar one or enough nodes have shown it. */
  violation(finding: Violation): void {
    const { kind, node, text, fields } = finding;
    // A known bug must not use up the limit on recorded violations, and so hide an unknown bug.
    const known = this.#listed.map((fault) => recognises(fault, finding));
    const key = `${kind} ${nameViolation(finding)?.way} ${fields["after"]} ${known.join()}`;
    const nodes = this.#accused.get(key) ?? new Set();
    // Nor may excused nodes hide a node whose build has fixed that bug.
    if (nodes.has(node) || (nodes.size >= NODES_PER_KIND && !known.includes(true))) return;
    this.#accused.set(key, nodes.add(node));
    this.#events.emit("ledger.violated", { kind, text, ...(node !== undefined && { node }), fields: { ...fields } });
  }

  /** Records a node's first wrong balance. Later ones are likely to follow from it, and are costly to explain. */
  wrongWallet(node: string, finding: Violation): void {
    if (!this.isKnown(finding)) this.#wrongWallets.add(node);
    this.violation(finding);
  }

  isKnown(finding: Violation): boolean {
    return this.#listed.some((fault) => fault.expectation === "ledger" && recognises(fault, finding));
  }

  hasWrongWallet(node: string): boolean {
    return this.#wrongWallets.has(node);
  }

  /**
   * Counts a replayed block of a node's chain, and records the rules that its transactions break. For each transaction,
   * it stops at the first violation that isn't a known bug.
   */
  replayed(name: string, leader: string | null, { state, breaches, unknown }: Replayed): void {
    const { block, last } = state;
    this.counts.blocks++;
    this.counts.transactions += last.txs.length;
    let accused: string | null | undefined;
    for (const { kind, tx, does } of breaches) {
      if (accused === tx) continue;
      const made = leader === null ? "" : `, made by ${leader},`;
      const text = `accepted ${blockText(block)}${made} ${tx === null ? "which" : `in which transaction ${tx}`} ${does}`;
      const finding = findingOn({ name }, kind, text, block, { tx, leader });
      if (!this.isKnown(finding)) accused = tx;
      this.violation(finding);
    }
    for (const { name: operation, touches } of unknown) {
      if (this.#unknown.has(operation)) continue;
      this.#unknown.add(operation);
      this.#events.emit("ledger.unknown", { operation, block: block.id, height: block.height, touches: [...touches] });
    }
  }
}
