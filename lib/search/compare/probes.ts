/** The short scenarios in which a comparison samples the answers of all routes. */

import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import { DEFAULT_BLEND, LEAST_PROVIDERS } from "../../model/node/chain-definition.ts";
import type { RouteSample } from "../../model/odd-requests.ts";
import type { ChainFeature } from "../../model/operations.ts";
import { roster } from "../../plan/topology/topology.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { REQUEST_WALLET, routeName } from "../../workloads/traffic/odd-requests/options.ts";
import { KINDS, type OperationKind } from "../../workloads/traffic/operations/kinds.ts";
import { carried, OPERATION_WALLETS } from "../../workloads/traffic/operations/options.ts";
import { withOwnWallets } from "../../workloads/traffic/own-wallets.ts";
import { automaticExpectations, fixedFault, withFaults } from "../generate/document.ts";
import { withSize } from "../generate/draw.ts";
import { RECONNECT_MS } from "../generate/episodes.ts";
import { type Planner, resolvedIfValid } from "../generate/planner.ts";
import type { Space } from "../generate/space.ts";
import { TRANSFER_WALLETS } from "../generate/themes/basic.ts";
import { epochMs, throughEpochs, withChain } from "../generate/themes/settings.ts";
import { withFewFeeNotes, withWallets, withWorkload } from "../generate/themes/theme.ts";
import type { Trial } from "../trial.ts";
import { OLDER_BY, PROBE_WALLET } from "./sampler.ts";

/** A run is sampled for this many blocks for each of its first two nodes. */
const SAMPLED_BLOCKS = 15;
/** The others must keep the chain going while one node restarts. */
const MIN_WITH_RESTART = 3;
/** A real node that returns within 10 s can be mute, which makes its answers differ from run to run. */
const DOWN_MS = 12_000;
/** With a larger k, waiting for final blocks takes too long. */
const MAX_K = 30;
/** Declarations and rewards take effect after two epochs. The run ends in mid-epoch, so that its last epoch is always the same. */
const EPOCHS = 3.4;
/** Payments to others make balances change. */
const TRANSFERS = { rate: 3, othersPercent: 100 };
const MESSAGES = { rate: 0.5, channels: 3 };

/** The operations of a scenario, each with the share of the drive after which it begins. */
type Script = readonly (readonly [share: number, operation: { kind: OperationKind; count?: number; seed?: number }])[];

const OF_CHANNELS: Script = [
  [0, { kind: "configuration", count: 30, seed: 1 }],
  [0, { kind: "declaration" }],
  [0, { kind: "declaration", seed: 2 }],
  ...[0.45, 0.55, 0.65, 0.75, 0.85].map((share) => [share, { kind: "deposit", count: 2 }] as const),
];
const OF_EPOCHS: Script = [
  [0.5, { kind: "claim" }],
  [0.7, { kind: "claim" }],
];

