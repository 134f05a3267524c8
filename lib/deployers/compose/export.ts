import { engineAddress } from "../../host/docker/engine/address.ts";
import { connectEngine } from "../../host/docker/engine/engine.ts";
import { boundNode } from "../../model/backend/binding.ts";
import type { RenderedFile } from "../../model/node/node-program.ts";
import type { Exported } from "../kubernetes/export.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { exportAddresses, gatewayOf } from "./addresses.ts";
import { COMPOSE_FILE, composeFile } from "./compose-file.ts";
import { containerLimits } from "./deliver.ts";
import { nodeImages } from "./node-images.ts";

/** Returns a compose file and the nodes' files, which boot a network without a runner. Builds the images in the engine. */
export async function composeFiles(network: Exported): Promise<readonly RenderedFile[]> {
  const { plan, nodeKind, prepared, genesis, clock, env } = network;
  const runId = `export-${plan.name}`;
  const imageOf = nodeImages(await connectEngine(engineAddress(env), clock), clock, runId);
  const names = plan.topology.nodes.map(({ name }) => name);
  const { nodes: bound, ...subnets } = exportAddresses(runId, names);
  const binding = { runId, chainStartMs: chainStartAfter(0, nodeKind, plan), nodes: [...bound] };
  const { render } = await prepared.bind(binding, {
    genesis,
    gateway: gatewayOf(subnets.peers),
    needs: [],
    timeServer: null,
    receiveMetrics: async () => null,
  });
  const nodes = await Promise.all(
    plan.topology.nodes.map(async (node) => {
      const rendered = render(node);
      const image = await imageOf(rendered.program);
      return { ...rendered, ...image, ...containerLimits(plan), bound: boundNode(binding, node.name) };
    }),
  );
  return [
    { path: COMPOSE_FILE, content: await composeFile({ runId, subnets, nodes }) },
    ...nodes.flatMap(({ bound: { name }, files }) =>
      files.map((file) => ({ ...file, path: `nodes/${name}/${file.path}` })),
    ),
  ];
}
