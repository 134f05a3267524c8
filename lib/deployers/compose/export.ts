import { must } from "../../core/errors.ts";
import { engineAddress } from "../../host/docker/engine/address.ts";
import { connectEngine } from "../../host/docker/engine/engine.ts";
import { boundNode } from "../../model/binding.ts";
import type { RenderedFile } from "../../model/node-kind.ts";
import type { Exported } from "../kubernetes/export.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { candidatesOf, gatewayOf } from "./addresses.ts";
import { COMPOSE_FILE, composeFile } from "./compose-file.ts";
import { containerLimits } from "./deliver.ts";
import { NodeImages } from "./node-images.ts";

/** Returns a compose file and the nodes' files, which boot a network without a runner. Builds the images in the engine. */
export async function composeFiles({
  plan,
  nodeKind,
  genesis,
  clock,
  env,
}: Exported): Promise<readonly RenderedFile[]> {
  const runId = `export-${plan.name}`;
  const images = new NodeImages(await connectEngine(engineAddress(env), clock), clock, runId);
  const [first] = candidatesOf(
    runId,
    plan.topology.nodes.map(({ name }) => name),
    "127.0.0.1",
  );
  const { nodes: bound, ...subnets } = must(first, "a first candidate");
  const binding = { runId, chainStartMs: chainStartAfter(0, nodeKind), nodes: [...bound] };
  await nodeKind.bind?.(plan, binding, {
    gateway: gatewayOf(subnets.peers),
    needs: [],
    timeServer: null,
    receiveMetrics: async () => null,
  });
  const nodes = await Promise.all(
    plan.topology.nodes.map(async (node) => {
      const rendered = nodeKind.render({ plan, binding, genesis, node });
      return {
        ...rendered,
        ...(await images.of(rendered)),
        ...containerLimits(plan),
        bound: boundNode(binding, node.name),
      };
    }),
  );
  return [
    { path: COMPOSE_FILE, content: await composeFile({ runId, subnets, nodes }) },
    ...nodes.flatMap(({ bound: { name }, files }) =>
      files.map((file) => ({ ...file, path: `nodes/${name}/${file.path}` })),
    ),
  ];
}
