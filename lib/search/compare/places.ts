/** Decides which nodes of a scenario run the old build, and which the new one. */

import { compatibility } from "../../expectations/compatibility.ts";
import { listedActions } from "../../model/actions.ts";
import { stakeOf } from "../../model/stake.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import { roster } from "../../plan/topology/topology.ts";
import type { WrittenDocument, WrittenProgram } from "../../plan/written.ts";
import { faultsOf } from "../generate/document.ts";
import type { BothBuilds } from "../workers/protocol.ts";

/** A node with less than this part of the mean stake seldom makes a block in a short run. */
const LEADING_SHARE = 1 / 4;

/**
 * Assigns the old or the new build to each node of a mixed network. Old nodes can hide a bug, for example by making the
 * blocks that new nodes can't make. So only a minority gets the old build: first the validators that the fewest faults
 * hit, then those with the least stake that still make blocks. Nodes that the test peer connects to get the new build,
 * because the test peer tests no others.
 */
export function programsFor(document: WrittenDocument, { builds, isSwapped = false }: BothBuilds): WrittenProgram[] {
  const nodes = roster(document.topology);
  const total = stakeOf(nodes);
  const hits = faultsOf(document).flatMap(({ targets }) => (Array.isArray(targets) ? targets : []));
  const hitsOf = (name: string) => hits.filter((target) => target === name).length;
  // Prefer the new build for the first node, because it gets all requests that name no node.
  const isFirst = (name: string) => Number(name === nodes[0]?.name);
  const isIdle = (stake: number) => Number(stake < (LEADING_SHARE * total) / nodes.length);
  const offered = document.workloads
    .filter(isWorkloadThat("offersBlocks"))
    .flatMap(({ options }) => listedActions(options)?.map(({ node }) => node) ?? [undefined])
    .map((node) => node ?? nodes[0]?.name);
  const spared = nodes.filter(({ name }) => !offered.includes(name));
  const calmFirst = (spared.length > 0 ? spared : nodes).toSorted(
    (a, b) =>
      Number(a.role === "executor") - Number(b.role === "executor") ||
      hitsOf(a.name) - hitsOf(b.name) ||
      isIdle(a.stake) - isIdle(b.stake) ||
      a.stake - b.stake ||
      isFirst(a.name) - isFirst(b.name),
  );
  const old: string[] = [];
  let oldStake = 0;
  for (const { name, stake } of calmFirst) {
    if (2 * (oldStake + stake) > total || old.length === Math.max(1, (nodes.length - 1) >> 1)) continue;
    old.push(name);
    oldStake += stake;
  }
  if (old.length === 0 && offered.length > 0) old.push(...calmFirst.slice(0, 1).map(({ name }) => name));
  const mine = nodes.map(({ name }) => name).filter((name) => old.includes(name) === isSwapped);
  return [builds.old, { ...builds.new, nodes: mine, mayBeTwin: true }];
}

/** Leaves out the check that only a network with both builds has, so that each build can also run the scenario alone. */
export function forEitherBuild(document: WrittenDocument): WrittenDocument {
  return { ...document, expectations: document.expectations.filter(({ kind }) => kind !== compatibility.kind) };
}
