import { createHash } from "node:crypto";
import type Docker from "dockerode";
import type { BoundNode } from "../../../model/backend/binding.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import type { ImageUser } from "../images/image-user.ts";
import { IMAGE_HOME } from "../images/root-files.ts";
import { containerLabels } from "../runs/labels.ts";

/** Settings of every node's container, whether this program or the compose tools start it. */
export const CONTAINER_SETTINGS = {
  droppedCapabilities: ["ALL"],
  securityOptions: ["no-new-privileges"],
  /** These limits affect only `docker logs`; the run folder has the complete log. */
  log: { driver: "json-file", options: { "max-size": "16m", "max-file": "2" } },
} as const;

/** The security settings of all our containers, with the field names of the engine's API. */
export const UNPRIVILEGED = {
  CapDrop: [...CONTAINER_SETTINGS.droppedCapabilities],
  SecurityOpt: [...CONTAINER_SETTINGS.securityOptions],
};

/** Returns a node's published ports; none if the runner uses the same address as the node's peers. */
export function publishedPorts({ apiPort, testingPort, reach }: BoundNode) {
  if (!reach) return [];
  // Only a user who names another host opens the ports to other machines.
  const hostIp = ["127.0.0.1", "localhost"].includes(reach.host) ? "127.0.0.1" : "0.0.0.0";
  return [
    { containerPort: apiPort, hostIp, hostPort: reach.apiPort },
    { containerPort: testingPort, hostIp, hostPort: reach.testingPort },
  ];
}

/** Returns the options for creating a node's container. @param carried variables that contain its files */
export function containerOptions(spec: ContainerSpec, name: string, carried: Readonly<Record<string, string>>) {
  const { runId, bound, networks, image, entrypoint, args, stopSignal, folder, memoryBytes, cpus } = spec;
  const env = { ...spec.env, ...carried };
  const { log } = CONTAINER_SETTINGS;
  const ports = publishedPorts(bound).map(
    ({ containerPort, hostIp, hostPort }) =>
      [`${containerPort}/tcp`, [{ HostIp: hostIp, HostPort: String(hostPort) }]] as const,
  );
  const options = {
    Image: image,
    ...(entrypoint && { Entrypoint: [...entrypoint] }),
    Cmd: [...args],
    Env: Object.entries(env).map(([key, value]) => `${key}=${value}`),
    WorkingDir: IMAGE_HOME,
    Hostname: bound.name,
    ...(stopSignal && { StopSignal: stopSignal }),
    ...(spec.takesInput && { OpenStdin: true }),
    ExposedPorts: Object.fromEntries(ports.map(([port]) => [port, {}])),
    HostConfig: {
      NetworkMode: networks.control,
      PortBindings: Object.fromEntries(ports),
      Memory: memoryBytes,
      MemorySwap: memoryBytes,
      ...(cpus !== undefined && { NanoCpus: Math.round(cpus * 1e9) }),
      ...UNPRIVILEGED,
      LogConfig: { Type: log.driver, Config: log.options },
    },
  };
  const configHash = createHash("sha256").update(JSON.stringify(options)).digest("hex");
  const body = { ...options, Labels: containerLabels(runId, bound.name, { folder, configHash }) };
  // Without `_query` and `_body`, the library also puts the whole body into the URL, including the node's files.
  return { name, _query: { name }, _body: body satisfies Docker.ContainerCreateOptions };
}

export interface ContainerSpec {
  readonly runId: string;
  readonly bound: BoundNode;
  /** Names of the network that nodes share and of the one that the runner uses. */
  readonly networks: { readonly peers: string; readonly control: string };
  readonly image: string;
  /** The user that the container runs as and that owns its files. */
  readonly user: ImageUser;
  /** Overrides the image's entrypoint. */
  readonly entrypoint?: readonly string[];
  /** The arguments to pass to the entrypoint. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly files: readonly RenderedFile[];
  /** True if the program is nomos-run, which can receive small files through its environment. */
  readonly takesCarried?: boolean;
  /** Paths of the node's state, relative to its folder. */
  readonly state: readonly string[];
  /** The signal for a graceful shutdown; SIGTERM by default. */
  readonly stopSignal?: "SIGINT" | "SIGKILL";
  /** True if the standard input stays open for `write`. */
  readonly takesInput?: boolean;
  /** Memory limit; the container gets no swap. */
  readonly memoryBytes: number;
  /** Processor limit; none if absent. */
  readonly cpus?: number;
  /** Absolute path of the run folder, which contains `docker-compose.yml`. */
  readonly folder: string;
  readonly logFile: string;
  /** Called each time older lines are removed because the log is full. */
  readonly onLogCut: () => void;
}