/** Returns a scenario with transfers and channels, and one with epochs and Blend, as far as the nodes can carry them. */
export function probeScenarios(
  { base, nodes: [fewest] }: Pick<Space, "base" | "nodes">,
  planner: Planner,
): readonly WrittenDocument[] {
  // A changed value takes eleven runs, so a probe has no more nodes than it needs.
  const size = Math.min(roster(base.topology).length, Math.max(fewest, MIN_WITH_RESTART));
  const whole = emptied(base, planner);
  const small = { ...whole, topology: withSize(whole.topology, size) };
  const empty = resolvedIfValid(small, planner) ? small : whole;
  const resolved = planner.resolve(empty);
  const { plan, forecast } = resolved;
  const nodeKind = planner.kindOf(resolved);
  if (!nodeKind.chain?.routes) return [];
  const features = nodeKind.chain.operations?.(plan).features;
  const blockMs = Math.max(plan.consensus.slotMs, forecast.blockIntervalMs);
  const nodes = plan.topology.nodes.length;

  const funded = withWallets(empty, TRANSFER_WALLETS);
  const paying = withWorkload(funded, "transactions", TRANSFERS);
  /** Returns the first of these scenarios that is valid, with the script if the nodes can carry it. */
  const firstValid = (script: Script, ...documents: WrittenDocument[]) =>
    documents
      .flatMap((document) => (features ? [withScript(document, script, features), document] : [document]))
      .map(withoutWaitForFinality)
      .find((document) => resolvedIfValid(document, planner)) ?? [];

  const warmMs = (plan.consensus.k + OLDER_BY) * blockMs;
  const short = lasting(paying, warmMs + SAMPLED_BLOCKS * Math.min(nodes, 2) * blockMs);
  const writing = withSubmissions(withWorkload(short, "inscriptions", MESSAGES), nodeKind.chain.routes());
  // The last node restarts while the chain is too short to be sampled. Its answers then come from what it has stored.
  const restart = fixedFault({ kind: "stop", forMs: DOWN_MS, targets: [plan.topology.nodes.at(-1)?.name] }, warmMs / 2);
  const restarting = nodes >= MIN_WITH_RESTART && warmMs / 2 >= RECONNECT_MS ? [withFaults(writing, [restart])] : [];
  const ofChannels = plan.consensus.k > MAX_K ? [] : firstValid(OF_CHANNELS, ...restarting, writing, short);
  if (nodes < LEAST_PROVIDERS || !nodeKind.chainSettings?.includes("epoch")) return [ofChannels].flat();

  const quick = throughEpochs(paying, plan, 0);
  const epochal = lasting(quick, EPOCHS * epochMs(quick, plan));
  const blended = withChain(epochal, { blend: { ...DEFAULT_BLEND, providers: LEAST_PROVIDERS } });
  return [ofChannels, firstValid(OF_EPOCHS, blended, epochal)].flat();
}

export function hasRelations({ run }: Trial): boolean {
  return run?.observed?.facts.some(({ topic }) => topic === "relation") === true;
}

/** Returns true if a probe gave relations on the old build, but in none of several runs of the new one. */
export function isBlind(mine: readonly Trial[], old: readonly Trial[]): boolean {
  return mine.length > 1 && !mine.some(hasRelations) && old.some(hasRelations);
}

function lasting(document: WrittenDocument, ms: number): WrittenDocument {
  return { ...document, durationMs: 1_000 * Math.ceil(ms / 1_000) };
}

function withScript(document: WrittenDocument, script: Script, features: readonly ChainFeature[]): WrittenDocument {
  const actions = script
    .filter(([, { kind }]) => carried(KINDS, features).includes(kind))
    .map(([share, one], wallet) => ({ ...one, wallet, atMs: 1 + Math.floor(share * (document.durationMs ?? 0)) }));
  if (actions.length === 0) return document;
  const wallets = withOwnWallets(document.wallets, [...OPERATION_WALLETS, PROBE_WALLET]);
  return withWorkload({ ...document, wallets }, "operations", { actions });
}

/** Sends the sample of each route that adds a transaction, so that its status is compared too. */
function withSubmissions(document: WrittenDocument, routes: readonly RouteSample[]): WrittenDocument {
  const actions = routes.filter(({ addsTransaction }) => addsTransaction).map((route) => ({ route: routeName(route) }));
  const wallets = withOwnWallets(document.wallets, [REQUEST_WALLET]);
  return actions.length === 0 ? document : withWorkload({ ...document, wallets }, "odd-requests", { actions });
}

/** Returns a scenario's network without its workloads, its checks and its spare fee notes. */
export function emptied(base: WrittenDocument, planner: Planner): WrittenDocument {
  const { startedBySteps: _, ...topology } = base.topology;
  const empty = { ...base, topology, workloads: [], expectations: [], without: [] };
  const resolved = planner.resolve(empty);
  return resolved.plan.nodeFiles ? empty : withFewFeeNotes(empty, [], planner.kindOf(resolved), resolved.plan);
}

/** Leaves out the checks that wait for finality, because they would lengthen an often repeated run. */
export function withoutWaitForFinality(document: WrittenDocument): WrittenDocument {
  const patient = automaticExpectations(document).filter(
    ({ kind }) => BUILT_IN_EXPECTATIONS.get(kind)?.observing?.awaitsFinality,
  );
  return { ...document, without: patient.map(({ name }) => name) };
}
