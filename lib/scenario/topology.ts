import * as v from "valibot";
import type { Duration } from "../core/duration.ts";
import type { Consensus } from "../model/node-kind.ts";
import {
  activeSlotCoeff,
  type Json,
  LEAST_CPUS,
  LEAST_MEMORY_MIB,
  MOST_MEMORY_MIB,
  type NodeLimits,
} from "../model/plan.ts";
import { callSite } from "../plan/call-site.ts";
import { MAX_NODES } from "../plan/limits.ts";
import { type Read, readDuration, readJsonObject, readWhole, refusal } from "../plan/read.ts";
import { shown } from "../plan/shown.ts";
import type { Layout } from "../plan/topology.ts";
import { type Draft, readOptions, type Site } from "./draft.ts";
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
    this.#draft = draft;
    this.#scenario = scenario;
  }

  /** Connects all nodes to the first one, and to no other. The default. */
  networkStar(): this {
    return this.#layout("star", callSite(this.networkStar));
  }

  /** Connects each node to the one before it and the one after it. */
  networkChain(): this {
    return this.#layout("chain", callSite(this.networkChain));
  }

  /** Connects all nodes to each other. */
  networkFull(): this {
    return this.#layout("full", callSite(this.networkFull));
  }

  /**
   * Sets the number of validators, the nodes that make blocks: `validator-0`, `validator-1` ...
   * @param count 0 to 65,000; 0 by default, but a network has at least one node
   */
  validators(count: number): this {
    return this.#nodes("validators", count, callSite(this.validators));
  }

  /**
   * Sets the number of executors, validators that also disperse blobs: `executor-0`, `executor-1` ...
   * @param count 0 to 65,000; 0 by default
   */
  executors(count: number): this {
    return this.#nodes("executors", count, callSite(this.executors));
  }

  /**
   * Sets the number of nodes in a network without roles. The same as `validators`.
   * @param count 0 to 65,000
   */
  nodes(count: number): this {
    return this.#nodes("validators", count, callSite(this.nodes), "nodes");
  }

  /**
   * Changes one node's configuration file: the patch is merged into it, objects key by key.
   * @param index position among all nodes: validators first, then executors
   * @param patch a plain JSON object
   */
  nodeConfigPatch(index: number, patch: { readonly [key: string]: Json }): this {
    const at = callSite(this.nodeConfigPatch);
    this.#ofNode(
      "configPatch",
      "nodeConfigPatch",
      index,
      at,
      readJsonObject(`nodeConfigPatch(${shown(index)}, ...)`, patch),
      (value) => {
        this.#draft.document.topology.configPatches[index] = value;
      },
    );
    return this;
  }

  /**
   * Sets a node's stake, which determines how often it wins the lottery relative to the others.
   * @param index position among all nodes: validators first, then executors
   * @param value the value of its leader note, at least 1; 1,000 by default
   */
  stake(index: number, value: number): this {
    const at = callSite(this.stake);
    const read = readWhole(`stake(${shown(index)}, ${shown(value)})`, value, 1, Number.MAX_SAFE_INTEGER);
    this.#ofNode("stake", "stake", index, at, read, (stake) => {
      this.#draft.document.topology.stakes[index] = stake;
    });
    return this;
  }

  /**
   * Limits the resources of each node. Only compose and k8s can enforce this; with the others, `plan` warns.
   * @param limits memory, processors or both; a second call replaces the first
   * @example .limits({ memory: "512MiB", cpus: 0.5 })
   */
  limits(limits: Limits): this {
    const at = callSite(this.limits);
    const given = readOptions(this.#draft, "topology.limits", "limits", at, limits, ["memory", "cpus"]);
    // Anything that is not an object has been refused already.
    if (given !== limits) return this;
    this.#draft.take("topology.limits", at, readLimits(given), (value) => {
      this.#draft.document.topology.limits = value;
    });
    return this;
  }

  /**
   * Sets the slot length, `"2s"` by default. Real nodes need whole seconds. CONSENSUS_SLOT_TIME and `--profile fast`
   * override it.
   */
  slotDuration(length: Duration): this {
    const at = callSite(this.slotDuration);
    const read = readDuration("slotDuration", length);
    return this.#consensus("slotMs", at, wholeMs("slotDuration", read));
  }

  /**
   * Sets the security parameter k: the depth at which a block is final, and the longest possible fork.
   * @param k at least 1; 10 by default. CONSENSUS_SECURITY_PARAM and `--profile fast` override it
   */
  securityParam(k: number): this {
    const at = callSite(this.securityParam);
    return this.#consensus("k", at, readWhole("securityParam", k, 1, Number.MAX_SAFE_INTEGER));
  }

  /**
   * Sets the active slot coefficient f: the probability that the whole stake wins a slot.
   * @param f above 0, at most 1; 0.9 by default. CONSENSUS_ACTIVE_SLOT_COEFF overrides it
   */
  activeSlotCoeff(f: number): this {
    const at = callSite(this.activeSlotCoeff);
    return this.#consensus("f", at, readCoefficient(f));
  }

  /**
   * Sets which of two equally long chains an embedded node keeps.
   * @param rule `"smaller-id"`, the default, makes nodes agree at once; `"first-seen"` is the real node's rule
   */
  tieBreak(rule: Consensus["tieBreak"]): this {
    const at = callSite(this.tieBreak);
    return this.#consensus("tieBreak", at, readTieBreak(rule));
  }

  /** Returns to the scenario. Optional. */
  apply(): ScenarioBuilder {
    return this.#scenario;
  }

  #layout(layout: Layout, at: Site): this {
    this.#draft.wrote("topology.layout", at);
    this.#draft.document.topology.layout = layout;
    return this;
  }

  #nodes(role: "validators" | "executors", count: number, at: Site, call: string = role): this {
    this.#draft.take(`topology.${role}`, at, readWhole(`${call}(${shown(count)})`, count, 0, MAX_NODES), (value) => {
      this.#draft.document.topology[role] = value;
    });
    return this;
  }

  #consensus<K extends keyof Consensus>(key: K, at: Site, read: Read<Consensus[K]>): this {
    this.#draft.take(`consensus.${key}`, at, read, (value) => {
      this.#draft.document.consensus[key] = value;
    });
    return this;
  }

  #ofNode<T>(field: string, call: string, index: number, at: Site, read: Read<T>, use: (value: T) => void): void {
    const path = `topology.${field}.${String(index)}`;
    const position = readWhole(`${call}(${shown(index)}, ...)`, index, 0, MAX_NODES - 1);
    this.#draft.take(path, at, "refusal" in position ? position : read, use);
  }
}

