import { CodedError, must } from "../../core/errors.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { Evidence } from "../../model/expectation.ts";
import { lotteryOf } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { worstVerdict } from "../../model/verdict.ts";
import { type CustomComponents, makeExpectations } from "../components.ts";
import { eventsToJudge, judgeAll, verdictOf } from "../stages/judge.ts";
import type { Conducted } from "./judged.ts";

/**
 * Judges a recorded run again from its event stream alone. Like the run itself, it uses only the events from before the
 * judgements, and judges nothing if the run never got that far. Errors and interruptions keep their verdict, because
 * different limits wouldn't have prevented them.
 * @param plan the recorded plan, or one with other options for its expectations
 */
export function recheck(options: {
  plan: Plan;
  events: readonly RunEvent[];
  registry: Registry;
  customs: CustomComponents;
}): Conducted {
  const { plan, events } = options;
  const recorded = must(
    events.findLast((event) => event.type === "run.verdict"),
    "the recorded verdict",
  );
  // Check that the judge stage completed, because an interrupt during the nodes' shutdown cancels it.
  const wasJudged = events.some(
    (event) => event.type === "stage.ended" && event.stage === "judge" && event.outcome === "done",
  );
  if (!wasJudged) return { verdict: recorded.verdict, why: recorded.why, expectations: [] };

  const expectations = judgeAll(
    makeExpectations(plan, options.registry, options.customs),
    evidenceOf(plan, eventsToJudge(events), options.registry),
    { emit: () => undefined },
  );
  const found = verdictOf(expectations, events, plan);
  const errors = events.filter((event) => event.type === "error");
  const verdict = worstVerdict([
    found.verdict,
    ...errors.map(() => "error" as const),
    ...(recorded.verdict === "interrupted" ? (["interrupted"] as const) : []),
  ]);
  if (verdict === found.verdict) return { ...found, expectations };
  const why = verdict === "error" ? errors.map(({ message }) => message).join("; ") : recorded.why;
  return { verdict, why, expectations };
}

/** Returns the evidence of a recorded run. @throws CodedError NR-PLAN-UNKNOWN */
export function evidenceOf(plan: Plan, events: readonly RunEvent[], registry: Registry): Omit<Evidence, "judgementOf"> {
  // Nodes of a custom kind have no chain.
  if (plan.customNodeKind) return { plan, events, occupancy: () => 0 };
  const nodeKind = registry.nodeKinds.get(plan.nodeKind);
  if (!nodeKind) {
    throw new CodedError("NR-PLAN-UNKNOWN", `the run used ${plan.nodeKind} nodes, which this version doesn't have`, {
      hint: "Use the version that recorded it.",
    });
  }
  return { plan, events, occupancy: lotteryOf(nodeKind, plan), knownFaults: nodeKind.knownFaults };
}
