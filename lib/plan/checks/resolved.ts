import * as v from "valibot";
import { leavesOf } from "../../core/canonical-json.ts";
import { formatDuration } from "../../core/duration.ts";
import { withoutUrlPasswords } from "../../core/redaction.ts";
import { sum } from "../../core/statistics/sum.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import { fraction, type Plan, PlanSchema, wholeFromOne } from "../../model/plan.ts";
import { namedValues } from "../../model/plan-wallets.ts";
import { kindName } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { MAX_WINDOW_SLOTS, MIN_OCCUPANCY, MIN_RUN_SLOTS } from "../bounds.ts";
import { defaultConsensus, FAST_CONSENSUS } from "../choose.ts";
import { checkOptions, knownWorkloads } from "../components.ts";
import { longerDrive } from "../fit.ts";
import { healthyNetwork, settleSlotsOf } from "../forecast.ts";
import { wanted } from "../option-errors.ts";
import { within } from "../problem.ts";
import { chance, shown } from "../shown.ts";
import type { CheckContext } from "./context.ts";
import { checkFunds, checkNodeCount, checkPatches } from "./network.ts";

/** Checks a resolved plan. Repeats some checks of `build()`, because flags and variables may have changed values. */
export function checkPlan(context: CheckContext): ValidationError[] {
  const { plan, nodeKind, registry, wrong } = context;
  const hasKind = wrong.sound("profile", "nodeKind");
  const consensus = hasKind ? [...checkConsensus(plan, nodeKind), ...(nodeKind.validationErrors?.(plan) ?? [])] : [];
  const known = [
    ...consensus,
    ...checkOptions(plan, "workloads", registry),
    ...checkOptions(plan, "expectations", registry),
  ];
  const shape = checkShape(plan).filter(
    ({ path }) =>
      !known.some((one) => one.path === path) && wrong.sound(/^(da|topology)\./.test(path) ? "topology" : path),
  );
  // The checks of workloads take time that grows with the nodes and the slots, so those limits come first.
  const size = wrong.sound("topology") ? checkNodeCount({ layout: plan.topology.layout, ...roles(plan) }) : [];
  const network = hasKind && shape.length + size.length === 0 && wrong.sound("consensus", "topology");
  const length = network && consensus.length === 0 && wrong.sound("durationMs") ? checkRunLength(context) : [];
  const hasBlocks = consensus.length === 0 && length.every(({ code }) => code === "NR-PLAN-RUN-SHORT");
  return [
    ...known,
    ...shape,
    ...size,
    ...(wrong.sound("topology", "nodeKind") ? checkPatches(context) : []),
    ...length,
    ...(wrong.sound("wallets") ? checkFunds(plan.wallets) : []),
    ...(hasKind && wrong.sound("wallets") ? checkNamedWallets(context) : []),
    ...(network ? checkWorkloads(context, hasBlocks) : []),
  ];
}

/** @param hasBlocks false if the chain would produce no blocks, or too many; checks that depend on blocks are then skipped */
function checkWorkloads({ plan, nodeKind, registry, wrong }: CheckContext, hasBlocks: boolean): ValidationError[] {
  const written = { nodes: plan.topology.nodes, services: plan.services, wallets: plan.wallets.count };
  const valid = knownWorkloads(plan, registry).filter(
    // If the wallets are invalid, check only the fault workloads, which don't use wallets.
    ({ path, kind }) => wrong.sound(path) && (kind.controlsNodes !== undefined || wrong.sound("wallets")),
  );
  return valid.flatMap(({ path, kind, options }) => {
    const needsBlocks = kind.usesChain(options).some((use) => use.path === "");
    const complete = hasBlocks && !(nodeKind.service && needsBlocks);
    return within(path, complete ? kind.check(options, plan, nodeKind) : kind.checkWritten(options, written));
  });
}

function roles({ topology }: Plan): { validators: number; executors: number } {
  const executors = topology.nodes.filter((node) => node.role === "executor").length;
  return { validators: topology.nodes.length - executors, executors };
}

function checkConsensus({ consensus, profile }: Plan, nodeKind: NodeKind): ValidationError[] {
  const { slotMs, k, f } = consensus;
  const validationErrors: ValidationError[] = [];
  const step = nodeKind.chain?.slotStepMs ?? 1;
  const usual = defaultConsensus(nodeKind);
  if (!v.is(wholeFromOne, slotMs) || slotMs % step !== 0) {
    const slots = `slots of ${shown(slotMs)} ms, but ${kindName(nodeKind.name)} nodes need a multiple of ${step} ms`;
    if (profile === "fast" && slotMs === FAST_CONSENSUS.slotMs) {
      const hint = "Remove the profile, or use the node kind embedded.";
      validationErrors.push({
        code: "NR-PLAN-PROFILE",
        path: "profile",
        message: `the profile fast has ${slots}`,
        hint,
      });
    } else {
      const hint = `Use a slot of ${nearestStep(slotMs, usual.slotMs, step)} ms.`;
      validationErrors.push({ code: "NR-PLAN-SLOT", path: "consensus.slotMs", message: `the plan has ${slots}`, hint });
    }
  }
  if (!v.is(wholeFromOne, k)) {
    const message = `the security parameter must be a whole number of at least 1, not ${shown(k)}`;
    const hint = `Use ${usual.k}, the default, or another whole number.`;
    validationErrors.push({ code: "NR-PLAN-CONSENSUS", path: "consensus.k", message, hint });
  }
  if (!v.is(fraction, f)) {
    const message = `the active slot coefficient must be above 0 and at most 1, not ${shown(f)}`;
    const hint = `Use ${usual.f}, the default, or another number in that range.`;
    validationErrors.push({ code: "NR-PLAN-CONSENSUS", path: "consensus.f", message, hint });
  }
  return validationErrors;
}

