import { type FaultLife, foldFaults } from "../model/evidence/folds/faults.ts";
import { counted, names } from "../model/evidence/text.ts";
import { noOptions } from "../plan/bounds.ts";
import { FAULT_RECOVERY_RULES } from "./fault-recovery.rules.ts";
import { inWindow, listed, resultWith } from "./judging/judgements.ts";
import { lateIn, violation } from "./judging/lateness.ts";
import { withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";

/**
 * Expects that every started fault takes effect and that the network recovers from it. The run fails if the network
 * doesn't recover. It is inconclusive if a fault had no effect, or if no fault of a planned kind was started.
 */
export const faultRecovery: BuiltInExpectation<typeof noOptions> = {
  kind: "fault-recovery",
  rule: "every fault takes effect, and its target then follows the chain again",
  rules: FAULT_RECOVERY_RULES,
  options: noOptions,
  comes: "with-workload",
  needsChain: false,
  dependsOnPace: true,
  traits: ["seesSymptoms"],

  judge: withViolations(
    inWindow((evidence, window) => {
      const faults = foldFaults(evidence.events);
      const inState = (...states: readonly FaultLife["state"][]) =>
        faults.filter(({ state }) => states.includes(state));
      const healed = inState("healed");
      const unhealed = inState("unhealed", "effective");
      const ineffective = inState("ineffective", "started");
      const unjudged = inState("unjudged").length;
      const started = healed.length + unhealed.length + ineffective.length + unjudged;
      const never = [...Map.groupBy(faults, ({ kind }) => kind)].flatMap(([kind, lives]) =>
        lives.every(({ state }) => state === "skipped" || state === "planned") ? [{ kind, why: lives[0]?.seen }] : [],
      );
      const hindered = unjudged > 0 ? `${unjudged} couldn't heal because of other outages, ` : "";
      const facts = `${healed.length} of ${counted(started, "fault")} took effect and healed, ${hindered}${inState("skipped").length} skipped`;
      const targets = (list: readonly FaultLife[]) => names(list.map(({ target }) => target));
      const figures = {
        planned: faults.length,
        skipped: inState("skipped").length,
        started,
        healed: healed.length,
        unhealed: unhealed.length,
        ineffective: ineffective.length,
      };
      const findings = listed([...unhealed, ...ineffective, ...inState("skipped", "planned")].map(faultText));
      const timeOf = (type: "fault.ended" | "fault.unhealed", { fault }: FaultLife) =>
        evidence.events.find((event) => event.type === type && event.fault === fault)?.t;
      const failing = unhealed.filter((life) => {
        const from = timeOf("fault.ended", life) ?? life.startedAt ?? life.intended;
        const to = timeOf("fault.unhealed", life) ?? window.closedAt;
        const fields = { fault: life.kind, target: life.target };
        return evidence.fails(violation("not-recovered", faultText(life), lateIn({ from, to }), fields));
      });
      const limits = { unhealed: 0, ineffective: 0 };
      const result = resultWith({ figures, limits, findings });
      if (failing.length > 0) return result("failed", `${targets(failing)} did not recover; ${facts}`);
      if (ineffective.length > 0) {
        return result("inconclusive", `the faults on ${targets(ineffective)} had no visible effect`, facts);
      }
      if (started === 0) return result("inconclusive", "no fault was started", facts);
      if (never.length === 0) return result("passed", facts);
      const kinds = never.map(({ kind, why }) => `${kind} (${why || "the run ended before it was due"})`).join("; ");
      return result("inconclusive", `no fault of this kind was started: ${kinds}`, facts);
    }),
  ),

  results: {
    figures: () => ["planned", "skipped", "started", "healed", "unhealed", "ineffective"],
    topics: ["stalls", "unhealed-faults"],
    testedLess: ({ figures }) => Number(figures["healed"]) > 0,
  },
};

function faultText({ fault, kind, target, state, seen }: FaultLife): string {
  return `${fault} (${kind} of ${target}) ${state}${seen === "" ? "" : `: ${seen}`}`;
}
