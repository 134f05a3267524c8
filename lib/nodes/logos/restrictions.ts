import * as v from "valibot";
import { sum, sumBy } from "../../core/statistics/sum.ts";
import { transactionInclusion } from "../../expectations/transaction-inclusion.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Plan, PlannedComponent } from "../../model/plan.ts";
import { namedValues } from "../../model/plan-wallets.ts";
import { isExpectationThat, isWorkloadThat } from "../../model/traits.ts";
import type { Fit, ValidationError } from "../../model/validation-error.ts";
import { metric } from "../../plan/shown.ts";
import type { JsonObject } from "../../plan/written.ts";
import { spaceRestarts } from "../../workloads/faults/checks/spacing.ts";
import { MAX_INSCRIPTION_BYTES } from "../../workloads/traffic/inscriptions/options.ts";
import {
  consensusValidationErrors,
  MAX_NOTES,
  UNITS_PER_STAKE,
  UNITS_PER_TOKEN,
  unsupported,
} from "../real/restrictions.ts";

/** Selects embedded nodes even if the environment names a real node's program. */
const EMBEDDED = "--node-kind embedded";

/** The usual time from the stop of a node until it follows the chain again. */
const RESTART_MS = 20_000;

/** JavaScript numbers are exact up to 9e15 units. That range is split between stakes and wallets. */
const MAX_STAKE = 5e15 / UNITS_PER_STAKE;
const MAX_FUNDS = 3e15 / UNITS_PER_TOKEN;

/** Every node holds the keys of named wallets, so all nodes propose at once when one of their notes wins a slot. */
const MAX_NAMED_SHARE = 0.01;
/**
 * The limit on numbered wallets' share of the stake. Above it, lottery ties can keep healthy nodes on separate
 * branches.
 */
const MAX_FUNDS_SHARE = 0.1;

/** Finds the parts of a plan that `logos-blockchain-node` doesn't support. */
export function logosValidationErrors(plan: Plan): readonly ValidationError[] {
  return [
    ...roleValidationErrors(plan),
    ...consensusValidationErrors(plan, "logos", 0.2),
    ...genesisValidationErrors(plan),
    ...workloadValidationErrors(plan),
  ];
}

/** Finds the parts of a plan that suit `logos-blockchain-node` badly. */
export function logosSuggestions(plan: Plan): readonly ValidationError[] {
  return [...layoutSuggestions(plan), ...spaceRestarts(plan, RESTART_MS)];
}

function layoutSuggestions({ topology: { layout, nodes } }: Plan): ValidationError[] {
  if (layout === "full" || nodes.length <= 2) return [];
  const message = "the scenario names no layout, and logos nodes form a full mesh by themselves";
  const fits = [{ path: "topology.layout", to: "full", onlyDefault: true } as const];
  return [{ ...unsupported("topology.layout", message, "Call networkFull() or networkStar()."), fits }];
}

function* roleValidationErrors({ topology: { nodes }, workloads }: Plan): Iterable<ValidationError> {
  const executors = nodes.filter(({ role }) => role === "executor").length;
  if (executors === 0) return;
  const message = `the plan has ${counted(executors, "executor")}, but logos nodes can only be validators`;
  // If the plan sends blobs, the hint must replace them too, because blobs need an executor.
  const blobs = workloads.some(isWorkloadThat("sendsBlobs")) ? " and inscriptionsWith(...) for the blobs" : "";
  const hint = `Use validators(${nodes.length}) without executors${blobs}, or ${EMBEDDED}.`;
  const rewrite = { from: executors, apply: withoutExecutors };
  const fits = [{ path: "topology.executors", to: 0, rewrite }];
  yield { ...unsupported("topology.executors", message, hint), fits };
}

/**
 * Turns a plan's executors into validators. The nodes keep their names, because faults and custom code may use them.
 */
function withoutExecutors(plan: Plan): Plan {
  const nodes = plan.topology.nodes.map((node) =>
    node.role === "executor" ? { ...node, role: "validator" as const, writtenRole: node.role } : node,
  );
  return { ...plan, topology: { ...plan.topology, nodes } };
}

