import type { Json } from "../../lib/model/plan.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import { type SimulatedRun, simulate } from "./simulate.ts";

/** The node that misbehaves: a leaf of the star, so that the others still reach each other. */
export const CULPRIT = "validator-1";

/** Returns the README's scenario: five nodes and one expectation. */
export function fiveNodes(): ScenarioBuilder {
  return scenario("misbehaviour")
    .topologyWith((t) => t.networkStar().validators(3).executors(2))
    .expectConsensusLiveness()
    .withRunDuration("90s");
}

/** Simulates a scenario in which {@link CULPRIT} has this `misbehave` setting. */
export function withCulprit(written: ScenarioBuilder, misbehave: Json, seed: string): Promise<SimulatedRun> {
  return simulate(written.topologyWith((t) => t.nodeConfigPatch(1, { misbehave })).build(), { seed });
}

/** Simulates a scenario in which {@link CULPRIT} freezes by itself, this many ms into the run. */
export function withFrozen(written: ScenarioBuilder, atMs: number, seed: string): Promise<SimulatedRun> {
  return simulate(written.build(), {
    seed,
    begin: (cluster, clock) => clock.at(atMs, () => void cluster.act(CULPRIT, "pause")),
  });
}

/** Returns the expectations that failed and name {@link CULPRIT}, or the code of an error that names it. */
export function caughtBy({ report }: SimulatedRun): readonly string[] {
  return [
    ...report.errors.filter(({ message }) => message.includes(CULPRIT)).map(({ code }) => code),
    ...report.expectations
      .filter(({ outcome, summary }) => outcome === "failed" && summary.includes(CULPRIT))
      .map(({ kind }) => kind),
  ];
}
