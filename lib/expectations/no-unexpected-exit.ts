/**
 * Decides whether a node ended or hung by itself:
 *
 * 1. Any exit of a node or service that the run neither caused nor allowed fails the check.
 * 2. A silence of more than `maxSilenceMs` without a fault fails it too.
 * 3. If the only failures are silences, and trouble of the machine explains all of them, the check is inconclusive.
 */

import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import type { EventOf, RunEvent } from "../model/events/events.ts";
import { foldMachineTrouble } from "../model/evidence/folds/machine-trouble.ts";
import { type Silence, Timeline } from "../model/evidence/folds/timeline.ts";
import { findWindow } from "../model/evidence/folds/window.ts";
import { isBacklog, unexplainedMs } from "../model/evidence/judgement/excuses.ts";
import { atTime, counted, fingerprint, names, seconds } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Judgement, Violation } from "../model/verdict.ts";
import { positive } from "../plan/bounds.ts";
import { listed, resultWith, undecided } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { NO_UNEXPECTED_EXIT_RULES } from "./no-unexpected-exit.rules.ts";

/** A node that doesn't answer for longer than this has hung. Busy nodes miss requests for a few seconds. */
const HUNG_MS = 30_000;

/** The limit on silence. */
const schema = v.strictObject({
  /**
   * Longest time that a node may go without answering. `maxSilenceMs: null` means no limit. `--profile` leaves this
   * time unchanged.
   */
  maxSilenceMs: v.optional(v.nullable(positive), HUNG_MS),
});

const NO_LIMIT = "--set expectations.no-unexpected-exit.options.maxSilenceMs=null allows any silence";

/**
 * Expects that no node exits or hangs unless the runner stops or pauses it. Exits count in the whole run, and silence
 * in the judged window.
 */
export const noUnexpectedExit: BuiltInExpectation<typeof schema> = {
  kind: "no-unexpected-exit",
  rule: "no node ended or hung by itself",
  rules: NO_UNEXPECTED_EXIT_RULES,
  options: schema,
  comes: "always",
  needsChain: false,
  // A busy machine can explain an unresponsive node but not an exit, so `judge` decides what the machine excuses.
  dependsOnPace: false,
  traits: ["forbidsExits", "seesSymptoms"],

  planning: {
    describe({ maxSilenceMs }) {
      const silence = maxSilenceMs === null ? "" : `, or is silent for more than ${formatDuration(maxSilenceMs)},`;
      return [`no node exits${silence} without a planned fault`];
    },

    isMachineTime: () => true,
  },

  observing: {
    alarm: () => (event) => (event.type === "node.ended" || event.type === "service.ended") && !event.expected,
  },

  judge: withViolations((evidence, { maxSilenceMs }) => {
    const { events } = evidence;
    const hungMs = maxSilenceMs ?? Number.POSITIVE_INFINITY;
    const starts = events.filter(({ type }) => type === "node.started" || type === "service.started").length;
    if (starts === 0) return undecided("nothing to judge: no node was started");
    const ends = events
      .filter((event) => event.type === "node.ended" || event.type === "service.ended")
      .map((end) => ("service" in end ? { ...end, node: end.service } : end));
    const unexpected = ends.filter(({ expected }) => !expected);
    const exits = unexpected.filter((end) => evidence.fails(exitViolation(end)));
    const hangs = hangsIn(evidence, hungMs).filter((hang) => evidence.fails(hangViolation(hang)));
    const isUnexplained = (hang: Silence) => unexplainedMs(events, hang) > hungMs && !isBacklog(events, hang);
    const isCertain = exits.length > 0 || hangs.some(isUnexplained);
    const trouble = isCertain || hangs.length === 0 ? [] : foldMachineTrouble(events);
    const result = resultWith({
      figures: { starts, ends: ends.length, unexpected: unexpected.length },
      limits: { unexpected: 0 },
      findings: listed([
        ...trouble,
        ...exits.map(exitText),
        ...events.filter((event) => event.type === "node.outgrew").map(outgrownText),
        ...hangs.map(hangText),
      ]),
    });
    const [[first], [longest]] = [exits, hangs];
    const facts = [];
    if (first) {
      const which = exits.length === 1 ? "" : `, first ${first.node}`;
      facts.push(`${names(exits.map(({ node }) => node))} ended unexpectedly${which}: ${first.why}`);
    }
    if (longest) {
      const time = `${hangs.length === 1 ? "" : "up to "}${seconds(longest.to - longest.from)}`;
      const limit = `at most ${formatDuration(hungMs)} allowed; ${NO_LIMIT}`;
      facts.push(`${names(hangs.map(({ node }) => node))} stopped answering without a fault, for ${time}; ${limit}`);
    }
    if (trouble.length > 0) return result("inconclusive", `the machine may have caused this: ${facts.join("; ")}`);
    if (facts.length > 0) return result("failed", facts.join("; "));
    const allowed = evidence.plan.services?.some(({ mayExit }) => mayExit) ? " or allowed" : "";
    return result(
      "passed",
      `${counted(starts, "start")}, ${counted(ends.length, "exit")}, all caused${allowed} by the run`,
    );
  }),

  results: {
    figures: () => ["starts", "ends", "unexpected"],
    topics: ["exits"],

    kindsOfViolation(judgement, { events }) {
      const exits = failingExits(judgement, events);
      if (exits.length === 0) return ["silence"];
      return exits.map(
        ({ code, signal, why }) => signal ?? (typeof code === "number" ? `exit code ${code}` : fingerprint(why)),
      );
    },
  },
};

/** Returns the unexpected exits of nodes, without those that a known bug has excused. */
export function failingExits({ known, violations }: Judgement, events: readonly RunEvent[]) {
  return events
    .filter((event) => event.type === "node.ended")
    .filter(({ expected }) => !expected)
    .filter(({ node, t }) => !known || violations?.some((one) => one.node === node && one.atMs === t));
}

type Exit = Omit<EventOf<"node.ended">, "type">;

function exitViolation(exit: Exit): Violation {
  const { node, t: atMs, code = null, signal = null, cause = null, why, start } = exit;
  return violation("unexpected-exit", exitText(exit), { node, atMs }, { code, signal, cause, why, start });
}

function exitText({ node, start, t, why }: Exit): string {
  return `${node}, start ${start}, ended ${atTime(t)}: ${why}`;
}

function hangViolation(hang: Silence): Violation {
  const { node, from, to, why, isOpen } = hang;
  return violation("silence", hangText(hang), { node, atMs: from }, { ms: to - from, untilEnd: isOpen, why });
}

function hangsIn(evidence: Evidence, hungMs: number): readonly Silence[] {
  const search = findWindow(evidence.events);
  if (!("window" in search)) return [];
  const { window } = search;
  return new Timeline(evidence, window.closedSeq).silences(window).filter(({ from, to }) => to - from > hungMs);
}

function hangText({ node, from, to, why, isOpen }: Silence): string {
  return `${node} stopped answering ${atTime(from)}, ${isOpen ? "for good" : `for ${seconds(to - from)}`}: ${why}`;
}

function outgrownText({ node, bytes, peerBytes }: EventOf<"node.outgrew">): string {
  const mib = (count: number) => `${Math.round(count / 1024 ** 2)} MiB`;
  return `${node} exhausted the machine's memory: it used ${mib(bytes)}, and no other node more than ${mib(peerBytes)}`;
}
