import * as v from "valibot";
import type { Duration } from "../../../core/duration.ts";
import type { PlannedNode } from "../../../model/plan.ts";
import { isNot, type Read } from "../../../plan/read.ts";
import type { LinkEffect } from "../act.ts";
import { isNames, lasting, oneWay, targets } from "../fields.ts";
import type { FaultKind, FaultTimes, Fields, OptionsOf } from "../kind.ts";
import { linksAct } from "../run/links.ts";
import { createLossObserver } from "../run/loss-observer.ts";
import { type FaultTargets, mostTargets, nodeName } from "../targets.ts";

export interface Partition extends FaultTimes {
  /** How long the fault lasts; `"10s"` by default. */
  readonly for?: Duration;
  /** The nodes to cut off from all others; `minority()` by default. */
  readonly targets?: FaultTargets;
  /** The sides, by node name, instead of `targets`. All unnamed nodes form one more side. */
  readonly groups?: readonly (readonly string[])[];
  /** Loses only messages from the first side to the others; false by default. */
  readonly oneWay?: boolean;
}

const fields = {
  for: lasting,
  targets: targets("minority"),
  groups: {
    key: "groups",
    schema: v.optional(v.nullable(v.pipe(v.array(v.array(nodeName)), v.minLength(1))), null),
    read: readGroups,
  },
  oneWay,
} as const satisfies Fields<Partition>;
type Options = OptionsOf<typeof fields>;

const links: LinkEffect<Options> = {
  effect: () => ({ loss: 1 }),
  pairs(options, targets, nodes) {
    const sides = sidesOf(options, targets, nodes);
    const senders = options.oneWay ? sides.slice(0, 1) : sides;
    return senders.flatMap((side) => {
      const others = sides.filter((other) => other !== side).flat();
      return side.flatMap((from) => others.map((to) => [from, to] as const));
    });
  },
};

/** Splits the network into sides that can't communicate. */
export const partition: FaultKind<Options> = {
  fields,
  effect: "cut",
  traits: ["sparesRequests"],
  words: (whom) => `cut ${whom} off from the other nodes`,
  doing: (whom) => `cutting off ${whom}`,
  needs: ["link.partition"],
  takesDown: false,
  links,

  checkWritten({ groups, targets }, nodes) {
    const named = (groups ?? []).flat();
    const twice = named.find((name, i) => named.indexOf(name) !== i);
    if (twice !== undefined) {
      const message = `${twice} is on two sides of the partition`;
      return [{ code: "NR-PLAN-VALUE", path: "groups", message, hint: "Name it only once." }];
    }
    const cutOff = mostTargets(targets, nodes).length;
    const sides = groups
      ? groups.filter((group) => group.length > 0).length + (named.length < nodes.length ? 1 : 0)
      : Number(cutOff > 0) + Number(cutOff < nodes.length);
    if (sides >= 2) return [];
    const message = `the partition of these ${nodes.length} nodes has only one side`;
    const hint =
      nodes.length < 3
        ? "Name the nodes of one side, or use at least 3 nodes."
        : "Leave at least one node on the other side.";
    return [{ code: "NR-PLAN-VALUE", path: "", message, hint }];
  },

  whom: (options, targets, nodes) =>
    sidesOf(options, targets, nodes)
      .map((side) => side.join(" and "))
      .join(" | "),
  draw: ({ random, targets, forMs }) => ({ targets, forMs, oneWay: random.int(1, 4) === 1 }),
  act: (options, targets, linkFaults) =>
    linksAct(links, options, targets, linkFaults, createLossObserver(linkFaults, options.oneWay)),
};

/** Returns the sides of a partition, by node name, without empty ones. */
function sidesOf(
  { groups }: Pick<Options, "groups">,
  targets: readonly string[],
  nodes: readonly Pick<PlannedNode, "name">[],
): readonly (readonly string[])[] {
  const named = groups ?? [targets];
  const rest = nodes.map(({ name }) => name).filter((name) => !named.some((group) => group.includes(name)));
  return [...named, rest].filter((side) => side.length > 0);
}

function readGroups(call: string, value: unknown): Read<string[][]> {
  const isList = Array.isArray(value) && value.length > 0 && value.every(isNames);
  if (isList) return { value: value.map((names) => [...names]) };
  return isNot(call, value, "a list of sides", 'Write [["validator-0"], ["validator-1", "validator-2"]].');
}
