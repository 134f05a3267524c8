import { channelSigner } from "../../../model/chain/wallet.ts";
import type { RequestMaterial, RouteSample, Value } from "../../../model/odd-requests.ts";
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

/** The only address in any request. The run reserves it for the node's own Blend service. */
const ownAddress = ({ node: { bound } }: RequestMaterial) => quic(bound.host, bound.testingPort);
const payer = ({ key, tip }: RequestMaterial) => ({ tip, change_public_key: key, funding_public_keys: [key] });
const atTip = ({ tip }: RequestMaterial) => ({ tip });
const forkIn = ({ forkDigest }: RequestMaterial) => (forkDigest ? { fork_digest: forkDigest } : {});
export const NO_PROOF = { pi_a: "00".repeat(32), pi_b: "00".repeat(64), pi_c: "00".repeat(32) };
const MAX_FEE = 1_000_000;

function numberAt(fields: Value | undefined, name: string): bigint | undefined {
  const value: unknown = Reflect.get(Object(fields), name);
  return typeof value === "number" || typeof value === "bigint" ? BigInt(value) : undefined;
}

/** Spends a note that doesn't exist, so that no variant of it can get into a block. */
function unpayable(material: RequestMaterial) {
  const { unknown, key } = material;
  const payload = { inputs: [unknown], outputs: [{ value: 1, pk: key }] };
  return { mantle_tx: { ...forkIn(material), ops: [{ opcode: 0, payload }] }, ops_proofs: [{ ZkSig: NO_PROOF }] };
}

/** Every route of `logos-blockchain-node`. A build that lacks one answers 404, which is a proper answer. */
export const LOGOS_SAMPLES: readonly RouteSample[] = [
  ...[
    "/version",
    "/time/info",
    "/network/info",
    "/cryptarchia/info",
    "/mantle/metrics",
    "/mantle/sdp/declarations",
    "/mantle/sdp/snapshot",
    "/mempool/view",
    "/blend/info",
    "/blend/transactions/pending",
    "/chain/id",
    "/chain/fork",
    "/mantle/limits",
    "/leader/aged-notes",
    "/pow/status",
    "/pow/rewards/claimable",
  ].map((path) => get(path)),
  malformed(get("/cryptarchia/lib-stream")),
  malformed(get("/cryptarchia/events/blocks/stream")),
  get("/cryptarchia/headers", ({ tip }) => ({ from: tip, to: tip })),
  {
    ...get("/cryptarchia/blocks", ({ slot }) => ({ slot_from: Math.max(0, slot - 2), slot_to: slot })),
    isFatal({ url }) {
      const [from = 0n, to = from] = [numberAt(url, "slot_from"), numberAt(url, "slot_to")];
      return from > to || to - from === 2n ** 64n - 1n;
    },
  },
  get("/cryptarchia/blocks_range", ({ slot }) => ({
    slot_from: Math.max(0, slot - 2),
    slot_to: slot,
    blocks_limit: 2,
    server_batch_size: 2,
    order: "ascending",
  })),
  get("/cryptarchia/blocks/{id}", ({ tip }) => ({ id: tip })),
  get("/cryptarchia/blocks/{id}/events", ({ tip }) => ({ id: tip })),
  get("/cryptarchia/transaction/{id}", ({ tx }) => ({ id: tx })),
  get("/channel/{id}", ({ unknown }) => ({ id: unknown })),
  get("/mantle/sdp/finalized/declaration/{id}", ({ unknown }) => ({ id: unknown })),
  get("/mantle/gas-prices", atTip),
  get("/leader/claim/vouchers", atTip),
  get("/wallet/{pk}/balance", ({ key, tip }) => ({ pk: key, tip })),
  { method: "POST", path: "/leader/claim" },
  post("/mantle/status", ({ tx }) => [tx]),
  post("/network/dial_peer", (material) => ({ addr: ownAddress(material) })),
  post("/mempool/add/tx", unpayable),
  post("/blend/transactions/disperse", unpayable),
  {
    ...post("/wallet/transactions/transfer-funds", (material) => ({
      ...payer(material),
      recipient_public_key: material.key,
      amount: 1_000,
    })),
    isFatal: ({ body }) => numberAt(body, "amount") === 0n,
  },
  post("/wallet/fund", (material) => ({
    ...payer(material),
    tx_builder: {
      mantle_tx: { ops: [] },
      ledger_inputs: [],
      pending_transfer: { inputs: [], outputs: [{ value: 1_000, pk: material.key }] },
      channel_multi_sig_proofs: {},
    },
    max_tx_fee: MAX_FEE,
  })),
  post("/wallet/sign/zk", ({ unknown, key }) => ({ tx_hash: unknown, pks: [key] })),
  post("/wallet/sign/ed25519", ({ unknown }) => ({ tx_hash: unknown, pk: channelSigner().key })),
  post("/channel/deposit", (material) => ({
    ...payer(material),
    deposit: { channel_id: material.unknown, inputs: [material.unknown], metadata: [] },
    max_tx_fee: MAX_FEE,
  })),
  // These would make the node a provider, or change which one it is.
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
  malformed(post("/pow/claim", ({ key }) => ({ claim_address: key }))),
  post("/sdp/withdrawal", ({ unknown }) => unknown),
  malformed({ ...post("/admin/tracing/filter", () => ({})), method: "PUT" }),
];
