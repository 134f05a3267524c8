import { CAPABILITIES, type Capability, DISK_FAULTS } from "../../model/backend/capability.ts";
import type { NodeLimits, Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { STEPS } from "../../model/steps.ts";
import { kindName, runsIn } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { knownWorkloads } from "../components.ts";
import { metric } from "../shown.ts";
import type { Customs } from "../written.ts";
import type { CheckContext } from "./context.ts";

/** One capability, and whether the backend and the node kind have it. Rows are in the order of all capabilities. */
export interface CapabilityRow {
  readonly capability: Capability;
  readonly backend: boolean;
  readonly nodeKind: boolean;
  /** The plan's workloads that need this capability. */
  readonly neededBy: readonly string[];
}

/** Returns the capabilities that each workload needs. */
export function needsOf(
  plan: Pick<Plan, "workloads" | "allowed" | "topology">,
  registry: Pick<Registry, "workloads">,
  customs: Pick<Customs, "workloads">,
): readonly { readonly name: string; readonly capabilities: readonly Capability[] }[] {
  const known = new Map(
    knownWorkloads(plan, registry).map(({ component, kind, options }) => [component, kind.needs(options)]),
  );
  const ofWorkloads = plan.workloads.map((component) => ({
    name: component.name,
    capabilities: known.get(component) ?? customs.workloads.get(component.name)?.needs ?? [],
  }));
  const ofSteps = [...(plan.allowed ?? []), ...(plan.topology.startedBySteps ? (["node.join"] as const) : [])];
  return ofSteps.length === 0 ? ofWorkloads : [...ofWorkloads, { name: STEPS, capabilities: ofSteps }];
}

/** Tells whether a backend and a node kind can each do their part of a capability. */
export function supportOf(
  capability: Capability,
  deployer: CheckContext["deployer"],
  { program }: CheckContext["nodeKind"],
) {
  const { capabilities, applies = [], worksWithRelays, needsGates } = program;
  const isGated = !!needsGates && !!deployer.hasGates && capability.startsWith("link.");
  const isRelayed = isGated || (!!worksWithRelays && !!deployer.relayed?.includes(capability));
  return {
    backend: deployer.capabilities().includes(capability) || isRelayed,
    nodeKind:
      capabilities.includes(capability) &&
      (!deployer.needsNodes.includes(capability) || applies.includes(capability) || isRelayed),
  };
}

/**
 * Returns true if a capability must be set up when the network is deployed, because it needs proxies or a special disk.
 */
export function needsPreparing(
  capability: Capability,
  deployer: CheckContext["deployer"],
  { program }: CheckContext["nodeKind"],
): boolean {
  if (DISK_FAULTS.includes(capability)) return true;
  // On Kubernetes, link faults use NetworkPolicies, which must be tested before the nodes start.
  const isOfLinks = capability.startsWith("link.");
  if (isOfLinks && program.needsGates) return true;
  if (isOfLinks && runsIn(deployer.name, "pods") && !program.applies?.includes(capability)) return true;
  return !!program.worksWithRelays && !!deployer.relayed?.includes(capability);
}

export function capabilityMatrix({ plan, deployer, nodeKind, registry, customs }: CheckContext): CapabilityRow[] {
  const needs = needsOf(plan, registry, customs);
  return CAPABILITIES.map((capability) => ({
    capability,
    ...supportOf(capability, deployer, nodeKind),
    neededBy: needs.filter((need) => need.capabilities.includes(capability)).map((need) => need.name),
  }));
}

/** Finds the capabilities that workloads or `enableNodeControl` need, but the backend or the node kind lacks. */
export function checkCapabilities(
  context: CheckContext,
  rows: readonly CapabilityRow[],
  nodeControl: boolean,
): ValidationError[] {
  return rows.flatMap((row) => {
    if (row.backend && row.nodeKind) return [];
    const users = row.neededBy.map((name) => ({ path: `workloads.${name}`, who: `the workload ${name} needs` }));
    if (users.length === 0 && nodeControl && row.capability === "node.restart") {
      users.push({ path: "nodeControl", who: "node control needs" });
    }
    const { why, hint } = whyUnsupported(row, context);
    return users.map(({ path, who }): ValidationError => {
      return { code: "NR-PLAN-CAPABILITY", path, message: `${who} ${row.capability}, ${why}`, hint };
    });
  });
}

/** Explains why a capability is missing, and suggests the backends or node kinds that have it. */
function whyUnsupported({ capability, ...has }: CapabilityRow, { deployer, nodeKind, registry }: CheckContext) {
  const backends = [...registry.deployers.values()].filter((other) => other.capabilities().includes(capability));
  if (has.backend && nodeKind.program.capabilities.includes(capability)) {
    const why = `which the backend ${deployer.name} leaves to the nodes, but ${kindName(nodeKind.name)} nodes can't do that`;
    const others = backends.filter((other) => supportOf(capability, other, nodeKind).nodeKind && !other.nodeKinds);
    return { why, hint: useInstead("backend", others, "does it for them") };
  }
  if (deployer.attaches) {
    const why = "but a run can't control the nodes of an attached network";
    return {
      why,
      hint: "Remove it, or deploy a new network for the plan: nomos-run run. With --run, a network of up takes most faults.",
    };
  }
  if (!has.backend)
    return { why: `but the backend ${deployer.name} can't do that`, hint: useInstead("backend", backends) };
  const kinds = [...registry.nodeKinds.values()].filter((kind) => kind.program.capabilities.includes(capability));
  return { why: `but the node kind ${kindName(nodeKind.name)} can't do that`, hint: useInstead("node kind", kinds) };
}

function useInstead(noun: string, others: readonly { readonly name: string }[], verb = "can"): string {
  if (others.length === 0) return `No ${noun} ${verb}: remove it.`;
  return `Use a ${noun} that ${verb}: ${others.map(({ name }) => kindName(name)).join(", ")}.`;
}

/** Formats limits for display: `512 MiB of memory, 0.5 processors`. */
export function limitsText({ memoryMiB, cpus }: NodeLimits): string {
  const memory = memoryMiB === undefined ? [] : [`${metric(memoryMiB)} MiB of memory`];
  const processors = cpus === undefined ? [] : [`${metric(cpus)} ${cpus === 1 ? "CPU" : "CPUs"}`];
  return [...memory, ...processors].join(", ");
}

/** Warns of limits that the backend can't enforce. */
export function limitsWithoutEffect({ plan, deployer, registry }: CheckContext): ValidationError[] {
  const { limits } = plan.topology;
  if (!limits || deployer.holdsLimits) return [];
  const others = [...registry.deployers.values()].filter((other) => other.holdsLimits);
  const message = `the backend ${deployer.name} can't limit nodes to ${limitsText(limits)}, so the limits have no effect`;
  const hint = others.length === 0 ? "Remove them." : useInstead("backend", others);
  return [{ code: "NR-PLAN-LIMITS", path: "topology.limits", message, hint }];
}

/** Warns if the plan has `nodeEnv`, but the backend starts no processes for the nodes. */
export function variablesWithoutEffect({ plan, deployer }: CheckContext): ValidationError[] {
  if (!plan.nodeEnv || !(runsIn(deployer.name, "virtual time") || deployer.attaches)) return [];
  const names = Object.keys(plan.nodeEnv).join(", ");
  const message = `the backend ${deployer.name} starts no process for a node, so the nodes don't get ${names}`;
  return [{ code: "NR-PLAN-VALUE", path: "nodeEnv", message, hint: "Use --backend local, compose or k8s." }];
}

/** Warns if an OTLP ingest URL is set although the nodes don't push metrics. */
export function ingestWithoutEffect({ plan, nodeKind }: CheckContext): ValidationError[] {
  if (plan.observability?.metricsOtlpIngestUrl === undefined || nodeKind.program.pushesMetrics) return [];
  const message = `${kindName(nodeKind.name)} nodes push no metrics, so the OTLP ingest URL has no effect`;
  const hint = "Let Prometheus scrape them, or use real nodes.";
  return [{ code: "NR-PLAN-NODE-KIND", path: "observability.metricsOtlpIngestUrl", message, hint }];
}
