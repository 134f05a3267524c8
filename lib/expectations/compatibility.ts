/**
 * Decides whether the programs of a run can work together:
 *
 * 1. After each change of program, the node must stay up, show its chain, and load its last final block from its
 *    own disk.
 * 2. No program may miss more than `maxMissed` consecutive blocks of another program, unless the scenario expects
 *    forks. Nor may it get most of that program's blocks with transactions later than that program's own nodes do.
 *    Once it has accepted a block, misses after a quick restart are left to the checks `propagation` and `agreement`,
 *    unless the missing node has changed its program in that restart.
 * 3. Trouble of the machine makes a failure inconclusive, unless it can't have caused one of the defects, such as an
 *    exit.
 * 4. Without a defect, the check is inconclusive until each program has accepted `minAccepted` blocks of the others.
 */

import * as v from "valibot";
import { sumBy } from "../core/statistics/sum.ts";
import type { RunEvent } from "../model/events/events.ts";
import { branchOf, type ChainEvidence, foldChain } from "../model/evidence/folds/chain.ts";
import { type Exchange, foldExchanges, type Missed } from "../model/evidence/folds/exchanges.ts";
import { foldLeaders, NO_LEADER } from "../model/evidence/folds/leaders.ts";
import { excused, foldMachineTrouble } from "../model/evidence/folds/machine-trouble.ts";
import {
  foldProgramStarts,
  isChange,
  type ProgramChange,
  type ProgramStart,
} from "../model/evidence/folds/programs.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { GRACES } from "../model/evidence/graces.ts";
import { unexplainedMs } from "../model/evidence/judgement/excuses.ts";
import { complaintIn } from "../model/evidence/log-groups.ts";
import { lastLines } from "../model/evidence/log-quote.ts";
import { atTime, counted, few, names, seconds } from "../model/evidence/text.ts";
import { plainLine } from "../model/logs/log-text.ts";
import { buildText } from "../model/programs.ts";
import type { RunContext } from "../model/run-context.ts";
import { hasSteps } from "../model/steps.ts";
import { isExpectationThat } from "../model/traits.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { notNegative } from "../plan/bounds.ts";
import { eventsByType, loadOf } from "./chain-rules/facts.ts";
import { readLog } from "./chain-rules/observe.ts";
import { chainRules } from "./chain-rules.ts";
import { COMPATIBILITY_RULES } from "./compatibility.rules.ts";
import { inWindow, listed, notJudged, resultWith } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import { foldWipes } from "./judging/wipes.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { restartFinder } from "./transactions/transaction-spread.ts";

const KIND = "compatibility";
const count = v.pipe(v.number(), v.integer(), v.minValue(0));
/** A node gets this long to show its stored chain. */
export const LOAD_MS = 30_000;

/** The time that a node gets to store a block, if the run has recorded none for its kind. */
const STORING_MS = 2_000;

/** A busy node can miss messages for this long. */
const BUSY_MS = 30_000;

/** Limits on the exchange of blocks between programs. */
const schema = v.strictObject({
  /**
   * Number of blocks that each build must accept from every other build that ran at the same time. In a scenario with
   * steps, the default is 0.
   */
  minAccepted: v.optional(count, 1),
  /** Number of consecutive blocks from one build that all nodes of another build may miss. */
  maxMissed: v.optional(count, 7),
  /**
   * Time after a node's start or a fault during which missed blocks don't count. The default is longer for real nodes.
   * `--profile` leaves this time unchanged.
   */
  rejoinMs: v.optional(notNegative, GRACES.dial.ms),
});
type Options = v.InferOutput<typeof schema>;

