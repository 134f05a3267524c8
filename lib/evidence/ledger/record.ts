import type { EventData, EventSink } from "../../model/events.ts";
import { type KnownFault, recognises } from "../../model/known-fault.ts";
import type { Finding } from "../../model/verdict.ts";
import type { Replayed } from "./rules.ts";
import { blockText } from "./state.ts";
import { findingOn } from "./visit.ts";

/** One kind of violation is recorded for this many nodes. A bug of the program shows on all of them alike. */
const NODES_PER_KIND = 5;

type Counts = Omit<EventData<"ledger.compared">, "nodes" | "unanswered" | "limits">;

/** Records what the model finds. It records no block and no answer that is right, only their numbers. */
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

  /** @param listed the known faults of the scenario */
  constructor(events: EventSink, listed: readonly KnownFault[] = []) {
    this.#listed = listed;
    this.#events = events;
  }

  /** Records the first violation of its kind on its node. */
  violation(finding: Finding): void {
    const { kind, node, text, fields } = finding;
    // A known fault is recognised by this field, and must not use up the room of an unknown one.
    const key = `${kind} ${fields["after"]} ${this.#listed.find((fault) => recognises(fault, finding))?.id}`;
    const nodes = this.#accused.get(key) ?? new Set();
    if (nodes.has(node) || nodes.size >= NODES_PER_KIND) return;
    this.#accused.set(key, nodes.add(node));
    this.#events.emit("ledger.violated", { kind, text, ...(node !== undefined && { node }), fields: { ...fields } });
  }

  /** Records a node's first wrong balance. Later ones are likely to follow from it, and are costly to explain. */
  wrongWallet(node: string, finding: Finding): void {
    if (!this.#listed.some((fault) => recognises(fault, finding))) this.#wrongWallets.add(node);
    this.violation(finding);
  }

  hasWrongWallet(node: string): boolean {
    return this.#wrongWallets.has(node);
  }

  /** Counts a block of a node's chain, and records the first rule that each of its transactions breaks. */
  replayed(name: string, leader: string | null, { state, breaches, unknown }: Replayed): void {
    const { block, last } = state;
    this.counts.blocks++;
    this.counts.transactions += last.txs.length;
    for (const [index, { kind, tx, does }] of breaches.entries()) {
      if (breaches[index - 1]?.tx === tx) continue;
      const made = leader === null ? "" : `, made by ${leader},`;
      const text = `accepted ${blockText(block)}${made} ${tx === null ? "which" : `in which transaction ${tx}`} ${does}`;
      this.violation(findingOn({ name }, kind, text, block, { tx, leader }));
    }
    for (const { name: operation, touches } of unknown) {
      if (this.#unknown.has(operation)) continue;
      this.#unknown.add(operation);
      this.#events.emit("ledger.unknown", { operation, block: block.id, height: block.height, touches: [...touches] });
    }
  }
}
