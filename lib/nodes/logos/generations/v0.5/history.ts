/** Follows the chain of private notes. A payment must name one of its roots, and only the run can tell whose notes it holds. */

import { Map as ImmutableMap } from "immutable";
import * as v from "valibot";
import { CodedError } from "../../../../core/errors.ts";
import { sumBy } from "../../../../core/statistics/sum.ts";
import { Turns } from "../../../../core/turns.ts";
import type { Route } from "../../../../model/chain/http/route.ts";
import { hex32Schema, u64Schema } from "../../../../model/chain/json.ts";
import type { HeaderId, Hex32, NoteId, NotePublicKey } from "../../../../model/chain/types.ts";
import type { DecodedBlock, DecodedTx, NewNote, Operation } from "../../../../model/node/chain-ledger.ts";
import { ChainWalk } from "../../../../model/node/chain-walk.ts";
import type { CallOptions } from "../../../../model/node/node-client.ts";
import type { LedgerEvent } from "../../../../model/node/node-services.ts";
import type { Caller } from "../../../client/caller.ts";
import { get } from "../../../real/client.ts";
import { LOGOS_ROUTES } from "../../api/routes.ts";
import { BLOCK_EVENTS } from "../../api/service-client.ts";
import { nodeKeys } from "../../keys.ts";
import { Leaders } from "../../leaders.ts";
import type { KeptNetwork } from "../../note-scheme.ts";
import { transactionsSchema } from "../../transactions/operations.ts";
import { entriesOf } from "../../unknown/document.ts";
import { costIn, decodeOp, decodePayout, MINED_CLAIM, openingSchema, revealedIn } from "./decode.ts";
import { ROOT_WINDOW } from "./encoding.ts";
import { genesisOf } from "./genesis.ts";
import { NOBODY, type Notebook } from "./notebook.ts";
import { appended, type Frontier, rootOf } from "./tree.ts";

const BLOCK = get(
  "/cryptarchia/blocks/{id}",
  v.object({
    header: v.object({
      parent_block: hex32Schema,
      slot: u64Schema,
      proof_of_leadership: v.object({ entropy_contribution: hex32Schema }),
    }),
    transactions: transactionsSchema,
  }),
);
const updateSchema = v.object({
  note_set: v.literal("ledger"),
  commitments: v.array(hex32Schema),
  nullifiers: v.array(v.unknown()),
});
const rewardSchema = v.object({ commitment: hex32Schema, value: u64Schema });

const revealSchema = v.object({ note: openingSchema });
/** The events that the run reads, and those that change no note of the ledger. */
const EVENTS = new Map<string, v.GenericSchema>([
  [
    "NoteSetUpdated",
    v.union([updateSchema, v.object({ note_set: v.pipe(v.string(), v.regex(/^(?:sdp$|channel:)/)) })]),
  ],
  ["LeaderRewardPaid", rewardSchema],
  ["PoWRewardClaimed", revealSchema],
  ["SdpRewardDistributed", revealSchema],
  ["SdpDeclarationRemoved", v.unknown()],
]);

/** The notes after a block. */
export interface NoteState {
  readonly id: HeaderId;
  readonly parent: NoteState | null;
  readonly height: number;
  readonly frontier: Frontier;
  readonly root: Hex32;
  /** The unspent notes of each owner, with the heights of the blocks that made them. */
  readonly wallets: ImmutableMap<NotePublicKey, ImmutableMap<NoteId, number>>;
  /** The block's operations. Each fee is the one that the transaction states. */
  readonly block?: Omit<DecodedBlock, "txs"> & {
    readonly txs: readonly (DecodedTx & { readonly cost: ReturnType<typeof costIn> })[];
  };
}

export class History {
  readonly #book: Notebook;
  readonly #network: KeptNetwork;
  readonly #messageDomain: string;
  readonly #leaders: Leaders;
  readonly #rootWindow: number;
  readonly #genesis: Omit<NoteState, "id">;
  #genesisId: HeaderId | null;
  readonly #states = new Map<HeaderId, NoteState>();
  /** Each node is read by one caller at a time. A node that doesn't answer then holds up no other. */
  readonly #turns = new WeakMap<object, Turns>();

  constructor(network: KeptNetwork, book: Notebook, messageDomain: string) {
    this.#book = book;
    this.#network = network;
    this.#genesisId = network.genesisId;
    this.#messageDomain = messageDomain;
    const notes = genesisOf(network.deployment, messageDomain).openings.map((opening) => book.open(opening, "all"));
    this.#leaders = new Leaders(network.plan, "nullifier", notes);
    const windows = entriesOf(network.deployment).flatMap(([key, value]) =>
      key === "root_window" ? Number(value) : [],
    );
    this.#rootWindow = windows.length > 0 ? Math.max(...windows) : ROOT_WINDOW;
    const frontier = appended(
      [],
      notes.map(({ id }) => id),
    );
    const wallets = this.#applied(ImmutableMap(), [{ type: "mint", outputs: notes }], 0);
    this.#genesis = { parent: null, height: 0, frontier, root: rootOf(frontier), wallets };
  }

  /** Returns the notes after a block of a node's chain; null if the node lacks the block. */
  async at(caller: Caller, tip: HeaderId, options: CallOptions = {}): Promise<NoteState | null> {
    const turns = this.#turns.get(caller.transport) ?? new Turns();
    this.#turns.set(caller.transport, turns);
    return this.#states.get(tip) ?? (await turns.take(() => this.#read(caller, tip, options), options.signal));
  }

