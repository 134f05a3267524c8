/** Says in one sentence what the new build did wrong. */

import { counted } from "../../model/evidence/text.ts";
import type { Disagreement } from "../observed.ts";
import type { Observation } from "../triage/observations.ts";
import type { Trial } from "../trial.ts";
import { routeIn } from "./answers.ts";
import type { Entry, Way } from "./entry.ts";
import { buildLogging, stemIn } from "./wording.ts";

/** The reason for an inconclusive run is cut to this length, because it can name many checks. */
export const REASON_CHARACTERS = 200;

export const BROKEN_WAYS: Readonly<Record<Way, string>> = {
  upgrade: "Nodes fail after an upgrade to the new build",
  "upgrade with Blend": "Blend providers fail after an upgrade to the new build",
  rollback: "Nodes fail after a rollback to the old build",
  "mixed network": "Old and new nodes can't stay on one chain",
  "mixed network across epochs": "Old and new nodes split when the epoch changes",
};

const capitalised = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

export function disagreementTitle({ topic, subject, values: [old, mine], composite }: Disagreement): string {
  const change = `${mine} instead of ${old}`;
  if (topic === "figure") return `A node's ${subject} is ${change}`;
  if (topic === "flaw") return `A transaction with the flaw ${subject} is ${change}`;
  const route = topic === "status" ? subject : (routeIn(subject) ?? "");
  const field = subject.slice(route.length).trim();
  if (!composite) return [route, "gives", field, change].filter(Boolean).join(" ");
  const { lengths } = composite;
  const items = lengths && `${counted(lengths[1], "item")} instead of ${lengths[0]}`;
  if (field === "" || field === "*") return `${route} gives ${items ?? "other items"}`;
  return `${route} gives ${field} with ${items ?? "other content"}`;
}

/** Returns the subject of a sentence about a log line. */
export function nodeOf(build: Entry["saidBy"]): string {
  return build ? `a node of the ${build} build` : "a node";
}

/**
 * @param shownBy a run that has shown the observation
 * @param known the description of a known bug, if the observation is one
 */
export function observationTitle(observation: Observation, shownBy?: Trial, known?: string): string | undefined {
  const { topic, subject, value, failure, lead } = observation;
  if (topic === "operation") return `A node doesn't take the operation ${subject}`;
  if (topic === "status") return `${subject} gives the server error ${value}`;
  if (topic === "answer") return `${subject} gives an empty or cut-off answer`;
  const stem = stemIn(observation);
  if (stem !== undefined)
    return capitalised(`${nodeOf(shownBy && buildLogging(shownBy, stem))} logs the error "${stem}"`);
  const text = known ?? failure?.trace?.title ?? failure?.summary ?? lead?.title ?? lead?.text;
  return text && capitalised(text);
}
