import type { Clock } from "../../core/clock.ts";
import type { Engine } from "../../host/docker/engine/engine.ts";
import { type Kernel, kernelCan, NARROW_LINK } from "../../host/docker/packet-filter/kernel.ts";
import { checkKernelSupport, Filters } from "../../host/docker/packet-filter/packet-filter.ts";
import { toolsImage } from "../../host/docker/packet-filter/tools-image.ts";
import { type Traffic, trafficOf } from "../../host/docker/packet-filter/traffic.ts";
import type { BoundNode } from "../../model/backend/binding.ts";
import type { Capability } from "../../model/backend/capability.ts";
import type { FilteredPeer } from "../../model/backend/cluster.ts";
import type { Inventory } from "../../model/backend/inventory.ts";
import type { LinkCondition } from "../../model/conditions.ts";

/** Identifies a run and the engine whose kernel injects its link faults. */
export interface FaultPlace {
  readonly engine: Engine;
  readonly runId: string;
  readonly clock: Clock;
}

interface RunLinksOptions extends FaultPlace {
  readonly inventory: Inventory;
  /** Name of the network that the nodes share. */
  readonly peers: string;
  readonly nodes: readonly BoundNode[];
}

/**
 * Checks that link faults are possible before the run creates anything.
 * @throws CodedError NR-DOCKER-TOOLS, NR-DOCKER-KERNEL, and other NR-DOCKER-*
 */
export async function checkTools(place: FaultPlace, needs: readonly Capability[]): Promise<void> {
  const { kernel } = await prepareTools(place);
  // Only bandwidth limits need kernel support, because the nodes can inject the other link faults themselves.
  if (needs.includes("link.bandwidth")) checkKernelSupport(kernel, NARROW_LINK, place.engine.address.url);
}

async function prepareTools({ engine, runId, clock }: FaultPlace): Promise<{ image: string; kernel: Kernel }> {
  const { name: image } = await toolsImage(engine, { clock });
  return { image, kernel: await kernelCan(engine, { runId, image, clock }) };
}

/**
 * Applies link conditions between a run's containers in the kernel where possible, and leaves the rest to the nodes.
 * The tools are prepared on first use, so any asynchronous method may throw NR-DOCKER-TOOLS or another NR-DOCKER-*.
 */
export class RunLinks {
  readonly #options: RunLinksOptions;
  #filters: Promise<Filters> | undefined;
  /** The kernel's features are detected on first use; undefined until then. */
  #kernel: Kernel | undefined;

  constructor(options: RunLinksOptions) {
    this.#options = options;
  }

  /** Returns the link faults that the kernel can't inject, which the nodes must therefore apply themselves. */
  ownLinks(links: readonly LinkCondition[]): readonly LinkCondition[] {
    const kernel = this.#kernel;
    if (!kernel) return [];
    return links
      .map((link) => without(link, { loss: this.#kernelDrops(link), delay: kernel.delay }))
      .filter(({ loss, delayMs, jitterMs }) => loss > 0 || delayMs > 0 || jitterMs > 0);
  }

  /** Returns true if the kernel must block any link of this node completely. */
  async isCut(node: string, links: readonly LinkCondition[]): Promise<boolean> {
    await this.#open();
    return links.some((link) => link.loss === 1 && [link.from, link.to].includes(node) && this.#kernelDrops(link));
  }

  /** Applies a node's partition rules. Call this before the container joins its peers' network. */
  async cut(node: string, container: string, links: readonly LinkCondition[]): Promise<void> {
    const filters = await this.#open();
    const { incoming, outgoing } = this.#trafficOf(node, links);
    const cuts = outgoing.filter(({ cut }) => cut).map(({ to }) => ({ to, cut: true, delayMs: 0, jitterMs: 0 }));
    await filters.apply(container, { incoming, outgoing: cuts });
  }

  /** Replaces the conditions of a node's container. Does nothing if it isn't running. */
  async apply(node: string, container: string, links: readonly LinkCondition[]): Promise<void> {
    const filters = await this.#open();
    await filters.apply(container, this.#trafficOf(node, links));
  }

  /** Returns the kernel's filter counters for a node's traffic; null if the node isn't running. */
  async filtered(container: string): Promise<readonly FilteredPeer[] | null> {
    const state = await (await this.#open()).inForce(container);
    if (!state) return null;
    const named = (address: string) => this.#options.nodes.find(({ host }) => host === address)?.name ?? address;
    return [
      ...state.incoming.map(({ from, seen, dropped }) => ({ peer: named(from), way: "in" as const, seen, dropped })),
      ...state.outgoing.map(({ to, dropped }) => ({ peer: named(to), way: "out" as const, seen: dropped, dropped })),
      ...state.shaped.map(({ to, kbit, bytes, sent, waited, dropped }) => ({
        peer: named(to),
        way: "out" as const,
        seen: sent + dropped,
        dropped,
        line: { kbit, bytes, waited },
      })),
    ];
  }

  #open(): Promise<Filters> {
    const { engine, runId, clock, inventory, peers } = this.#options;
    this.#filters ??= prepareTools(this.#options).then(({ image, kernel }) => {
      this.#kernel = kernel;
      return new Filters(engine, { runId, image, network: peers, clock, inventory });
    });
    return this.#filters;
  }

  #kernelDrops({ loss }: LinkCondition): boolean {
    return this.#kernel?.[loss === 1 ? "cut" : "loss"] ?? false;
  }

  #trafficOf(node: string, links: readonly LinkCondition[]): Traffic {
    const supported = links.map((link) =>
      without(link, { loss: !this.#kernelDrops(link), delay: !this.#kernel?.delay }),
    );
    return trafficOf(node, supported, (peer) => this.#options.nodes.find(({ name }) => name === peer)?.host ?? peer);
  }
}

function without(link: LinkCondition, { loss, delay }: { loss: boolean; delay: boolean }): LinkCondition {
  return { ...link, ...(loss && { loss: 0 }), ...(delay && { delayMs: 0, jitterMs: 0 }) };
}