/** Rounds a slot length to the nearest valid one. Falls back to the default if it isn't a positive number. */
function nearestStep(slotMs: number, usual: number, step: number): number {
  const wanted = Number.isFinite(slotMs) && slotMs > 0 ? slotMs : usual;
  return Math.max(step, Math.round(wanted / step) * step);
}

/** Checks the types and ranges of the plan's other fields, which `--set` may have changed. */
function checkShape(plan: Plan): ValidationError[] {
  const { issues = [] } = v.safeParse(PlanSchema, plan);
  return issues.map((issue) => {
    const path = namedPath(plan, v.getDotPath(issue) ?? "");
    const message = `${path} is ${shown(issue.input)}`;
    return { code: "NR-PLAN-VALUE", path, message, hint: `It must be ${wanted(issue)}.` };
  });
}

/** Replaces the node index in a schema path with the node's name, which is how sources are keyed. */
function namedPath(plan: Plan, path: string): string {
  return path.replace(
    /^topology\.nodes\.(\d+)/,
    (_, index) => `topology.nodes.${plan.topology.nodes[Number(index)]?.name}`,
  );
}

function checkRunLength({ plan, nodeKind, registry }: CheckContext): ValidationError[] {
  const { durationMs, consensus } = plan;
  const slots = Math.floor(durationMs / consensus.slotMs);
  if (slots < MIN_RUN_SLOTS) {
    const message = `a run of ${formatDuration(durationMs)} has ${slots} ${slots === 1 ? "slot" : "slots"} of ${formatDuration(consensus.slotMs)}`;
    const hint = `Use at least ${formatDuration(MIN_RUN_SLOTS * consensus.slotMs)}.`;
    const fits = [longerDrive(MIN_RUN_SLOTS * consensus.slotMs)];
    return [{ code: "NR-PLAN-RUN-SHORT", path: "durationMs", message, hint, fits }];
  }
  if (nodeKind.service) return [];
  const p = healthyNetwork(plan, nodeKind).occupancy;
  if (p < MIN_OCCUPANCY) {
    const message = `only ${chance(p)} of the slots would have a block, one every ${formatDuration(consensus.slotMs / p)}`;
    const hint = `Use an active slot coefficient that gives at least ${chance(MIN_OCCUPANCY)}.`;
    return [{ code: "NR-PLAN-CONSENSUS", path: "consensus.f", message, hint }];
  }
  const settle = settleSlotsOf(plan, p, registry);
  if (slots + settle <= MAX_WINDOW_SLOTS) return [];
  const message = `the drive has ${slots} slots and finality takes ${settle} more, but at most ${MAX_WINDOW_SLOTS} can be judged`;
  const hint = `Use a shorter run, a smaller security parameter, or longer slots.`;
  return [{ code: "NR-PLAN-RUN-LONG", path: settle > slots ? "consensus.k" : "durationMs", message, hint }];
}

/** Refuses URLs with a password anywhere in a plan, because plans are printed and recorded. */
export function checkUrlPasswords(plan: Plan): readonly ValidationError[] {
  return [...leavesOf(plan)].flatMap(([path, value]): ValidationError[] => {
    if (typeof value !== "string" || withoutUrlPasswords(value) === value) return [];
    const message = `${path} is a URL with a password, but plans are printed and recorded`;
    return [{ code: "NR-PLAN-URL", path, message, hint: "Remove the user and password from the URL." }];
  });
}

/** Refuses text with an unpaired surrogate anywhere in a plan, because canonical JSON can't represent it. */
export function checkUnicode({ plan, wrong }: CheckContext): ValidationError[] {
  // JSON escapes only unpaired surrogates like this, so most plans don't need the slower search below.
  if (!JSON.stringify(plan).includes("\\ud")) return [];
  return [...leavesOf(plan)].flatMap(([path, value]): ValidationError[] => {
    if (typeof value !== "string" || value.isWellFormed() || !wrong.sound(path)) return [];
    const message = `${path} is ${shown(value)}, which is not valid Unicode`;
    return [{ code: "NR-PLAN-JSON", path, message, hint: "Remove the unpaired surrogate character." }];
  });
}

/** Checks that the nodes can have named wallets, and that their notes fit into any genesis. */
function checkNamedWallets({ plan: { wallets, nodeKind: kind }, nodeKind }: CheckContext): ValidationError[] {
  const [first] = wallets.named ?? [];
  if (!first) return [];
  if (!nodeKind.chain?.namedWallets) {
    const message = `the plan names the wallet ${first.name}, but steps can't use wallets on ${kind} nodes`;
    const hint = "Use embedded or logos nodes, or remove the calls to wallet(...).";
    return [{ code: "NR-PLAN-NODE-KIND", path: `wallets.named.${first.name}`, message, hint }];
  }
  if (Number.isSafeInteger(sum(namedValues(wallets)))) return [];
  const message = "the named wallets hold 2^53 units or more, so their sums wouldn't be exact";
  return [{ code: "NR-PLAN-FUNDS", path: "wallets.named", message, hint: "Use smaller notes." }];
}
