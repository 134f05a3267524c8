/** Gives a finding a title that has its trigger and its symptom. */

import { names, wholeWords } from "../../model/evidence/text.ts";
import { isSteps } from "../../model/steps.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { faultsOf, isChaos } from "../generate/document.ts";
import type { Failure } from "./failure.ts";
import type { Trigger } from "./story.ts";

const MOST_TRIGGERS = 3;
const MOST_KINDS_OF_TRAFFIC = 2;
const MOST_CHARACTERS = 170;

/**
 * @param triggers what came before the failure in every run that showed it
 * @param isShrunk false if most of them may be needless. Then only the last one is named.
 */
export function titleOf(
  failure: Failure,
  triggers: readonly Trigger[],
  document: WrittenDocument,
  isShrunk: boolean,
): string {
  const named = (wanted: Trigger["of"]) => triggers.filter(({ of }) => of === wanted).map(({ name }) => name);
  const traffic = named("traffic").length <= MOST_KINDS_OF_TRAFFIC ? named("traffic") : [];
  const faults = named("node").length > 0 || !isShrunk ? named("node").slice(isShrunk ? 0 : -1) : named("peer");
  const causes = [...(isShrunk || faults.length === 0 ? traffic : []), ...faults].slice(-MOST_TRIGGERS);
  const workloads = document.workloads
    .filter((one) => !isChaos(one))
    .map((one) => (isSteps(one) ? "the scenario's steps" : one.name));
  const isCalm = faultsOf(document).length === 0 || (failure.trace?.story !== undefined && triggers.length === 0);
  const setting = workloads.length > 0 ? `With ${names(workloads)}` : isCalm ? "In a calm network" : "Under faults";
  const repeatsCause = (aside: string) => causes.some((cause) => aside.endsWith(`${cause})`));
  const symptom = symptomOf(failure).replace(/ \([^()]*\)/g, (aside) => (repeatsCause(aside) ? "" : aside));
  return `${causes.length > 0 ? `After ${names(causes)}` : setting}, ${symptom}`;
}

/** Returns the first sentence of a failure without what differs from run to run: names, ids and times. */
function symptomOf({ summary, trace }: Failure): string {
  let firstNode: string | undefined;
  const anonymous = (name: string) => {
    if (firstNode !== undefined) return name === firstNode ? "the same node" : "another node";
    firstNode = name;
    return "a node";
  };
  const sentence = (trace?.symptom ?? summary).replace(/(?:; |\n|\\n ).*|, and \d+ more$/s, "");
  // Drop a trailing list of ids or an example together with its colon, because the ids differ from run to run.
  const general = (trace?.role === "crash" ? sentence : sentence.replace(/: (?:it had )?(?:0x)?[\da-f]{8,}\b.*/, ""))
    .replace(/: \d+ errors? of [^:]*:/, ":")
    .replace(/(?:(?:validator|executor)-\d+(?:, | and ))+(?:validator|executor)-\d+/g, "several nodes")
    .replace("the members several nodes", "other members")
    .replace(/(?:validator|executor)-\d+/g, anonymous)
    .replace(/(?<=\b(?:which|that) )(?:0x)?[\da-f]{8,}\b/g, "another")
    .replace(/(?<=\b(?:reported|listed|streamed) )[\da-f]{8,}\b/g, "a block")
    .replace(/(?<=\bits (?:chain has|blocks show) )[\da-f]{8,}\b/g, "another block")
    .replace(/ \(at (?:\d[\d.]*(?:ms|s|m|h))+\)/g, "")
    .replace(/\bno (block|transaction|note) (?:0x)?[\da-f]{8,}\b/g, "no such $1")
    .replace(/, such as (?:0x)?[\da-f]{8,}\b/g, "")
    .replace(/(?<=^\d+ errors of )\d+ nodes/, "several nodes")
    .replace(/^\d+ errors? of (several nodes|a node)\b[^:]*:/, "$1 logged:")
    // The ids of peers.
    .replace(/ [1-9A-Za-z]{40,}\b/g, "")
    .replace(/\b(?<!(?:the|a|its|next|final|valid|wrong) )(block|transaction|note) (?:0x)?[\da-f]{8,}\b/g, "a $1")
    .replace(/ (?:0x)?(?=\d*[a-f])[\da-f]{8,}\b|,? (?:first )?at (?:\d[\d.]*(?:ms|s|m|h))+\b/g, "");
  if (general.length <= MOST_CHARACTERS || trace?.role === "crash") return wholeWords(general, MOST_CHARACTERS);
  return /^.{40,}(?=[,:] )/.exec(general.slice(0, MOST_CHARACTERS))?.[0] ?? wholeWords(general, MOST_CHARACTERS);
}
