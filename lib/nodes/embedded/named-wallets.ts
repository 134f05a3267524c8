import { bytesToHex } from "../../core/bytes.ts";
import { CodedError, must } from "../../core/errors.ts";
import { deriveBytes } from "../../core/random.ts";
import { MAX_COUNT } from "../../model/chain/encoding.ts";
import { genesisNotes } from "../../model/chain/genesis.ts";
import { outputNotes } from "../../model/chain/ledger.ts";
import { txHash } from "../../model/chain/suite.ts";
import type { Block, Genesis, HeaderId, Note, NoteId, NotePublicKey, SignedTx } from "../../model/chain/types.ts";
import type { OwnedNote } from "../../model/node/ledger.ts";
import type { NamedWallets } from "../../model/node/node-chain.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import type { Plan } from "../../model/plan.ts";
import { seal } from "../drafts.ts";
import { build, embeddedOperations } from "./acts.ts";
import { embeddedReader } from "./chain-ledger.ts";
import { walletNamed } from "./named-keys.ts";

/** Returns the notes that the named wallets have in the genesis. */
export function namedNotes({ seed, wallets }: Plan): Note[] {
  return (wallets.named ?? []).flatMap(({ name, notes }) => {
    const { pk } = walletNamed(seed, name);
    return notes.map((value) => ({ pk, value: BigInt(value) }));
  });
}

/** The named wallets of the embedded chain. They sign for themselves, and pay no fees. */
export function embeddedWallets(plan: Plan, genesis: Genesis): NamedWallets {
  const { seed, wallets } = plan;
  const chain = embeddedOperations(plan);
  const byName = new Map((wallets.named ?? []).map(({ name }) => [name, walletNamed(seed, name)]));
  const byKey = new Map([...byName.values()].map((wallet) => [wallet.pk, wallet]));
  const history = new NoteHistory(genesis, new Set(byKey.keys()));
  return {
    hasFees: false,
    hasDeposits: false,
    keepsMempool: false,
    maxInputs: MAX_COUNT,
    maxOutputs: MAX_COUNT,
    spendsPendingNotes: true,
    keyOf: (name) => must(byName.get(name), `the wallet ${name}`).pk,
    secretOf: (name) => bytesToHex(deriveBytes(seed, "named-wallet", name)),
    at: (client) => ({
      async notes(owner, signal) {
        const { tip } = await client.info({ signal });
        const [all, said] = await Promise.all([
          history.at(tip, client, signal),
          embeddedReader("the node", client).holdings(owner, tip, { signal }),
        ]);
        const notes = all.filter(({ pk }) => pk === owner);
        const sum = notes.reduce((total, { value }) => total + BigInt(value), 0n);
        if (said === null || "failure" in said || said.balance === sum) return notes;
        const message = `the node reports a balance of ${said.balance} at block ${tip}, but its chain gives ${sum}`;
        throw new CodedError("NR-NODE-ANSWER", message);
      },
      inscriptions: async (id, signal) => (await client.block(id, { signal }))?.txs.flatMap(inscriptionsOf) ?? null,
      prices: async () => () => ({ least: 0, safe: 0 }),
      sign: (draft, author) => seal(draft, author, chain, (acts) => build(acts, byKey)),
      async submit({ body }, signal) {
        const answer = await client.submit(body as SignedTx, { signal });
        return answer.accepted ? null : answer.reason;
      },
    }),
  };
}

function inscriptionsOf({ tx }: SignedTx) {
  return tx.ops.flatMap((op) =>
    op.type === "inscribe" ? [{ tx: txHash(tx), channel: op.channel, bytes: op.inscription }] : [],
  );
}

/** Follows the notes of some keys through a node's blocks, because its main API has no route that lists them. */
class NoteHistory {
  readonly #owners: ReadonlySet<NotePublicKey>;
  readonly #after = new Map<HeaderId, readonly OwnedNote[]>();

  constructor(genesis: Genesis, owners: ReadonlySet<NotePublicKey>) {
    this.#owners = owners;
    this.#after.set(genesis.id, this.#owned(genesisNotes(genesis)));
  }

  async at(tip: HeaderId, client: NodeClient, signal: AbortSignal): Promise<readonly OwnedNote[]> {
    const unread: Block[] = [];
    let id = tip;
    while (!this.#after.has(id)) {
      const block = await client.block(id, { signal });
      if (!block) throw new CodedError("NR-NODE-ANSWER", `the node lacks block ${id} of its own chain`);
      unread.push(block);
      id = block.header.parent;
    }
    let notes = must(this.#after.get(id), `the notes after block ${id}`);
    for (const block of unread.reverse()) {
      notes = this.#moved(notes, block);
      this.#after.set(block.id, notes);
    }
    return notes;
  }

  #moved(notes: readonly OwnedNote[], { txs }: Block): readonly OwnedNote[] {
    if (txs.length === 0) return notes;
    const ledgers = txs.map(({ tx }) => tx.ledger);
    const spent = new Set(ledgers.flatMap(({ inputs }) => inputs));
    // Computing a note's id costs a hash, so skip transfers that pay none of these keys, such as those of workloads.
    const made = ledgers.filter(({ outputs }) => outputs.some(({ pk }) => this.#owners.has(pk))).flatMap(outputNotes);
    return [...notes, ...this.#owned(made)].filter(({ id }) => !spent.has(id));
  }

  #owned(notes: readonly { readonly id: NoteId; readonly note: Note }[]): OwnedNote[] {
    return notes.flatMap(({ id, note: { pk, value } }) =>
      this.#owners.has(pk) ? { id, pk, value: Number(value) } : [],
    );
  }
}
