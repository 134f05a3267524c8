import type { Clock } from "../../core/clock.ts";
import { CodedError, must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { ContainerSpec } from "../../host/docker/containers/container.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { buildImage, imageNamed } from "../../host/docker/images/image.ts";
import { imageUser, OWN_USER } from "../../host/docker/images/image-user.ts";
import { buildNodeImage, imageOfThisBuild, programRecipe } from "../../host/docker/images/node-image.ts";
import { insideExecutable } from "../../host/runtime/self.ts";
import type { DeployContext } from "../../model/deployer.ts";
import type { NodeProgram, RenderedNode } from "../../model/node-kind.ts";
import { candidatesOf } from "./addresses.ts";

/**
 * Builds the images of all planned nodes. The nodes' programs are known before their addresses, so this can happen
 * while addresses are reserved.
 *
 * @throws CodedError NR-DOCKER-*
 */
export async function makeImages(
  { runId, plan, nodeKind, genesis }: DeployContext,
  images: NodeImages,
  signal: AbortSignal,
): Promise<void> {
  const names = plan.topology.nodes.map(({ name }) => name);
  const [draft] = candidatesOf(runId, names, "127.0.0.1");
  const binding = { runId, chainStartMs: 0, nodes: [...must(draft, "a first candidate").nodes] };
  for (const node of plan.topology.nodes) {
    signal.throwIfAborted();
    const program = nodeKind.programOf?.(node) ?? nodeKind.render({ plan, binding, genesis, node }).program;
    await images.of({ program });
  }
}

/** An image in the engine and its user. */
type MadeImage = Pick<ContainerSpec, "image" | "user">;

/** The images of a run's nodes, each built once. */
export class NodeImages {
  readonly #engine: Engine;
  readonly #clock: Clock;
  readonly #runId: string;
  readonly #made = new Map<string, Promise<MadeImage>>();

  constructor(engine: Engine, clock: Clock, runId: string) {
    this.#engine = engine;
    this.#clock = clock;
    this.#runId = runId;
  }

  /**
   * Returns the image for a node's container: that of the embedded node, the one that its kind names, or one built from
   * its program and this machine's C libraries.
   *
   * @throws CodedError NR-DOCKER-*
   */
  async of({
    program,
  }: Pick<RenderedNode, "program">): Promise<MadeImage & Pick<ContainerSpec, "entrypoint" | "takesCarried">> {
    if (program === "self") return { ...(await this.#once("", () => this.#ownImage())), takesCarried: true };
    const { path, image } = program;
    if (image === undefined) return await this.#once(path, () => this.#imageOf(program));
    return { ...(await this.#once(image, () => this.#named(image))), entrypoint: [path] };
  }

  async #once(key: string, make: () => Promise<MadeImage>): Promise<MadeImage> {
    return await getOrMake(this.#made, key, make);
  }

  async #named(name: string): Promise<MadeImage> {
    if (await imageNamed(this.#engine, name)) {
      return { image: name, user: await imageUser(this.#engine, name, this.#runId) };
    }
    throw new CodedError(
      "NR-DOCKER-IMAGE",
      `the Docker Engine at ${this.#engine.address.url} doesn't have the image ${name}`,
      {
        hint: `Load it there first with docker pull ${name} or docker load.`,
      },
    );
  }

  async #ownImage(): Promise<MadeImage> {
    // The single-file program knows its build without reading its files.
    const made = insideExecutable() ? await imageOfThisBuild(this.#engine) : null;
    const { name } = made ?? (await buildNodeImage(this.#engine, { clock: this.#clock }));
    return { image: name, user: OWN_USER };
  }

  async #imageOf(program: NodeProgram): Promise<MadeImage> {
    const made = await buildImage(this.#engine, await programRecipe(program, this.#clock));
    return { image: made.name, user: OWN_USER };
  }
}
