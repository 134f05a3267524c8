import { overlap } from "../../model/evidence/span.ts";
import { atTime, duration } from "../../model/evidence/text.ts";
import { blame, blameFault, faultBehind, faultsOf, stallOf } from "./blame.ts";
import { causeText } from "./cause-text.ts";
import { nodeFate } from "./fates.ts";
import type { History } from "./history.ts";
import type { Victim } from "./victims.ts";
import { few } from "./words.ts";

/**
 * Finds what affected the failed step's nodes while the step ran. If nothing affected a node, the node itself is to
 * blame.
 */
export function stepTroubles(history: History): readonly Victim[] {
  const { failedStep: step } = history;
  if (!step) return [];
  return history.nodes
    .filter(({ name }) => step.nodes.includes(name))
    .map((node) => {
      const { name, absences } = node;
      const found = { subject: name, size: 0 };
      const stall = stallOf(node, history);
      const absence = absences.findLast((one) => one.from <= step.to && one.to >= step.from);
      const hasStalled = stall !== null && overlap(stall, step);
      const fault = hasStalled ? undefined : faultBehind(step, [name], history, (step.to - step.from) / 3);
      if (fault) return { ...blameFault(fault, step), ...found };
      if (absence) return { ...blame("away", Math.max(absence.from, step.from), name), ...found };
      return { ...blame(hasStalled ? "behind" : "missed-step", hasStalled ? stall.from : step.to, name), ...found };
    });
}

/** Describes the failed step, and then what affected its nodes at that time; null if no step failed. */
export function stepText(history: History): { readonly title: string; readonly lines: readonly string[] } | null {
  const { failedStep: step } = history;
  if (!step) return null;
  const troubles = [
    ...Map.groupBy(
      stepTroubles(history),
      ({ fault, cause, node }) => fault ?? (cause === "missed-step" ? cause : node),
    ).values(),
  ];
  const lines = troubles.flatMap((same) =>
    same.slice(0, 1).map((first) => {
      const who = few(same.map(({ subject }) => subject));
      const node = history.nodes.find(({ name }) => name === first.node);
      const [fault] = faultsOf(first, history);
      if (fault) {
        const beyond = same.map(({ subject }) => subject).filter((name) => !fault.targets.includes(name));
        const path = beyond.length === 0 ? "" : ` and was on the path of ${few(beyond)}`;
        return `it ran ${causeText(first, history)}, which began ${atTime(fault.inForce?.from ?? first.at)}${path}`;
      }
      if (!node || first.cause === "missed-step") return `no fault affected ${who} at that time`;
      if (first.cause === "behind") return nodeFate(node, history);
      const last = node.steps.findLast(({ t }) => t <= step.to);
      return last ? `${who} ${last.text} (${atTime(last.t)})` : `${who} had not started`;
    }),
  );
  const { name, title, source, failure, from, to } = step;
  const place = source === null ? "" : ` (${source})`;
  return {
    title: `${name} failed ${atTime(to)}, after ${duration(to - from)}: ${title}${place}`,
    lines: [...(failure ? [`expected: ${failure.expected}`, `seen: ${failure.seen}`] : []), ...lines],
  };
}
