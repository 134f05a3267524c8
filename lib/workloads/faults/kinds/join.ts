import * as v from "valibot";
import { connectedGroups } from "../../../model/evidence/folds/peering.ts";
import { stakeOf } from "../../../model/stake.ts";
import { metric } from "../../../plan/shown.ts";
import type { Act } from "../act.ts";
import { readNames } from "../fields.ts";
import type { FaultKind, FaultTimes, Fields, OptionsOf } from "../kind.ts";
import { everyLook, lookForNewProcess } from "../run/processes.ts";
import { candidates, keepsQuorum, nodeName } from "../targets.ts";

export interface Join extends FaultTimes {
  /** Names of the nodes that start late. */
  readonly targets: string | readonly string[];
}

const fields = {
  targets: { key: "targets", schema: v.pipe(v.array(nodeName), v.minLength(1)), read: readNames },
} as const satisfies Fields<Join>;

/** Starts nodes during the run, not at its beginning. */
export const join: FaultKind<OptionsOf<typeof fields>> = {
  fields,
  effect: "joining",
  traits: [],
  words: (whom) => `start ${whom} for the first time`,
  doing: (whom) => `letting ${whom} join`,
  needs: ["node.join"],
  takesDown: false,
  joins: true,
  links: null,

  checkWritten({ targets, atMs, everyMs, minDelayMs }, nodes) {
    // Without `at`, an interval gives the time of the one join.
    if (atMs !== null && (everyMs ?? minDelayMs) !== null)
      return [
        {
          code: "NR-PLAN-IMPOSSIBLE",
          path: "",
          message: "a node can join only once",
          hint: "Give it only the time at.",
        },
      ];
    const total = stakeOf(nodes);
    const early = total - stakeOf(candidates(targets, nodes));
    if (keepsQuorum(early, total)) return [];
    const message = `only ${metric((100 * early) / total)} % of the stake is up before the late nodes join, but more than half must be`;
    return [{ code: "NR-PLAN-QUORUM", path: "", message, hint: "Let fewer nodes join late, or add nodes." }];
  },

  /** Checks that the network is connected before the late nodes join. */
  check({ targets }, { topology: { nodes, layout } }) {
    const early = nodes.filter(({ name }) => !targets.includes(name));
    if (connectedGroups(early).length <= 1) return [];
    const message = `the ${layout} is split until ${targets.join(", ")} ${targets.length === 1 ? "joins" : "join"}`;
    const hint = layout === "star" ? `Start the hub, ${nodes[0]?.name}, with the others.` : "Call networkFull().";
    return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint }];
  },

  draw: ({ targets }) => ({ targets }),
  act: (_options, targets) => joinAct(targets),
};

/** The join is verified once a node that had no process responds. */
function joinAct(targets: readonly string[]): Act {
  const early = new Map<string, string>();
  return {
    async begin({ cluster, signal }) {
      for (const target of targets) {
        const { identity } = await cluster.observe(target);
        if (identity !== null) early.set(target, identity);
      }
      const missing = targets.filter((target) => !early.has(target));
      await Promise.all(missing.map((target) => cluster.control.start(target, signal)));
    },
    look: (ctx) =>
      everyLook(targets, async (target) => {
        const before = early.get(target);
        if (before !== undefined) return { done: false, seen: `${target} was already running as ${before}` };
        return lookForNewProcess(ctx, target, null);
      }),
    affected: () => targets,
  };
}
