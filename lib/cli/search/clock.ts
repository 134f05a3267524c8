/** Chooses the clock of a search. Real nodes get the fast one, unless they can't follow it. */
import { errorText, must } from "../../core/errors.ts";
import type { ClockName, Plan } from "../../model/plan.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { clockObstacle, noFastClock } from "../../plan/clock.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { withCustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import { printable } from "../../report/printable.ts";
import { hasCode } from "../../runner/coded.ts";
import { checkFastClock } from "../../runner/fast-time.ts";
import { prepareEarly } from "../../runner/node-program.ts";
import type { Parts } from "../../runner/start.ts";
import type { SearchClock } from "../../search/workers/protocol.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";

export function hasRealNodes({ nodeKind, customNodeKind }: Plan): boolean {
  return !customNodeKind && !nodeKindHas(nodeKind, "isEmbedded");
}

export function realTimeNote(refusal: string): string {
  return `${refusal}; going on in real time`;
}

/** @throws CodedError NR-CLOCK-UNSUPPORTED if the user asks for the fast clock and it isn't available */
export async function searchClock(
  asked: ClockName | undefined,
  resolved: ResolvedPlan,
  { registry, deployers }: Parts,
  { errors }: CliContext,
): Promise<SearchClock> {
  const { plan, customs } = resolved;
  if (asked === "real" || (!asked && !hasRealNodes(plan))) return "real";
  try {
    const obstacle = clockObstacle(plan);
    if (obstacle) throw noFastClock(obstacle);
    const nodeKind = must(withCustomNodeKind(registry, customs).nodeKinds.get(plan.nodeKind), "the node kind");
    const deployer = must(deployers.get(plan.deployer), "the backend");
    await checkFastClock(await prepareEarly(resolved, nodeKind, deployer, new AbortController().signal));
    return asked ?? "fast if possible";
  } catch (thrown) {
    if (asked || !hasCode(thrown, "NR-CLOCK-UNSUPPORTED")) throw thrown;
    notesTo(errors).info(printable(realTimeNote(errorText(thrown))));
    return "real";
  }
}

/** Runs `work` on the chosen clock. If the fast clock was only the default and doesn't work, retries in real time. */
export async function onSomeClock<T>(
  clock: SearchClock,
  work: (clock: ClockName) => Promise<T>,
  onRealTime?: (note: string) => void,
): Promise<T> {
  if (clock !== "fast if possible") return await work(clock);
  return await work("fast").catch((thrown: unknown) => {
    if (!hasCode(thrown, "NR-CLOCK-UNSUPPORTED")) throw thrown;
    onRealTime?.(printable(realTimeNote(errorText(thrown))));
    return work("real");
  });
}
