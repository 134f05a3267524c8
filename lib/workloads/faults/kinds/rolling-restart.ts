import * as v from "valibot";
import type { Duration } from "../../../core/duration.ts";
import { positive } from "../../../plan/bounds.ts";
import { duration, targets } from "../fields.ts";
import type { FaultKind, FaultTimes, Fields, OptionsOf } from "../kind.ts";
import type { FaultTargets } from "../targets.ts";
import { restartAct } from "./restart.ts";

export interface RollingRestart extends FaultTimes {
  /** The nodes to restart, one by one; `all()` by default. */
  readonly targets?: FaultTargets;
  /** Time between one node's recovery and the next node's restart; `"5s"` by default. */
  readonly pause?: Duration;
}

const fields = {
  targets: targets("all"),
  pause: duration("pauseMs", v.optional(positive, 5_000)),
} satisfies Fields<RollingRestart>;

/** Restarts nodes one by one. */
export const rollingRestart: FaultKind<OptionsOf<typeof fields>> = {
  fields,
  effect: "down",
  traits: ["hitsProcesses"],
  words: (whom) => `restart ${whom}, one after the other`,
  doing: (whom) => `restarting ${whom}`,
  needs: ["node.restart"],
  takesDown: "stopped",
  inTurn: () => true,
  turns: (_options, targets) => targets.map((target) => ({ kind: "restart", targets: [target] })),
  links: null,

  checkWritten({ targets }) {
    if (Array.isArray(targets) || targets.pick !== "leaders") return [];
    const message =
      "rolling-restart needs several nodes, but leaders() chooses only one, the leader of the newest block";
    return [{ code: "NR-PLAN-NO-TARGET", path: "", message, hint: "Use restart, or choose other nodes." }];
  },

  draw: ({ random, plan }) => ({
    targets: random.shuffle(plan.topology.nodes.map(({ name }) => name)).slice(0, random.int(2, 3)),
    pauseMs: plan.consensus.slotMs,
  }),
  act: restartAct,
};
