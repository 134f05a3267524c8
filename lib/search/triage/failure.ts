import { BUILT_IN_EXPECTATIONS, hasTrait } from "../../expectations/built-in.ts";
import { separateViolations, wasCutOff } from "../../expectations/judging/classify.ts";
import { failedCheck } from "../../model/evidence/folds/steps.ts";
import { Excuses } from "../../model/evidence/judgement/excuses.ts";
import { ownFingerprint } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Violation } from "../../model/verdict.ts";
import { brokenLimits, unequalMetrics } from "../../report/metrics.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { type ActionClues, cluesOf } from "../generate/actions.ts";
import {
  bugOf,
  checkOf,
  type Identified,
  isSameBug,
  type Panic,
  panicOf,
  restOf,
  roleOf,
  sharedKeyOf,
  troubleOf,
  variantName,
  variantOf,
} from "./identity.ts";
import type { LogClues } from "./log-clues.ts";
import type { Loss } from "./losses.ts";
import { formerBugOf, withFormerName } from "./stored-names.ts";
import type { Story } from "./story.ts";

/** One way in which a run failed. */
export interface Failure extends Identified {
  readonly summary: string;
  /** Tells `shrink` which actions to try first. Absent if the run says nothing about them. */
  readonly actions?: ActionClues | undefined;
  /** Absent if nobody has looked for its cause. */
  readonly trace?: Trace | undefined;
}

/** The evidence of one failure in one run. No part of it decides which bug the failure is. */
export interface Trace {
  /** The failure in one sentence that is the same in every run. */
  readonly title?: string | undefined;
  /** Set if a panic ended its node. */
  readonly isFatal?: true;
  /** Set for the exit that a known panic caused. */
  readonly known?: true;
  /** The node at fault, and when its trouble began. */
  readonly node?: string | undefined;
  readonly atMs?: number | undefined;
  /** The further nodes that have failed in the same way. */
  readonly otherNodes?: readonly string[];
  /** The unusual warnings that the node logged in the run, without numbers and ids. */
  readonly signs?: readonly string[];
  /** The panic that crashed the node before or while it handled the failed request. */
  readonly endedBy?: Panic | undefined;
  /** If the failure is a wrong HTTP response: the requests, each with its status. */
  readonly answers?: readonly string[];
  /** If the failure is a logged error: the start of its message. */
  readonly stem?: string;
  /** The flaw of the invalid transaction that caused the failure. */
  readonly flaw?: string | undefined;
  /** Set if the failure is a service that ended while its node ran on. */
  readonly endsService?: true;
  /** Set if the failure shows that a node has lost blocks after its disk was full. */
  readonly loss?: Loss | undefined;
  /** Set if the node has also printed this panic in a fuller form, with its location or all its lines. */
  readonly isShortForm?: true;
  /** The kind of the first violation, and the most specific description of it. */
  readonly rule?: string | undefined;
  readonly symptom?: string | undefined;
  readonly story?: Story;
  /** The known bugs that the run has met, in words. They explain some lines of its logs. */
  readonly knownFaults?: readonly string[];
  readonly clues?: LogClues;
  /** The node's last log lines before the failure. */
  readonly logLines?: readonly string[];
  /** The stack frames of the node's own code. Absent unless the node panicked. */
  readonly backtrace?: readonly string[];
  /** The further findings of this kind. */
  readonly details?: readonly string[];
  /** The time of day from which the run's times count, as the logs write it. */
  readonly began?: string | undefined;
  /** The start of the drive on the run's clock. A scenario's times are relative to it. */
  readonly driveAtMs?: number | undefined;
}

/** Returns a failure as `--json` prints it. Programs read the names of its bug from its trace. */
export function published<One extends Failure>(failure: One) {
  const { location, rest } = panicOf(failure) ?? {};
  const variant = variantOf(failure);
  const names = { bug: bugOf(failure), key: sharedKeyOf(failure), rest, variant: variantName(failure) };
  const parts = {
    formerBug: formerBugOf(failure),
    location,
    warning: troubleOf(failure)?.warning,
    way: variant?.by === "way" ? variant.way : undefined,
  };
  const trace = failure.trace && { ...names, role: roleOf(failure), ...parts, ...failure.trace };
  return { ...failure, formerly: withFormerName(failure)[1]?.finding, trace };
}

/** Returns true if a failure reproduces the wanted one. The crash, variant, words and typical warning must match. */
export function isSame(failure: Failure, wanted: Failure): boolean {
  if (wanted.identity && variantName(failure) !== variantName(wanted)) return false;
  // The same error message means the same bug, even if another request triggered it.
  if (variantOf(wanted)) return failure.expectation === wanted.expectation;
  if (!withFormerName(failure).map(checkOf).includes(checkOf(wanted))) return false;
  if (roleOf(wanted) === "crash") return isSameBug(failure, wanted);
  if (restOf(wanted) !== undefined) return restOf(failure) === restOf(wanted);
  const warning = troubleOf(wanted)?.warning;
  return warning === undefined || failure.trace?.signs?.includes(warning) === true;
}

