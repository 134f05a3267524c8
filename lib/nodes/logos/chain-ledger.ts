import * as v from "valibot";
import { BoundedMap } from "../../core/bounded-map.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import { hex32Schema, u64Schema } from "../../model/chain/json.ts";
import { type HeaderId, ZERO_ID } from "../../model/chain/types.ts";
import type { Json } from "../../model/json.ts";
import type { Account, ChainLedger, Funding, LedgerReader, NewNote } from "../../model/node/chain-ledger.ts";
import type { CallOptions } from "../../model/node/node-client.ts";
import type { Plan } from "../../model/plan.ts";
import { Caller } from "../client/caller.ts";
import { get } from "../real/client.ts";
import { decodeBlock, decodeGenesis, WHOLE_BLOCK } from "./api/decode.ts";
import { BLOCK_EVENTS, PRICES } from "./api/service-client.ts";
import type { Dialect, KeyRule, NodeDialect } from "./dialect.ts";
import type { ChainFiles } from "./files/definition.ts";
import { nodeKeys, underRule } from "./keys.ts";
import { channelTip, reasonOf } from "./ledger.ts";
import { patchesGas } from "./protocol.ts";
import { DECLARATIONS } from "./services.ts";
import { noteAliases, withOwnIds } from "./transactions/declaration-ids.ts";
import { walletKeys } from "./transactions/wallets.ts";
import { parseYaml } from "./unknown/document.ts";

export const HOLDINGS = get(
  "/wallet/{pk}/balance",
  v.object({ tip: hex32Schema, balance: u64Schema, notes: v.optional(v.record(hex32Schema, u64Schema)) }),
);
export const PENDING = get("/mempool/view", v.array(hex32Schema));
const genesisSchema = v.object({
  mantle_tx: v.object({ ops: v.array(v.object({ opcode: v.number(), payload: v.unknown() })) }),
});

/** Prices are cached for this many blocks, because a block's children need its prices too. */
const PRICED_BLOCKS = 64;

interface Network {
  readonly plan: Plan;
  readonly dialect: Dialect | NodeDialect;
  readonly chain: ChainFiles;
  readonly onFunded: (listener: (funding: Funding) => void) => void;
}

/** The default of a node's `pending_note_expiry_blocks`. */
const RESERVED_BLOCKS = 10;

/** Describes a chain of `logos-blockchain-node` to the model of the ledger. */
export function logosLedger({ plan, dialect, chain, onFunded }: Network): ChainLedger {
  const genesis = decodeGenesis(genesisOps(parseYaml(chain.deployment, "the deployment file")));
  const minted = genesis.flatMap((operation) => (operation.type === "mint" ? operation.outputs : []));
  const accounts = accountsOf(plan, dialect.keyRule);
  const prices: Prices = new BoundedMap(PRICED_BLOCKS);
  const isKnownBuild = chain.genesisId !== null;
  const hasUsualGas = isKnownBuild && !patchesGas(plan);
  // Release 0.2.0 reserves no notes. A patch or another program may change how long a reservation lasts.
  const isUsual = !plan.programs && !plan.topology.nodes.some(({ configPatch }) => configPatch);
  const reservesNotes = isUsual && "layout" in dialect && !dialect.layout.hasRetention;
  const aliases = new Map<string, string>();
  noteAliases(genesis, aliases);
  return {
    genesis,
    accounts,
    mempoolKnowsChain: false,
    hasRewards: true,
    declarationsLapse: !("layout" in dialect) || dialect.layout.hasRetention === true,
    ...(!hasUsualGas && { limits: "fees are not judged, because this build may count gas differently" }),
    ...(reservesNotes && { reservedBlocks: RESERVED_BLOCKS }),
    onFunded,
    readerOf(node) {
      const asked = readerOf(node, hasUsualGas ? prices : null);
      const reader = withOwnIds(asked, new Caller(node.planned.name, node.client.transport), aliases);
      const own = accounts.filter(({ keeper }) => keeper === node.planned.name);
      return isKnownBuild ? reader : { ...reader, whyForeign: (options) => whyForeign(reader, own, minted, options) };
    },
  };
}

