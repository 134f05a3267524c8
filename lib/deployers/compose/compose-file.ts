import { posix } from "node:path";
import { inTexts } from "../../core/redaction.ts";
import type { ContainerSpec } from "../../host/docker/containers/container-settings.ts";
import { CONTAINER_SETTINGS, publishedPorts } from "../../host/docker/containers/container-settings.ts";
import { IMAGE_HOME } from "../../host/docker/images/root-files.ts";
import { NETWORKS, type Reservation } from "./reserve.ts";

/** The settings of a node's service in the compose file. */
export type ComposeNode = Pick<
  ContainerSpec,
  "bound" | "image" | "user" | "entrypoint" | "args" | "env" | "files" | "stopSignal" | "memoryBytes" | "cpus"
> & {
  /** The folder from which Compose builds the image if the engine lacks it. */
  readonly buildFolder?: string;
};

/** The containers and subnets of a run's network. */
export interface ComposeStack {
  readonly runId: string;
  readonly subnets: Reservation["subnets"];
  readonly nodes: readonly ComposeNode[];
}

export const COMPOSE_FILE = "docker-compose.yml";

/**
 * Returns a `docker-compose.yml` that boots a run's network on its own, with the same images, addresses, ports, limits
 * and files. It works with docker-compose from 1.27 on and with Docker's compose plugin.
 *
 * The nodes' files are in `nodes/NAME` next to it. They must be world-readable because containers run as another
 * user. State stays in the containers, as in a run, or on a tmpfs if the image has no folder that its user can write to.
 *
 * The containers don't have our labels, so neither `ps` nor `clean` finds them.
 * @param secrets the variables that the nodes take from the environment of the compose tool
 */
export async function composeFile(
  { runId, subnets, nodes }: ComposeStack,
  secrets: readonly string[] = [],
): Promise<string> {
  // Loaded lazily because few commands write this file.
  const { default: yaml } = await import("yaml");
  const stack = {
    services: Object.fromEntries(nodes.map((node) => [node.bound.name, service(node, secrets)])),
    networks: Object.fromEntries(
      (["peers", "control"] as const).map((name) => [name, network(NETWORKS[name], subnets[name])]),
    ),
  };
  // Compose 1.29 reads YAML 1.1, in which more words have a special meaning. Quotes keep our values as strings.
  const style = { defaultStringType: "QUOTE_DOUBLE", defaultKeyType: "PLAIN", lineWidth: 0 } as const;
  const text = yaml.stringify(stack, { ...style, aliasDuplicateObjects: false });
  return `# The network of run ${runId}. After the run, this command boots it again:
#   docker-compose -f ${COMPOSE_FILE} up
# The engine must have each image that no service builds. "down" deletes the nodes' state.
${text}`;
}

function service(node: ComposeNode, secrets: readonly string[]) {
  const { bound, image, buildFolder, user, entrypoint, args, env, files, stopSignal, memoryBytes, cpus } = node;
  const { droppedCapabilities, securityOptions, log } = CONTAINER_SETTINGS;
  const settings = literal({
    image,
    ...(buildFolder && { build: buildFolder }),
    ...(entrypoint && { entrypoint }),
    command: args,
    hostname: bound.name,
    ...(stopSignal && { stop_signal: stopSignal }),
    working_dir: IMAGE_HOME,
    environment: Object.entries(env).map(([name, value]) => `${name}=${value}`),
    volumes: files.map(({ path }) => ({
      type: "bind",
      source: `./${posix.join("nodes", bound.name, path)}`,
      target: posix.join(IMAGE_HOME, path),
      read_only: true,
    })),
    // If the image lacks the node's folder, Docker would create it as root. A tmpfs lets the node's user own it.
    ...(!user.hasHome && { tmpfs: [`${IMAGE_HOME}:uid=${user.uid},mode=0755`] }),
    networks: { control: {}, peers: { ipv4_address: bound.host } },
    ports: publishedPorts(bound).map(({ containerPort, hostIp, hostPort }) => `${hostIp}:${hostPort}:${containerPort}`),
    mem_limit: memoryBytes,
    memswap_limit: memoryBytes,
    ...(cpus !== undefined && { cpus }),
    cap_drop: droppedCapabilities,
    security_opt: securityOptions,
    logging: log,
  });
  settings.environment.push(...secrets.map((name) => `${name}=\${${name}:?the nodes need this secret}`));
  return settings;
}

function network({ internal, options }: (typeof NETWORKS)[keyof typeof NETWORKS], subnet: string) {
  return { driver: "bridge", internal, driver_opts: options, ipam: { driver: "default", config: [{ subnet }] } };
}

/** Escapes dollar signs, which the compose tools would expand as variables. */
function literal<T>(value: T): T {
  return inTexts(value, (text) => text.replaceAll("$", "$$$$"));
}
