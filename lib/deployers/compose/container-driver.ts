import type { Clock } from "../../core/clock.ts";
import { formatDuration } from "../../core/duration.ts";
import { CodedError, errorText } from "../../core/errors.ts";
import type { ContainerExit, NodeContainer, StartedContainer } from "../../host/docker/containers/container.ts";
import { publishedPorts } from "../../host/docker/containers/container-settings.ts";
import { fetchState, putState } from "../../host/docker/containers/container-state.ts";
import { isLocalSocket } from "../../host/docker/engine/address.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { recordInInventory, shortId } from "../../host/docker/runs/things.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { FilteredPeer, ProcessObservation, ProcessUsage } from "../../model/backend/cluster.ts";
import type { Inventory } from "../../model/backend/inventory.ts";
import type { LinkCondition, NodeConditions } from "../../model/conditions.ts";
import type { RenderedFile, RenderedNode } from "../../model/node/node-program.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";
import { observationOf } from "../cluster.ts";
import { firstTaken, keepsConnection } from "../local/listeners.ts";
import { describeTaken } from "../local/reserve.ts";
import { type NodeDriver, type NodeExit, outOfMemory, type StartedNode, type StartMark } from "../managed/driver.ts";
import { containerProgram, type ImageOf } from "./node-images.ts";
import type { RunLinks } from "./run-links.ts";

export interface ContainerDriverOptions {
  readonly engine: Engine;
  readonly clock: Clock;
  /** Aborts at teardown, which cancels all waits. */
  readonly removing: AbortSignal;
  readonly bound: BoundNode;
  readonly container: NodeContainer;
  readonly inventory: Inventory;
  readonly links: RunLinks;
  readonly imageOf: ImageOf;
  /** True if the plan has named programs. Only then does the driver ask Docker which image a container runs. */
  readonly hasPrograms: boolean;
  /**
   * Generates the node's configuration for a restart. The copy in the run folder omits these fault conditions, so that
   * a network booted from that folder later has no faults.
   */
  render(conditions: NodeConditions, settings: StartSettings): RenderedNode;
  /** Files that replace the initial ones when the node starts in a running network. */
  readonly later: readonly RenderedFile[];
}

export class ContainerDriver implements NodeDriver {
  readonly #options: ContainerDriverOptions;
  /** Ids of the containers that this driver has removed, to distinguish them from removals by other programs. */
  readonly #removed = new Set<string>();
  #isCreated = false;
  #hasRun = false;
  #conditions: readonly LinkCondition[] = [];
  #later: readonly RenderedFile[];

  constructor(options: ContainerDriverOptions) {
    this.#options = options;
    this.#later = options.later;
  }

  /** Returns true if the run itself removed the container with this id. */
  hasRemoved(id: string): boolean {
    return this.#removed.has(id);
  }

  async redeliver(conditions: NodeConditions, settings: StartSettings): Promise<void> {
    const { container, imageOf, render } = this.#options;
    const rendered = render(conditions, settings);
    if (container.setProgram(await containerProgram(imageOf, rendered)) && this.#isCreated) await this.#replace();
    await container.deliver(rendered.files);
    this.#later = rendered.later?.files ?? [];
  }

  /** A container's image and arguments can't change, so the node's folder moves into a new container. */
  async #replace(): Promise<void> {
    const { container } = this.#options;
    const home = await container.readHome();
    await this.wipe();
    await this.#create("fault");
    await container.writeHome(home);
  }

