import { engineAddress } from "../../host/docker/engine/address.ts";
import { connectEngine } from "../../host/docker/engine/engine.ts";
import { buildContextOf } from "../../host/docker/images/image.ts";
import { OWN_USER } from "../../host/docker/images/image-user.ts";
import { ownRecipe, programRecipe } from "../../host/docker/images/node-image.ts";
import { boundNode } from "../../model/backend/binding.ts";
import type { RenderedFile, RenderedNode } from "../../model/node/node-program.ts";
import type { Exported } from "../kubernetes/export.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { exportAddresses, gatewayOf } from "./addresses.ts";
import { COMPOSE_FILE, type ComposeNode, composeFile } from "./compose-file.ts";
import { containerLimits } from "./deliver.ts";
import { nodeImages } from "./node-images.ts";

/** Returns a compose file and the files of its nodes and images, which boot a network without a runner. */
export async function composeFiles(network: Exported): Promise<readonly RenderedFile[]> {
  const { plan, nodeKind, prepared, genesis } = network;
  const runId = `export-${plan.name}`;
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
  const images = new Map<string, ExportedImage>();
  const nodes: ComposeNode[] = [];
  for (const node of plan.topology.nodes) {
    const rendered = render(node);
    const key = JSON.stringify(rendered.program);
    const known = images.get(key);
    const image = known ?? (await exportedImage(rendered.program, `images/${images.size + 1}`, network, runId));
    images.set(key, image);
    // Give only an image's first service a `build` section, or Compose would build the image once for each service.
    const build = !known && image.files.length > 0 && { buildFolder: `./${image.folder}` };
    nodes.push({
      ...rendered,
      ...image.settings,
      ...build,
      ...containerLimits(plan),
      bound: boundNode(binding, node.name),
    });
  }
  return [
    { path: COMPOSE_FILE, content: await composeFile({ runId, subnets, nodes }, network.secrets) },
    ...nodes.flatMap(({ bound: { name }, files }) =>
      files.map((file) => ({ ...file, path: `nodes/${name}/${file.path}` })),
    ),
    ...[...images.values()].flatMap(({ folder, files }) =>
      files.map((file) => ({ ...file, path: `${folder}/${file.path}` })),
    ),
  ];
}

interface ExportedImage {
  readonly settings: Pick<ComposeNode, "image" | "user" | "entrypoint">;
  readonly folder: string;
  /** The files from which Compose builds the image. Empty if the image can't be built from this machine's files. */
  readonly files: readonly RenderedFile[];
}

async function exportedImage(
  program: RenderedNode["program"],
  folder: string,
  { clock, env }: Exported,
  runId: string,
): Promise<ExportedImage> {
  const recipe =
    program === "self" ? await ownRecipe(clock) : program.image === undefined && (await programRecipe(program, clock));
  if (recipe) {
    const { name, files } = await buildContextOf(recipe);
    return { settings: { image: name, user: OWN_USER }, folder, files };
  }
  // This image exists only in the Docker Engine, so ask the engine which user the image runs as.
  const imageOf = nodeImages(await connectEngine(engineAddress(env), clock), clock, runId);
  return { settings: await imageOf(program), folder, files: [] };
}
