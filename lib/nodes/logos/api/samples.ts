import { channelSigner } from "../../../model/chain/wallet.ts";
import type { ProbeMaterial, RequestMaterial, RequestParts, RouteSample, Value } from "../../../model/odd-requests.ts";
import { blockProbes, headerProbes, statusProbes } from "../../probes.ts";
import { quic } from "../../real/network.ts";

type Write = (material: RequestMaterial) => Value;

const get = (path: string, url?: Write): RouteSample => ({
  method: "GET",
  path,
  ...(url && { sample: (material) => ({ url: url(material) }) }),
});
const post = (path: string, body: Write): RouteSample => ({
  method: "POST",
  path,
  sample: (material) => ({ body: body(material) }),
});
const malformed = (route: RouteSample): RouteSample => ({ ...route, onlyMalformed: true });
const probed = (route: RouteSample, probes: NonNullable<RouteSample["probes"]>): RouteSample => ({ ...route, probes });
const costly = (route: RouteSample): RouteSample => ({ ...route, isCostly: true });
const spending = (route: RouteSample): RouteSample => ({ ...route, spendsNote: true });
const own = (route: RouteSample, ...fields: string[]): RouteSample => ({
  ...route,
  ownFields: fields.length > 0 ? fields : "all",
});
const ownDecision = (route: RouteSample): RouteSample => ({ ...own(route), isOwnDecision: true });
const stream = (path: string): RouteSample => ({ ...malformed(get(path)), lines: "endless" });

/**
 * Returns the address that the run reserves for the node's own Blend service. Sample requests contain no other address,
 * so they can't make the node dial another host.
 */
const ownAddress = ({ node: { bound } }: RequestMaterial) => quic(bound.host, bound.testingPort);
const payer = ({ key, tip }: RequestMaterial) => ({ tip, change_public_key: key, funding_public_keys: [key] });
const atTip = ({ tip }: RequestMaterial) => ({ tip });
const forkIn = ({ forkDigest }: RequestMaterial) => (forkDigest ? { fork_digest: forkDigest } : {});
export const NO_PROOF = { pi_a: "00".repeat(32), pi_b: "00".repeat(64), pi_c: "00".repeat(32) };
const MAX_FEE = 1_000_000;
const BALANCE = "/wallet/{pk}/balance";

function numberAt(fields: Value | undefined, name: string): bigint | undefined {
  const value: unknown = Reflect.get(Object(fields), name);
  return typeof value === "number" || typeof value === "bigint" ? BigInt(value) : undefined;
}

/** Returns a transaction that spends a nonexistent note, so that no variant of it can get into a block. */
function unpayable(material: RequestMaterial) {
  const { unknown, key } = material;
  const payload = { inputs: [unknown], outputs: [{ value: 1, pk: key }] };
  return { mantle_tx: { ...forkIn(material), ops: [{ opcode: 0, payload }] }, ops_proofs: [{ ZkSig: NO_PROOF }] };
}

const payment = (material: RequestMaterial) => ({
  ...payer(material),
  recipient_public_key: material.key,
  amount: 1_000,
});
const deposit = (material: RequestMaterial) => ({
  ...payer(material),
  deposit: { channel_id: material.unknown, inputs: [material.unknown], metadata: [] },
  max_tx_fee: MAX_FEE,
});
const signing = ({ unknown, key }: RequestMaterial) => ({ tx_hash: unknown, pks: [key] });
const channelSigning = ({ unknown }: RequestMaterial) => ({ tx_hash: unknown, pk: channelSigner().key });

function funding(material: RequestMaterial) {
  const pending_transfer = { inputs: [], outputs: [{ value: 1_000, pk: material.key }] };
  return {
    ...payer(material),
    tx_builder: { mantle_tx: { ops: [] }, ledger_inputs: [], pending_transfer, channel_multi_sig_proofs: {} },
    max_tx_fee: MAX_FEE,
  };
}

function fundingProbes(material: ProbeMaterial): Record<string, RequestParts> {
  if (!material.spareKey) return {};
  const body = funding({ ...material, key: material.spareKey });
  return {
    "at an older block": { body: { ...body, tip: material.belowTip(2).id } },
    "with a priority fee": { body: { ...body, tip: null, priority_fee_percent: 50 } },
    "with too low a limit": { body: { ...body, max_tx_fee: 1 } },
  };
}

