import { once } from "node:events";
import { constants } from "node:os";
import { posix } from "node:path";
import { createInterface } from "node:readline";
import type { Duplex, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { finished } from "node:stream/promises";
import { isDeepStrictEqual } from "node:util";
import type Docker from "dockerode";
import type { ProcessObservation, ProcessUsage } from "../../../model/backend/cluster.ts";
import type { ProcessSignal } from "../../../model/backend/spawner.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import type { Engine } from "../engine/engine.ts";
import { ifThere } from "../engine/errors.ts";
import { homeArchive, setOwner } from "../images/home-archive.ts";
import { IMAGE_HOME } from "../images/root-files.ts";
import { NodeLog } from "../logs/node-log.ts";
import { framesOf } from "../logs/output.ts";
import { projectOf } from "../runs/labels.ts";
import { identityOf, inspectContainer } from "../runs/things.ts";
import { attachTo } from "./attach.ts";
import { carrying } from "./carried-files.ts";
import { type ContainerSpec, containerOptions } from "./container-settings.ts";
import type { ContainerState } from "./container-state.ts";
import { usageOf } from "./container-usage.ts";

/** How long to wait for the `oom` event. It follows within milliseconds once the engine has handled the exit. */
const LATE_MS = 1_000;

/**
 * Returns true if the kernel killed a stopped container for exceeding its memory limit. A busy engine sometimes learns
 * of the exit first and then leaves `OOMKilled` false, so this also waits for its `oom` event.
 * @throws CodedError NR-DOCKER-*
 */
async function ranOutOfMemory(engine: Engine, name: string): Promise<boolean> {
  // Docker answers this request only after it has handled the container's exit, which can take seconds.
  const container = await inspectContainer(engine, name);
  if (!container) return false;
  if (container.State.OOMKilled) return true;
  const since = Date.parse(container.State.StartedAt) / 1_000;
  const filters = JSON.stringify({ container: [container.Id], event: ["oom", "destroy"] });
  return await engine.does(`read the events of ${name}`, async (docker) => {
    const input = (await docker.getEvents({ filters, since })) as Readable;
    try {
      const lines = createInterface({ input, signal: AbortSignal.timeout(LATE_MS) });
      for await (const line of lines) return (JSON.parse(line) as { Action: string }).Action === "oom";
      return false;
    } finally {
      input.destroy();
    }
  });
}

/** The container settings that depend on a node's program. They can't change once a container is created. */
export type ContainerProgram = Pick<
  ContainerSpec,
  "image" | "user" | "entrypoint" | "takesCarried" | "args" | "env" | "state" | "stopSignal" | "takesInput"
>;

export interface ContainerExit {
  readonly code: number | null;
  readonly signal: string | null;
  /** The memory limit, if the kernel killed the container for exceeding it. */
  readonly memoryBytes?: number;
}

export interface StartedContainer {
  /**
   * Resolves when the container has ended and its log is complete. Rejects if the engine is gone or the log can't be
   * written.
   */
  readonly exited: Promise<ContainerExit>;
}

const SIGNALS = new Map(Object.entries(constants.signals).map(([name, number]) => [number, name]));
/** A process that is killed by a signal exits with this code plus the signal's number. */
const SIGNAL_BASE = 128;
/** The engine responds with these statuses if a container was removed or has stopped in the meantime. */
const ENDED = [404, 409];

/**
 * A node's container. The node's state is in the container's own layer, so it survives stops, kills and starts but not
 * removal. A wipe therefore removes the container and creates a new one with the same name, addresses and files.
 */
export class NodeContainer {
  readonly name: string;
  readonly #engine: Engine;
  #spec: ContainerSpec;
  readonly #container: Docker.Container;
  #files: readonly RenderedFile[];
  /** True if the container got its files through its environment. */
  #isCarrying = false;
  /** True if we have sent SIGKILL since the last start. */
  #wasKilled = false;
  #id: string | null = null;
  /** Bytes of the container's output that are in its log, counted since it was created. */
  #logged = 0;
  /** The connection to the running container's standard input. It is opened by the first write after each start. */
  #input: Promise<Duplex> | undefined;
  #detach: () => Promise<void> = async () => undefined;

  constructor(engine: Engine, spec: ContainerSpec) {
    this.#engine = engine;
    this.#spec = spec;
    this.#files = spec.files;
    this.name = `${projectOf(spec.runId)}_${spec.bound.name}_1`;
    this.#container = engine.docker.getContainer(this.name);
  }

  /** The engine's id of the container; null before it is created. A wipe changes it. */
  get id(): string | null {
    return this.#id;
  }

  get disk(): ContainerState {
    return { engine: this.#engine, name: this.name, state: this.#spec.state, uid: this.#spec.user.uid };
  }

  /** Creates the container without starting it, and returns its id. @throws CodedError NR-DOCKER-* */
  async create(): Promise<string> {
    const carried = this.#spec.takesCarried ? carrying(this.#files) : null;
    this.#isCarrying = carried !== null;
    const { id } = await this.#engine.does(`create the container ${this.name} from ${this.#spec.image}`, (docker) =>
      docker.createContainer(containerOptions(this.#spec, this.name, carried ?? {})),
    );
    this.#id = id;
    this.#logged = 0;
    return id;
  }

  /** Connects the container to its peers' network and copies its files into it. @throws CodedError NR-DOCKER-* */
  async furnish(): Promise<void> {
    // Before API 1.44, an engine accepts only one network when it creates a container.
    await Promise.all([this.joinPeers(), ...(this.#isCarrying ? [] : [this.#putFiles()])]);
  }

  /** Copies files into the node's folder now, or when the container is created. @throws CodedError NR-DOCKER-* */
  async deliver(files: readonly RenderedFile[]): Promise<void> {
    this.#files = files;
    if (this.#id !== null) await this.#putFiles();
  }

  /** Sets the program for the next `create`. Returns true if it has changed. */
  setProgram(program: ContainerProgram): boolean {
    const before = this.#spec;
    const { entrypoint: _entrypoint, takesCarried: _carried, stopSignal: _signal, ...kept } = before;
    this.#spec = { ...kept, ...program };
    return !isDeepStrictEqual(this.#spec, before);
  }

  /** Returns the image that the engine reports, and whether it is the one that was set last. */
  async executable(): Promise<ProcessObservation["executable"]> {
    const seen = await inspectContainer(this.#engine, this.name);
    if (!seen) return undefined;
    const { image, entrypoint: [path = seen.Path] = [] } = this.#spec;
    return { seen: seen.Config.Image, isRendered: seen.Config.Image === image && seen.Path === path };
  }

  /** Appends text to the standard input. Returns false if the container isn't running. */
  async write(text: string): Promise<boolean> {
    if (!(await this.look())) return false;
    this.#input ??= this.#engine.does(`open the input of ${this.name}`, async (docker) =>
      (await attachTo(docker, this.name, { stdin: true })).resume(),
    );
    (await this.#input).write(text);
    return true;
  }

  /** Returns the node's whole folder as a tar archive. @throws CodedError NR-DOCKER-* */
  async readHome(): Promise<Buffer> {
    const read = async () => await buffer(await this.#container.getArchive({ path: IMAGE_HOME }));
    return await this.#engine.does(`copy the node's folder out of ${this.name}`, read);
  }

  /** Unpacks what `readHome` returned. @throws CodedError NR-DOCKER-* */
  async writeHome(tar: Buffer): Promise<void> {
    // Change the files' owner, because the archive may come from an image that runs as another user.
    setOwner(tar, this.#spec.user.uid);
    const write = () => this.#container.putArchive(tar, { path: posix.dirname(IMAGE_HOME) });
    await this.#engine.does(`copy the node's folder into ${this.name}`, write);
  }

  /**
   * Stops writing the log so that another process can continue it. Returns the container's id and the number of bytes
   * already in the log; null if there is no container.
   */
  async leaveLog(): Promise<{ readonly id: string; readonly logged: number } | null> {
    await this.#detach();
    return this.#id === null ? null : { id: this.#id, logged: this.#logged };
  }

  /** Connects the container to its peers' network with its own address. @throws CodedError NR-DOCKER-* */
  async joinPeers(): Promise<void> {
    const { bound, networks } = this.#spec;
    await this.#engine.does(`give ${this.name} the address ${bound.host}`, (docker) =>
      docker.getNetwork(networks.peers).connect({
        Container: this.name,
        EndpointConfig: { IPAMConfig: { IPv4Address: bound.host }, Aliases: [bound.name] },
      }),
    );
  }

  /**
   * Disconnects the container from its peers' network. The runner can still reach it.
   * @throws CodedError NR-DOCKER-*
   */
  async leavePeers(): Promise<void> {
    const { peers } = this.#spec.networks;
    await this.#engine.does(`disconnect ${this.name} from ${peers}`, (docker) =>
      docker.getNetwork(peers).disconnect({ Container: this.name, Force: true }),
    );
  }

  /** Starts the container and logs its output from the first byte on. @throws CodedError NR-DOCKER-* */
  async start(): Promise<StartedContainer> {
    this.#wasKilled = false;
    const log = new NodeLog(this.#spec.logFile, this.#spec.onLogCut);
    const unwritable = once(log, "error").then(([error]) => Promise.reject(error));
    unwritable.catch(() => undefined); // Ignore the rejection here, because the `exited` promise reports the error.
    const output = await this.#engine.does(`read the output of ${this.name}`, () =>
      this.#container.attach({ stream: true, stdout: true, stderr: true }),
    );
    const recorded = this.#record(output as Duplex, log);
    this.#detach = async () => {
      (output as Duplex).destroy();
      await recorded;
    };
    try {
      await this.#engine.does(`start ${this.name}`, () => this.#container.start());
    } catch (thrown) {
      await this.#detach();
      throw thrown;
    }
    const exited = this.#engine
      .does(`wait for ${this.name}`, () => this.#container.wait({ condition: "not-running" }))
      .then(async ({ StatusCode: code }: { StatusCode: number }) => {
        await Promise.race([recorded, unwritable]);
        const signal = code > SIGNAL_BASE ? (SIGNALS.get(code - SIGNAL_BASE) ?? null) : null;
        if (signal !== "SIGKILL" || this.#wasKilled) return { code: signal === null ? code : null, signal };
        const isOutOfMemory = await ranOutOfMemory(this.#engine, this.name);
        return { code: null, signal, ...(isOutOfMemory && { memoryBytes: this.#spec.memoryBytes }) };
      });
    return { exited: Promise.race([exited, unwritable]) };
  }

  /**
   * Sends a signal to the container's first process; SIGSTOP and SIGCONT freeze and thaw all of its processes. Returns
   * false if the container wasn't running.
   */
  async signal(signal: ProcessSignal): Promise<boolean> {
    const look = await this.look();
    if (!look) return false;
    const send = async () => {
      if (signal === "SIGSTOP") return void (await this.#container.pause());
      // The engine can't signal a paused container.
      if (look.paused) await this.#container.unpause();
      const sent = signal === "SIGTERM" ? (this.#spec.stopSignal ?? signal) : signal;
      if (sent === "SIGKILL") this.#wasKilled = true;
      if (sent !== "SIGCONT") await this.#container.kill({ signal: sent });
    };
    return (await this.#engine.does(`send ${signal} to ${this.name}`, () => ifThere(send(), ENDED))) !== null;
  }

  /** Returns the container's current state; null if it isn't running. */
  async look(): Promise<{ readonly paused: boolean; readonly identity: string } | null> {
    const seen = await inspectContainer(this.#engine, this.name);
    return seen?.State.Running ? { paused: seen.State.Paused, identity: identityOf(seen) } : null;
  }

  async hasState(): Promise<boolean> {
    const checks = this.#spec.state.map((path) =>
      this.#engine.does(`check the state in ${this.name}`, async () => {
        const answer = await ifThere(this.#container.infoArchive({ path: posix.join(IMAGE_HOME, path) }));
        answer?.resume(); // Drain the response, which would otherwise keep its connection busy.
        return answer !== null;
      }),
    );
    return (await Promise.all(checks)).includes(true);
  }

  /** Returns the container's resource usage; null if it isn't running. */
  async usage(): Promise<ProcessUsage | null> {
    return await this.#engine.does(`read the resource usage of ${this.name}`, async () => {
      if (!(await this.look())) return null;
      const statistics = await ifThere(this.#container.stats({ stream: false, "one-shot": true }), ENDED);
      return statistics && usageOf(statistics);
    });
  }

  /** Removes the container with all of the node's state. */
  async remove(): Promise<void> {
    this.#id = null;
    await this.#engine.does(`remove ${this.name}`, () => this.#container.remove({ v: true }));
  }

  /** Writes the container's output to the log. Resolves when the output has ended and everything is written. */
  async #record(output: Duplex, log: NodeLog): Promise<void> {
    try {
      for await (const frames of framesOf(output)) {
        for (const frame of frames) {
          this.#logged += frame.length;
          // Apply backpressure, or output that arrives faster than the disk can write would fill the memory.
          if (!log.write(frame)) await once(log, "drain");
        }
      }
    } catch {
      // Ignore these errors, because the `exited` promise reports them.
    }
    void this.#input?.then((input) => input.destroy()).catch(() => undefined); // `write` has reported the error.
    this.#input = undefined;
    log.end();
    await finished(log).catch(() => undefined);
  }

  async #putFiles(): Promise<void> {
    const tar = homeArchive(this.#files, this.#spec.user.uid);
    await this.#engine.does(`copy files into ${this.name}`, () => this.#container.putArchive(tar, { path: "/" }));
  }
}
