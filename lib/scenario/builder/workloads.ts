import type { WorkloadKind } from "../../model/workload.ts";
import { chaos } from "../../workloads/faults/chaos.ts";
import { testPeer } from "../../workloads/peer/test-peer.ts";
import { dataAvailability } from "../../workloads/traffic/data-availability/data-availability.ts";
import { inscriptions } from "../../workloads/traffic/inscriptions/inscriptions.ts";
import { oddRequests } from "../../workloads/traffic/odd-requests/odd-requests.ts";
import { operations } from "../../workloads/traffic/operations/operations.ts";
import { transactions } from "../../workloads/traffic/transactions/transactions.ts";

const WORKLOADS = {
  transactions,
  inscriptions,
  "data-availability": dataAvailability,
  operations,
  "odd-requests": oddRequests,
  "test-peer": testPeer,
  chaos,
} as const;
export type WorkloadName = keyof typeof WORKLOADS;

/** The built-in workloads, by kind. */
export const BUILT_IN_WORKLOADS: ReadonlyMap<string, WorkloadKind> = new Map<string, WorkloadKind>(
  Object.entries(WORKLOADS),
);
