import { readNotNegative, readWhole } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import { checkKeys } from "../check.ts";
import { argument, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import type { Fee } from "./funding.ts";
import { walletChain } from "./reading.ts";

/** One of the steps' nodes. */
export interface NodeRef {
  /** A name such as `validator-0`. */
  readonly name: string;
  /** True while its process runs. */
  readonly isRunning: boolean;
}

/** Returns the name of the node that an option gives. */
export function oneNode({ ctx }: StepTools, option: string, node: NodeRef): string {
  const isNode = typeof node?.isRunning === "boolean" && ctx.plan.topology.nodes.some(({ name }) => name === node.name);
  if (isNode) return node.name;
  throw wrongUse(`${option}: ${shown(node)} is not a node`, "Pass one of the steps' nodes. Is the network too small?");
}

export function someNodes(tools: StepTools, option: string, nodes: NodeRef | readonly NodeRef[]): readonly string[] {
  const names = [nodes].flat().map((node) => oneNode(tools, option, node));
  if (names.length === 0) throw wrongUse(`${option}: the list of nodes is empty`, "Pass at least one node.");
  return names;
}

/** Returns the nodes that run. If none does, it returns all, so that a step fails by saying why they are down. */
export function runningNames({ ctx: { cluster, plan } }: StepTools): readonly [string, ...string[]] {
  const running = cluster.running().map(({ planned }) => planned);
  return (running.length > 0 ? running : plan.topology.nodes).map(({ name }) => name) as [string, ...string[]];
}

export function readFee(tools: StepTools, fee: Fee | undefined): Fee | undefined {
  if (fee === undefined || fee === "exact") return fee;
  if (typeof fee === "number") argument(readWhole("fee", fee, 0));
  else if (typeof fee !== "object" || Object.keys(fee ?? {}).length !== 1) {
    const hint = 'Write a number of units, "exact", { reservePercent: 50 } or { shortBy: 1 }.';
    throw wrongUse(`fee: ${shown(fee)} is not a fee`, hint);
  } else {
    checkKeys("fee", fee, ["reservePercent", "shortBy"]);
    if ("reservePercent" in fee)
      return { reservePercent: argument(readNotNegative("reservePercent", fee.reservePercent)) };
    argument(readWhole("shortBy", fee.shortBy, 1));
  }
  if (fee === 0 || walletChain(tools).hasFees) return fee;
  const what = typeof fee === "number" ? `a fee of ${amountOf(fee)}` : "a fee that is too low (shortBy)";
  throw wrongUse(`${what} needs a chain with fees, but embedded nodes charge none`, NEEDS_LOGOS);
}

export const NEEDS_LOGOS = "Run this scenario on logos nodes, with --node-bin.";

/** A number, or a range. */
export type Quantity = number | { readonly atLeast?: number; readonly atMost?: number };

/** @param noun the singular of what is counted */
export function readQuantity(
  call: string,
  wanted: Quantity,
  noun: string,
): { text: string; has(found: number): boolean } {
  const { atLeast, atMost } = typeof wanted === "object" ? range(call, wanted) : { atLeast: wanted, atMost: wanted };
  const min = argument(readWhole(call, atLeast === undefined && atMost !== undefined ? 0 : atLeast, 0));
  const max = atMost === undefined ? Number.POSITIVE_INFINITY : argument(readWhole(call, atMost, min));
  const has = (found: number) => found >= min && found <= max;
  if (min === max) return { text: amountOf(min, noun), has };
  if (atMost === undefined) return { text: `at least ${amountOf(min, noun)}`, has };
  return { text: `${atLeast === undefined ? "at most" : `${grouped(min)} to`} ${amountOf(max, noun)}`, has };
}

function range(call: string, wanted: Exclude<Quantity, number>): Exclude<Quantity, number> {
  checkKeys(call, wanted, ["atLeast", "atMost"]);
  return wanted;
}

/** Writes an exact amount, as in `14,000 units`. */
export function amountOf(count: number, noun = "unit"): string {
  return `${grouped(count)} ${noun}${count === 1 ? "" : "s"}`;
}

export function grouped(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ",");
}

export const HEX_32 = /^[0-9a-f]{64}$/;
