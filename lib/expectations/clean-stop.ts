import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { largest } from "../core/statistics/extremes.ts";
import type { EventOf, RunEvent } from "../model/events/events.ts";
import { costlyProof } from "../model/evidence/folds/proving.ts";
import { atTime, counted, duration, seconds } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import { blendDelaySlots } from "../model/node/chain-definition.ts";
import { panicsOf } from "../model/node/node-stop.ts";
import { runsIn } from "../model/traits.ts";
import type { Violation } from "../model/verdict.ts";
import { positive } from "../plan/bounds.ts";
import { CLEAN_STOP_RULES } from "./clean-stop.rules.ts";
import { notJudged } from "./judging/judgements.ts";
import { judgeViolations, kindsBy } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";

/** The limit on the time of a stop. */
const schema = v.strictObject({
  /**
   * Longest time that a node may take to stop. By default, a node only has to exit before it is killed. `--profile`
   * leaves this time unchanged.
   */
  withinMs: v.optional(v.nullable(positive), null),
});

type Stop = EventOf<"node.stopped">;

/** Expects that each node that is asked to stop ends by itself, in time, and as a healthy node of its kind does. */
export const cleanStop: BuiltInExpectation<typeof schema> = {
  kind: "clean-stop",
  rule: "each node stops cleanly and in time when it is asked to",
  rules: CLEAN_STOP_RULES,
  options: schema,
  comes: "always",
  needsChain: true,
  // A bad exit status doesn't depend on timing. A slow stop records when it became overdue, so that a busy machine can
  // excuse it.
  dependsOnPace: false,
  traits: ["judgesEachCase"],

  planning: {
    describe: ({ withinMs }) => [
      `each node stops cleanly and ${withinMs === null ? "in time" : `within ${formatDuration(withinMs)}`} when it is asked to`,
    ],
    isMachineTime: () => true,
  },

  observing: {
    judgesStops: true,
  },

  judge(evidence, { withinMs }) {
    const { events } = evidence;
    const stops = judgedStops(events);
    if (stops.length === 0) return notJudged("the run saw no node stop at its request");
    const judgedAt = events.find((event) => event.type === "stage.started" && event.stage === "judge")?.seq ?? Infinity;
    const atEnd = stops.filter(({ seq }) => seq > judgedAt).length;
    const slowestMs = largest(stops.map(({ ms }) => ms));
    const inContainer = runsIn(evidence.plan.deployer, "containers") || runsIn(evidence.plan.deployer, "pods");
    const violations = stops.flatMap((stop) =>
      findViolations(stop, { atEnd: stop.seq > judgedAt, withinMs, inContainer }, () =>
        mayWaitForProof(stop, stops, evidence),
      ),
    );
    const all = counted(stops.length, violations.length === 0 ? "clean stop" : "stop");
    const when = atEnd === stops.length ? "all" : atEnd || "none";
    return judgeViolations(evidence, {
      facts: `${all}, ${when} at the end; the slowest took ${duration(slowestMs)}`,
      figures: { stops: stops.length, slowestMs },
      violations: violations.toSorted((a, b) => Number("lateSinceMs" in a) - Number("lateSinceMs" in b)),
    });
  },

  results: {
    toJudge: "let the run stop its nodes",
    figures: () => ["stops", "slowestMs"],
    kindsOfViolation: kindsBy(),
  },
};

/** Returns the stops of nodes that had answered, because a node that is still starting may not yet handle the signal. */
export function judgedStops(events: readonly RunEvent[]): Stop[] {
  const answered = new Set(events.flatMap((one) => (one.type === "node.answered" ? `${one.node} ${one.start}` : [])));
  return events
    .filter((event) => event.type === "node.stopped")
    .filter(({ node, start }) => answered.has(`${node} ${start}`));
}

/** Returns true if a node that had to be killed had reached its exit, where a proof under way can hold it up. */
function mayWaitForProof({ panic, wasServing }: Stop, all: readonly Stop[], { events, plan }: Evidence): boolean {
  const ended = all.filter(({ outcome }) => outcome !== "killed");
  // A slow proof can delay some stops, but it can't explain a build that had to be killed at every stop. If a panic
  // shows that the exit had begun, two such stops may still be chance.
  if (wasServing || (all.length > (panic ? 2 : 1) && ended.length === 0)) return false;
  // A panic shows that the node had begun its exit. With Blend, nodes make proofs all the time, however quick each is.
  if (panic) return costlyProof(events) !== undefined || blendDelaySlots(plan) > 0;
  const isPanicDue = ended.length > 0 && ended.every((stop) => stop.panic);
  return !isPanicDue && costlyProof(events) !== undefined;
}

function findViolations(
  stop: Stop,
  { atEnd, withinMs, inContainer }: { atEnd: boolean; withinMs: number | null; inContainer: boolean },
  mayBeProving: () => boolean,
): Violation[] {
  const { node, t, ms, asked, outcome, code, signal } = stop;
  const request = `${asked} ${atEnd ? "at the end of the run" : atTime(t - ms)}`;
  const found = (kind: string, text: string, fields: Violation["fields"] = {}) => ({
    kind,
    text: `${node} ${text}`,
    node,
    atMs: t,
    fields: { atEnd, ...fields },
  });
  const panics = panicsOf(stop).map(({ location = null, message, values }) => {
    const text = `panicked after ${request}${location === null ? "" : `, in ${location}`}: ${message}`;
    return found("panic-at-stop", values ? `${text} (${values})` : text, {
      location,
      message,
      ...(values && { values }),
    });
  });
  // A panic that is a known bug must not hide how the node ended, or how long that took.
  const isExplained = panics.length > 0 && signal === null;
  if (outcome === "crashed" && !isExplained) {
    const text = `ended with ${signal ?? `exit code ${code}`} after ${request}`;
    const [first] = panicsOf(stop);
    const after = first && { afterPanic: first.message, inContainer };
    return [...panics, found("crash-at-stop", text, { code, signal, ...after })];
  }
  const late = { lateSinceMs: t - ms };
  if (outcome === "killed") {
    const text = `was still running ${seconds(ms)} after ${request}, and was killed`;
    return [...panics, { ...found("no-stop", text, { mayBeProving: mayBeProving() }), ...late }];
  }
  if (withinMs === null || ms <= withinMs) return panics;
  const text = `took ${duration(ms)} to stop after ${request}; at most ${formatDuration(withinMs)} allowed`;
  return [...panics, { ...found("slow-stop", text, { ms }), ...late, lateByMs: ms - withinMs }];
}
