/**
 * A backend needs no special code for services. It treats each service as a node that joins late, with addresses, a
 * folder and a log, and removes it at the end. This module keeps services and nodes apart for the rest of the run.
 */

import { resolve } from "node:path";
import { CodedError, must } from "../../core/errors.ts";
import { linuxProgram } from "../../host/programs/elf.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { Binding } from "../../model/backend/binding.ts";
import type { Cluster } from "../../model/backend/cluster.ts";
import type { DeployContext, Deployment } from "../../model/backend/deployer.ts";
import type { EventData, EventSink, EventType } from "../../model/events/events.ts";
import type { BoundNodes, Executable, PreparedNodes } from "../../model/node/node-program.ts";
import type { Plan, PlannedService } from "../../model/plan.ts";
import { asMember, isService, serviceNames } from "../../model/service.ts";
import { runsIn } from "../../model/traits.ts";
import { chainlessClient, withStartArgs } from "../../plan/topology/own-program.ts";
import type { Run } from "../run.ts";
import { DeployedService } from "./deployed-service.ts";
import { named, type RenderedService, renderService, titleOf } from "./render.ts";

/** Opens the run's deployment, with the plan's services if it has any. */
export function openWithServices(run: Run, context: DeployContext): Deployment {
  const { plan } = context;
  const { services } = plan;
  if (!services) return run.deployer.open(context);
  const names = serviceNames(plan);
  const backend = run.deployer.open({ ...context, plan: backendPlan(plan), events: renaming(context.events, names) });
  const split = (binding: Binding): Binding => ({
    ...binding,
    nodes: binding.nodes.filter(({ name }) => !names.includes(name)),
    services: binding.nodes.filter(({ name }) => names.includes(name)),
  });
  const programs = new Map<string, ServiceProgram>();
  let prepared: PreparedNodes | undefined;
  const executableOf = (name: string, binding: Binding) => {
    const program = programs.get(name) ?? { of: name };
    if (!("of" in program)) return program;
    return must(prepared, "the nodes' program").executableOf(named("node", program.of, plan.topology.nodes), binding);
  };

  return {
    ...backend,

    async reserve(nodes, signal) {
      prepared = nodes;
      for (const service of services) programs.set(service.name, await findProgram(run, service));
      const all: PreparedNodes = { ...nodes, executableOf: ({ name }, draft) => executableOf(name, split(draft)) };
      return split(await backend.reserve(all, signal));
    },

    async deploy(nodes, signal) {
      const { binding } = nodes;
      const rendered = new Map<string, RenderedService>();
      for (const service of services) {
        rendered.set(service.name, await renderService(run, service, binding, executableOf(service.name, binding)));
      }
      const all = await backend.deploy(boundWith(nodes, rendered), signal);
      const deployed = services.map((one) => new DeployedService(run, all, one, rendered.get(one.name)?.input ?? null));
      return clusterWith(all, deployed);
    },
  };
}

function backendPlan(plan: Plan): Plan {
  const { nodes } = plan.topology;
  const members = serviceNames(plan).map((name, i) => asMember(name, nodes.length + i));
  return { ...plan, topology: { ...plan.topology, nodes: [...nodes, ...members] } };
}

const SERVICE_EVENTS: Readonly<Partial<Record<EventType, EventType>>> = {
  "node.started": "service.started",
  "node.ended": "service.ended",
  "node.paused": "service.paused",
};

/** Renames the events of services, so that the checks of the chain never mistake a service for a node. */
function renaming(events: EventSink, services: readonly string[]): EventSink {
  let lastLinks = "[]";
  // Leave out the link faults of services, so that isolating a service doesn't make checks tolerate failures between
  // nodes.
  const emitLinks = ({ conditions: all }: EventData<"links.set">) => {
    const conditions = all.filter(({ from, to }) => !services.includes(from) && !services.includes(to));
    if (JSON.stringify(conditions) !== lastLinks) events.emit("links.set", { conditions });
    lastLinks = JSON.stringify(conditions);
  };
  return {
    emit(type, data) {
      if (type === "links.set") return emitLinks(data as EventData<"links.set">);
      const renamed = SERVICE_EVENTS[type];
      if (!renamed && type !== "node.wiped") return events.emit(type, data);
      const { node, ...rest } = data as { readonly node: string };
      if (!services.includes(node)) return events.emit(type, data);
      // Drop events that have no equivalent for services, such as a wiped disk, which matters only to the chain's
      // checks.
      if (renamed) events.emit(renamed, { service: node, ...rest } as EventData<EventType>);
    },
  };
}

function boundWith(nodes: BoundNodes, services: ReadonlyMap<string, RenderedService>): BoundNodes {
  const { binding } = nodes;
  return {
    ...nodes,
    binding: { ...binding, nodes: [...binding.nodes, ...(binding.services ?? [])] },
    render(node, conditions, settings) {
      const service = services.get(node.name);
      return service ? withStartArgs(service, settings) : nodes.render(node, conditions, settings);
    },
    connect(node, transport) {
      if (!services.has(node.name)) return nodes.connect(node, transport);
      const hint = `Use cluster.service("${node.name}").`;
      return chainlessClient(transport, () => new CodedError("NR-SERVICE-USE", `${node.name} is no node`, { hint }));
    },
  };
}

/** Returns a cluster that lists only nodes, but takes the name of a service wherever it takes that of a node. */
function clusterWith(all: Cluster, services: readonly DeployedService[]): Cluster {
  const find = (name: string) => services.find((service) => service.name === name);
  const pass = (call: Parameters<DeployedService["control"]>[0]) => (name: string, signal?: AbortSignal) =>
    find(name)?.control(call, signal) ?? all.control[call](name, signal);
  return {
    ...all,
    nodes: () => all.nodes().filter(({ planned }) => !isService(planned)),
    running: () => all.running().filter(({ planned }) => !isService(planned)),
    service: (name) => named("service", name, services),
    control: { ...all.control, start: pass("start"), restart: pass("restart"), stop: pass("stop"), kill: pass("kill") },
    onEnd: (listener) => all.onEnd((end) => (find(end.node) ? undefined : listener(end))),
  };
}

/** A service's own program, or the node whose program it runs. */
type ServiceProgram = Executable | { readonly of: string };

/** @throws CodedError NR-SERVICE-PROGRAM */
async function findProgram(run: Run, { name, program, image }: PlannedService): Promise<ServiceProgram> {
  if (typeof program !== "string") return program;
  const needsImage = !runsIn(run.deployer.name, "processes");
  if (needsImage && image !== undefined) return { path: program, image };
  const { folder = "", env = {} } = run.place?.() ?? {};
  const isPath = program.includes("/");
  const wanted = isPath ? resolve(folder, program) : program;
  const path = findTool(wanted, env);
  if (path === null) {
    const message = `${titleOf(run, name)} needs ${wanted}, which is ${isPath ? "no executable file" : "not on the PATH"}`;
    const other = image === undefined ? `name it with --set services.${name}.program=FILE` : "use --backend compose";
    throw new CodedError("NR-SERVICE-PROGRAM", message, { hint: `Install it, or ${other}.` });
  }
  if (!needsImage || (await linuxProgram(path))) return { path: resolve(path) };
  throw new CodedError(
    "NR-SERVICE-PROGRAM",
    `no image can be built for ${titleOf(run, name)}: ${path} is not a Linux binary`,
    {
      hint: "Give the service an image. For a script, make its interpreter the program, and put the script into files.",
    },
  );
}
