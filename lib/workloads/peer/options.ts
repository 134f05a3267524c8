import * as v from "valibot";
import { type PeerRules, WAYS, type Way } from "../../model/peer.ts";
import { listOf, PLACE } from "../traffic/actions.ts";
import { CASE_KINDS, PEER_CASES, type PeerCase } from "./cases.ts";

export const PeerActionSchema = v.strictObject({
  case: v.picklist(PEER_CASES),
  /** How the case is delivered; by default the first way that the case supports. */
  by: v.optional(v.picklist(WAYS)),
  ...PLACE,
});
export type PeerAction = Readonly<v.InferOutput<typeof PeerActionSchema>>;

/** Options of the workload that offers invalid blocks to a node. */
export const TestPeerOptionsSchema = v.strictObject({
  /** The cases to run. By default, the peer runs every case against the first node. */
  actions: listOf(PeerActionSchema),
  /** Set if the scenario's steps run the cases, and the workload runs none itself. */
  bySteps: v.optional(v.literal(true)),
});
export type TestPeerOptions = v.InferOutput<typeof TestPeerOptionsSchema>;

/** Returns how a case is delivered, or undefined if these nodes can't receive the case that way. */
export function wayOf(rules: PeerRules, name: PeerCase, by?: Way): Way | undefined {
  return CASE_KINDS[name].ways(rules).find((way) => way === (by ?? way));
}

export function actionsOf({ actions, bySteps }: TestPeerOptions, rules: PeerRules): readonly PeerAction[] {
  if (bySteps) return [];
  return actions ?? PEER_CASES.flatMap((name) => CASE_KINDS[name].ways(rules).map((by) => ({ case: name, by })));
}

export function peerActionInWords({ case: name, by, node }: PeerAction): string {
  return `offer ${CASE_KINDS[name].words}${by ? ` by ${by}` : ""}${node ? ` to ${node}` : ""}`;
}
