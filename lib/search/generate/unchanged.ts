/** The trial that runs real nodes as operators do: the unchanged executable, in real time. */

import { roster } from "../../plan/topology/topology.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { TrialJob } from "../workers/protocol.ts";
import { automaticExpectations, withFaults } from "./document.ts";
import { withSize } from "./draw.ts";
import { type Planner, resolvedIfValid } from "./planner.ts";
import { QUICK_K, withQuickFinality } from "./themes/settings.ts";
import { withFewFeeNotes, withWorkload } from "./themes/theme.ts";

const NODES = 3;
const DRIVE_MS = 30_000;
const WALLETS = { count: 6, totalFunds: 600 };

/** @param hasDevProofs true if the other trials run a test copy of the executable */
export function unchangedJob(base: WrittenDocument, planner: Planner, hasDevProofs: boolean): TrialJob {
  const job = {
    type: "document",
    document: shortScenario(base, planner),
    asTrial: { themes: [] },
    isInRealTime: true,
  } as const;
  return hasDevProofs ? { ...job, hasRealProofs: true } : job;
}

/**
 * Returns a short scenario with a few payments, on the nodes of `base`. It has the default chain, because the chain of
 * a search may be too quick for real proofs, or too slow for real time.
 */
function shortScenario(base: WrittenDocument, planner: Planner): WrittenDocument {
  const { chain: _chain, snapshot: _snapshot, services: _services, ...rest } = base;
  const { startedBySteps: _steps, sharedStake: _shared, ...topology } = base.topology;
  const size = base.programs ? Infinity : Math.max(NODES, topology.executors + 1);
  const calm: WrittenDocument = {
    ...rest,
    topology: { ...withSize(topology, Math.min(size, roster(topology).length)), layout: "full" },
    durationMs: DRIVE_MS,
    consensus: {},
    wallets: WALLETS,
    workloads: [],
  };
  const paying = withWorkload(calm, "transactions", { rate: 0.5 });
  // Keep what the scenario says about the default checks, such as the log lines that it allows.
  const defaults = automaticExpectations(paying).map(({ name }) => name);
  const checked = {
    ...paying,
    expectations: base.expectations.filter(({ name }) => defaults.includes(name)),
    without: base.without.filter((name) => defaults.includes(name)),
  };
  const resolved = resolvedIfValid(checked, planner);
  // Nodes with their own files can't have another chain.
  if (!resolved) return withFaults(base, []);
  const lean = withFewFeeNotes(checked, [], planner.kindOf(resolved), resolved.plan);
  const quick = withQuickFinality(lean, { resolved, quickK: QUICK_K }, 0);
  return resolvedIfValid(quick, planner) ? quick : checked;
}
