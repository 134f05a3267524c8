import { CodedError, must } from "../../core/errors.ts";
import type { Binding, BoundNode } from "../../model/backend/binding.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { nodeKindHas } from "../../model/traits.ts";
import { daLayout } from "../../nodes/embedded/da-layout.ts";
import { checkConfig, type NodeConfig } from "../../nodes/embedded/io/config.ts";
import { patchedConfig, withSettings } from "../../nodes/embedded/render.ts";

/** A deployed node with its configuration. */
export interface SimulatedConfig {
  readonly planned: PlannedNode;
  readonly bound: BoundNode;
  readonly config: NodeConfig;
  /** Returns the configuration for a start with these settings. @throws CodedError NR-NODE-CONFIG if it is invalid */
  configWith(settings: StartSettings): NodeConfig;
}

/**
 * Returns the configuration of every node in the plan's order. It is the same as with other backends, including
 * patches, except that a node gets only the addresses of its neighbours and of nodes that hold shares.
 * @throws CodedError NR-SIM-NODE-KIND for nodes that aren't embedded, NR-NODE-CONFIG for a patch that makes a
 *   configuration invalid
 */
export function configure({ plan, nodeKind, genesis }: DeployContext, binding: Binding): SimulatedConfig[] {
  if (!nodeKindHas(nodeKind.name, "isEmbedded")) {
    throw new CodedError("NR-SIM-NODE-KIND", `${nodeKind.name} nodes can't be simulated`, {
      hint: "Only embedded nodes are part of this program. Run other kinds with --backend local.",
    });
  }
  const places = new Map(binding.nodes.map((node) => [node.name, node]));
  const placeOf = (name: string) => must(places.get(name), `the address of ${name}`);
  const da = plan.da ?? daLayout(binding.nodes.map(({ name }) => name));
  const holders = new Set(da.members.flat());
  return plan.topology.nodes.map((planned) => {
    const { name, neighbours } = planned;
    const bound = placeOf(name);
    const known = new Set([...neighbours, ...holders]);
    known.delete(name);
    const others = [...known].map(placeOf);
    const request = { plan: { ...plan, da }, binding, genesis, node: planned };
    const configWith = (settings: StartSettings) =>
      checkConfig(
        `the configuration of ${name}`,
        withSettings(patchedConfig(request, bound, others), request, settings),
      );
    return { planned, bound, config: configWith({}), configWith };
  });
}
