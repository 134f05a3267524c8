import { chaos } from "../faults/chaos.ts";
import type { WorkloadKind } from "../model/workload.ts";
import { dataAvailability } from "../traffic/data-availability/data-availability.ts";
import { inscriptions } from "../traffic/inscriptions/inscriptions.ts";
import { oddRequests } from "../traffic/odd-requests/odd-requests.ts";
import { operations } from "../traffic/operations/operations.ts";
import { transactions } from "../traffic/transactions/transactions.ts";

const WORKLOADS = {
  transactions,
  inscriptions,
  "data-availability": dataAvailability,
  operations,
  "odd-requests": oddRequests,
  chaos,
} as const;
export type WorkloadName = keyof typeof WORKLOADS;

/** The built-in workloads, by kind. */
export const BUILT_IN_WORKLOADS: ReadonlyMap<string, WorkloadKind> = new Map<string, WorkloadKind>(
  Object.entries(WORKLOADS),
);
