import { EventEmitter } from "node:events";
import { isChanged } from "../command/formats.ts";
import type { Entry } from "./entry.ts";
import { sizeOf, storageAfter } from "./fees.ts";
import { bodyRoot, headerId } from "./hashes.ts";
import { Ledger } from "./ledger.ts";
import { stakeFor, totalStake } from "./lottery.ts";
import type { Rules } from "./rules.ts";
import type { Block, Transaction } from "./types.ts";

interface Events {
  block: [entry: Entry];
  final: [entry: Entry];
  /** Called when the longest chain changes, with the transactions that it lost and those that it gained. */
  switched: [lost: Transaction[], gained: Transaction[]];
}

/** The block tree. The longest chain wins; on a tie, the one seen first does. */
export class Chain extends EventEmitter<Events> {
  readonly rules: Rules;
  readonly entries = new Map<string, Entry>();
  readonly genesis: Entry;
  tip: Entry;
  final: Entry;
  /** No block is finalised until the node is online. */
  online = false;

  constructor(genesis: Block, rules: Rules) {
    super();
    this.setMaxListeners(0);
    this.rules = rules;
    const ledger = Ledger.genesis(genesis.transactions[0] as Transaction);
    const { id, slot } = genesis.header;
    const start = { block: genesis, id, slot, parent: null, height: 0, ledger, epoch: 0 };
    const market = { storagePrice: 1, epochBytes: 0, averageBytes: 0 };
    this.genesis = { ...start, ...market, aged: ledger, next: ledger, stakeTotal: totalStake(ledger, rules.faucet) };
    this.entries.set(id, this.genesis);
    this.tip = this.genesis;
    this.final = this.genesis;
  }

  /** Returns the state for a child of `parent` in this slot, before any of its transactions are applied. */
  private after(parent: Entry, slot: number) {
    const epoch = this.rules.epochOf(slot);
    const { aged, next, stakeTotal } = parent;
    const market = storageAfter(parent, epoch - parent.epoch);
    if (epoch === parent.epoch) return { epoch, ...market, aged, next, stakeTotal };
    const { stake, total } = stakeFor(parent, epoch, this.rules);
    return { epoch, ...market, aged: stake, next: parent.ledger, stakeTotal: total };
  }

  /** Selects the pending transactions that fit into the next block, and those that can never be included. */
  choose(parent: Entry, slot: number, waiting: Iterable<Transaction>) {
    const state = this.after(parent, slot);
    const ledger = parent.ledger.copy();
    const chosen: Transaction[] = [];
    let rest = [...waiting];
    for (let before = -1; before !== chosen.length && chosen.length < 1_024; ) {
      before = chosen.length;
      rest = rest.filter((transaction) => {
        if (transaction.ops.some(({ opcode }) => isChanged(`drops-opcode ${opcode}`))) return true;
        if (chosen.length === 1_024 || ledger.apply(transaction, slot, state)) return true;
        chosen.push(transaction);
        return false;
      });
    }
    return { chosen, removed: chosen.length === 1_024 ? [] : rest };
  }

  /** Adds a block whose parent is known. Returns the reason if the block is invalid, otherwise null. */
  add(block: Block): string | null {
    const { header, transactions } = block;
    const parent = this.entries.get(header.parent_block);
    if (!parent) return "ParentMissing";
    if (this.entries.has(header.id)) return "Known";
    if (header.slot <= parent.slot) return "InvalidSlot";
    if (header.id !== headerId(header) || header.body_root !== bodyRoot(transactions)) return "InvalidHash";
    if (!this.descendsFromFinal(parent)) return "ForkBelowFinalBlock";
    const state = this.after(parent, header.slot);
    const ledger = transactions.length ? parent.ledger.copy() : parent.ledger;
    for (const transaction of transactions) {
      const reason = ledger.apply(transaction, header.slot, state);
      if (reason) return reason;
    }
    for (const transaction of transactions) state.epochBytes += sizeOf(transaction);
    const { id, slot } = header;
    const entry: Entry = { block, id, slot, parent, height: parent.height + 1, ledger, ...state };
    this.entries.set(id, entry);
    if (entry.height > this.tip.height) this.follow(entry);
    this.emit("block", entry);
    return null;
  }

  private descendsFromFinal(entry: Entry): boolean {
    let at: Entry | null = entry;
    while (at && at.height > this.final.height) at = at.parent;
    return at === this.final;
  }

  /** Returns a block, unless it is on a fork that finality has ruled out: the real node deletes those. */
  stored(id: string): Entry | undefined {
    const entry = this.entries.get(id);
    return entry && (this.descendsFromFinal(entry) || this.ancestor(this.final, entry.height) === entry)
      ? entry
      : undefined;
  }

  private follow(entry: Entry): void {
    const lost: Transaction[] = [];
    let common = this.tip;
    while (common !== this.ancestor(entry, common.height)) {
      lost.push(...common.block.transactions);
      common = common.parent as Entry;
    }
    const joined = [...this.back(entry, common.height + 1)];
    this.tip = entry;
    this.emit(
      "switched",
      lost,
      joined.flatMap(({ block }) => block.transactions),
    );
    this.finalise();
  }

  ancestor(entry: Entry, height: number): Entry {
    let at = entry;
    while (at.height > height) at = at.parent as Entry;
    return at;
  }

  goOnline(): void {
    this.online = true;
    this.finalise();
  }

  private finalise(): void {
    if (!this.online) return;
    const target = this.tip.height - this.rules.finalDepth;
    if (target > this.final.height) this.finaliseUpTo(this.ancestor(this.tip, target));
  }

  /** Finalises a block and its ancestors, oldest first. */
  finaliseUpTo(target: Entry): void {
    const path: Entry[] = [];
    for (let at = target; at !== this.final; at = at.parent as Entry) path.unshift(at);
    for (const entry of path) {
      this.final = entry;
      this.emit("final", entry);
    }
  }

  /** Yields the blocks from `entry` back to the one at `height`, newest first. */
  *back(entry: Entry, height = 0): Generator<Entry> {
    for (let at: Entry | null = entry; at && at.height >= height; at = at.parent) yield at;
  }
}
