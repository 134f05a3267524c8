import type { Clock } from "../../core/clock.ts";
import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { ContainerProgram } from "../../host/docker/containers/container.ts";
import type { ContainerSpec } from "../../host/docker/containers/container-settings.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { buildImage, imageNamed } from "../../host/docker/images/image.ts";
import { imageUser, OWN_USER } from "../../host/docker/images/image-user.ts";
import { buildNodeImage, imageOfThisBuild, programRecipe } from "../../host/docker/images/node-image.ts";
import { insideExecutable } from "../../host/runtime/self.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import type { Executable, PreparedNodes, RenderedNode } from "../../model/node/node-program.ts";
import { draftAddresses } from "./addresses.ts";

type Image = Pick<ContainerSpec, "image" | "user" | "entrypoint" | "takesCarried">;

/**
 * Returns the image for a node's program: the embedded node's image, the image that the node kind names, or one built
 * from the program and this machine's C libraries.
 * @throws CodedError NR-DOCKER-*
 */
export type ImageOf = (program: RenderedNode["program"]) => Promise<Image>;

/** Creates an {@link ImageOf} that builds or looks up each image only once. */
export function nodeImages(engine: Engine, clock: Clock, runId: string): ImageOf {
  const cache = new Map<string, Promise<Image>>();
  const embedded = async () => {
    // The single-file executable can find its image by build label, which avoids hashing its files.
    const existing = insideExecutable() ? await imageOfThisBuild(engine) : null;
    const { name } = existing ?? (await buildNodeImage(engine, { clock }));
    return { image: name, user: OWN_USER };
  };
  const built = async (program: Executable) => {
    const { name } = await buildImage(engine, await programRecipe(program, clock));
    return { image: name, user: OWN_USER };
  };
  const named = async (image: string) => {
    if (await imageNamed(engine, image)) return { image, user: await imageUser(engine, image, runId) };
    const message = `the Docker Engine at ${engine.address.url} doesn't have the image ${image}`;
    throw new CodedError("NR-DOCKER-IMAGE", message, {
      hint: `Add it to that engine with docker pull ${image} or docker load.`,
    });
  };
  return async (program) => {
    if (program === "self") return { ...(await getOrMake(cache, "", embedded)), takesCarried: true };
    const { path, image } = program;
    if (image === undefined) return await getOrMake(cache, path, () => built(program));
    return { ...(await getOrMake(cache, image, named)), entrypoint: [path] };
  };
}

/** Returns the image and the command of a rendered node. */
export async function containerProgram(imageOf: ImageOf, rendered: RenderedNode): Promise<ContainerProgram> {
  const { program, args, env, state, stopSignal, takesInput } = rendered;
  const image = await imageOf(program);
  return { ...image, args, env, state, ...(stopSignal && { stopSignal }), ...(takesInput && { takesInput }) };
}

/**
 * Builds the images of all planned nodes and programs. A node's program doesn't depend on its address, so this can run
 * while the addresses are being reserved.
 * @throws CodedError NR-DOCKER-*
 */
export async function buildImages(
  { runId, plan }: DeployContext,
  nodes: PreparedNodes,
  imageOf: ImageOf,
  signal: AbortSignal,
): Promise<void> {
  const binding = { runId, chainStartMs: 0, nodes: [...draftAddresses(runId, plan).nodes] };
  const first = plan.topology.nodes.map((node) => nodes.executableOf(node, binding));
  for (const program of [...first, ...(nodes.programs ?? []).map(({ executable }) => executable)]) {
    signal.throwIfAborted();
    await imageOf(program);
  }
}
