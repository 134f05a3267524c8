import type { Side } from "../runs/entries.ts";
import type { Scenario } from "../runs/table.ts";
import { bugOf } from "../triage/identity.ts";
import { mainFailures } from "../triage/symptoms.ts";
import type { Trial } from "../trial.ts";
import type { Way } from "./entry.ts";
import { NO_TRIAL } from "./scenarios.ts";

/** Returns the line of the log for a run that a comparison adds to its trials. */
export function runLine(scenario: Scenario, side: Side, trial: Trial, way: Way | undefined): string {
  const who = side === "mixed" ? "both builds together" : `the ${side} build`;
  const origin = scenario.trial === NO_TRIAL ? "a calm network" : `trial ${scenario.trial}`;
  const place = scenario.trial === undefined ? "" : ` in ${scenario.isShort ? "a part of " : ""}${origin}`;
  const bugs = [...new Set(mainFailures(trial.failures).map(bugOf))].join("; ");
  const detail = trial.verdict === "passed" ? "" : `, ${bugs || trial.why}`;
  return `${who}${way ? ` (${way})` : place}: ${trial.verdict}${detail}`;
}