function* genesisValidationErrors(plan: Plan): Iterable<ValidationError> {
  const {
    topology: { nodes },
    wallets,
  } = plan;
  const named = namedValues(wallets);
  const maxWallets = MAX_NOTES - 2 * nodes.length;
  if (named.length > 0 && wallets.count + named.length > maxWallets) {
    const room = Math.max(0, maxWallets - wallets.count);
    const others =
      counted(nodes.length, "node") + (wallets.count > 0 ? ` and ${counted(wallets.count, "wallet")}` : "");
    const message = `the named wallets have ${counted(named.length, "note")}, but a genesis of logos nodes has room for ${room} beside those of ${others}`;
    yield unsupported("wallets.named", message, "Give them fewer notes, and split those in a step.");
  } else if (wallets.count > maxWallets) {
    const owners =
      counted(nodes.length, "node") + (wallets.count > 0 ? ` and ${counted(wallets.count, "wallet")}` : "");
    const message = `${owners} need ${2 * nodes.length + wallets.count} genesis notes (two per node and one per wallet), but logos nodes allow at most ${MAX_NOTES}`;
    yield maxWallets > 0
      ? { ...unsupported("wallets.count", message, `Use wallets(${maxWallets}) or fewer.`), fits: fewerWallets(plan) }
      : unsupported("topology.validators", message, `Use validators(${Math.floor((MAX_NOTES - 1) / 2)}) or fewer.`);
  }
  const own = wallets.ofNodes?.length ?? 0;
  if (own > 1 && wallets.count + named.length + (own + 1) * nodes.length > MAX_NOTES) {
    const message = `a genesis of logos nodes holds ${MAX_NOTES} notes, and has no room for ${own} in each node's wallet`;
    yield unsupported("wallets.ofNodes", message, "Give nodeWallets fewer notes.");
  }
  const stake = sumBy(nodes, (node) => node.stake);
  if (stake > MAX_STAKE) {
    const message = `the total stake is ${metric(stake)}, but the limit for logos nodes is ${metric(MAX_STAKE)}`;
    yield unsupported("topology.stake", message, "Use smaller stakes: only their ratio matters.");
  }
  const units = sum(named);
  if (units > stake * UNITS_PER_STAKE * MAX_NAMED_SHARE) {
    const message = `the named wallets hold ${metric(units)} units, which is over ${100 * MAX_NAMED_SHARE} % of the nodes' stake, and all notes of logos nodes enter the lottery`;
    const hint = `Give them at most ${metric(stake * UNITS_PER_STAKE * MAX_NAMED_SHARE)} units, or raise the nodes' stakes.`;
    yield unsupported("wallets.named", message, hint);
  }
  if (wallets.totalFunds > MAX_FUNDS) {
    const message = `the wallets hold ${metric(wallets.totalFunds)} tokens in total, but the limit for logos nodes is ${metric(MAX_FUNDS)}`;
    yield unsupported("wallets.totalFunds", message, `Use at most ${MAX_FUNDS} tokens.`);
  } else {
    yield* fundsValidationErrors(wallets.totalFunds, stake);
  }
}

/**
 * Reports an error if the wallets hold too much of the lottery's stake. A fix may raise all stakes, because a test
 * depends only on their ratio.
 */
function* fundsValidationErrors(tokens: number, stake: number): Iterable<ValidationError> {
  const weight = (tokens * UNITS_PER_TOKEN) / UNITS_PER_STAKE;
  if (weight <= stake * MAX_FUNDS_SHARE) return;
  const message = `the wallets' ${metric(tokens)} tokens weigh over ${100 * MAX_FUNDS_SHARE} % of the stake in the lottery of logos nodes, so healthy nodes could finalise different chains`;
  const most = Math.floor((stake * UNITS_PER_STAKE * MAX_FUNDS_SHARE) / UNITS_PER_TOKEN);
  const validationError = unsupported(
    "wallets.totalFunds",
    message,
    `Use at most ${most} tokens, or raise the nodes' stakes.`,
  );
  const factor = Math.min(Math.ceil(weight / (stake * MAX_NAMED_SHARE)), Math.floor(MAX_STAKE / stake));
  const apply = (plan: Plan): Plan => {
    const nodes = plan.topology.nodes.map((node) => ({ ...node, stake: node.stake * factor }));
    return { ...plan, topology: { ...plan.topology, nodes } };
  };
  const fits = [{ path: "topology.stake", to: stake * factor, rewrite: { from: stake, apply } }];
  yield { ...validationError, needsOtherStakes: true, ...(weight <= stake * factor * MAX_FUNDS_SHARE && { fits }) };
}

/** Returns the changes that reduce the wallets to as many as fit into the genesis. Each wallet keeps its funds. */
function fewerWallets(plan: Plan): Fit[] {
  const { topology, wallets, workloads } = plan;
  const { length } = topology.nodes;
  const inscribes = workloads.some(isWorkloadThat("inscribes"));
  const room = MAX_NOTES - 2 * length;
  const count = inscribes ? Math.ceil((room * 3) / 4) : room;
  const users = workloads
    .filter((component) => isWorkloadThat("pays")(component) && Number(component.options["users"]) > count)
    .map(({ name }) => ({ path: `workloads.${name}.options.users`, to: count, changesLoad: true }) as const);
  return [
    { path: "wallets.count", to: count, changesLoad: true },
    { path: "wallets.totalFunds", to: Math.floor((wallets.totalFunds / wallets.count) * count) },
    ...users,
  ];
}

function workloadValidationErrors({ workloads }: Plan): ValidationError[] {
  const hint = `Use inscriptionsWith(...) to write data to channels, or ${EMBEDDED}.`;
  return workloads.filter(isWorkloadThat("sendsBlobs")).map((workload) => {
    const path = `workloads.${workload.name}`;
    const rewrite = { from: "blobs", apply: (plan: Plan) => withInscriptions(plan, workload.name) };
    const fits = [{ path, to: "inscriptions", changesLoad: true, rewrite } as const];
    return { ...unsupported(path, "logos nodes don't store blobs", hint), fits };
  });
}

/**
 * Replaces a blob workload with an inscription workload of the same rate and size. The plan then checks inscriptions
 * instead of blobs.
 */
function withInscriptions(plan: Plan, name: string): Plan {
  const workloads = plan.workloads.map((workload) => {
    if (workload.name !== name) return workload;
    const { blobRate = 1, blobSize } = workload.options;
    const size = Math.min(Number(blobSize), MAX_INSCRIPTION_BYTES);
    return { ...workload, kind: "inscriptions", options: { rate: blobRate, per: "block", channels: null, size } };
  });
  const judges = (kind: string) => plan.expectations.some((one) => one.kind === kind && !one.custom);
  const expectations = plan.expectations.flatMap((expectation): PlannedComponent[] => {
    if (!isExpectationThat("judgesBlobs")(expectation)) return [expectation];
    const { kind, options } = transactionInclusion;
    return judges(kind) ? [] : [{ kind, name: kind, options: v.parse(options, {}) as JsonObject, custom: false }];
  });
  return { ...plan, workloads, expectations };
}