/** Names a wrong answer by its request and its status, which stay the same if a build rewords the message. */
export function answerName({ kind, fields }: Pick<Violation, "kind" | "fields">): string {
  const request = fields["flaw"] ? ["flaw", "in"] : ["route", "field", "oddity", "operation"];
  return [kind, ...[...request, "status"].map((name) => fields[name])].filter(Boolean).join(" ");
}

/**
 * Returns the failures of a run. Definite failures such as a crash come first, because a lagging node is often only
 * their consequence.
 */
export function failuresOf(
  { verdict, expectations }: Pick<RunReport, "verdict" | "expectations">,
  recorded: Pick<Evidence, "plan" | "events">,
): readonly Failure[] {
  if (verdict !== "failed") return [];
  const rank = ({ kind }: JudgedExpectation) => Number(BUILT_IN_EXPECTATIONS.get(kind)?.dependsOnPace ?? false);
  const check = failedCheck(recorded.events);
  const judged = expectations
    .filter(({ outcome }) => outcome === "failed")
    .toSorted((a, b) => rank(a) - rank(b))
    .flatMap((one) =>
      findingsOf({ ...one, ...(one.violations && { violations: unexplained(one, recorded) }) }, recorded).map(
        (finding, i) => {
          // The summary of a judgement describes only its first violation.
          const [first] = violationsOf(one, finding, recorded);
          const ofAll = i > 0 && !first ? `${finding} fails too; ${one.summary}` : one.summary;
          const summary = first && first !== one.violations?.[0] && namesKinds(one) ? first.text : ofAll;
          const actions = cluesOf(one.expectation, first, recorded);
          return {
            ...(actions && { actions }),
            expectation: one.expectation,
            finding,
            summary,
            ...(brokenLimits(one).length === 0 && unequalMetrics(one).includes(finding) && { formerFinding: "" }),
            ...(finding === check?.name && { formerFinding: check.byLine }),
          };
        },
      ),
    );
  // The interruption itself can make a workload throw.
  if (wasCutOff(recorded.events)) return judged;
  const thrown = recorded.events
    .filter((event) => event.type === "workload.ended")
    .filter(({ outcome }) => outcome === "failed")
    .map(({ workload, why, unplaced }) => ({
      expectation: workload,
      // The path of the file that threw differs between machines.
      finding: ownFingerprint(unplaced ?? why),
      ...(unplaced !== undefined && { formerFinding: ownFingerprint(why) }),
      summary: why,
    }));
  return [...judged, ...thrown];
}

const namesKinds = hasTrait("judgesEachCase");

/**
 * Returns a check's violations without those that a busy machine may have caused, or all of them if that leaves none.
 */
function unexplained(
  { violations = [] }: JudgedExpectation,
  { events }: Pick<Evidence, "events">,
): readonly Violation[] {
  const excuses = new Excuses(events);
  const own = violations.filter((one) => !excuses.explains(one));
  return own.length > 0 ? own : violations;
}

/** Returns the violations of a judgement that show one kind of finding. */
export function violationsOf(
  judged: JudgedExpectation,
  finding: string,
  recorded: Pick<Evidence, "plan" | "events">,
): readonly Violation[] {
  const { rules, results: { kindsOfViolation } = {} } = BUILT_IN_EXPECTATIONS.get(judged.kind) ?? {};
  // Signatures tell bugs apart even if their check fails as a whole.
  const signed = judged.violations?.filter(({ kind }) => rules?.[kind]?.signature && rules[kind].metric === finding);
  const all = unexplained({ ...judged, violations: separateViolations(judged) ?? signed ?? [] }, recorded);
  if (kindsOfViolation)
    return all.filter((one) => kindsOfViolation({ ...judged, violations: [one] }, recorded).includes(finding));
  const limit = brokenLimits(judged).find(({ name }) => name === finding);
  const ofLimit = all.filter(({ kind }) => limit && (rules?.[kind]?.metric ?? limit.figure) === limit.figure);
  return ofLimit.length > 0 ? ofLimit : all;
}

function findingsOf(judged: JudgedExpectation, recorded: Pick<Evidence, "plan" | "events">): readonly string[] {
  const { kind, figures, limits } = judged;
  const forbidden = Object.keys(limits).filter((name) => limits[name] === 0 && Number(figures[name]) > 0);
  const own = BUILT_IN_EXPECTATIONS.get(kind)?.results?.kindsOfViolation?.(judged, recorded);
  const found = own ?? [...brokenLimits(judged).map(({ name }) => name), ...unequalMetrics(judged), ...forbidden];
  return found.length === 0 ? [""] : [...new Set(found)];
}
