import { hexToBytes } from "../../core/bytes.ts";
import { REFUSALS } from "../../model/chain/http/refusal.ts";
import { ROUTES, type RouteName } from "../../model/chain/http/routes.ts";
import { signedTxToJson } from "../../model/chain/json.ts";
import { signInscription } from "../../model/chain/wallet.ts";
import type { RequestMaterial, RouteSample, Value } from "../../model/odd-requests.ts";
import { blockProbes, headerProbes, statusProbes } from "../probes.ts";

const refusesWith = REFUSALS.failed.status;
const blobOf = ({ unknown }: RequestMaterial) => [...hexToBytes(unknown)];
const commitments = (material: RequestMaterial) => ({ body: { blob_id: blobOf(material) } });

const SAMPLES: Partial<Record<RouteName, Omit<RouteSample, "method" | "path">>> = {
  headers: { sample: ({ tip }) => ({ url: { from: tip, to: tip } }), probes: headerProbes },
  networkInfo: { ownFields: "all" },
  mempool: { ownFields: "all" },
  metrics: { ownFields: "all" },
  // Don't compare the answers of these two routes between nodes, because their field names are the names of each node's
  // own peers.
  balancerStats: { probes: () => ({}) },
  monitorStats: { probes: () => ({}) },
  blacklistedPeers: { ownFields: "all" },
  libStream: { onlyMalformed: true, lines: "endless" },
  block: { sample: ({ tip }) => ({ body: tip }), probes: (material) => blockProbes(material, (body) => ({ body })) },
  // Send only malformed transactions. A valid inscription would open a channel, and one with a wrong parent would wait
  // in the mempool for ever.
  submit: {
    onlyMalformed: true,
    sample({ unknown }) {
      const signed = signInscription({ channel: unknown, parent: unknown, inscription: Uint8Array.of(1) });
      return { body: signedTxToJson(signed) as unknown as Value };
    },
  },
  txStatus: { sample: ({ tx }) => ({ body: [tx] }), probes: statusProbes },
  disperse: {
    onlyMalformed: true,
    sample: ({ unknown }) => ({ body: { channel_id: unknown, parent_msg_id: unknown, signer: unknown, data: [1] } }),
  },
  commitments: { sample: commitments },
  storedCommitments: { sample: commitments },
  share: { sample: (material) => ({ body: { blob_id: blobOf(material), share_idx: [0, 0] } }) },
  addShare: { sample: () => ({ body: {} }) },
  samplingShares: {
    lines: "finite",
    sample: (material) => ({
      body: { blob_id: blobOf(material), requested_shares: [[0, 0]], filter_shares: [], return_available: true },
    }),
  },
  blockPeer: { onlyMalformed: true, sample: () => ({ body: "nobody" }) },
  unblockPeer: { sample: () => ({ body: "nobody" }) },
  balance: { refusesWith, sample: ({ key, tip }) => ({ url: { pk: key, tip } }) },
};

/**
 * The routes of the embedded node's main API, except payments, which only `up` enables. The testing API is left out,
 * because the runner controls the node through it.
 */
export const EMBEDDED_SAMPLES: readonly RouteSample[] = Object.entries(ROUTES)
  .filter(([, route]) => route.port === "api" && route !== ROUTES.pay)
  .map(([name, { method, path }]) => ({ method, path, ...SAMPLES[name as RouteName] }));