/** Expects that named programs continue from each other's stored state, and accept each other's blocks. */
export const compatibility: BuiltInExpectation<typeof schema> = {
  kind: KIND,
  rule: "a node keeps its final blocks when its program changes, and programs accept each other's blocks",
  rules: COMPATIBILITY_RULES,
  options: schema,
  comes: "with-programs",
  needsChain: true,
  // A busy machine can't explain an exit, so `judge` decides for itself which defects the machine excuses.
  dependsOnPace: false,
  traits: ["namesStates"],

  planning: {
    object(_options, { programs = [] }) {
      if (programs.length > 1) return [];
      const message = `${KIND} needs at least two programs, but the scenario names ${programs.length}`;
      return [{ code: "NR-PLAN-EXPECTATION", path: "", message, hint: 'Add .program("old").program("new").' }];
    },

    defaults: (plan, { chain }) => ({
      rejoinMs: GRACES.dial.ms + (chain?.unheardMs ?? 0),
      // With steps, the programs may run side by side only briefly, so no minimum applies.
      ...(hasSteps(plan) && { minAccepted: 0 }),
    }),
    isMachineTime: () => true,
  },

  observing: {
    async collect(ctx) {
      await recordComplaints(ctx);
      // The check `chain-rules` reads from the logs which chain each start has loaded, unless it is switched off.
      const { protocol } = ctx.nodeKind;
      if (!protocol || ctx.plan.expectations.some(({ kind }) => kind === chainRules.kind)) return;
      for (const { planned } of ctx.cluster.nodes()) readLog(ctx, protocol, planned.name);
    },
  },

  judge: withViolations(inWindow(judge)),

  results: {
    toJudge: "upgrade a node, or run both programs side by side",
    figures: () => ["changes", "accepted", "missed"],
  },
};

/** Something that a program did wrong, beginning at the time `t`. */
interface Defect {
  readonly kind: keyof typeof COMPATIBILITY_RULES;
  readonly fields: Violation["fields"];
  readonly t: number;
  readonly nodes: readonly string[];
  readonly text: string;
  /** Set if a busy machine can't have caused it. */
  readonly isCertain?: boolean;
}

function judge(evidence: Judging, window: Window, options: Options): Judgement {
  const { events, plan } = evidence;
  const { minAccepted, maxMissed, rejoinMs } = options;
  const { blocks } = foldChain(events, window.closedSeq);
  const starts = foldProgramStarts(events, window.closedSeq);
  const changes = starts.filter(isChange);
  const exchanges = foldExchanges(evidence, window, { blocks, starts }, rejoinMs);
  const diverges = plan.expectations.some(isExpectationThat("expectsForks"));
  // The first defect of a change or an exchange usually causes the others, unless a known bug excuses it.
  const firstFailing = (...found: readonly (Defect | null)[]) =>
    found.find((one) => one && evidence.fails(violation(one.kind, one.text, { atMs: one.t }, one.fields))) ?? [];
  const defects = [
    ...changes.flatMap((change) =>
      firstFailing(
        failedStart(change, window),
        discardedChain(change, events),
        lostFinalBlock(change, events, blocks, window),
      ),
    ),
    ...(diverges
      ? []
      : exchanges.flatMap((one) => firstFailing(refusal(one, maxMissed, events, changes) ?? lateness(one)))),
  ].sort((a, b) => a.t - b.t);
  const result = resultWith({
    figures: {
      changes: changes.length,
      accepted: sumBy(exchanges, ({ accepted }) => accepted),
      missed: Math.max(0, ...exchanges.flatMap(({ streaks }) => streaks.map(({ length }) => length))),
    },
    limits: { minAccepted, maxMissed },
    findings: listed(defects.flatMap(({ text, nodes }) => [text, ...complaintOf(nodes, events)])),
  });
  if (defects[0]) {
    const failed = result("failed", defects[0].text);
    return defects.some(({ isCertain }) => isCertain) ? failed : excused(failed, foldMachineTrouble(events));
  }
  const doubt = minAccepted > 0 ? whyUnproven(starts, exchanges, events, minAccepted) : null;
  if (doubt !== null) return result("inconclusive", doubt);
  const kept = changes.length > 0 ? [`no final block was lost in ${counted(changes.length, "change")} of program`] : [];
  const exchanged = exchanges.map(acceptedText).join(", ") || "no two programs ran side by side";
  const passed = result("passed", [...kept, exchanged].join("; "));
  return changes.length + exchanges.length === 0 ? notJudged(exchanged, passed.figures) : passed;
}

const fieldsOf = ({ node, earlier, program }: ProgramChange) => ({
  node,
  from: earlier.program.name,
  to: program.name,
});