/** Refuses fractions of a millisecond, which nodes' clocks can't count. */
function wholeMs(call: string, read: Read<number>): Read<number> {
  if ("refusal" in read || Number.isInteger(read.value)) return read;
  return refusal(
    `${call}: ${read.value} ms is not a whole number of milliseconds`,
    `Write "${Math.max(1, Math.round(read.value))}ms".`,
    "NR-PLAN-SLOT",
  );
}

function readCoefficient(f: unknown): Read<number> {
  if (v.is(activeSlotCoeff, f)) return { value: f };
  return refusal(
    `activeSlotCoeff(${shown(f)}): the active slot coefficient must be above 0 and at most 1`,
    "Write a number such as 0.9, the default.",
    "NR-PLAN-CONSENSUS",
  );
}

function readTieBreak(rule: unknown): Read<Consensus["tieBreak"]> {
  if (rule === "smaller-id" || rule === "first-seen") return { value: rule };
  return refusal(
    `tieBreak(${shown(rule)}): there is no such rule`,
    'Write "smaller-id", the default, or "first-seen".',
    "NR-PLAN-CONSENSUS",
  );
}

/** An amount of memory: `"512MiB"`, `"1.5GiB"`. */
export type MemorySize = `${number}${"MiB" | "GiB"}`;

/** Limits on the resources of each node. */
export interface Limits {
  /** Memory, at least `"6MiB"`. A node that uses more is killed. */
  readonly memory?: MemorySize;
  /** Processors, at least 0.01; 0.5 is half of one processor's time. A node that needs more is slowed down. */
  readonly cpus?: number;
}

const UNIT_MIB = { MiB: 1, GiB: 1_024 } as const;
const FORM = /^(\d+(?:\.\d+)?)(MiB|GiB)$/;

/** Converts limits to the plan's format. */
export function readLimits(limits: Limits, call = "limits"): Read<NodeLimits> {
  const { memory, cpus } = limits;
  if (Object.keys(limits).length === 0)
    return refusal(
      `${call} needs memory, cpus or both`,
      call === "limits" ? 'Write limits({ memory: "512MiB", cpus: 0.5 }).' : 'Write { memory: "512MiB", cpus: 0.5 }.',
    );
  const memoryMiB = memory === undefined ? undefined : memoryOf(memory);
  if (memoryMiB === null) {
    const range = `from "${LEAST_MEMORY_MIB}MiB" to "${MOST_MEMORY_MIB / UNIT_MIB.GiB}GiB"`;
    return refusal(
      `${call} memory: ${shown(memory)} is not an amount ${range}`,
      'Write an amount such as "512MiB" or "1.5GiB".',
    );
  }
  if (cpus !== undefined && !(Number.isFinite(cpus) && cpus >= LEAST_CPUS))
    return refusal(
      `${call} cpus: ${shown(cpus)} is not a number of at least ${LEAST_CPUS}`,
      "Write a number such as 0.5 for half of one processor's time.",
    );
  return { value: { ...(memoryMiB !== undefined && { memoryMiB }), ...(cpus !== undefined && { cpus }) } };
}

/** Converts an amount such as `"1.5GiB"` to MiB; returns null if it is invalid. */
export function memoryOf(written: unknown): number | null {
  const [, amount, unit] = (typeof written === "string" && FORM.exec(written)) || [];
  if (amount === undefined) return null;
  const mib = Number(amount) * UNIT_MIB[unit as keyof typeof UNIT_MIB];
  return mib >= LEAST_MEMORY_MIB && mib <= MOST_MEMORY_MIB ? mib : null;
}