/** Finds the genesis transaction, whose place in the file differs between builds. */
export function genesisOps(part: Json): v.InferOutput<typeof genesisSchema>["mantle_tx"]["ops"] {
  if (typeof part !== "object" || part === null) return [];
  const parsed = v.safeParse(genesisSchema, part);
  return parsed.success ? parsed.output.mantle_tx.ops : Object.values(part).flatMap(genesisOps);
}

function accountsOf(plan: Plan, rule: KeyRule): Account[] {
  const { count, named = [] } = plan.wallets;
  const wallets = underRule(walletKeys(plan), rule).map((key, index) => ({
    name: named[index - count]?.name ?? `wallet-user-${index}`,
    key: key.public,
  }));
  const own = plan.topology.nodes.flatMap(({ name: keeper }) => {
    const { stake, fees, blend } = nodeKeys(plan.seed, keeper, rule);
    const keys = { "the stake": stake, "the fee key": fees, "the Blend key": blend };
    return Object.entries(keys).map(([use, key]) => ({ name: `${use} of ${keeper}`, key: key.public, keeper }));
  });
  return [...wallets, ...own];
}

/**
 * Returns why the ledger of this build can't be modelled, or null if it can. An unknown build may derive the ids of
 * notes differently, and then lists none of the genesis notes whose ids we computed.
 */
async function whyForeign(
  reader: LedgerReader,
  own: readonly Account[],
  minted: readonly NewNote[],
  options: CallOptions,
) {
  for (const { key } of own) {
    const said = await reader.holdings(key, null, options);
    if (said && "notes" in said && minted.some(({ id }) => said.notes?.has(id))) return null;
  }
  return "the nodes list none of their notes of the genesis, so this build may derive the ids of notes differently";
}

type Prices = Map<HeaderId, Promise<{ execution_base_gas_price: number; storage_gas_price: number } | null>>;

function readerOf({ planned, client }: RunningNode, known: Prices | null): LedgerReader {
  const caller = new Caller(planned.name, client.transport);
  const pricesAfter = (tip: HeaderId, options: CallOptions) => {
    const ask = async () => {
      // Ignore errors, because a block can be replayed without its prices. If the node is down, the request for the
      // block itself fails too.
      const answer = await caller.tryCall(PRICES, { tip }, options).catch(() => null);
      return answer && "value" in answer && answer.value.tip === tip ? answer.value : null;
    };
    const prices = known && (known.get(tip) ?? ask());
    if (prices) known?.set(tip, prices);
    return prices;
  };
  return {
    async block(id, isLive, options) {
      const [block, events] = await Promise.all([
        caller.find(WHOLE_BLOCK, { id }, options),
        caller.find(BLOCK_EVENTS, { id }, options),
      ]);
      if (!block) return null;
      const tips = isLive ? [block.header.parent_block, id] : [];
      const [before, after] = await Promise.all(tips.map(async (tip) => pricesAfter(tip, options)));
      // The execution price changes after a block's transactions, and the storage price changes before them.
      const prices = before &&
        after && { execution: before.execution_base_gas_price, storage: after.storage_gas_price };
      return decodeBlock(block, events?.flat() ?? [], prices ?? undefined);
    },

    async holdings(pk, tip, options) {
      const answer = await caller.tryCall(HOLDINGS, tip ? { pk, tip } : { pk }, options);
      if ("refused" in answer) {
        const { status } = answer.refused;
        // The node answers 404 for a key without notes.
        if (status === 404) return { tip: null, balance: 0n, notes: new Map() };
        return status >= 500 ? { failure: reasonOf(answer.refused) } : null;
      }
      const { notes, balance } = answer.value;
      const listed = notes && new Map(Object.entries(notes).map(([id, value]) => [id, BigInt(value)]));
      return { tip: answer.value.tip, balance: BigInt(balance), ...(listed && { notes: listed }) };
    },

    pending: (options) => caller.find(PENDING, {}, options),
    statuses: (txs, options) => client.txStatus(txs, options),
    channelTip: async (id, options) => (await channelTip(caller, id, options)) ?? ZERO_ID,

    async declarations(options) {
      const listed = await caller.find(DECLARATIONS, {}, options);
      const standing = Object.entries(listed ?? {}).map(
        ([id, { nonce, withdraw_at }]) => [id, { nonce, isWithdrawn: withdraw_at !== null }] as const,
      );
      return listed && new Map(standing);
    },
  };
}