  async #read(caller: Caller, tip: HeaderId, options: CallOptions): Promise<NoteState | null> {
    const genesisId = (this.#genesisId ??= await findGenesis(caller, options));
    if (!this.#states.has(genesisId)) this.#states.set(genesisId, { ...this.#genesis, id: genesisId });
    const missing = [];
    let state = this.#states.get(tip);
    for (let id = tip, walk = new ChainWalk(); !state; state = this.#states.get(id)) {
      walk.visit(id);
      const [block, events] = await Promise.all([
        caller.find(BLOCK, { id }, options),
        caller.find(BLOCK_EVENTS, { id }, options),
      ]);
      if (!block) return null;
      if (!events) throw new CodedError("NR-NODE-STATE", `${caller.node} has block ${id}, but not its events`);
      missing.push({ id, block, events: events.flat() });
      id = block.header.parent_block;
    }
    for (const { id, block, events } of missing.reverse()) {
      state = this.#states.get(id) ?? this.#next(state, id, block, events);
      this.#states.set(id, state);
    }
    return state;
  }

  #next(parent: NoteState, id: HeaderId, { header, transactions }: Raw, events: readonly LedgerEvent[]): NoteState {
    const book = this.#book;
    const findRoot = (root: Hex32) => {
      let at: NoteState | null = parent;
      while (at && at.root !== root) at = at.parent;
      return { height: at?.height ?? null, window: this.#rootWindow };
    };
    const reading = { book, messageDomain: this.#messageDomain, findRoot };
    const effects = [...revealedIn(events, null, book), ...this.#rewardOf(header, events), ...unreadIn(events)];
    const txs = transactions.map(({ mantle_tx: { hash, ops } }) => {
      const revealed = revealedIn(events, hash, book);
      const miner = ops.some(({ opcode }) => opcode === MINED_CLAIM) && book.minerOf(hash);
      const rewards = revealed.flatMap((one) => (one.type === "mint" ? one.outputs : []));
      const decoded = ops.map((op) => (miner && decodePayout(op, rewards, miner, book)) || decodeOp(op, reading));
      const fee = { least: BigInt(sumBy(decoded, ({ excess = 0 }) => excess)), isExact: true };
      return {
        id: hash,
        operations: [...revealed, ...decoded.flatMap(({ operations }) => operations)],
        fee,
        cost: costIn(ops),
      };
    });
    const updates = events.flatMap(({ type, fields }) =>
      type === "NoteSetUpdated" && v.is(updateSchema, fields) ? fields : [],
    );
    const added = updates.flatMap(({ commitments }) => commitments);
    // A reward of nothing has a commitment, but the model makes no note of it.
    const reward = rewardIn(events);
    const created = added.filter((one) => !(reward?.value === 0 && reward.commitment === one));
    const changes = { spent: sumBy(updates, ({ nullifiers }) => nullifiers.length), created };
    const frontier = appended(parent.frontier, added);
    const height = parent.height + 1;
    return {
      id,
      parent,
      height,
      frontier,
      root: added.length > 0 ? rootOf(frontier) : parent.root,
      wallets: this.#applied(parent.wallets, [...effects, ...txs.flatMap(({ operations }) => operations)], height),
      block: { id, parent: parent.id, effects, txs, changes },
    };
  }

  /** A leader pays its reward to its own fee key. */
  #rewardOf({ slot, proof_of_leadership: proof }: Raw["header"], events: readonly LedgerEvent[]): Operation[] {
    const reward = rewardIn(events);
    if (!reward || reward.value === 0) return [];
    const [leader, other] =
      this.#leaders.of({ slot, election: { entropy: proof.entropy_contribution, transfers: [] } }) ?? [];
    const owner =
      leader === undefined || other ? NOBODY : nodeKeys(this.#network.plan.seed, leader, "nullifier").fees.public;
    return [
      { type: "mint", outputs: [this.#book.infer({ id: reward.commitment, owner, value: BigInt(reward.value) })] },
    ];
  }

  #applied(before: NoteState["wallets"], operations: readonly Operation[], height: number): NoteState["wallets"] {
    return before.withMutations((wallets) => {
      const change = (
        { owner }: NewNote,
        edit: (notes: ImmutableMap<NoteId, number>) => ImmutableMap<NoteId, number>,
      ) => wallets.set(owner, edit(wallets.get(owner) ?? ImmutableMap()));
      for (const operation of operations) {
        const spent = "inputs" in operation ? operation.inputs.flatMap((id) => this.#book.get(id) ?? []) : [];
        for (const note of spent) change(note, (notes) => notes.delete(note.id));
        for (const note of "outputs" in operation ? operation.outputs : [])
          change(note, (notes) => notes.set(note.id, height));
      }
    });
  }
}

/** Finds the id of a genesis that another tool has made. No node serves that block, so it counts down from a tip. */
async function findGenesis(caller: Caller, options: CallOptions): Promise<HeaderId> {
  const { tip, height } = await caller.call(LOGOS_ROUTES.info, {}, options);
  let id = tip;
  for (let left = height, walk = new ChainWalk(); left > 0; left--) {
    walk.visit(id);
    id = (await caller.call(BLOCK, { id }, options)).header.parent_block;
  }
  return id;
}

function rewardIn(events: readonly LedgerEvent[]) {
  const reward = events.find(({ type }) => type === "LeaderRewardPaid")?.fields;
  return v.is(rewardSchema, reward) ? reward : undefined;
}

/** An event that the run can't read may have made notes or changed their root, so the model stops judging notes. */
function unreadIn(events: readonly LedgerEvent[]): Operation[] {
  return events
    .filter(({ type, fields }) => !v.is(EVENTS.get(type) ?? v.never(), fields))
    .map(({ type }) => ({ type: "unknown", name: `the event ${type}`, touches: ["notes"] }));
}

type Raw = typeof BLOCK extends Route<Record<string, string>, infer Answer> ? Answer : never;
