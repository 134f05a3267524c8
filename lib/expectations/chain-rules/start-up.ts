import { formatDuration } from "../../core/duration.ts";
import { isCutOff } from "../../model/cut-off.ts";
import { foldProposals, type Proposal } from "../../model/evidence/folds/leaders.ts";
import { slotStart } from "../../model/evidence/folds/window.ts";
import { joined } from "../../model/evidence/span.ts";
import { atTime, seconds } from "../../model/evidence/text.ts";
import { bootstrapMs } from "../../model/node/chain-definition.ts";
import { isPatched } from "../../model/programs.ts";
import { hasSteps } from "../../model/steps.ts";
import type { Violation } from "../../model/verdict.ts";
import { breach, type Facts } from "./facts.ts";

/** A start or a change of the links is recorded within this time after it happens, in ms. */
const RECORDED_WITHIN_MS = 2_000;

/** A node that starts with an empty disk, or reports that it bootstraps, must bootstrap for the plan's whole period. */
export function* bootstrapsLast({ all, lives, plan, tally }: Facts): Iterable<Violation> {
  const periodMs = bootstrapMs(plan);
  // Skip this rule if steps may give a node another bootstrap period than the plan's.
  if (periodMs === 0 || hasSteps(plan)) return;
  for (const { node, start, online } of lives) {
    const starts = all("node.started").filter((one) => one.node === node);
    const [before, started] = [start - 1, start].map((number) => starts.find((one) => one.start === number));
    const planned = plan.topology.nodes.find(({ name }) => name === node);
    if (!online || !started || !planned || isPatched(plan, planned)) continue;
    const isEmpty = before
      ? all("node.wiped").some((one) => one.node === node && before.seq < one.seq && one.seq < started.seq)
      : planned.joinsLate && !plan.snapshot;
    const bootstraps = isEmpty || all("node.bootstrapping").some((one) => one.node === node && one.start === start);
    const tookMs = online.t - started.t;
    if (bootstraps) tally();
    if (!bootstraps || tookMs + RECORDED_WITHIN_MS >= periodMs) continue;
    const did = `went online ${seconds(tookMs)} after its start, but its bootstrap period is ${formatDuration(periodMs)}`;
    yield breach("online-too-early", online, did, { tookMs: Math.round(tookMs), periodMs });
  }
}

/** A node with an initial download doesn't go online while none of its peers can answer. */
export function* downloadsComeFirst(facts: Facts): Iterable<Violation> {
  const { all, blocks, events, lives, plan, slots, tally, timeline } = facts;
  // Skip this rule if steps may give a node other peers than the plan's.
  if (!plan.chain?.settings?.initialDownload || hasSteps(plan)) return;
  const links = timeline.of("links");
  for (const { node, start, seq, t } of all("node.started")) {
    const planned = plan.topology.nodes.find(({ name }) => name === node);
    if (!planned || isPatched(plan, planned)) continue;
    const cuts = links.filter(({ conditions }) => isCutOff(planned, conditions));
    if (!cuts.some(({ fromSeq, toSeq }) => fromSeq < seq && seq < toSeq)) continue;
    tally();
    const healedAt = joined(cuts).find(({ to }) => to >= t)?.to ?? Infinity;
    const life = lives.find((one) => one.node === node && one.start === start);
    const until = Math.min(healedAt - RECORDED_WITHIN_MS, life?.ended?.t ?? Infinity);
    // Check the block's slot too, because the run may first see a block of the node's previous process after the
    // restart.
    const isOfThisStart = ({ block, at, isLogged }: Proposal) =>
      at > t && (isLogged || slotStart(slots, blocks.get(block)?.slot ?? 0) > t);
    const led = foldProposals(events).get(node)?.find(isOfThisStart);
    // A node that has final blocks reports itself online even while it downloads. Only a block that it makes proves
    // that it is online.
    const online = life?.views[0]?.libHeight === 0 ? life.online : undefined;
    const atMs = Math.min(online?.t ?? Infinity, led?.at ?? Infinity);
    if (!life || atMs >= until) continue;
    const did = `went online ${atTime(atMs)} without its initial download: it had been cut off since its start`;
    yield breach("online-without-download", { node, t: atMs }, did, {});
  }
}
