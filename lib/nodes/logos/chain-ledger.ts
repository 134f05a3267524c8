import * as v from "valibot";
import { BoundedMap } from "../../core/bounded-map.ts";

import { hex32Schema, u64Schema } from "../../model/chain/json.ts";
import { type HeaderId, ZERO_ID } from "../../model/chain/types.ts";

import type { Account, ChainLedger, Funding, LedgerReader, NewNote } from "../../model/node/chain-ledger.ts";
import type { CallOptions, NodeClient } from "../../model/node/node-client.ts";
import type { Plan } from "../../model/plan.ts";
import { isPatched } from "../../model/programs.ts";
import { Caller } from "../client/caller.ts";
import { get } from "../real/client.ts";
import { decodeBlock, WHOLE_BLOCK } from "./api/decode.ts";
import { BLOCK_EVENTS, PRICES } from "./api/service-client.ts";
import { isAbleTo, type NodeDialect } from "./dialect.ts";
import type { ChainFiles } from "./files/definition.ts";
import { type KeyRule, nodeKeys, underRule } from "./keys.ts";
import { channelTip, reasonOf } from "./ledger.ts";
import { keeperOf, type PricingReader } from "./note-scheme.ts";
import { patchesGas } from "./protocol.ts";
import { STANDINGS } from "./services.ts";
import { noteAliases, withOwnIds } from "./transactions/declaration-ids.ts";
import { walletKeys } from "./transactions/wallets.ts";
import { parseYaml } from "./unknown/document.ts";

export const HOLDINGS = get(
  "/wallet/{pk}/balance",
  v.object({ tip: hex32Schema, balance: u64Schema, notes: v.optional(v.record(hex32Schema, u64Schema)) }),
);
export const PENDING = get("/mempool/view", v.array(hex32Schema));
/** Prices are cached for this many blocks, because a block's children need its prices too. */
const PRICED_BLOCKS = 64;

interface Network {
  readonly plan: Plan;
  /** The dialect of the first program, whose files define the chain. */
  readonly dialect: NodeDialect;
  /** The dialects of all programs. */
  readonly dialects: readonly NodeDialect[];
  readonly chain: ChainFiles;
  readonly onFunded: (listener: (funding: Funding) => void) => void;
}

/** The default of a node's `pending_note_expiry_blocks`. */
const RESERVED_BLOCKS = 10;

/** Describes a chain of `logos-blockchain-node` to the model of the ledger. */
export function logosLedger({ plan, dialect, dialects, chain, onFunded }: Network): ChainLedger {
  const genesis = dialect.notes.genesisOf(parseYaml(chain.deployment, "the deployment file"));
  const minted = genesis.flatMap((operation) => (operation.type === "mint" ? operation.outputs : []));
  const accounts = accountsOf(plan, dialect.notes.keyRule);
  const prices: Prices = new BoundedMap(PRICED_BLOCKS);
  const isKnownBuild = chain.genesisId !== null;
  const hasUsualGas = isKnownBuild && !patchesGas(plan);
  // Release 0.2.0 reserves no notes. A patch may change how long a reservation lasts.
  const isUsual = !plan.topology.nodes.some((node) => isPatched(plan, node));
  const reservesNotes = isUsual && dialects.every((one) => isAbleTo(one, "fees")) && !dialect.notes.keep;
  const aliases = new Map<string, string>();
  noteAliases(genesis, aliases);
  return {
    genesis,
    accounts,
    mempoolKnowsChain: false,
    hasRewards: true,
    declarationsLapse: !isAbleTo(dialect, "fees"),
    ...(!hasUsualGas && { limits: "fees are not judged, because this build may count gas differently" }),
    ...(reservesNotes && { reservedBlocks: RESERVED_BLOCKS }),
    onFunded,
    readerOf(node) {
      const caller = new Caller(node.planned.name, node.client.transport);
      const reader = withOwnIds(readerOf(caller, node.client, hasUsualGas ? prices : null), caller, aliases);
      const own = accounts.filter(({ keeper }) => keeper === node.planned.name);
      return isKnownBuild ? reader : { ...reader, whyForeign: (options) => whyForeign(reader, own, minted, options) };
    },
  };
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

export function readerOf(caller: Caller, client: NodeClient, known: Prices | null): LedgerReader {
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
  const reader: PricingReader = {
    async prices({ id, parent }, isLive, options) {
      const [before, after] = await Promise.all(
        (isLive ? [parent, id] : []).map(async (tip) => pricesAfter(tip, options)),
      );
      // The execution price changes after a block's transactions, and the storage price changes before them.
      return before && after
        ? { execution: before.execution_base_gas_price, storage: after.storage_gas_price }
        : undefined;
    },

    async block(id, isLive, options) {
      const [block, events] = await Promise.all([
        caller.find(WHOLE_BLOCK, { id }, options),
        caller.find(BLOCK_EVENTS, { id }, options),
      ]);
      if (!block) return null;
      const prices = await reader.prices({ id, parent: block.header.parent_block }, isLive, options);
      return decodeBlock(block, events?.flat() ?? [], prices);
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
      const listed = await caller.find(STANDINGS, {}, options);
      // The model doesn't know how the providers of any later service get into the list.
      const ofBlend = Object.entries(listed ?? {}).filter(([, { service_type }]) => service_type === "BN");
      const standing = ofBlend.map(
        ([id, { nonce, withdraw_at }]) =>
          [id, { nonce, isWithdrawn: withdraw_at === undefined ? undefined : withdraw_at !== null }] as const,
      );
      return listed && new Map(standing);
    },
  };
  return { ...reader, ...keeperOf(caller)?.reader(caller, reader) };
}