function changeText({ earlier, program, from }: ProgramChange): string {
  return `its change from ${buildText(earlier.program)} to ${buildText(program)} ${atTime(from)}`;
}

function hadTimeToLoad({ from, to }: ProgramStart, { closedAt }: Window): boolean {
  return Math.min(to, closedAt) - from > LOAD_MS;
}

function failedStart(change: ProgramChange, window: Window): Defect | null {
  const { node, from: t, ended, views } = change;
  if (ended && !ended.expected && ended.cause !== "backend") {
    const text = `${node} ended ${seconds(ended.t - t)} after ${changeText(change)}: ${ended.why}`;
    return {
      kind: "start-failed",
      fields: { ...fieldsOf(change), why: ended.why },
      t,
      nodes: [node],
      text,
      isCertain: true,
    };
  }
  if (views.length > 0 || !hadTimeToLoad(change, window)) return null;
  const text = `${node} never showed its chain after ${changeText(change)}`;
  return { kind: "start-failed", fields: { ...fieldsOf(change), why: null }, t, nodes: [node], text };
}

/** Returns the latest start before a change in which the node showed its chain. */
function lastShown({ earlier }: ProgramChange): ProgramStart {
  let shown = earlier;
  while (shown.views.length === 0 && shown.earlier) shown = shown.earlier;
  return shown;
}

/** Checks that the new program started with the node's stored chain, at least up to its last final block. */
function discardedChain(change: ProgramChange, events: readonly RunEvent[]): Defect | null {
  const {
    node,
    from: t,
    views: [first],
  } = change;
  const [all, shown] = [eventsByType(events), lastShown(change)];
  const storedBy = Math.min(shown.to, t) - (all("chain.protocol")[0]?.storesWithinMs ?? STORING_MS);
  const stored = shown.views.findLast((view) => view.t <= storedBy);
  if (!stored || !first) return null;
  // The kind of node also reports a wipe if the new release is known not to read the old one's database.
  const isWiped = all("node.wiped").some((wipe) => wipe.node === node && wipe.seq > stored.seq && wipe.seq < first.seq);
  if (isWiped || foldWipes(events).some((wipe) => wipe.node === node && wipe.to >= stored.t && wipe.from <= t))
    return null;
  // The peers may give a node its chain back before it is first asked. Only its log shows the loss then.
  const logged = loadOf({ all }, change)?.height;
  const final = stored.libHeight ?? 0;
  // Without that line, a node still gives itself away while it bootstraps: no block that it has downloaded is final yet.
  // The first blocks to become final don't count, because real nodes store them late.
  const hadFinals = shown.views.some(({ libHeight }) => libHeight !== null && libHeight > 0 && libHeight < final);
  const isAnew = logged === undefined && hadFinals && first.libHeight === 0;
  const loaded = logged ?? first.height;
  // Real nodes have known bugs that lose some of the newest blocks, but a chain without final blocks may not vanish.
  if (!isAnew && loaded >= Math.max(final, Math.min(1, stored.height))) return null;
  const what = final > 0 ? `final block at height ${final}` : counted(stored.height, "block");
  const how = loaded >= final && isAnew ? "no final block" : `a chain of height ${loaded}`;
  const text = `${node} lost its ${what} in ${changeText(change)}: it started with ${how}`;
  return { kind: "chain-discarded", fields: fieldsOf(change), t, nodes: [node], text, isCertain: true };
}

/** Checks that the node's last final block before the change is in the last chain that the new program showed. */
function lostFinalBlock(
  change: ProgramChange,
  events: readonly RunEvent[],
  blocks: ChainEvidence["blocks"],
  window: Window,
): Defect | null {
  const { node, from: t, views } = change;
  const [before, after] = [lastShown(change).views.at(-1), views.at(-1)];
  const final = before && blocks.get(before.lib);
  if (!final || !after) return null;
  if (foldWipes(events).some((wipe) => wipe.node === node && wipe.to >= before.t && wipe.from <= t)) return null;
  const lost = (why: string): Defect => {
    const text = `${node} lost its final block at height ${final.height} in ${changeText(change)}: ${why}`;
    return { kind: "final-block-lost", fields: fieldsOf(change), t, nodes: [node], text };
  };
  if (after.height < final.height) {
    return hadTimeToLoad(change, window) ? lost(`its chain ends at height ${after.height}`) : null;
  }
  const now = branchOf(blocks, after.tip).find(({ height }) => height === final.height);
  if (!now || now.block === final.block) return null;
  return { ...lost(`it has ${now.block.slice(0, 8)} in place of ${final.block.slice(0, 8)}`), isCertain: true };
}

