/** Invalid transfers for nodes that keep the wallets. The workload writes them, and a node only signs. */

import { must } from "../../../core/errors.ts";
import type { Random } from "../../../core/random.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";
import type { KeptWallets } from "../../../model/node/node-chain.ts";
import type { BuiltTx, ChainOperations } from "../../../model/operations.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { unknownId } from "../draws.ts";
import { requestError } from "../offer.ts";
import type { PlannedStart } from "../open-loop.ts";
import { invalidTurns } from "./content.ts";
import type { InvalidKind, TransactionsOptions } from "./options.ts";

/** Returns a function that sends an invalid transaction to every running node if one is due, and else returns null. */
export function keptForgeries(workload: string, options: TransactionsOptions, kept: KeptWallets, ctx: RunContext) {
  const { cluster, events, nodeKind, plan, signal } = ctx;
  const invalidAt = invalidTurns(options, ctx);

  async function forge(chain: ChainOperations, node: RunningNode, kind: InvalidKind, random: Random): Promise<BuiltTx> {
    const pk = random.pick(kept.keys);
    const notes = await must(node.client.ledger, "the ledger of a node").notes(pk, signal);
    const note = notes.toSorted((a, b) => b.value - a.value)[0] ?? { id: unknownId(random), value: 1, pk };
    const inputs: Record<InvalidKind, OwnedNote[]> = {
      "wrong-signature": [{ ...note, pk: kept.payerOf(node.planned.name) }],
      overspend: [note],
      "double-spend": [note, note],
      "unknown-note": [{ ...note, id: unknownId(random) }],
    };
    // The remainder pays the fee. The recipient is a key that nothing else uses, which makes the id unique.
    const outputs = [{ value: kind === "overspend" ? note.value + 1 : 1, pk: unknownId(random) }];
    return await chain.at(node).build([{ type: "transfer", inputs: inputs[kind], outputs }], signal);
  }

  async function send({ n, intended }: PlannedStart, kind: InvalidKind, random: Random): Promise<void> {
    const chain = must(nodeKind.chain?.operations?.(plan), "the operations of the chain");
    const nodes = random.shuffle(cluster.running());
    let why = "no node was running to sign it";
    let built: BuiltTx | undefined;
    for (const node of nodes) {
      built ??= await forge(chain, node, kind, random).catch((thrown: unknown) => {
        why = requestError(thrown, signal);
        return undefined;
      });
    }
    if (!built) return events.emit("tx.missed", { workload, n, intended, why });
    const tx = built.id;
    // These nodes check notes and their proofs only when they make a block, so they may accept any kind of invalid
    // transaction into their mempools.
    events.emit("tx.invalid", { workload, n, tx, kind });
    for (const [index, to] of nodes.entries()) {
      const node = to.planned.name;
      const final = index === nodes.length - 1;
      events.emit("tx.submitted", { workload, n, tx, node, intended });
      try {
        const answer = await chain.at(to).submit(built, signal);
        if (answer.type === "accepted") events.emit("tx.accepted", { tx, node });
        else events.emit("tx.refused", { tx, node, reason: `${answer.status}: ${answer.text}`, final, answered: true });
      } catch (thrown) {
        events.emit("tx.refused", { tx, node, reason: requestError(thrown, signal), final, answered: false });
      }
    }
  }

  return (start: PlannedStart): Promise<void> | null => {
    const due = invalidAt(start.n);
    return due && send(start, due.kind, due.random);
  };
}
