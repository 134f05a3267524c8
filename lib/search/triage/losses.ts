/** Measures the blocks that nodes lose after a full disk, so that a small loss can't excuse a great one. */

import { findRule } from "../../expectations/all-rules.ts";
import type { History } from "../../expectations/diagnosis/history.ts";
import type { Violation } from "../../model/verdict.ts";
import { faultHas } from "../../workloads/faults/kinds.ts";

export interface Loss {
  /** The most blocks that a node has lost. Absent if the run can't count them. */
  readonly blocks?: number;
  /** True if a node has lost blocks that it had stored before its disk was full. */
  readonly hasStored: boolean;
}

/** A healthy node has stored a block within this time. */
const STORED_MS = 5_000;
/** Chance decides how many blocks come while a disk is full, so one bug's losses can differ this much. */
const SPREAD = { factor: 2, blocks: 2 };

/** Returns the loss that these violations show; undefined unless the first one shows a loss after a full disk. */
export function lossIn(violations: readonly Violation[], history: History): Loss | undefined {
  const losses = violations.map((one) => lossOf(one, history));
  const counts = losses.flatMap((one) => one?.blocks ?? []);
  const hasStored = losses.some((one) => one?.hasStored);
  return losses[0] && { ...(counts.length > 0 && { blocks: Math.max(...counts) }), hasStored };
}

function lossOf({ kind, fields, node = "", atMs = Infinity }: Violation, { faults, nodes }: History): Loss | undefined {
  const lost = findRule(kind)?.loss?.(fields);
  const disks = faults.filter((fault) => faultHas(fault.kind, "fillsDisk") && fault.targets.includes(node));
  const fullAt = Math.min(...disks.flatMap(({ inForce }) => inForce?.from ?? []));
  if (!lost || fullAt >= atMs) return undefined;
  if (lost === "uncounted") return { hasStored: false };
  const [, tip, final] =
    nodes.find(({ name }) => name === node)?.heights.findLast(([t]) => t <= fullAt - STORED_MS) ?? [];
  return { blocks: lost.from - lost.to, hasStored: lost.to < ((lost.of === "tip" ? tip : final) ?? 0) };
}

/** Returns true if a loss is worse than chance can explain, given the losses of another run of its scenario. */
export function exceeds({ blocks = 0, hasStored }: Loss, others: readonly Loss[]): boolean {
  if (others.length === 0) return false;
  const counts = others.flatMap((one) => one.blocks ?? []);
  if (counts.length > 0 && blocks > SPREAD.factor * Math.max(...counts) + SPREAD.blocks) return true;
  return hasStored && !others.some((one) => one.hasStored);
}
