import * as v from "valibot";
import type { Duration } from "../../core/duration.ts";
import type { Consensus } from "../../model/node/node-chain.ts";
import { fraction, type Json, TIE_BREAKS } from "../../model/plan.ts";
import { MAX_NODES } from "../../plan/bounds.ts";
import { callSite } from "../../plan/call-site.ts";
import { type Read, readDuration, readJsonObject, readWhole, refusal } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import type { Layout } from "../../plan/written.ts";
import type { Draft } from "./draft.ts";
import { type Limits, takeLimits } from "./limits.ts";
import { mergedInto, type Site } from "./part.ts";
import type { ScenarioBuilder } from "./scenario.ts";

/**
 * Configures the network: its nodes, their connections and their consensus parameters. `build()` reports any problem, with
 * the line of its call.
 */
export class TopologyBuilder {
  readonly #draft: Draft;
  readonly #scenario: ScenarioBuilder;

  /** @internal */
  constructor(draft: Draft, scenario: ScenarioBuilder) {
    draft.watch(this);
    this.#draft = draft;
    this.#scenario = scenario;
  }

  /**
   * Connects every node to the first node only. This layout is the default.
   * @example .networkStar().validators(4)
   */
  networkStar(): this {
    return this.#layout("star", callSite(this.networkStar));
  }

  /**
   * Connects each node to the one before it and the one after it.
   * @example .networkChain().validators(4)
   */
  networkChain(): this {
    return this.#layout("chain", callSite(this.networkChain));
  }

  /**
   * Connects all nodes to each other.
   * @example .networkFull().validators(4)
   */
  networkFull(): this {
    return this.#layout("full", callSite(this.networkFull));
  }

  /**
   * Leaves all nodes stopped, so that your steps start each node and choose its peers. A layout such as `networkStar()`
   * then has no effect.
   * @example .validators(3).startedBySteps()
   */
  startedBySteps(): this {
    this.#draft.part("topology.startedBySteps", callSite(this.startedBySteps)).wrote();
    this.#draft.document.topology.startedBySteps = true;
    return this;
  }

  /**
   * Sets the number of validators, the nodes that make blocks: `validator-0`, `validator-1` ...
   * @param count 0 to 65,000; 0 by default, but a network has at least one node
   * @example .validators(3)
   */
  validators(count: number): this {
    return this.#nodes("validators", count, callSite(this.validators));
  }

  /**
   * Sets the number of executors, validators that also disperse blobs: `executor-0`, `executor-1` ...
   * @param count 0 to 65,000; 0 by default
   * @example .executors(1)
   */
  executors(count: number): this {
    return this.#nodes("executors", count, callSite(this.executors));
  }

  /** A former name of `validators`. */
  nodes(count: number): this {
    return this.#nodes("validators", count, callSite(this.nodes), "nodes");
  }

  /**
   * Merges a patch into one node's configuration file. Nested objects are merged too, and any other value replaces the
   * old value.
   * @param index position among all nodes: validators first, then executors
   * @param patch a plain JSON object
   * @example .nodeConfigPatch(0, { logLevel: "DEBUG" })
   */
  nodeConfigPatch(index: number, patch: { readonly [key: string]: Json }): this {
    const read = readJsonObject(`nodeConfigPatch(${shown(index)}, ...)`, patch);
    const part = this.#draft.part("topology.configPatch", callSite(this.nodeConfigPatch));
    const { configPatches } = this.#draft.document.topology;
    const earlier = typeof index === "number" ? configPatches[index] : undefined;
    part.set(configPatches, index, forNode("nodeConfigPatch", index, mergedInto(earlier, read)));
    return this;
  }

