import { must } from "../../../core/errors.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { quoteLog } from "../../../model/evidence/log-quote.ts";
import type { StartSettings } from "../../../model/node/start-settings.ts";
import type { Sight } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import { startsOf } from "./start-options.ts";
import { askEach } from "./state-waits.ts";
import { viewOf, whyNotOnline } from "./views.ts";

const CALL_TIMEOUT_MS = 2_000;

/** One start of a node by a step. */
export class Launch {
  readonly #tools: StepTools;
  readonly #name: string;
  readonly #settings: StartSettings;
  /** The length of the node's log before this start. */
  #earlierLines = 0;

  constructor(tools: StepTools, name: string, settings: StartSettings) {
    this.#tools = tools;
    this.#name = name;
    this.#settings = settings;
  }

  /** Starts the node's process, without waiting for an answer. */
  async begin(): Promise<void> {
    const { ctx, outside } = this.#tools;
    await outside(async () => {
      for (const _ of ctx.cluster.log?.(this.#name) ?? []) this.#earlierLines++;
    });
    ctx.cluster.starts?.choose(this.#name, this.#withSources());
    await ctx.cluster.control.start(this.#name, ctx.signal);
  }

  /** A node that doesn't store its chain would start a new one, so it must download the chain from its peers. */
  #withSources(): StartSettings {
    const { feed, nodeKind } = this.#tools.ctx;
    const { peers, downloadFrom } = this.#settings;
    if (!nodeKind.program.forgetsChain || !peers || downloadFrom) return this.#settings;
    const sources = feed.views().flatMap(({ node, height }) => (height > 0 && peers.includes(node) ? [node] : []));
    return sources.length > 0 ? { ...this.#settings, downloadFrom: sources } : this.#settings;
  }

  /** Makes the node a member of the network, and records its links. */
  join(): void {
    const { ctx, leftDown } = this.#tools;
    const { cluster, events, plan } = ctx;
    const name = this.#name;
    leftDown.delete(name);
    if (!this.#settings.peers && !plan.topology.startedBySteps) return;
    const { settingsOf } = startsOf(this.#tools, "start");
    const dialledBy = (node: string) => settingsOf(node).peers ?? cluster.node(node).planned.neighbours;
    events.emit("node.dialled", { node: name, peers: [...dialledBy(name)], atStart: true });
    // Also record the links from running nodes that have this node as a peer, because they will dial it again.
    for (const { planned } of cluster.running()) {
      if (!dialledBy(planned.name).includes(name) || dialledBy(name).includes(planned.name)) continue;
      events.emit("node.dialled", { node: planned.name, peers: [name], atStart: false });
    }
  }

  /** Checks whether the node answers and, if it has a chain, has shown it. */
  async answers(): Promise<Sight> {
    const { nodeKind, signal } = this.#tools.ctx;
    const { service } = nodeKind;
    if (service) return await this.#ask(async (node) => void (await service.lacks(node, signal)));
    const view = viewOf(this.#tools, this.#name);
    return "holds" in view ? view : { holds: true, seen: `${this.#name} answers` };
  }

  /**
   * Returns true once the node is online, or for a node without a chain, passes its health check. A node may answer
   * requests earlier than that, and still abort its start.
   */
  async isAtWork(): Promise<boolean> {
    const { nodeKind, signal } = this.#tools.ctx;
    const { service } = nodeKind;
    const { holds } = await this.#ask(async (node) =>
      service
        ? (await service.lacks(node, signal)) === null
        : (await whyNotOnline(node, { signal, timeoutMs: CALL_TIMEOUT_MS })) === null,
    );
    return holds === true;
  }

  async #ask(ask: (node: RunningNode) => Promise<boolean | undefined>): Promise<Sight> {
    const look = async (node: RunningNode) => ({ holds: (await ask(node)) ?? true, seen: `${this.#name} answers` });
    return must((await askEach(this.#tools, [this.#name], look))[0], "the sight of a node");
  }

  /** Returns true if the node has logged such a line since this start. */
  async hasLogged(matches: (line: string) => boolean): Promise<boolean> {
    return await this.#tools.outside(async () => this.#lines().some(matches));
  }

  /** Quotes the last lines that the node has logged since this start. */
  async logEnd(): Promise<string> {
    return await this.#tools.outside(async () =>
      quoteLog({ log: () => this.#lines() }, this.#name, "; its log ends with"),
    );
  }

  #lines(): readonly string[] {
    return [...(this.#tools.ctx.cluster.log?.(this.#name) ?? [])].slice(this.#earlierLines);
  }
}