/** The bounds of each range are at or next to the slots of blocks, so an off-by-one error adds or drops a block. */
function finalRangeProbes({ belowFinal, slot, isSurvey }: ProbeMaterial) {
  const [from, to] = [belowFinal(4).slot, belowFinal(1).slot];
  return {
    "at final blocks": { url: { slot_from: from, slot_to: to } },
    "one slot": { url: { slot_from: to, slot_to: to } },
    "between final blocks": { url: { slot_from: from + 1, slot_to: to - 1 } },
    "up to the tip": { url: { slot_from: belowFinal(1).slot, slot_to: slot } },
    "all slots": isSurvey ? [{ url: { slot_from: 0, slot_to: slot } }] : [],
  };
}

function rangeProbes({ belowTip, belowFinal, slot, isSurvey }: ProbeMaterial) {
  const range = { slot_from: belowFinal(2).slot, slot_to: belowTip(1).slot };
  const between = { slot_from: range.slot_from + 1, slot_to: range.slot_to - 1 };
  return {
    "no range": {},
    "ascending in batches": { url: { ...range, order: "ascending", server_batch_size: 2 } },
    "descending in batches": { url: { ...range, order: "descending", server_batch_size: 2 } },
    "all slots": isSurvey ? [{ url: { slot_from: 0, slot_to: slot, order: "ascending", server_batch_size: 7 } }] : [],
    "between blocks": { url: between },
    "ascending with a limit": { url: { ...between, order: "ascending", blocks_limit: 3, server_batch_size: 2 } },
    "past the tip with a limit": { url: { slot_to: slot + 100, blocks_limit: 8 } },
    "only final blocks": { url: { block_filter: "immutable_only", blocks_limit: 3 } },
    "reversed bounds": { url: { slot_from: slot, slot_to: slot - 1 } },
    "too large a batch": { url: { blocks_limit: 1, server_batch_size: 1_001 } },
  };
}

const ofBlock = (material: ProbeMaterial) => blockProbes(material, (id) => ({ url: { id } }));

/**
 * Returns the requests for a route with the optional parameter `tip`. The route answers for that block, or by default
 * for the node's own tip.
 */
function tipProbes({ tip, belowTip, unknown }: ProbeMaterial, url = {}) {
  return {
    "no block": { url },
    "at the tip": { url: { ...url, tip } },
    "at an older block": { url: { ...url, tip: belowTip(4).id } },
    "at an unknown block": { url: { ...url, tip: unknown } },
  };
}

const withId = (id: string) => ({ url: { id } });

