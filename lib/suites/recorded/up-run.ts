import { basename, join } from "node:path";
import * as v from "valibot";
import { CodedError } from "../../core/errors.ts";
import { attachError } from "../../core/refusals.ts";
import { presentRuns } from "../../deployers/present-runs.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { readRegular } from "../../host/run-folder/regular-file.ts";
import { type Binding, BindingSchema } from "../../model/backend/binding.ts";
import { RESTORE } from "../../model/evidence/stream/event-reader.ts";
import type { Plan } from "../../model/plan.ts";
import { runsIn } from "../../model/traits.ts";
import type { PlanLock } from "../../plan/lock.ts";
import { alteredError } from "../../runner/record/run-report.ts";
import { readRunDocuments } from "./recorded-run.ts";

/** A run whose network is up on this machine. */
export interface UpRun {
  readonly runId: string;
  readonly folder: string;
  readonly lock: PlanLock;
  readonly binding: Binding;
  readonly hasDevProofs: boolean;
}

/**
 * Reads the plan and addresses of a network that an earlier run left running.
 * @throws CodedError NR-ATTACH-NETWORK when it isn't up, NR-EVIDENCE-*, NR-PLAN-LOCK-*
 */
export async function readUpRun(folder: string, env: Readonly<Record<string, string | undefined>>): Promise<UpRun> {
  const runId = basename(folder);
  const { lock, report } = readRunDocuments(folder);
  const up = (await presentRuns(env, systemClock)).runs.find((run) => run.runId === runId);
  // On Kubernetes, the runner forwards ports to the pods, and a relay takes over later. Either process shows that nodes
  // are up.
  const runsPods = runsIn(lock.plan.deployer, "pods") && Boolean(up?.runner);
  const relays = up?.processes.filter(({ node }) => node === "relay") ?? [];
  const nodes = [...(up?.processes ?? []).filter(({ role }) => role === "node"), ...(up?.things ?? []), ...relays];
  if (nodes.length === 0 && !runsPods) {
    throw attachError(
      `no node of run ${runId} is up`,
      "Start a network with nomos-run up FILE; nomos-run ps lists the running ones.",
    );
  }
  const hasDevProofs = report.nodeProgram?.proofs === "dev";
  return { runId, folder, lock, binding: readBinding(join(folder, "binding.json")), hasDevProofs };
}

/** @throws CodedError NR-ATTACH-NETWORK with every difference between the plan's network and the run's */
export function checkSameNetwork(plan: Plan, { lock, runId }: UpRun): void {
  const names = (of: Plan) => of.topology.nodes.map(({ name, stake }) => `${name} (${stake})`).join(", ");
  const parts: readonly (readonly [what: string, of: (plan: Plan) => string])[] = [
    ["Nodes and stakes", names],
    ["Node kind", ({ nodeKind }) => nodeKind],
    ["Slot length", ({ consensus }) => `${consensus.slotMs} ms`],
    ["Security parameter", ({ consensus }) => String(consensus.k)],
    ["Active slot coefficient", ({ consensus }) => String(consensus.f)],
    ["Wallets", ({ wallets }) => `${wallets.count} with total funds of ${wallets.totalFunds}`],
    [
      "Named wallets",
      ({ wallets }) => wallets.named?.map(({ name, notes }) => `${name} (${notes.join(", ")})`).join(", ") ?? "none",
    ],
  ];
  const differences = parts.flatMap(([what, of]) =>
    of(plan) === of(lock.plan) ? [] : [`${what}: ${of(lock.plan)} in the run, but ${of(plan)} in the plan`],
  );
  if (differences.length === 0) return;
  throw attachError(
    `run ${runId} deployed a different network. ${differences.join(". ")}`,
    "Use the scenario and flags that the network was deployed with.",
  );
}

/** Reads the `binding.json` of a run folder. @throws CodedError NR-EVIDENCE-ALTERED, NR-EVIDENCE-CUT */
function readBinding(path: string): Binding {
  let value: unknown;
  try {
    value = JSON.parse(readRegular(path));
  } catch (cause) {
    throw new CodedError("NR-EVIDENCE-CUT", "the file is missing or incomplete", { at: path, hint: RESTORE, cause });
  }
  const binding = v.safeParse(BindingSchema, value);
  if (binding.success) return binding.output;
  throw alteredError("the file is not a run's binding", path);
}