/** After a shorter downtime, peers still have a node's old connection, and gossip on that link may stay dead. */
const QUICK_RESTART_MS = 10_000;

function refusal(
  { maker, taker, accepted, streaks }: Exchange,
  maxMissed: number,
  events: readonly RunEvent[],
  changes: readonly ProgramChange[],
): Defect | null {
  const restartBefore = restartFinder(events);
  const isQuick = (node: string, t: number) => (restartBefore(node, t)?.downMs ?? Infinity) <= QUICK_RESTART_MS;
  // Don't excuse a node whose program has changed. Nearly every upgrade is a quick restart, so the new program would
  // never be judged.
  const isChanged = (node: string, t: number) =>
    changes.some((one) => one.node === node && one.from <= t && t < one.to);
  const mayBeDeadLink = ({ block: { t }, leader, nodes }: Missed) =>
    accepted > 0 && (isQuick(leader, t) || nodes.every((node) => isQuick(node, t) && !isChanged(node, t)));
  const streak = streaks.find((missed) => missed.length > maxMissed && !missed.every(mayBeDeadLink));
  if (!streak?.[0]) return null;
  const { block, leader, nodes } = streak[0];
  const who = nodes.length > 3 ? `${nodes[0]} and ${nodes.length - 1} more` : names(nodes);
  const text =
    `${buildText(taker)} doesn't accept the blocks of ${buildText(maker)}: it missed ${streak.length} in a row, at most ${maxMissed} allowed; ` +
    `first ${who} missed block ${block.block.slice(0, 8)} of ${leader} ${atTime(block.t)}`;
  // A busy machine can cause a permanent fork. But it is hardly the cause if the builds never accepted a single block
  // of each other.
  const span = { from: block.t, to: streak.at(-1)?.block.t ?? block.t };
  const isCertain = accepted === 0 && unexplainedMs(events, span) > BUSY_MS;
  const fields = { maker: maker.name, taker: taker.name, missed: streak.length, accepted };
  return { kind: "blocks-missed", fields, t: block.t, nodes, text, isCertain };
}

/**
 * The number and share of late blocks that count as a defect. A healthy node seldom misses a proposal. A node that
 * can't read proposals may still get some blocks in time by download.
 */
const TOO_LATE = { blocks: 4, share: 0.75 };

function lateness({ maker, taker, gossip: { timely, late } }: Exchange): Defect | null {
  const all = timely + late.length;
  if (!late[0] || late.length < Math.max(TOO_LATE.blocks, TOO_LATE.share * all)) return null;
  const { block, leader, nodes } = late[0];
  const text =
    `${buildText(taker)} doesn't get the blocks of ${buildText(maker)} by gossip: ${late.length} of ${all} with transactions came late or never; ` +
    `first ${few(nodes)} lacked block ${block.block.slice(0, 8)} of ${leader} ${atTime(block.t)}`;
  return { kind: "blocks-late", fields: { maker: maker.name, taker: taker.name }, t: block.t, nodes, text };
}

function acceptedText({ maker, taker, accepted }: Exchange): string {
  return `${taker.name} accepted ${counted(accepted, "block")} of ${maker.name}`;
}

/** Returns why the run shows too little to pass; null if it shows enough. */
function whyUnproven(
  starts: readonly ProgramStart[],
  exchanges: readonly Exchange[],
  events: readonly RunEvent[],
  minAccepted: number,
): string | null {
  const ran = new Set(starts.filter(({ views }) => views.length > 0).map(({ program }) => program.name));
  if (ran.size < 2) return "no second program was seen running; upgrade a node, or let one start with it";
  const scarce = exchanges.find(({ accepted }) => accepted < minAccepted);
  if (!scarce) return null;
  if (foldLeaders(events).size === 0) return `the leaders of the blocks are unknown (${NO_LEADER})`;
  return `${acceptedText(scarce)}, at least ${minAccepted} needed; let them run side by side for longer`;
}

