/** Assumptions about the operations that only the workload `operations` sends. Each is tried in its simplest form. */

import { hexToBytes } from "../../../core/bytes.ts";
import { signerOf } from "../../../model/chain/keys.ts";
import type { Act } from "../../../model/operations.ts";
import { ACT_NAMES, PLAINEST, type PlainSender } from "../../../workloads/traffic/operations/plainest.ts";
import { operationsClient } from "../transactions/acts.ts";
import { type Assumption, allowing, type Bench, differs, needing, same, until } from "./bench.ts";
import { deposit, inscription, naming, noteIds, noteOf, paying, transfer } from "./transactions.ts";

async function senderFor(bench: Bench, pk: string): Promise<PlainSender> {
  const { leader, solo, signal } = bench;
  const client = operationsClient(leader.bound.name, leader.client);
  const feeOf = await client.prices(signal);
  let note = await noteOf(leader, pk);
  return {
    pk,
    at: solo.bound,
    signer: signerOf(hexToBytes(note.id)),
    async send(act, outputs = []) {
      const acts = act ? [act] : [];
      const withChange = (value: number): Act[] => [
        ...acts,
        { type: "transfer", inputs: [note], outputs: [...outputs, { value, pk }] },
      ];
      const change = outputs.reduce((left, { value }) => left - value, note.value - feeOf(withChange(1)));
      const tx = await client.build(withChange(change), signal);
      const answer = await client.submit(tx, signal);
      const what = ACT_NAMES[act?.type ?? "transfer"];
      if (answer.type !== "accepted") throw differs(`the node refuses ${what} with ${answer.status}: ${answer.text}`);
      const { id, operations } = await until(bench, `a block with ${what}`, () => naming(bench, note.id));
      same("its id", id, tx.id);
      const unknown = operations.find((one) => one.type === "unknown");
      if (unknown) throw differs(`the model of the ledger doesn't know ${unknown.name}`);
      note = tx.noteOf(acts.length, outputs.length);
      return tx;
    },
  };
}

const NEEDS: Partial<Record<Act["type"], Assumption>> = { configure: inscription, withdraw: deposit, move: deposit };

export const OF_OPERATIONS: readonly Assumption[] = PLAINEST.filter(({ needs }) => needs !== null).map(
  ({ act, needs, send }) => {
    const tried = paying(ACT_NAMES[act], "operations, explore", [NEEDS[act] ?? transfer, noteIds], async (bench, pk) =>
      send(await senderFor(bench, pk)),
    );
    return allowing(needs ?? "fees", needs === "channel-notes" ? needing("fees", tried) : tried);
  },
);
