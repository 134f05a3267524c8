/** Gives a finding a title that has its trigger and its symptom. */

import { names, ownFingerprint } from "../../model/evidence/text.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Failure } from "./failure.ts";
import { PEER_ABSENCE, type Trigger } from "./story.ts";

const MAX_TRIGGERS = 2;
/** A longer title keeps only its last trigger. */
const MAX_CHARACTERS = 120;
const MAX_KINDS_OF_TRAFFIC = 2;

/**
 * @param triggers what came before the failure in every run that showed it
 * @param isShrunk false if most of them may be needless. Then only the last one is named.
 */
export function titleOf(
  { trace, summary }: Failure,
  triggers: readonly Trigger[],
  document: WrittenDocument,
  isShrunk: boolean,
): string {
  const symptom = trace?.title ?? ownFingerprint(summary);
  const causes = causesAmong(triggers, isShrunk);
  if (causes.length === 0 && document.workloads.length === 0) return `In a calm network, ${symptom}`;
  // Omit a trigger whose route or flaw the symptom already names.
  const others = causes.filter(({ name, subject = name }) => !symptom.includes(subject));
  if (others.length === 0) return symptom.charAt(0).toUpperCase() + symptom.slice(1);
  const after = (some: readonly Trigger[]) => `After ${names(some.map(({ name }) => name))}, ${symptom}`;
  return after(after(others).length > MAX_CHARACTERS ? others.slice(-1) : others);
}

function causesAmong(triggers: readonly Trigger[], isShrunk: boolean): readonly Trigger[] {
  const { node = [], peer = [], traffic = [] } = Object.groupBy(triggers, ({ of }) => of);
  const sent = traffic.length <= MAX_KINDS_OF_TRAFFIC ? traffic : [];
  if (!isShrunk) return node.length > 0 ? node.slice(-1) : sent;
  // Another node's absence and its return are one fault.
  const ofPeers = peer.filter(({ name }, i) => name !== PEER_ABSENCE || i === peer.length - 1);
  return [...sent, ...(node.length > 0 ? node : ofPeers)].slice(-MAX_TRIGGERS);
}
