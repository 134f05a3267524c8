import { chaos } from "../faults/chaos.ts";
import type { WorkloadKind } from "../model/workload.ts";
import { dataAvailability } from "../traffic/data-availability/data-availability.ts";
import { inscriptions } from "../traffic/inscriptions/inscriptions.ts";
import { transactions } from "../traffic/transactions/transactions.ts";

const WORKLOADS = {
  transactions,
  inscriptions,
  "data-availability": dataAvailability,
  chaos,
} as const;
export type WorkloadName = keyof typeof WORKLOADS;

/** The built-in workloads, by kind. */
export const BUILT_IN_WORKLOADS: ReadonlyMap<string, WorkloadKind> = new Map<string, WorkloadKind>(
  Object.entries(WORKLOADS),
);