const COMPLAINT = /\b(WARN|ERROR|Error|error)\b/;

/** Records the line of each node's log that is most likely to explain a defect. */
async function recordComplaints(ctx: RunContext): Promise<void> {
  const { cluster, events } = ctx;
  for (const { planned, state } of cluster.nodes()) {
    const line =
      state === "stopped"
        ? (firstOfLastErrors(ctx, planned.name) ?? causeOfExit(lastLines(cluster, planned.name, /\S/), ctx))
        : lastLines(cluster, planned.name, COMPLAINT).at(-1);
    if (line !== undefined) events.emit("observation", { by: KIND, data: { node: planned.name, line } });
  }
}

/** A node that can't start exits within this time of logging the cause. Its other services go on logging meanwhile. */
const EXITING_MS = 250;
const QUOTED_CHARACTERS = 400;

/** Returns the first unusual error in the last moments of a log. Only lines that begin with a timestamp count. */
function firstOfLastErrors(ctx: RunContext, node: string): string | undefined {
  let errors: { readonly t: number; readonly line: string }[] = [];
  for (const written of ctx.cluster.log?.(node) ?? []) {
    const line = plainLine(written).slice(0, QUOTED_CHARACTERS);
    const t = /^\d{4}-/.test(line) ? Date.parse(line.slice(0, line.indexOf(" "))) : Number.NaN;
    if (Number.isNaN(t)) continue;
    if (errors[0] && errors[0].t < t - EXITING_MS) errors = errors.filter((error) => error.t >= t - EXITING_MS);
    if (complaintIn(line)?.isError && !isUsual(line, ctx)) errors.push({ t, line });
  }
  return errors[0]?.line;
}

/** Returns the reason that a node logged when it ended by itself, or else when one of its services ended. */
export function reasonOfExit(events: readonly RunEvent[]): string | undefined {
  const ended = events.filter((event) => event.type === "node.ended").find(({ expected }) => !expected);
  const line = ended && complaintLineOf(ended.node, events);
  return line ? (complaintIn(line)?.message ?? line) : reasonOfEndedService(events);
}

/** Returns the first unusual error just before a service ended. The line about the end itself seldom has the cause. */
function reasonOfEndedService(events: readonly RunEvent[]): string | undefined {
  const groups = events.find((event) => event.type === "log.read")?.groups ?? [];
  const unusual = groups.filter(({ usual }) => usual === undefined).toSorted((a, b) => a.at - b.at);
  const end = unusual.find(({ endsService }) => endsService);
  const cause = end && unusual.find(({ at, endsService }) => !endsService && at <= end.at && at >= end.at - EXITING_MS);
  return (cause ?? end)?.message;
}

/** Returns the first error after the last ordinary line of a log. Later errors are usually its consequences. */
function causeOfExit(lines: readonly string[], ctx: RunContext): string | undefined {
  const ending = lines.slice(lines.findLastIndex((line) => /\b(TRACE|DEBUG|INFO)\b/.test(line)) + 1);
  const unusual = ending.filter((line) => !isUsual(line, ctx));
  return unusual.find((line) => /\bERROR\b/.test(line)) ?? unusual.at(-1);
}

function isUsual(line: string, { nodeKind }: RunContext): boolean {
  const message = complaintIn(line)?.message ?? line;
  return nodeKind.usualErrors?.some(({ pattern }) => pattern.test(message)) === true;
}

function complaintLineOf(node: string | undefined, events: readonly RunEvent[]): string | undefined {
  const observations = events.filter((event) => event.type === "observation");
  const found = observations.find(({ by, data }) => by === KIND && data["node"] === node);
  return found && String(found.data["line"]);
}

function complaintOf([node]: readonly string[], events: readonly RunEvent[]): readonly string[] {
  const line = complaintLineOf(node, events);
  return line === undefined ? [] : [`${node} logged: ${line}`];
}
