import * as v from "valibot";
import { MAX_BLOB_BYTES } from "../../../model/chain/blob.ts";
import { counted, duration } from "../../../model/evidence/text.ts";
import type { NodeKind } from "../../../model/node/node-kind.ts";
import type { Plan } from "../../../model/plan.ts";
import { kindName } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import type { RosterEntry, WorkloadKind } from "../../../model/workload.ts";
import { blockIntervalMs, healthyNetwork } from "../../../plan/forecast.ts";
import { metric } from "../../../plan/shown.ts";
import { tooRare } from "../too-rare.ts";
import {
  channelsFor,
  channelsOpened,
  type DataAvailabilityOptions,
  DataAvailabilityOptionsSchema,
  serialBlobMs,
  sustainableBlobRate,
} from "./capacity.ts";
import { DataAvailabilityWorkload } from "./workload.ts";

/** Twice the limit of the option `channels`. */
const MOST_CHANNELS = 200_000;

/** Writes inscriptions and blobs to channels. */
export const dataAvailability: WorkloadKind<DataAvailabilityOptions> = {
  kind: "data-availability",
  options: DataAvailabilityOptionsSchema,
  reads: ["topology.executors"],
  needs: () => [],
  usesChain: () => [{ path: "", message: "the workload data-availability needs" }],

  checkWritten: (_options, { nodes }) => checkExecutors(nodes),

  check(options, plan, nodeKind) {
    // The node kind reports its own error if its nodes store no blobs.
    if (nodeKind.program.storesBlobs === false) return [];
    if (channelsOpened(options) > MOST_CHANNELS) {
      const message = `with its headroom, the workload opens ${channelsOpened(options)} channels, but at most ${MOST_CHANNELS} are allowed`;
      return [{ code: "NR-PLAN-COUNT", path: "options.headroomPercent", message, hint: "Use less headroom." }];
    }
    return [
      ...checkExecutors(plan.topology.nodes),
      ...checkBlobRate(options, plan, nodeKind),
      ...checkBlobs(options, plan, nodeKind),
    ];
  },

  attach(_options, _plan, { withoutTesting }) {
    if (withoutTesting.length === 0) return [];
    const message = `reading blobs back needs each node's testing port, which is unknown for ${withoutTesting.join(", ")}`;
    const hint = `Add the port: --testing ${withoutTesting[0]}=PORT.`;
    return [{ code: "NR-ATTACH-WRITES", path: "", message, hint }];
  },

  volume: ({ blobRate, blobSize }, plan, forecast) => ({
    blobs: (plan.durationMs * blobRate) / forecast.blockIntervalMs,
    size: blobSize,
  }),

  describe(options, plan, { blockIntervalMs, p, driveSlots: slots }, { chain }) {
    const predictableIds = chain?.predictableMessageIds ?? false;
    const count = Math.ceil((plan.durationMs * options.blobRate) / blockIntervalMs);
    const headroom = channelsOpened(options) - options.channels;
    const most = sustainableBlobRate(options, { p, slots, slotMs: plan.consensus.slotMs, predictableIds });
    return [
      `${channelsOpened(options)} channels (${headroom} of them spare), ${options.blobRate} blobs of ${options.blobSize} bytes per block ` +
        `across all channels, about ${count} during the run`,
      `on ${kindName(plan.nodeKind)} nodes the channels carry up to ${metric(most)} blobs per block`,
    ];
  },

  expectations: () => [{ kind: "data-availability", name: "data-availability", options: {} }],
  create: ({ name, options }) => new DataAvailabilityWorkload(name, v.parse(DataAvailabilityOptionsSchema, options)),
};

/** Checks that the network has an executor to disperse blobs. */
function checkExecutors(nodes: readonly Pick<RosterEntry, "role">[]): ValidationError[] {
  if (nodes.some(({ role }) => role === "executor")) return [];
  const message = "only executors can disperse blobs, but the network has none";
  const hint = "Call executors(1) in topologyWith.";
  return [{ code: "NR-PLAN-NO-EXECUTOR", path: "", message, hint }];
}

/** Checks that the channels can carry the blobs. */
function checkBlobRate(options: DataAvailabilityOptions, plan: Plan, nodeKind: NodeKind): ValidationError[] {
  const { occupancy: p } = healthyNetwork(plan, nodeKind);
  const slots = Math.floor(plan.durationMs / plan.consensus.slotMs);
  const chain = {
    p,
    slots,
    slotMs: plan.consensus.slotMs,
    predictableIds: nodeKind.chain?.predictableMessageIds ?? false,
  };
  const sustainable = sustainableBlobRate(options, chain);
  if (options.blobRate <= sustainable) return [];
  const message =
    `${metric(options.blobRate)} ${options.blobRate === 1 ? "blob per block is" : "blobs per block are"} more than ` +
    `${counted(channelsOpened(options), "channel")} can carry: ` +
    (chain.predictableIds
      ? `each can have at most ${options.pipeline} pending messages, which allows ${metric(sustainable)} over ${slots} slots`
      : `each carries one blob in ${duration(serialBlobMs(chain))}, which allows ${metric(sustainable)}`);
  const hint = `Use channelRate(${channelsFor(options, chain)}), or blobRate(${metric(sustainable)}).`;
  // Lower the rate instead of adding channels. Real nodes need more CPU time for each channel, so more channels would
  // overload a small machine.
  const fits = [{ path: "options.blobRate", to: sustainable, changesLoad: true } as const];
  return [{ code: "NR-PLAN-BLOB-RATE", path: "options.blobRate", message, hint, ...(sustainable > 0 && { fits }) }];
}

/** Checks that blobs fit into requests, and that the run is long enough for two of them. */
function checkBlobs(
  { blobRate, blobSize }: DataAvailabilityOptions,
  plan: Plan,
  nodeKind: NodeKind,
): ValidationError[] {
  const distance = blockIntervalMs(plan, nodeKind) / blobRate;
  const found: ValidationError[] = [];
  if (blobSize > MAX_BLOB_BYTES) {
    const message = `a blob of ${blobSize} bytes doesn't fit into a request to a node`;
    const hint = `Use at most ${MAX_BLOB_BYTES} bytes.`;
    found.push({ code: "NR-PLAN-IMPOSSIBLE", path: "options.blobSize", message, hint });
  }
  const step = nodeKind.chain?.blobStep ?? 1;
  if (blobSize % step !== 0) {
    const message = `${kindName(nodeKind.name)} nodes need a blob size that is a multiple of ${step} bytes, not ${blobSize}`;
    const to = step * Math.min(Math.ceil(blobSize / step), Math.floor(MAX_BLOB_BYTES / step));
    const fits = blobSize > MAX_BLOB_BYTES ? {} : { fits: [{ path: "options.blobSize", to }] };
    found.push({ code: "NR-PLAN-NODE-KIND", path: "options.blobSize", message, hint: `Use blobSize(${to}).`, ...fits });
  }
  return [...found, ...tooRare("options.blobRate", `${blobRate} blobs per block`, distance, plan)];
}
