import { formatDuration } from "../../../core/duration.ts";
import type { NodeKind } from "../../../model/node/node-kind.ts";
import type { Plan } from "../../../model/plan.ts";
import { isExpectationThat } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { occupancyOf } from "../../../plan/forecast.ts";
import { chance } from "../../../plan/shown.ts";
import type { PlannedChaos } from "../foresee.ts";
import { firstPrograms, install, type PlannedFault } from "../schedule.ts";

/** If a program is expected to make this many blocks, the probability that it makes none is below 0.5 %. */
const ENOUGH_BLOCKS = 5.3;
/** The pauses to suggest: up to ten minutes. */
const PAUSES_MS = Array.from({ length: 120 }, (_, i) => 5_000 * (i + 1));

/** Warns if a rolling upgrade may be over before old and new nodes have exchanged a block. */
export function briefUpgrades({ options, schedule }: PlannedChaos, plan: Plan, nodeKind: NodeKind): ValidationError[] {
  const turns = schedule.filter(({ program }) => program !== undefined);
  const isJudged = plan.expectations.some(
    (one) => isExpectationThat("judgesVersions")(one) && one.options["minAccepted"] !== 0,
  );
  if (!isJudged || !turns.some(({ follows }) => follows)) return [];
  const expected = fewestBlocks(turns, 0, plan, nodeKind);
  if (expected >= ENOUGH_BLOCKS) return [];
  const to = PAUSES_MS.find((pauseMs) => fewestBlocks(turns, pauseMs, plan, nodeKind) >= ENOUGH_BLOCKS);
  if (to === undefined) return [];
  const fits = options.faults.flatMap((entry, i) =>
    turns.some((turn) => turn.options === entry && turn.follows && turn.follows.pauseMs < to)
      ? [{ path: `options.faults.${i}.pauseMs`, to, onlyDefault: true as const }]
      : [],
  );
  const message = `the programs run side by side so briefly that up to ${chance(Math.exp(-expected))} of such runs can't judge their compatibility`;
  const hint = `Use a pause of at least ${formatDuration(Math.ceil(to / plan.timeScale))}.`;
  return [{ code: "NR-PLAN-DELAYS", path: fits[0]?.path ?? "", message, hint, fits }];
}

/** Returns the fewest blocks that one program is expected to make while another runs, over all pairs of programs. */
function fewestBlocks(turns: readonly PlannedFault[], leastPauseMs: number, plan: Plan, nodeKind: NodeKind): number {
  const { consensus, topology, durationMs } = plan;
  const blockMs = consensus.slotMs / occupancyOf(topology.nodes, plan, nodeKind);
  const rates = topology.nodes.map(
    (node) => [node.name, occupancyOf([node], plan, nodeKind) / consensus.slotMs] as const,
  );
  const programs = firstPrograms(topology.nodes);
  const heardFrom = new Map<string, number>();
  const byPair = new Map<string, number>();
  let now = 0;
  const passUntil = (end: number) => {
    const running = [...new Set(programs.values())];
    for (const [name, rate] of rates) {
      const blocks = rate * Math.max(0, end - Math.max(now, heardFrom.get(name) ?? 0));
      for (const other of running.filter((program) => program !== programs.get(name))) {
        const pair = `${programs.get(name)}>${other}`;
        byPair.set(pair, (byPair.get(pair) ?? 0) + blocks);
      }
    }
    now = Math.max(now, end);
  };
  for (const turn of turns) {
    // In a rolling upgrade, assume that the previous node recovers with the next block. The next node's turn comes one
    // pause later.
    passUntil(turn.follows ? now + blockMs + Math.max(leastPauseMs, turn.follows.pauseMs) : turn.at);
    install(turn, programs);
    for (const name of turn.targets) heardFrom.set(name, now + (nodeKind.chain?.unheardMs ?? 0));
  }
  passUntil(Math.max(now, durationMs) + consensus.k * blockMs);
  return Math.min(...byPair.values());
}
