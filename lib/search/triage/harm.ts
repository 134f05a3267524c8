/** Rates the harm of a finding, using only what the evidence shows. */

import { findRule } from "../../expectations/all-rules.ts";
import { isExpectationThat } from "../../model/traits.ts";
import type { Flaw } from "../../workloads/traffic/operations/flaws.ts";
import type { Need } from "../shrink/experiments.ts";
import type { Failure } from "./failure.ts";
import { roleOf } from "./identity.ts";

/** The kinds of harm with their descriptions, worst first. */
export const HARMS = {
  money: "a stranger could make money",
  attack: "a stranger could stop nodes",
  peer: "a peer could mislead or hinder nodes",
  fork: "nodes disagree about final blocks",
  crash: "a node crashes",
  standstill: "the chain stops",
  rule: "a node breaks a rule",
  lateness: "a node or a transaction is held up",
} as const;
export type Harm = keyof typeof HARMS;
export const WORST_FIRST = Object.keys(HARMS) as Harm[];

/** These flaws only make a transaction malformed. It spends no money that the sender doesn't own. */
const FLAWS_OF_FORM: readonly string[] = [
  "no-inputs",
  "zero-output",
  "too-many-outputs",
  "too-many-messages",
  "message-too-long",
  "larger-than-block",
  "zero-threshold",
  "no-keys",
  "needless-signature",
  "zero-port",
  "no-notes",
  "unknown-parent",
  "unknown-channel",
  "unknown-declaration",
  "out-of-turn",
  "provider-twice",
  "zk-id-twice",
  "withdrawn-twice",
  "stale-nonce",
] satisfies Flaw[];

/** Returns true if a failure is a block with an invalid transaction, which a healthy node refuses. */
export function isInvalidInclusion(failure: Failure | undefined): boolean {
  return findRule(failure?.trace?.rule)?.impact === "money";
}

/**
 * Returns the worst harm among a finding's failures.
 * @param needs the parts that shrinking has shown to be necessary
 * @param hasFaults true if the scenario still has faults
 */
export function harmOf(symptoms: readonly Failure[], needs: readonly Need[], hasFaults: boolean): Harm {
  const isSent = !hasFaults && needs.some(({ type }) => type === "traffic");
  const harms = symptoms.map(({ expectation: kind, identity, trace }): Harm => {
    const role = roleOf({ identity });
    const { rule, flaw = "", story } = trace ?? {};
    const impact = findRule(rule)?.impact;
    const stops = role === "crash" || impact === "standstill";
    if (impact === "money" && !FLAWS_OF_FORM.includes(flaw)) return "money";
    if (impact === "attack" || (stops && (isSent || story?.isAfterRequest))) return "attack";
    if (isExpectationThat("judgesOffers")({ kind })) return "peer";
    if (stops) return role === "crash" ? "crash" : "standstill";
    if (isExpectationThat("forbidsForks")({ kind })) return isSent ? "attack" : "fork";
    return role === "proof" ? "rule" : "lateness";
  });
  return WORST_FIRST.find((harm) => harms.includes(harm)) ?? "rule";
}

export function isPrivate(harm: Harm): boolean {
  return harm === "money" || harm === "attack" || harm === "peer";
}

/** Returns true for a harm that counts as an attack if shrinking shows that traffic alone causes it. */
export function mayBecomeAttack(harm: Harm): boolean {
  return harm === "crash" || harm === "standstill" || harm === "fork";
}
