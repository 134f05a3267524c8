import { isDeepStrictEqual } from "node:util";
import { CodedError } from "../../../core/errors.ts";
import type { Inventory } from "../../../model/backend/inventory.ts";
import type { Engine } from "../engine/engine.ts";
import { identityOf, inspectContainer } from "../runs/things.ts";
import { type Kernel, kernelCan } from "./kernel.ts";
import { type FilterState, isDelayed, shapingOf, stateOf, tableOf } from "./rules.ts";
import { APPLY, READ, runTools, type ToolsOptions } from "./tools-run.ts";
import { NO_FAULTS, type Traffic } from "./traffic.ts";

export interface FiltersOptions extends ToolsOptions {
  /** Name of the network that the nodes share. */
  readonly network: string;
  readonly inventory?: Inventory;
}

/** A running container. Its identity changes with each restart. */
interface Target {
  readonly container: string;
  readonly identity: string;
  /** The MAC address of the container's interface in the peers' network. */
  readonly mac: string | undefined;
}

/** The faults that were applied to one start of a container. */
interface Applied {
  readonly identity: string;
  readonly traffic: Traffic;
}

/** The packet filters of a run. They are in the network namespaces of its containers and vanish with them. */
export class Filters {
  readonly #engine: Engine;
  readonly #options: FiltersOptions;
  /** The faults applied to each container; null if unknown because the last attempt failed. */
  readonly #applied = new Map<string, Applied | null>();
  /** The container starts whose filter rules the run's inventory of resources already lists. */
  readonly #recorded = new Set<string>();
  /** The last change to each container; changes run one at a time. */
  readonly #turns = new Map<string, Promise<boolean>>();

  constructor(engine: Engine, options: FiltersOptions) {
    this.#engine = engine;
    this.#options = options;
  }

  /**
   * Applies these faults to a container's traffic, in place of earlier ones; a paused container accepts them too. Rules
   * vanish when a container ends, so the same faults are applied again only after a restart.
   * @returns false if the container wasn't running
   * @throws CodedError NR-DOCKER-KERNEL if the engine's kernel doesn't support a fault, NR-DOCKER-FILTER if it refuses
   *   the rules, and other NR-DOCKER-*
   */
  apply(container: string, traffic: Traffic): Promise<boolean> {
    const work = () => this.#apply(container, traffic);
    // Continue even if the previous change failed. Its own caller receives that error.
    const turn = (this.#turns.get(container) ?? Promise.resolve(true)).then(work, work);
    this.#turns.set(container, turn);
    return turn;
  }

  /** Reads the rules that apply to a container now; null if it isn't running. @throws CodedError NR-DOCKER-* */
  async inForce(container: string): Promise<FilterState | null> {
    const target = await this.#inspect(container);
    if (!target) return null;
    const kernel = await kernelCan(this.#engine, this.#options);
    if (!kernel.cut) return { incoming: [], outgoing: [], shaped: [] };
    const output = await this.#run(target, kernel, READ, []);
    return output === null ? null : stateOf(output);
  }

  async #apply(container: string, traffic: Traffic): Promise<boolean> {
    for (;;) {
      const target = await this.#inspect(container);
      if (!target) return false;
      if (await this.#tryApply(target, traffic)) return true;
    }
  }

  /** Applies the faults to a container. Returns false if the container exited or restarted in the meantime. */
  async #tryApply(target: Target, traffic: Traffic): Promise<boolean> {
    const { container, identity, mac } = target;
    const last = this.#applied.get(container);
    const now = last === null || last?.identity === identity ? last?.traffic : NO_FAULTS;
    if (isDeepStrictEqual(now, traffic)) return true;
    const kernel = await kernelCan(this.#engine, this.#options);
    checkKernelSupport(kernel, traffic, this.#engine.address.url);
    const shaping = shapingOf(traffic);
    const hasNewShaping = !now || shaping !== shapingOf(now);
    if (shaping !== "" && hasNewShaping && mac === undefined) throw notIn(container, this.#options.network);
    this.#applied.set(container, null);
    this.#record(target);
    const args = [tableOf(traffic, kernel.hasQueue), hasNewShaping ? (mac ?? "") : "", shaping];
    if ((await this.#run(target, kernel, APPLY, args)) === null) return false;
    if ((await this.#inspect(container))?.identity !== identity) return false;
    this.#applied.set(container, { identity, traffic });
    return true;
  }

  /** Runs a script in a container's network and returns its output; null if the container has ended. */
  async #run(target: Target, kernel: Kernel, script: string, args: readonly string[]): Promise<string | null> {
    const { container, identity } = target;
    const { program, capabilities } = kernel;
    const work = { network: `container:${container}`, capabilities, script, args: [program, ...args] };
    try {
      const { code, said } = await runTools(this.#engine, this.#options, work);
      if (code === 0) return said;
      throw new CodedError("NR-DOCKER-FILTER", `the packet filter of ${container} refused the rules: ${said.trim()}`, {
        hint: "Check the kernel's log with dmesg.",
      });
    } catch (thrown) {
      if ((await this.#inspect(container))?.identity === identity) throw thrown;
      return null;
    }
  }

  async #inspect(container: string): Promise<Target | null> {
    const seen = await inspectContainer(this.#engine, container);
    if (!seen?.State.Running) return null;
    const mac = seen.NetworkSettings.Networks[this.#options.network]?.MacAddress;
    return { container, identity: identityOf(seen), mac };
  }

  #record({ container, identity }: Target): void {
    if (this.#recorded.has(identity)) return;
    this.#recorded.add(identity);
    const name = `packet filter of ${container}`;
    this.#options.inventory?.add({ kind: "filter", id: `filter of ${identity}`, name, by: "fault" }, async () => {
      if ((await this.#inspect(container))?.identity !== identity) return true;
      const state = await this.inForce(container);
      return !state || state.incoming.length + state.outgoing.length + state.shaped.length === 0;
    });
  }
}

/** @throws CodedError NR-DOCKER-KERNEL if the engine's kernel doesn't support one of the faults */
export function checkKernelSupport(kernel: Kernel, { incoming, outgoing }: Traffic, url: string): void {
  const missing = [
    !kernel.cut && "filter packets",
    !kernel.loss && incoming.some(({ loss }) => loss < 1) && "drop packets at random",
    !kernel.delay && outgoing.some(isDelayed) && "delay packets",
    !kernel.bandwidth && outgoing.some(({ bandwidthKbit }) => bandwidthKbit !== undefined) && "limit bandwidth",
  ].find(Boolean);
  if (!missing) return;
  throw new CodedError("NR-DOCKER-KERNEL", `the kernel at ${url} can't ${missing}: ${kernel.refusals}`, {
    hint: "Load the kernel module that the message names, or remove such faults from the scenario.",
  });
}

function notIn(container: string, network: string): CodedError {
  return new CodedError("NR-DOCKER-FILTER", `${container} is not in the network ${network}`, {
    hint: "Another program disconnected the container. Check with docker network inspect.",
  });
}
