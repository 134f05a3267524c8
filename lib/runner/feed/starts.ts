import type { Cluster, RunningNode } from "../../model/backend/cluster.ts";
import type { ChainInfo } from "../../model/chain/types.ts";
import type { EventSink } from "../../model/events/events.ts";
import type { ChainProtocol } from "../../model/node/chain-rules.ts";
import { serverErrorOf } from "../../model/node/status-error.ts";
import type { Plan } from "../../model/plan.ts";

export interface StartOptions {
  readonly cluster: Cluster;
  readonly events: EventSink;
  /** The bootstrap period that the plan gives nodes which start later, in ms. */
  readonly bootstrapMs?: number | undefined;
  /** Identifies the configuration patches that change how a node handles its chain. Absent if no patch can do that. */
  readonly altering?: { readonly keys: ChainProtocol["alteringKeys"]; readonly programs: Plan["programs"] } | undefined;
}

/** Records the facts about a node that can't change until it restarts. Each fact is recorded once per start. */
export class Starts {
  readonly #options: StartOptions;
  readonly #latest = new Map<string, { readonly start: number; isOnline: boolean; hasErred: boolean }>();

  constructor(options: StartOptions) {
    this.#options = options;
  }

  answered(running: RunningNode, { mode }: ChainInfo): void {
    const { events, bootstrapMs: periodMs } = this.#options;
    const { planned, start } = running;
    const node = planned.name;
    let latest = this.#latest.get(node);
    if (!latest || latest.start < start) {
      latest = { start, isOnline: false, hasErred: false };
      this.#latest.set(node, latest);
      if (this.#isAltered(running)) events.emit("node.altered", { node, start });
      const isLater = start > 1 || planned.joinsLate;
      if (periodMs && isLater && mode === "Bootstrapping") events.emit("node.bootstrapping", { node, start, periodMs });
    }
    if (latest.start !== start || latest.isOnline || mode !== "Online") return;
    latest.isOnline = true;
    events.emit("node.online", { node, start });
  }

  /** A node that is still starting may fail to answer, so only errors after its first answer count. */
  failed({ planned: { name: node }, start }: RunningNode, thrown: unknown): void {
    const latest = this.#latest.get(node);
    const answer = serverErrorOf(thrown);
    if (!answer || latest?.start !== start || latest.hasErred) return;
    latest.hasErred = true;
    this.#options.events.emit("node.erred", { node, start, ...answer });
  }

  #isAltered({ planned }: RunningNode): boolean {
    const { altering, cluster } = this.#options;
    if (!altering) return false;
    const { args = [], patch, program = planned.program } = cluster.starts?.settingsOf(planned.name) ?? {};
    const patches = [planned.configPatch, altering.programs?.find(({ name }) => name === program)?.configPatch, patch];
    return args.length > 0 || patches.some((one) => Object.keys(one ?? {}).some((key) => altering.keys.includes(key)));
  }
}