/** Every route of `logos-blockchain-node`. A build that lacks one answers 404, which is a proper answer. */
export const LOGOS_SAMPLES: readonly RouteSample[] = [
  own(get("/version")),
  own(get("/time/info"), "current_slot", "current_epoch"),
  own(get("/network/info")),
  get("/cryptarchia/info"),
  own(get("/mantle/metrics")),
  get("/mantle/sdp/declarations"),
  get("/mantle/sdp/snapshot"),
  own(get("/mempool/view")),
  ownDecision(get("/blend/info")),
  ownDecision(get("/blend/transactions/pending")),
  ownDecision(get("/blend/status")),
  // Only a provider has rewards, and release 0.4 answers any other node with status 500.
  { ...ownDecision(get("/blend/rewards")), hasOwnErrors: true },
  own(get("/wallet/addresses")),
  get("/mantle/sdp/finalized/declarations/BN"),
  get("/chain/id"),
  get("/chain/fork"),
  get("/mantle/limits"),
  own(get("/leader/aged-notes")),
  own(get("/pow/status")),
  own(get("/pow/rewards/claimable")),
  stream("/cryptarchia/lib-stream"),
  { ...stream("/cryptarchia/events/blocks/stream"), momentFields: ["tip", "tip_slot", "lib", "lib_slot"] },
  probed(
    get("/cryptarchia/headers", ({ tip }) => ({ from: tip, to: tip })),
    headerProbes,
  ),
  {
    ...get("/cryptarchia/blocks", ({ slot }) => ({ slot_from: Math.max(0, slot - 2), slot_to: slot })),
    probes: finalRangeProbes,
    isFatal({ url }) {
      const [from = 0n, to = from] = [numberAt(url, "slot_from"), numberAt(url, "slot_to")];
      return from > to || to - from === 2n ** 64n - 1n;
    },
  },
  {
    ...get("/cryptarchia/blocks_range", ({ slot }) => ({
      slot_from: Math.max(0, slot - 2),
      slot_to: slot,
      blocks_limit: 2,
      server_batch_size: 2,
      order: "ascending",
    })),
    probes: rangeProbes,
    lines: "finite",
  },
  probed(
    get("/cryptarchia/blocks/{id}", ({ tip }) => ({ id: tip })),
    ofBlock,
  ),
  probed(
    get("/cryptarchia/blocks/{id}/events", ({ tip }) => ({ id: tip })),
    ofBlock,
  ),
  // Whether a node finds a transaction depends on how the node received that transaction. A build with the known
  // bug `transaction-lookup` answers 500 whenever it finds one.
  {
    ...probed(
      get("/cryptarchia/transaction/{id}", ({ tx }) => ({ id: tx })),
      ({ tx, unknown }) => ({ included: withId(tx), unknown: withId(unknown) }),
    ),
    isOwnDecision: true,
    hasOwnErrors: true,
  },
  probed(
    get("/channel/{id}", ({ unknown }) => ({ id: unknown })),
    ({ channels, unknown }) => ({
      known: channels.map(withId),
      unknown: withId(unknown),
    }),
  ),
  get("/mantle/sdp/finalized/declaration/{id}", ({ unknown }) => ({ id: unknown })),
  probed(get("/mantle/gas-prices", atTip), (material) => ({
    ...tipProbes(material),
    "at a block that isn't final": material.liveBlocks.map((tip) => ({ url: { tip } })),
  })),
  // Answers to this route may differ between healthy nodes, because only a node that has reward vouchers looks up the
  // requested block.
  {
    ...own(probed(get("/leader/claim/vouchers", atTip), tipProbes), "vouchers", "total_claimable"),
    isOwnDecision: true,
    hasOwnErrors: true,
  },
  probed(
    // The young private notes come in a random order, and without those that the node's wallet has reserved.
    own(
      get(BALANCE, ({ key, tip }) => ({ pk: key, tip })),
      "pending_notes",
    ),
    (material) => ({
      ...tipProbes(material, { pk: material.key }),
      "a named wallet": material.keys.map((pk) => ({ url: { pk } })),
      "an unknown key": { url: { pk: material.unknown } },
    }),
  ),
  ownDecision({ method: "POST", path: "/leader/claim", claimsReward: true }),
  probed(
    post("/mantle/status", ({ tx }) => [tx]),
    statusProbes,
  ),
  ownDecision(post("/network/dial_peer", (material) => ({ addr: ownAddress(material) }))),
  post("/mempool/add/tx", unpayable),
  ownDecision(post("/blend/transactions/disperse", unpayable)),
  {
    ...spending(post("/wallet/transactions/transfer-funds", payment)),
    changeField: "change_public_key",
    isOwnDecision: true,
    isFatal: ({ body }) => numberAt(body, "amount") === 0n,
  },
  own(
    costly(spending(probed(post("/wallet/fund", funding), fundingProbes))),
    "transfer_proof",
    "funded_tx.ops.*.payload.inputs.*",
  ),
  own(costly(probed(post("/wallet/sign/zk", signing), (material) => ({ "one key": { body: signing(material) } })))),
  probed(post("/wallet/sign/ed25519", channelSigning), (material) => ({
    "one key": { body: channelSigning(material) },
  })),
  costly(spending(post("/channel/deposit", deposit))),
  // Send only malformed requests to these routes. Valid ones would make the node a Blend provider, or change its
  // declaration.
  malformed(post("/blend/join", (material) => ({ locator: ownAddress(material) }))),
  malformed(
    post("/sdp/declaration", (material) => ({
      service_type: "BN",
      locators: [ownAddress(material)],
      provider_id: channelSigner().key,
      zk_id: material.key,
    })),
  ),
  malformed(post("/sdp/set-declaration-id", ({ unknown }) => unknown)),
  malformed(post("/sdp/activity", () => ({ Blend: { epoch: 0 } }))),
  malformed(post("/wallet/transactions/prepare-transfer-funds", payment)),
  malformed(
    post("/wallet/notes/import", ({ key, unknown }) => ({
      note: { value: 1, nonce: unknown, public_key: key, stake_public_key: key },
      note_set: "ledger",
    })),
  ),
  malformed(post("/pow/claim", ({ key }) => ({ claim_address: key }))),
  post("/sdp/withdrawal", ({ unknown }) => unknown),
  malformed({ ...post("/admin/tracing/filter", () => ({})), method: "PUT" }),
];

/**
 * A wallet never learns of a private note that was made while its node was down, so healthy nodes can tell different
 * balances, or answer 404 for lack of notes. The check `ledger` compares each balance with what its node was told.
 */
export const samplesWithPrivateNotes = (): readonly RouteSample[] =>
  LOGOS_SAMPLES.map((route) =>
    route.path === BALANCE ? { ...own(route, "balance", "notes", "pending_notes"), isOwnDecision: true } : route,
  );
