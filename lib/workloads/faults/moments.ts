/** The states of a node by which a fault can be timed. */

import * as v from "valibot";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Objection } from "../../model/objection.ts";
import type { Plan } from "../../model/plan.ts";
import { faultHas, kindName, runsIn } from "../../model/traits.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { isNot, type Read } from "../../plan/read.ts";

/** A fault waits for one of these. */
const AWAITED = ["downloading", "proposed", "finalized", "epoch-change"] as const;
/** A kill brings these about by itself. */
const OF_KILLS = ["stopping", "writing"] as const;
const MOMENTS = [...AWAITED, ...OF_KILLS];

export type AwaitedMoment = (typeof AWAITED)[number];
/** A state of a fault's target. */
export type Moment = "downloading" | "proposed" | "finalized" | "epoch-change" | "stopping" | "writing";

/** A fault that has only a moment begins to wait for it at this time of the drive, in ms. */
export const FIRST_WAIT_MS = 1_000;

export const when = { key: "when", schema: v.optional(v.picklist(MOMENTS)), read: readMoment } as const;

function readMoment(call: string, value: unknown): Read<Moment> {
  const moment = MOMENTS.find((one) => one === value);
  return moment ? { value: moment } : isNot(call, value, "a state of a node", nearestOrAll(String(value), MOMENTS));
}

interface Timed {
  readonly kind: string;
  readonly when?: Moment | undefined;
}

/** Returns the moment that a fault waits for; undefined if it starts on time. */
export function awaitedBy(fault: Timed | undefined): AwaitedMoment | undefined {
  return AWAITED.find((moment) => moment === fault?.when);
}

/** Describes a moment for `nomos-run plan`. */
export const MOMENT_TEXTS: Readonly<Record<Moment, string>> = {
  downloading: "while it downloads the chain",
  proposed: "just after it proposed a block",
  finalized: "once it has a final block",
  "epoch-change": "at a change of epoch",
  stopping: "while it stops",
  writing: "between a write and its messages",
};

/** What a fault hits. */
interface Hit {
  readonly isService: boolean;
  /** True if its targets don't run before it. */
  readonly joins: boolean;
}

/** Returns the moments at which this kind of fault can hit these nodes on this backend. */
export function momentsFor(kind: string, hit: Hit, plan: Plan, nodeKind: NodeKind): readonly Moment[] {
  return MOMENTS.filter((moment) => whyNever({ kind, when: moment }, hit, plan, nodeKind) === null);
}

export function checkMoment(fault: Timed, hit: Hit, plan: Plan, nodeKind: NodeKind): Objection[] {
  const why = fault.when && whyNever(fault, hit, plan, nodeKind);
  if (!why) return [];
  const others = momentsFor(fault.kind, hit, plan, nodeKind);
  const hint = `Remove when${others.length === 0 ? "" : `, or use one of ${others.join(", ")}`}.`;
  return [
    {
      code: "NR-PLAN-IMPOSSIBLE",
      path: "when",
      message: `${fault.kind} can't start when "${fault.when}": ${why}`,
      hint,
    },
  ];
}

function whyNever({ kind, when }: Timed, { isService, joins }: Hit, plan: Plan, nodeKind: NodeKind): string | null {
  if (isService || !nodeKind.chain) return "its targets have no chain";
  if (when === "epoch-change") {
    return nodeKind.chainSettings?.includes("epoch") ? null : `${kindName(nodeKind.name)} nodes have no epochs`;
  }
  if (joins) return "its targets don't run yet";
  if (when === "proposed") {
    return (nodeKind.chain.leaders ?? nodeKind.chain.proposalIn) ? null : "these nodes don't show who made a block";
  }
  if (when === "downloading" || when === "finalized") return null;
  if (!faultHas(kind, "kills")) return "only kill can fall there";
  return when === "stopping" || runsIn(plan.deployer, "virtual time")
    ? null
    : "only --backend sim sees a node's writes";
}