  async start({ by }: StartMark): Promise<StartedNode> {
    const { container } = this.#options;
    if (!this.#isCreated) await this.#create(by);
    if (by === "fault" && this.#later.length > 0) await container.deliver(this.#later);
    const { exited } = await this.#startFiltered();
    return {
      handle: `container ${shortId(container.id ?? "")}`,
      process: { kind: "container", id: shortId(container.id ?? "") },
      exited: exited.then(exitOf, (thrown: unknown) => ({ code: null, signal: null, why: errorText(thrown) })),
      signal: (signal) => container.signal(signal),
      look: () => container.look(),
      write: (text) => container.write(text),
      listens: (port) => listensBehindProxy(this.#options.bound, port),
    };
  }

  async filter(conditions: readonly LinkCondition[]): Promise<void> {
    const { bound, container, links } = this.#options;
    const isClear = conditions.length + this.#conditions.length === 0;
    this.#conditions = conditions;
    if (isClear || !this.#isCreated) return;
    await links.apply(bound.name, container.name, conditions);
  }

  async filtered(): Promise<readonly FilteredPeer[] | null> {
    const { container, links } = this.#options;
    return await links.filtered(container.name);
  }

  /** Checks only local ports. A remote engine reports a port conflict when the container starts. */
  async checkAddresses(): Promise<void> {
    const { bound, engine } = this.#options;
    if (!isLocalSocket(engine.address)) return;
    const ports = publishedPorts(bound).map(({ hostIp: host, hostPort: port }) => ({ host, port }));
    await untilPortsFree(this.#options, async () => {
      const taken = await firstTaken(ports);
      return taken ? { taken: () => describeTaken(taken) } : { free: null };
    });
  }

  async wipe(): Promise<void> {
    const { container } = this.#options;
    if (container.id !== null) this.#removed.add(container.id);
    this.#isCreated = false;
    await container.remove();
  }

  async saveState(folder: string): Promise<void> {
    if (this.#isCreated) await fetchState(this.#options.container.disk, folder);
  }

  async restoreState(folder: string): Promise<void> {
    if (this.#isCreated) await this.wipe();
    await this.#create(this.#hasRun ? "fault" : "run");
    await putState(this.#options.container.disk, folder);
  }

  async hasState(): Promise<boolean> {
    return this.#isCreated && (await this.#options.container.hasState());
  }

  async observe(): Promise<ProcessObservation> {
    const { container, hasPrograms } = this.#options;
    const look = await container.look();
    const executable = hasPrograms && look && (await container.executable());
    return { ...observationOf(look), ...(executable && { executable }) };
  }

  async usage(): Promise<ProcessUsage | null> {
    return await this.#options.container.usage();
  }

  /** Starts the container. After a restart, the engine may hold the node's ports for a while. */
  async #startContainer(): Promise<StartedContainer> {
    const { container } = this.#options;
    const tryStart = async (): Promise<PortCheck<StartedContainer>> => {
      try {
        return { free: await container.start() };
      } catch (thrown) {
        if (!(thrown instanceof CodedError) || thrown.code !== "NR-DOCKER-PORT") throw thrown;
        return { taken: () => thrown.message };
      }
    };
    const started = await (this.#hasRun ? untilPortsFree(this.#options, tryStart) : container.start());
    this.#hasRun = true;
    return started;
  }

  /**
   * Starts the container with its filter rules: each start creates a network namespace without any. A node with a
   * blocked link joins its peers' network only after the rules are in place, so no packet gets through.
   */
  async #startFiltered(): Promise<StartedContainer> {
    const { bound, container, links } = this.#options;
    const conditions = this.#conditions;
    if (conditions.length === 0) return await this.#startContainer();
    const isCut = await links.isCut(bound.name, conditions);
    if (isCut) await container.leavePeers();
    const started = await this.#startContainer();
    if (isCut) {
      await links.cut(bound.name, container.name, conditions);
      await container.joinPeers();
    }
    await links.apply(bound.name, container.name, conditions);
    return started;
  }

  async #create(by: StartMark["by"]): Promise<void> {
    const { engine, container, inventory } = this.#options;
    recordInInventory(inventory, engine, { kind: "container", id: await container.create(), name: container.name, by });
    await container.furnish();
    this.#isCreated = true;
  }
}

/** The engine's proxy accepts every connection to a published port, and closes it within this time if nothing listens. */
const PROXY_MS = 300;

function listensBehindProxy({ host, apiPort, reach }: BoundNode, port: number): Promise<boolean> {
  const published = reach && { host: reach.host, port: port === apiPort ? reach.apiPort : reach.testingPort };
  return keepsConnection(published ?? { host, port }, PROXY_MS);
}

function exitOf({ memoryBytes, ...exit }: ContainerExit): NodeExit {
  return memoryBytes === undefined ? exit : outOfMemory(exit, Number((memoryBytes / 2 ** 20).toFixed(1)));
}

/** An engine on this machine's kernel may hold the ports of an exited container for up to this long. */
const NATIVE_MS = 4_000;
/** An engine in a virtual machine holds ports longer, because it updates its port forwarding only every few seconds. */
const FORWARDED_MS = 20_000;
const POLL_MS = 200;

/** Either a description of the program that holds a port, or the result of an attempt that succeeded. */
type PortCheck<T> = { readonly taken: () => string } | { readonly free: T };

/**
 * Waits until the ports of a restarting node are free.
 * @throws CodedError NR-DOCKER-PORT on timeout, naming the program that holds a port
 */
async function untilPortsFree<T>(
  { engine, bound, clock, removing: signal }: ContainerDriverOptions,
  check: () => Promise<PortCheck<T>>,
): Promise<T> {
  const timeoutMs = engine.isNative ? NATIVE_MS : FORWARDED_MS;
  const deadline = clock.now() + timeoutMs;
  for (;;) {
    signal.throwIfAborted();
    const found = await check();
    if ("free" in found) return found.free;
    if (clock.now() >= deadline) {
      // Finding the program means scanning every process, so it is done only for the error.
      const who = `${found.taken()}, for more than ${formatDuration(timeoutMs)}`;
      throw new CodedError("NR-DOCKER-PORT", `${bound.name} can't start: ${who}`, {
        hint: "Stop that program. Nodes keep their addresses for the whole run.",
      });
    }
    await clock.sleep(POLL_MS, signal);
  }
}
