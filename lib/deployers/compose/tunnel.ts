import type { CodedError } from "../../core/errors.ts";
import { must } from "../../core/errors.ts";
import { publishedPorts, UNPRIVILEGED } from "../../host/docker/containers/container-settings.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { projectOf, runLabels } from "../../host/docker/runs/labels.ts";
import { recordInInventory } from "../../host/docker/runs/things.ts";
import { FAR_END, NEAR_END, type TunnelSpec } from "../../host/docker/tunnel/protocol.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import { HelperProcess } from "../managed/helper-process.ts";

const NAMES = { name: "tunnel", subject: "the tunnel to the Docker Engine", code: "NR-DOCKER-TUNNEL" } as const;

/** Brings the ports that a remote engine publishes on its loopback address to the loopback address of this machine. */
export class Tunnel {
  readonly #context: DeployContext;
  readonly #process: HelperProcess;

  /**
   * @param env the variables that a connection to the engine needs
   * @param onLost called if the tunnel's process ends before `remove`
   */
  constructor(context: DeployContext, env: Readonly<Record<string, string>>, onLost: (error: CodedError) => void) {
    this.#context = context;
    // The guardian may kill the process before ssh has removed its sockets, so they go into the run folder. A relative
    // path stays below the length limit of sockets.
    this.#process = new HelperProcess(context, { ...NEAR_END, ...NAMES, env: { ...env, TMPDIR: "." } }, onLost);
  }

  /**
   * Returns the nodes with the local ports that lead to them.
   * @param image the image of nomos-run
   * @throws CodedError NR-DOCKER-*
   */
  async open(engine: Engine, image: string, nodes: readonly BoundNode[], signal: AbortSignal): Promise<BoundNode[]> {
    const { runId, inventory } = this.#context;
    const name = `${projectOf(runId)}_tunnel`;
    const { id } = await engine.does(`create the container ${name}`, (docker) =>
      docker.createContainer({
        name,
        Image: image,
        Cmd: [FAR_END],
        Labels: runLabels(runId),
        OpenStdin: true,
        StdinOnce: true,
        // An engine that remaps user ids refuses the host's network without this `UsernsMode`.
        HostConfig: {
          NetworkMode: "host",
          UsernsMode: "host",
          LogConfig: { Type: "none", Config: {} },
          ...UNPRIVILEGED,
        },
      }),
    );
    recordInInventory(inventory, engine, { kind: "container", id, name, by: "run" });
    await this.#process.start(signal);
    const ports = nodes.flatMap(publishedPorts).map(({ hostPort }) => hostPort);
    const spec: TunnelSpec = { engine: engine.address, container: name, ports };
    const opened = (await this.#process.call("open", spec, signal)) as readonly number[];
    const local = (i: number) => must(opened[i], "a port of the tunnel");
    return nodes.map((node, n) => ({
      ...node,
      reach: { host: "127.0.0.1", apiPort: local(2 * n), testingPort: local(2 * n + 1) },
    }));
  }

  remove(): Promise<void> {
    return this.#process.remove();
  }
}
