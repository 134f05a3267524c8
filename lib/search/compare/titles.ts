/** Says in one sentence what the new build did wrong. */

import type { Disagreement } from "../observed.ts";
import type { Observation } from "../triage/observations.ts";
import { routeIn } from "./answers.ts";
import type { Way } from "./entry.ts";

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

export function disagreementTitle({ topic, subject, values: [old, mine] }: Disagreement): string {
  const change = `${mine} instead of ${old}`;
  if (topic === "figure") return `A node's ${subject} is ${change}`;
  if (topic === "flaw") return `A transaction with the flaw ${subject} is ${change}`;
  const route = topic === "status" ? subject : (routeIn(subject) ?? "");
  const field = subject.slice(route.length).trim();
  return [route, "gives", field, change].filter(Boolean).join(" ");
}

/** @param known the description of a known bug, if the observation is one */
export function observationTitle(
  { topic, subject, value, failure, lead }: Observation,
  known?: string,
): string | undefined {
  if (topic === "operation") return `A node doesn't take the operation ${subject}`;
  if (topic === "status") return `${subject} gives the server error ${value}`;
  if (topic === "answer") return `${subject} gives an empty or cut-off answer`;
  if (lead?.stem !== undefined) return `A node logs the error "${lead.stem}"`;
  const text = known ?? failure?.trace?.title ?? failure?.summary ?? lead?.title ?? lead?.text;
  return text && capitalised(text);
}
