import { Agent, get } from "node:http";
import { Readable } from "node:stream";
import type Docker from "dockerode";
import type { Clock } from "../../../core/clock.ts";
import { CodedError } from "../../../core/errors.ts";
import { type Look, waitFor } from "../../../core/wait.ts";
import type { Engine } from "../engine/engine.ts";
import { ifThere } from "../engine/errors.ts";
import { fileEntries, folderEntry, tarOf } from "../images/tar-stream.ts";
import { outputOf } from "../logs/output.ts";
import { runLabels } from "../runs/labels.ts";
import { UNPRIVILEGED } from "./container-settings.ts";

/** This label marks long-running service containers, such as Prometheus. Its value is the service's name. */
const SERVICE_LABEL = "nomos-run.service";

const POLL_MS = 100;
const READY_MS = 60_000;
const ANSWER_MS = 2_000;
/** How many lines of output to quote when a server fails. */
const LAST_LINES = 5;

/**
 * A server can share the network of the Docker host or of another server, or have its own with published ports. In the
 * last case it can also join a run's network.
 */
export type ServicePlace =
  | { readonly kind: "machine" }
  | { readonly kind: "beside"; readonly service: string }
  | {
      readonly kind: "own";
      readonly hostIp: string;
      readonly ports: readonly number[];
      /** Name of a run's network to join. */
      readonly joins?: string;
    };

/** The name under which a server with its own network reaches the Docker host. */
export const MACHINE_NAME = "host.docker.internal";

/** A server in a container that keeps running between runs. */
export interface Service {
  /** Name of the container, unique in an engine. */
  readonly name: string;
  readonly image: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Files with absolute paths, readable by everyone. */
  readonly files: readonly { readonly path: string; readonly content: string }[];
  /** Absolute paths of folders that everyone can write to. */
  readonly folders: readonly string[];
  readonly place: ServicePlace;
  /**
   * If set, the server is removed together with this run, because the run's network can't be removed while the server
   * is attached.
   */
  readonly runId?: string;
  /** A URL that returns a status below 300 once the server is ready. */
  readonly readyUrl: string;
}

/**
 * Starts a server, replacing an existing one with its name, and waits until it is ready. Leaves nothing behind if it
 * fails.
 * @throws CodedError NR-DOCKER-IMAGE; NR-DOCKER-PORT if another program uses the port; NR-DOCKER-SERVICE if the server
 *   ends or doesn't become ready
 */
export async function startService(
  engine: Engine,
  service: Service,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<void> {
  const { name, image, args, env, files, folders, place, runId, readyUrl } = service;
  await removeService(engine, name);
  if ((await httpStatus(readyUrl)) !== null) {
    const message = `another program already answers at ${new URL(readyUrl).origin}, the address of ${name}`;
    throw new CodedError("NR-DOCKER-PORT", message, { hint: "Stop that program, or choose another port." });
  }
  const container = engine.docker.getContainer(name);
  try {
    await engine.does(`create the container ${name} from ${image}`, (docker) =>
      docker.createContainer({
        name,
        Image: image,
        Cmd: [...args],
        Env: Object.entries(env).map(([key, value]) => `${key}=${value}`),
        Labels: { [SERVICE_LABEL]: name, ...(runId !== undefined && runLabels(runId)) },
        ...(place.kind === "own" && {
          ExposedPorts: Object.fromEntries(place.ports.map((port) => [`${port}/tcp`, {}])),
        }),
        HostConfig: { ...networkOf(place), ...UNPRIVILEGED },
      }),
    );
    const joins = place.kind === "own" ? place.joins : undefined;
    if (joins !== undefined) {
      await engine.does(`connect ${name} to ${joins}`, (docker) =>
        docker.getNetwork(joins).connect({ Container: name }),
      );
    }
    const folderEntries = folders.map((path) => folderEntry(`${path.slice(1)}/`, 0o1777, 0));
    const relativeFiles = files.map(({ path, content }) => ({ path: path.slice(1), content }));
    const tar = Readable.from(tarOf([...folderEntries, ...fileEntries(relativeFiles, 0)]));
    await engine.does(`copy files into ${name}`, () => container.putArchive(tar, { path: "/" }));
    await engine.does(`start ${name}`, () => container.start());
    await waitFor({
      clock,
      what: `${name} to be ready at ${readyUrl}`,
      timeoutMs: READY_MS,
      intervalMs: POLL_MS,
      signal,
      code: "NR-DOCKER-SERVICE",
      look: () => checkReady(engine, service),
    });
  } catch (thrown) {
    await removeService(engine, name);
    throw thrown;
  }
}

function networkOf(place: ServicePlace): Docker.HostConfig {
  if (place.kind === "machine") return { NetworkMode: "host" };
  if (place.kind === "beside") return { NetworkMode: `container:${place.service}` };
  const published = place.ports.map((port) => [`${port}/tcp`, [{ HostIp: place.hostIp, HostPort: String(port) }]]);
  return {
    NetworkMode: "bridge",
    PortBindings: Object.fromEntries(published),
    ExtraHosts: [`${MACHINE_NAME}:host-gateway`],
  };
}

/** Removes a server with its data. Returns false if it didn't exist. @throws CodedError NR-DOCKER-* */
export async function removeService(engine: Engine, name: string): Promise<boolean> {
  const found = await engine.does(`look for ${name}`, (docker) =>
    docker.listContainers({ all: true, filters: { label: [`${SERVICE_LABEL}=${name}`] } }),
  );
  for (const { Id } of found) {
    await engine.does(`remove ${name}`, (docker) => ifThere(docker.getContainer(Id).remove({ force: true, v: true })));
  }
  return found.length > 0;
}

async function checkReady(engine: Engine, { name, readyUrl }: Service): Promise<Look<null>> {
  const container = engine.docker.getContainer(name);
  const { State } = await engine.does(`inspect ${name}`, () => container.inspect());
  if (!State.Running) {
    const output = await engine.does(`read the output of ${name}`, () => outputOf(container, LAST_LINES));
    const lines = output.split("\n").map((line) => line.trim());
    const message = `${name} exited with code ${State.ExitCode}: ${lines.filter(Boolean).join(" | ")}`;
    throw new CodedError("NR-DOCKER-SERVICE", message);
  }
  const status = await httpStatus(readyUrl);
  if (status !== null && status < 300) return { done: true, value: null };
  return { done: false, seen: status === null ? "no answer" : `HTTP ${status}` };
}

/** Returns the HTTP status of a GET request that bypasses proxies; null if there is no response. */
function httpStatus(url: string): Promise<number | null> {
  const { promise, resolve } = Promise.withResolvers<number | null>();
  const request = get(url, { agent: new Agent(), timeout: ANSWER_MS }, (response) => {
    response.destroy();
    resolve(response.statusCode ?? null);
  });
  // The caller retries if the connection is refused, reset or times out.
  request.on("timeout", () => request.destroy()).on("error", () => resolve(null));
  return promise;
}
