import { TEST_PEER } from "../../model/peer.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { AttachMeans, Forecast } from "../../model/workload.ts";
import { builtInKind, type Kinds, knownExpectations, knownWorkloads, nodeKindOf } from "../components.ts";
import { available } from "../nearest.ts";
import { within } from "../problem.ts";
import { shown } from "../shown.ts";
import type { WrittenComponent, WrittenDocument } from "../written.ts";
import type { CheckContext } from "./context.ts";

/**
 * The names that a custom check can't use. Never extend this list, because existing scenarios may use any other name.
 */
const RESERVED = [
  ...["agreement", "conservation", "convergence", "data-availability", "divergence", "fair-share", "fault-recovery"],
  ...[
    "liveness",
    "logs",
    "no-contradiction",
    "no-unexpected-exit",
    "odd-requests",
    "operations",
    "resources",
    "sometimes",
  ],
  ...["thresholds", "transaction-inclusion", "transaction-limit", "transaction-throughput"],
];

/** Checks that custom workloads and expectations have unique names, different from built-in ones. */
export function checkNames(document: WrittenDocument, registry: Kinds): ValidationError[] {
  return [
    // A custom workload may share the name of the built-in test peer, because older scenarios may already use that
    // name.
    ...clashes(
      "workload",
      document.workloads,
      [...registry.workloads.keys()].filter((name) => name !== TEST_PEER),
    ),
    ...clashes("expectation", document.expectations, RESERVED),
  ];
}

function clashes(noun: string, components: readonly WrittenComponent[], builtIn: readonly string[]): ValidationError[] {
  const taken = new Set(builtIn);
  const validationErrors: ValidationError[] = [];
  for (const { name } of components.filter((component) => component.custom)) {
    if (taken.has(name)) {
      const other = builtIn.includes(name) ? "a built-in" : "another";
      const message = `the ${noun} ${name} needs a unique name: ${other} ${noun} has the same name`;
      const hint = `Give it another name, such as my-${name}.`;
      validationErrors.push({ code: "NR-PLAN-DUPLICATE", path: `${noun}s.${name}`, message, hint });
    }
    taken.add(name);
  }
  return validationErrors;
}

/** Checks that each name passed to `without` is a known expectation that the scenario doesn't also request. */
export function checkWithout(document: WrittenDocument, { expectations }: Kinds): ValidationError[] {
  const asked = document.expectations.map((expectation) => expectation.name);
  const known = [...new Set([...expectations.keys(), ...asked])];
  return document.without.flatMap((name): ValidationError[] => {
    const path = `without.${name}`;
    if (!known.includes(name)) {
      const message = `without(${shown(name)}): there is no such expectation`;
      return [{ code: "NR-PLAN-EXPECTATION", path, message, hint: available(name, known) }];
    }
    if (!document.expectations.some((expectation) => expectation.name === name && !expectation.custom)) return [];
    const message = `the expectation ${name} is both requested and switched off`;
    return [{ code: "NR-PLAN-EXPECTATION", path, message, hint: `Remove the call to expect or to without.` }];
  });
}

/** Runs the checks that each built-in expectation defines for its options. */
export function checkExpectations(
  { plan, nodeKind, registry, wrong }: CheckContext,
  forecast: Forecast,
): ValidationError[] {
  // Skip these checks if the wallets are invalid, because expectations may depend on them.
  if (!wrong.sound("wallets")) return [];
  return knownExpectations(plan, registry)
    .filter(({ path }) => wrong.sound(path))
    .flatMap(({ path, kind, options }) => within(path, kind.planning?.object?.(options, plan, forecast, nodeKind)));
}

/** Returns warnings about settings that are valid but may give misleading results. */
export function planWarnings(context: CheckContext, forecast: Forecast, writtenMs: ReadonlyMap<string, number>) {
  const { plan, nodeKind, registry } = context;
  const asWritten = (durationMs: number) => durationMs / (writtenMs.has("durationMs") ? plan.timeScale : 1);
  return [
    ...nothingJudged(plan),
    ...knownExpectations(plan, registry).flatMap(
      ({ kind, options }) => kind.planning?.warn?.(options, plan, forecast, nodeKind, asWritten) ?? [],
    ),
    ...knownWorkloads(plan, registry).flatMap(({ path, kind, options }) =>
      within(path, kind.warn?.(options, plan, nodeKind)),
    ),
  ];
}

function nothingJudged(plan: Plan): ValidationError[] {
  if (plan.expectations.length > 0) return [];
  const message = "nothing is judged: every expectation is switched off, so the run always passes";
  const hint = "Remove a call to without, or add an expectation.";
  return [{ code: "NR-PLAN-UNJUDGED", path: "expectations", message, hint }];
}

/** Finds the parts of a plan that can't run, or aren't allowed, when the run attaches to an existing network. */
export function attachValidationErrors(
  plan: Plan,
  forecast: Forecast,
  means: AttachMeans,
  registry: Registry,
): ValidationError[] {
  const nodeKind = nodeKindOf(plan, registry);
  const workloads = knownWorkloads(plan, registry).flatMap(({ component, path, kind, options }): ValidationError[] => {
    if (!kind.attach) return [];
    if (!means.allowWrites) {
      const [load = "writes"] = kind.describe(options, plan, forecast, nodeKind);
      const message = `the workload ${component.name} writes to the attached network: ${load}`;
      const hint = "If writing to that network is allowed, add --allow-writes; otherwise remove the workload.";
      return [{ code: "NR-ATTACH-WRITES", path, message, hint }];
    }
    const kept = nodeKind.chain?.keptWallets?.(plan);
    if (!kept || (means.isOwnRun && kept.serveLaterRuns)) return within(path, kind.attach(options, plan, means));
    const message = `the workload ${component.name} needs wallets that are known only to the run that started the nodes`;
    const hint = kept.serveLaterRuns
      ? "Use --run to attach to a network that nomos-run up started, or remove the workload."
      : "Let the scenario start its own nodes, with nomos-run run, or remove the workload.";
    return [{ code: "NR-ATTACH-WALLETS", path, message, hint }];
  });
  const expectations = plan.expectations.flatMap((component): ValidationError[] => {
    const { name } = component;
    const why = builtInKind(component, registry.expectations)?.planning?.whyNotAttached?.(means);
    if (!why) return [];
    const message = `the expectation ${name} ${why}`;
    const hint = `Remove it, or switch it off: .without("${name}").`;
    return [{ code: "NR-ATTACH-EXPECTATION", path: `expectations.${name}`, message, hint }];
  });
  return [...workloads, ...expectations];
}

/** Refuses the parts of a plan that need a blockchain, if the plan's nodes don't have one. */
export function checkNoChain({ plan, registry }: CheckContext): ValidationError[] {
  if (!plan.customNodeKind) return [];
  const validationError = (path: string, what: string): ValidationError => {
    const message = `${what} a blockchain, but ${plan.nodeKind} nodes have none`;
    return { code: "NR-PLAN-NO-CHAIN", path, message, hint: "Remove it, or use nodes with a blockchain." };
  };
  const workloads = knownWorkloads(plan, registry).flatMap(({ path, kind, options }) => {
    const uses = kind.usesChain(options).map((use) => validationError(use.path, use.message));
    return within(path, uses);
  });
  const expectations = plan.expectations
    .filter((component) => builtInKind(component, registry.expectations)?.needsChain)
    .map(({ name }) => validationError(`expectations.${name}`, `the expectation ${name} needs`));
  const wallets = plan.wallets.count > 0 ? [validationError("wallets", "wallets need")] : [];
  return [...workloads, ...expectations, ...wallets];
}
