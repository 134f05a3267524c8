/** The calls that cut, delay and heal links. Each injects a fault as a step would, and holds it until `heal`. */

import { type Duration } from "../../core/duration.ts";
import { type BodyOf, listOf } from "../../model/control-calls.ts";
import { foldFaults } from "../../model/evidence/folds/faults.ts";
import { names } from "../../model/evidence/text.ts";
import { runsIn } from "../../model/traits.ts";
import { linkFaultsOf } from "../faults/run/links.ts";
import { slotsForBlocks } from "../steps/deadline.ts";
import { type StepFaults, stepFaults } from "../steps/faults.ts";
import type { StepTools } from "../steps/tools.ts";
import { type Members, refusal } from "./members.ts";
import type { Sides } from "./sides.ts";

/**
 * Nodes may need this many new blocks to recover from a link fault: the first tells a node what it missed, and the
 * others resolve ties between branches.
 */
const RECOVERY_BLOCKS = 3;

interface Held {
  readonly title: string;
  release(): void;
  /** Settles once the nodes have recovered. */
  readonly over: Promise<void>;
}

export class Links {
  readonly #tools: StepTools;
  readonly #members: Members;
  readonly #faults: StepFaults;
  #held: Held[] = [];
  #isSetByAttach = false;

  constructor(tools: StepTools, members: Members, sides: Sides) {
    this.#tools = tools;
    this.#members = members;
    const { nodeKind, plan } = tools.ctx;
    const recovery = {
      // `heal` ends its faults one after another, so faults that are still ending don't count as preventing recovery.
      isPossible: () => sides.canAgree(this.inForce.length === 0),
      // Extend the deadline for recovery while some nodes are down. The usual deadline assumes that all stake is online
      // and makes blocks.
      extraMs() {
        const up = sides.groups().flat();
        if (up.length === members.nodes.length) return 0;
        return slotsForBlocks(RECOVERY_BLOCKS, sides.occupancyOf(up)) * plan.consensus.slotMs;
      },
    };
    this.#faults = stepFaults({ ...tools, needs: tools.able, ...(nodeKind.chain && { recovery }) });
  }

  get inForce(): string[] {
    return [...this.#held.map(({ title }) => title), ...(this.#isSetByAttach ? ["a fault of an attached run"] : [])];
  }

  async partition(nodes: BodyOf<"partition">["targets"]): Promise<void> {
    this.#members.requireAble("link.partition");
    const targets = this.#targets("cut off", nodes);
    const title = `cut off ${targets.toSorted().join(", ")}`;
    if (this.inForce.includes(title))
      throw refusal("STATE", `can't ${title}, because that partition is in force`, "Heal it first.");
    await this.#hold(title, (meanwhile) => this.#faults.partition({ targets }, meanwhile));
  }

  async delay({ targets: nodes, ...times }: BodyOf<"delay">): Promise<void> {
    this.#members.requireAble("link.delay");
    const options = { targets: this.#targets("slow", nodes), ...(times as { delay: Duration }) };
    const title = `slow ${names(options.targets)} by ${times.delay}`;
    // Refuse to delay links that are all cut. The run could never observe such a delay, and would end as inconclusive.
    if (options.targets.every((name) => this.#isCutOff(name))) {
      const hint = "Heal the links first, or delay them before the partition.";
      throw refusal("STATE", `can't ${title}, because all those links are cut`, hint);
    }
    await this.#hold(title, (meanwhile) => this.#faults.delay(options, meanwhile));
  }

  async heal(): Promise<void> {
    if (this.#isSetByAttach) await this.set({ conditions: [] });
    await this.#lift(this.#held.splice(0));
  }

  /** Ends only the newest fault. */
  async healLast(): Promise<void> {
    await this.#lift(this.#held.splice(-1));
  }

  async #lift(held: readonly Held[]): Promise<void> {
    for (const { release } of held) release();
    const failed = (await Promise.allSettled(held.map(({ over }) => over))).find(({ status }) => status === "rejected");
    if (failed?.status === "rejected") throw failed.reason;
  }

  /** Replaces the link conditions that a run attached to this network (`attach --run`) has set. */
  async set({ conditions }: BodyOf<"setLinks">): Promise<void> {
    const { ctx } = this.#tools;
    for (const { from, to, loss, delayMs, jitterMs, bandwidthKbit } of conditions) {
      for (const name of [from, to]) this.#members.stateOf(name);
      if (loss > 0) this.#members.requireAble(loss === 1 ? "link.partition" : "link.loss");
      if (delayMs + jitterMs > 0) this.#members.requireAble("link.delay");
      if (bandwidthKbit !== undefined) this.#members.requireAble("link.bandwidth");
    }
    if (conditions.length === 0 && !this.#isSetByAttach) return;
    this.#isSetByAttach = conditions.length > 0;
    const title = `${conditions.length > 0 ? "impair" : "heal"} links for an attached run`;
    await this.#tools.step({ title, nodes: [] }, () => this.#tools.control.setLinks(conditions, ctx.signal));
  }

  /** Returns true if cut links separate a node or service from all its running peers. */
  #isCutOff(name: string): boolean {
    const { cluster } = this.#tools.ctx;
    const members = this.#members;
    const peers = members.nodes.includes(name) ? cluster.node(name).planned.neighbours : members.all;
    const running = peers.filter((peer) => peer !== name && members.stateOf(peer) === "running");
    const cuts = linkFaultsOf(cluster)
      .inForce()
      .filter(({ from, loss }) => from === name && loss === 1);
    return cuts.length > 0 && running.every((peer) => cuts.some(({ to }) => to === peer));
  }

  #targets(verb: string, named: string | readonly string[]): string[] {
    const nodes = listOf(named);
    for (const name of nodes) this.#members.require(verb, name, "running");
    const { cluster, plan } = this.#tools.ctx;
    const service = nodes.find((name) => !this.#members.nodes.includes(name));
    if (service !== undefined && !cluster.gated && !runsIn(plan.deployer, "containers")) {
      const hint = 'Add .allowFaults("partition", "delay") to the scenario.';
      throw refusal("STATE", `the network was not prepared to ${verb} the service ${service}`, hint);
    }
    const [paused] = this.#members.paused;
    if (paused === undefined) return [...new Set(nodes)];
    const message = `a fault of links can't be verified while ${paused} is paused`;
    throw refusal("STATE", message, "Change the links first, and then pause it.");
  }

  async #hold(title: string, inject: (meanwhile: () => Promise<void>) => Promise<void>): Promise<void> {
    const { recorded, ctx } = this.#tools;
    const from = recorded.length;
    const begun = Promise.withResolvers<void>();
    const released = Promise.withResolvers<void>();
    const release = () => released.resolve();
    const over = inject(async () => {
      ctx.signal.addEventListener("abort", release, { once: true });
      begun.resolve();
      await released.promise;
      ctx.signal.removeEventListener("abort", release);
    });
    await Promise.race([begun.promise, over]);
    const unseen = foldFaults(recorded.slice(from)).find(({ state }) => state === "ineffective");
    if (!unseen) return void this.#held.push({ title, release, over });
    release();
    await over;
    throw refusal("FAILED", `the fault showed no effect, and was undone: ${unseen.seen}`);
  }
}
