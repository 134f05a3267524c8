import { existsSync } from "node:fs";
import type { Agent } from "node:http";
import { release } from "node:os";
import type Docker from "dockerode";
import type { Clock } from "../../../core/clock.ts";
import { CodedError } from "../../../core/errors.ts";
import { withDeadline } from "../../../core/wait.ts";
import { type EngineAddress, type Environment, engineAddress } from "./address.ts";
import { engineAgent } from "./connections.ts";
import { engineError } from "./errors.ts";

/** The oldest API version that has everything we use. Docker 20.10 introduced it. */
const OLDEST_API = [1, 41] as const;
/** The newest API version that nomos-run knows. It is also used with newer engines. */
const NEWEST_API = [1, 47] as const;
/** Timeout for an engine's first response, which takes milliseconds unless the machine is overloaded. */
const HELLO_MS = 3_000;
/** The first response takes longer over ssh, which has to log in. */
const SSH_HELLO_MS = 15_000;

/** A connected Docker Engine. */
export interface Engine {
  readonly address: EngineAddress;
  readonly docker: Docker;
  /** The engine's version, such as `20.10.24`. */
  readonly version: string;
  /** The negotiated API version, such as `1.41`. */
  readonly api: string;
  /** Docker's name for the processor architecture, such as `amd64` or `arm64`. */
  readonly architecture: string;
  /** True if containers share this machine's kernel; false for a virtual machine or another host. */
  readonly isNative: boolean;
  /** A note for the user if connections to the engine are slow. */
  readonly remark?: string;
  /**
   * Runs `work` and turns its errors into coded ones.
   * @param what the action, for messages that begin with "can't"
   * @throws CodedError NR-DOCKER-*
   */
  does<T>(what: string, work: (docker: Docker) => Promise<T>): Promise<T>;
}

/**
 * Connects to an engine and negotiates an API version. For a local engine, every error except NR-DOCKER-SILENT is
 * reported within a second.
 * @throws CodedError NR-DOCKER-ADDRESS, NR-DOCKER-ABSENT, NR-DOCKER-RIGHTS, NR-DOCKER-SILENT, NR-DOCKER-OLD,
 * NR-DOCKER-OTHER
 */
export async function connectEngine(address: EngineAddress, clock: Clock): Promise<Engine> {
  // Loaded lazily, because few runs need it and it would slow down every command.
  const { default: Library } = await import("dockerode");
  const agent = engineAgent(address);
  const hello = openDocker(Library, agent);
  const timeoutMs = address.patienceMs ?? (address.url.startsWith("ssh://") ? SSH_HELLO_MS : HELLO_MS);
  const what = `the response from the Docker Engine at ${address.url}`;
  const info = await withDeadline({ clock, what, timeoutMs, code: "NR-DOCKER-SILENT" }, () => hello.version()).catch(
    (thrown: unknown) => {
      throw engineError("ask the engine for its version", address, thrown);
    },
  );
  refuseOthers(address, info);
  const api = agreedApi(info.ApiVersion, info.MinAPIVersion ?? info.ApiVersion);
  if (api === null) {
    const message = `the Docker Engine ${info.Version} at ${address.url} supports API ${info.ApiVersion}`;
    const needed = `nomos-run needs a version from ${OLDEST_API.join(".")} to ${NEWEST_API.join(".")}`;
    throw new CodedError("NR-DOCKER-OLD", `${message}; ${needed}`, { hint: "Install Docker 20.10 or newer." });
  }
  const docker = openDocker(Library, agent, `v${api}`);
  const remark = agent.remark();
  return {
    address,
    docker,
    version: info.Version,
    api,
    architecture: info.Arch,
    isNative: info.KernelVersion === release(),
    ...(remark !== undefined && { remark }),
    does: async (what, work) => {
      try {
        return await work(docker);
      } catch (thrown) {
        throw engineError(what, address, thrown);
      }
    },
  };
}

/** Returns the newest API version that both sides support; null if there is none. */
export function agreedApi(newest: string, oldest: string): string | null {
  const [most, least] = [versionOf(newest), versionOf(oldest)];
  const agreed = isBefore(most, NEWEST_API) ? most : NEWEST_API;
  return isBefore(agreed, OLDEST_API) || isBefore(agreed, least) ? null : agreed.join(".");
}

type Version = readonly [number, number];

function versionOf(text: string): Version {
  const [major = 0, minor = 0] = text.split(".").map(Number);
  return [major, minor];
}

function isBefore([a, b]: Version, [c, d]: Version): boolean {
  return a < c || (a === c && b < d);
}

/** Rejects Podman and other Docker-compatible engines, whose differences would otherwise surface mid-run. */
function refuseOthers({ url }: EngineAddress, info: Partial<Docker.DockerVersion>): void {
  const components = info.Components ?? [];
  const [first] = components;
  if (!first || components.some(({ Name }) => Name === "Engine")) return;
  const message = `the engine at ${url} is ${first.Name} ${first.Version}, not the Docker Engine`;
  throw new CodedError("NR-DOCKER-OTHER", message, {
    hint: "Install Docker 20.10 or newer and point DOCKER_HOST at it, or use --backend local, which needs no engine.",
  });
}

function openDocker(Library: typeof Docker, agent: Agent, version?: string): Docker {
  // The agent has the real address. A dummy socket path keeps the library from calling a deprecated URL parser.
  const options = { socketPath: "/", protocol: "http" as const, agent, ...(version !== undefined && { version }) };
  return withoutVariable("DOCKER_HOST", () => new Library(options));
}

/**
 * Hides an environment variable while `work` runs. If the library sees DOCKER_HOST, it opens the files in
 * DOCKER_CERT_PATH even when they aren't needed.
 */
function withoutVariable<T>(name: string, work: () => T): T {
  // oxlint-disable-next-line no-restricted-properties -- hides the variable from the library and reads nothing
  const { env } = process;
  const value = env[name];
  delete env[name];
  try {
    return work();
  } finally {
    if (value !== undefined) env[name] = value;
  }
}

/**
 * Connects to the engine in which runs may have created containers. Returns null if no engine is configured or found,
 * or if runs don't support that kind of engine.
 * @throws CodedError NR-DOCKER-* if a configured or existing engine can't be reached
 */
export async function presentEngine(env: Environment, clock: Clock): Promise<Engine | null> {
  const address = engineAddress(env);
  const isUsual = !env["DOCKER_HOST"] && address.url.startsWith("unix://");
  if (isUsual && !existsSync(address.url.slice("unix://".length))) return null;
  try {
    return await connectEngine(address, clock);
  } catch (thrown) {
    if (thrown instanceof CodedError && thrown.code === "NR-DOCKER-OTHER") return null;
    throw thrown;
  }
}