  /**
   * Sets a node's stake, which determines how often the node makes a block compared with the other nodes.
   * @param index position among all nodes: validators first, then executors
   * @param value the value of the note that holds the stake, at least 1; 1,000 by default
   * @example .stake(0, 5_000)
   */
  stake(index: number, value: number): this {
    const read = readWhole(`stake(${shown(index)}, ${shown(value)})`, value, 1);
    const part = this.#draft.part("topology.stake", callSite(this.stake));
    part.set(this.#draft.document.topology.stakes, index, forNode("stake", index, read));
    return this;
  }

  /**
   * Gives the second node the stake key of the first node, so that both nodes make blocks in the same slots.
   * @example .validators(3).sharedStake()
   */
  sharedStake(): this {
    this.#draft.part("topology.sharedStake", callSite(this.sharedStake)).wrote();
    this.#draft.document.topology.sharedStake = true;
    return this;
  }

  /**
   * Limits the memory and CPU time of each node. Only the backends `compose` and `k8s` enforce resource limits, and
   * `plan` warns you on other backends.
   * @param limits memory, CPUs or both; a second call replaces the first
   * @example .limits({ memory: "512MiB", cpus: 0.5 })
   */
  limits(limits: Limits): this {
    const value = takeLimits(this.#draft.part("topology.limits", callSite(this.limits)), "limits", limits);
    if (value) this.#draft.document.topology.limits = value;
    return this;
  }

  /**
   * Sets the length of a slot, which is `"2s"` by default. Real nodes need slots of whole seconds. CONSENSUS_SLOT_TIME
   * and `--profile fast` override the slot length.
   * @example .slotDuration("1s")
   */
  slotDuration(length: Duration): this {
    return this.#consensus("slotMs", callSite(this.slotDuration), readSlot(length));
  }

  /**
   * Sets the security parameter k: the depth at which a block is final, and the longest possible fork.
   * @param k at least 1; 10 by default. CONSENSUS_SECURITY_PARAM and `--profile fast` override the security parameter.
   * @example .securityParam(30)
   */
  securityParam(k: number): this {
    return this.#consensus("k", callSite(this.securityParam), readWhole("securityParam", k, 1));
  }

  /**
   * Sets the active slot coefficient f: the probability that a slot gets a block when all nodes are running.
   * @param f above 0, at most 1; 0.9 by default. CONSENSUS_ACTIVE_SLOT_COEFF overrides it
   * @example .activeSlotCoeff(0.5)
   */
  activeSlotCoeff(f: number): this {
    return this.#consensus("f", callSite(this.activeSlotCoeff), readCoefficient(f));
  }

  /**
   * Sets which of two equally long chains an embedded node keeps.
   * @param rule `"smaller-id"`, the default, makes nodes agree immediately; `"first-seen"` is the real node's rule
   * @example .tieBreak("first-seen")
   */
  tieBreak(rule: Consensus["tieBreak"]): this {
    return this.#consensus("tieBreak", callSite(this.tieBreak), readTieBreak(rule));
  }

  /**
   * Returns the scenario's builder, so that a chain of calls can continue.
   * @example .validators(3).apply().wallets(10)
   */
  apply(): ScenarioBuilder {
    return this.#scenario;
  }

  #layout(layout: Layout, at: Site): this {
    this.#draft.part("topology.layout", at).wrote();
    this.#draft.document.topology.layout = layout;
    return this;
  }

  #nodes(role: "validators" | "executors", count: number, at: Site, call: string = role): this {
    const read = readWhole(`${call}(${shown(count)})`, count, 0, MAX_NODES);
    this.#draft.part("topology", at).set(this.#draft.document.topology, role, read);
    return this;
  }

  #consensus<K extends keyof Consensus>(key: K, at: Site, read: Read<Consensus[K]>): this {
    this.#draft.part("consensus", at).set(this.#draft.document.consensus, key, read);
    return this;
  }
}

/** Returns `read`, or a validation error if `index` can't be the index of a node. */
function forNode<T>(call: string, index: unknown, read: Read<T>): Read<T> {
  const position = readWhole(`${call}(${shown(index)}, ...)`, index, 0, MAX_NODES - 1);
  return "refusal" in position ? position : read;
}

/** Refuses fractions of a millisecond, because nodes count time in whole milliseconds. */
function readSlot(length: unknown): Read<number> {
  const read = readDuration("slotDuration", length);
  if ("refusal" in read || Number.isInteger(read.value)) return read;
  const message = `slotDuration: ${read.value} ms is not a whole number of milliseconds`;
  return refusal(message, `Write "${Math.max(1, Math.round(read.value))}ms".`, "NR-PLAN-SLOT");
}

function readCoefficient(f: unknown): Read<number> {
  if (v.is(fraction, f)) return { value: f };
  const message = `activeSlotCoeff(${shown(f)}): the active slot coefficient must be above 0 and at most 1`;
  return refusal(message, "Write a number such as 0.9, the default.", "NR-PLAN-CONSENSUS");
}

function readTieBreak(rule: Consensus["tieBreak"]): Read<Consensus["tieBreak"]> {
  if (TIE_BREAKS.includes(rule)) return { value: rule };
  const hint = 'Write "smaller-id", the default, or "first-seen".';
  return refusal(`tieBreak(${shown(rule)}): there is no such rule`, hint, "NR-PLAN-CONSENSUS");
}
