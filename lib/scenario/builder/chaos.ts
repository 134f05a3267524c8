import type { Duration } from "../../core/duration.ts";
import type { Json } from "../../model/plan.ts";
import { MAX_FAULTS } from "../../plan/bounds.ts";
import { callSite } from "../../plan/call-site.ts";
import { type LastingFault, type NodeFault, readOneChoice, TIMES } from "../../workloads/faults/fields.ts";
import type { Field } from "../../workloads/faults/kind.ts";
import type { Bandwidth } from "../../workloads/faults/kinds/bandwidth.ts";
import type { ClockOffset } from "../../workloads/faults/kinds/clock-offset.ts";
import type { Delay } from "../../workloads/faults/kinds/delay.ts";
import type { Flap } from "../../workloads/faults/kinds/flap.ts";
import type { Join } from "../../workloads/faults/kinds/join.ts";
import type { Loss } from "../../workloads/faults/kinds/loss.ts";
import type { Partition } from "../../workloads/faults/kinds/partition.ts";
import type { PowerCut } from "../../workloads/faults/kinds/power-cut.ts";
import type { ProviderChange } from "../../workloads/faults/kinds/providers.ts";
import type { RollingRestart } from "../../workloads/faults/kinds/rolling-restart.ts";
import type { Upgrade } from "../../workloads/faults/kinds/upgrade.ts";
import {
  FAULT_KINDS,
  type FaultInputs,
  type FaultMethod,
  type FaultName,
  faultMethod,
} from "../../workloads/faults/kinds.ts";
import { ChaosOptionsSchema, RandomRestartsSchema } from "../../workloads/faults/options.ts";
import type { FaultTargets } from "../../workloads/faults/targets.ts";
import type { Site } from "./part.ts";
import { readOption, WorkloadBuilder } from "./workload-builder.ts";

export type {
  Bandwidth,
  ClockOffset,
  Delay,
  Flap,
  Join,
  LastingFault,
  Loss,
  NodeFault,
  Partition,
  PowerCut,
  ProviderChange,
  RollingRestart,
  Upgrade,
};

/** With any of these options, `restart` adds a scheduled fault instead of random restarts. */
const SCHEDULED = ["at", "every", "targets", "when"];

/** Options of random restarts. Chained calls can set them as well. */
export interface RestartOptions {
  /** Shortest time between two restarts; `"10s"` by default. */
  readonly minDelay?: Duration;
  /** Longest time between two restarts; `"30s"` by default. */
  readonly maxDelay?: Duration;
  /** Shortest time before the same node is restarted again; `"60s"` by default, at least `minDelay`. */
  readonly targetCooldown?: Duration;
  /** Restarts validators; true by default. A single validator is never restarted. */
  readonly includeValidators?: boolean;
  /** Restarts executors; true by default. */
  readonly includeExecutors?: boolean;
}

/** Maps each restart option to its key in the plan. */
const RESTART_KEYS = {
  minDelay: "minDelayMs",
  maxDelay: "maxDelayMs",
  targetCooldown: "targetCooldownMs",
  includeValidators: "includeValidators",
  includeExecutors: "includeExecutors",
} as const satisfies Record<keyof RestartOptions, string>;

/**
 * Adds faults, at given times or at random times that depend on the seed. Needs `enableNodeControl()`. Each call adds one
 * fault, except that there is only one set of random restarts.
 */
export class ChaosBuilder extends WorkloadBuilder implements FaultMethods {
  /**
   * Restarts nodes with the same files and addresses. The run sends SIGTERM, and kills a node that hasn't stopped after
   * 5 s. For a `logos` node, it sends SIGINT and waits 30 s.
   * @param options the settings of random restarts, which chained calls can set as well. To schedule a restart instead,
   *   give its time and nodes as for any other fault
   * @example .restart({ at: "20s", targets: "validator-1" })
   */
  restart(
    options: NodeFault & ({ readonly at: Duration } | { readonly every: Duration } | Required<Pick<NodeFault, "when">>),
  ): this;
  restart(
    options: NodeFault & { readonly minDelay: Duration; readonly maxDelay: Duration; readonly targets: FaultTargets },
  ): this;
  restart(options?: RestartOptions): ChaosRestartBuilder;
  restart(options: RestartOptions | NodeFault = {}): ChaosBuilder {
    const at = callSite(this.restart);
    if (typeof options === "object" && options !== null && SCHEDULED.some((key) => key in options)) {
      return this.#add("restart", options, at);
    }
    this.optionsPart(at).child("restart").wrote();
    this.component.options["restart"] ??= {};
    this.#noteEmptiness(at);
    return new ChaosRestartBuilder(this.draft, this.component, this.apply()).setAll(options as RestartOptions, at);
  }

  /**
   * Restarts nodes one by one, each after the previous one has recovered.
   * @example .rollingRestart({ at: "20s", pause: "5s" })
   */
  rollingRestart(options: RollingRestart): this {
    return this.#add("rolling-restart", options, callSite(this.rollingRestart));
  }

  /**
   * Restarts nodes with another of the scenario's programs. Each node keeps the state that its old program stored.
   * @example .upgrade({ at: "30s", to: "new", rollback: "validator-1" })
   */
  upgrade(options: Upgrade): this {
    return this.#add("upgrade", options, callSite(this.upgrade));
  }

  /**
   * Shuts nodes down, and starts them again after `for`.
   * @example .stop({ at: "20s", for: "10s" })
   */
  stop(options: LastingFault): this {
    return this.#add("stop", options, callSite(this.stop));
  }

  /**
   * Kills nodes, and starts them again after `for`.
   * @example .kill({ every: "40s", for: "5s" })
   */
  kill(options: LastingFault): this {
    return this.#add("kill", options, callSite(this.kill));
  }

  /**
   * Freezes nodes for a time: they still accept connections but don't respond.
   * @example .pause({ at: "20s", for: "6s" })
   */
  pause(options: LastingFault): this {
    return this.#add("pause", options, callSite(this.pause));
  }

  /**
   * Stops nodes, deletes their state and starts them after `for`, so they must fetch the whole chain again.
   * @example .wipe({ at: "40s", targets: "validator-2" })
   */
  wipe(options: LastingFault): this {
    return this.#add("wipe", options, callSite(this.wipe));
  }

  /**
   * Makes the nodes' disk writes fail for a time, so nodes may exit. Then frees the disks and restarts the nodes.
   * @example .diskFull({ at: "20s", for: "10s" })
   */
  diskFull(options: LastingFault): this {
    return this.#add("disk-full", options, callSite(this.diskFull));
  }

  /**
   * Kills nodes, discards their newest disk writes, and starts them again after `for`.
   * @example .powerCut({ at: "20s", loses: "5s", for: "4s" })
   */
  powerCut(options: PowerCut): this {
    return this.#add("power-cut", options, callSite(this.powerCut));
  }

  /**
   * Makes nodes register in the ledger as providers of the Blend mix network.
   * @example .declare({ at: "20s", targets: "validator-2" })
   */
  declare(options: ProviderChange): this {
    return this.#add("declare", options, callSite(this.declare));
  }

  /**
   * Makes providers of the Blend mix network withdraw their registrations.
   * @example .withdraw({ at: "2m", targets: "validator-2" })
   */
  withdraw(options: ProviderChange): this {
    return this.#add("withdraw", options, callSite(this.withdraw));
  }

  /**
   * Starts nodes during the run, not at its beginning.
   * @example .join({ at: "30s", targets: "validator-2" })
   */
  join(options: Join): this {
    return this.#add("join", options, callSite(this.join));
  }

  /**
   * Splits the network into sides that can't communicate. A partition in which both sides could finalise blocks is
   * refused, unless the scenario calls `expectDivergence()`.
   * @example .partition({ at: "20s", for: "8s", targets: minority() })
   */
  partition(options: Partition): this {
    return this.#add("partition", options, callSite(this.partition));
  }

  /**
   * Delays messages on links. A delay of a slot or more is refused, because blocks would arrive too late.
   * @example .delay({ at: "20s", delay: "300ms", jitter: "100ms" })
   */
  delay(options: Delay): this {
    return this.#add("delay", options, callSite(this.delay));
  }

  /**
   * Drops a share of the messages on links.
   * @example .loss({ at: "20s", loss: 0.1 })
   */
  loss(options: Loss): this {
    return this.#add("loss", options, callSite(this.loss));
  }

  /**
   * Cuts and restores links repeatedly, like a loose cable. Nodes may stay connected through others.
   * @example .flap({ at: "20s", for: "40s", cut: "2s", period: "10s", links: [["validator-0", "validator-1"]] })
   */
  flap(options: Flap): this {
    return this.#add("flap", options, callSite(this.flap));
  }

  /**
   * Limits the bandwidth of links, so that excess traffic waits. This fault needs containers, `logos` nodes or custom
   * nodes.
   * @example .bandwidth({ at: "20s", for: "20s", rate: "64kbit", targets: "validator-1" })
   */
  bandwidth(options: Bandwidth): this {
    return this.#add("bandwidth", options, callSite(this.bandwidth));
  }

  /**
   * Sets nodes' clocks ahead or behind for a time.
   * @example .clockOffset({ at: "20s", offset: "-4s" })
   */
  clockOffset(options: ClockOffset): this {
    return this.#add("clock-offset", options, callSite(this.clockOffset));
  }

  /**
   * Limits how many nodes faults may take down at the same time.
   * @param count a whole number from 1; 1 by default
   * @example .maxUnavailable(2)
   */
  maxUnavailable(count: number): this {
    return this.set(this.maxUnavailable, "maxUnavailable", ChaosOptionsSchema.entries.maxUnavailable, count);
  }

  /**
   * Lets faults other than `wipe` take down half of the stake or more. The remaining nodes must keep making blocks.
   * @example .allowQuorumLoss()
   */
  allowQuorumLoss(): this {
    return this.turnOn(this.allowQuorumLoss, "allowsQuorumLoss");
  }

  /** Adds a fault to the scenario, unless one of its options is invalid. */
  /**
   * Skips further checks of the workload if all its faults were invalid. Those checks would only add an error about
   * having no faults.
   */
  #noteEmptiness(at: Site): void {
    const { faults, restart } = this.component.options;
    this.optionsPart(at)
      .child("anyFault")
      .setRefused(!faults && !restart);
  }

  #add(kind: FaultName, options: object, at: Site): this {
    const call = faultMethod(kind);
    const faults = (this.component.options["faults"] ?? []) as Json[];
    const part = this.optionsPart(at).child(`faults.${faults.length}`);
    part.wrote();
    if (faults.length === MAX_FAULTS) part.refuse(`a run has at most ${MAX_FAULTS} faults`, "Add fewer faults.");
    const fields: Readonly<Record<string, Field>> = { ...TIMES, ...FAULT_KINDS[kind].fields };
    const given = part.options(call, options as Record<string, unknown>, Object.keys(fields));
    if (!part.isRefused) part.take(readOneChoice(call, given));
    const fault: Record<string, Json> = { kind };
    for (const [name, { key, read, schema }] of Object.entries(fields)) {
      if (given[name] !== undefined) part.set(fault, key, read(name === call ? call : `${call} ${name}`, given[name]));
      else if (schema.type !== "optional") part.refuse(`${call}: ${name} is missing`, `Add the option ${name}.`);
    }
    if (part.isRefused) {
      part.vacate();
      // Keep validating the other faults, unless the invalid one is a join or an upgrade, which they may depend on.
      const { joins, installs } = FAULT_KINDS[kind];
      if (joins || installs) this.optionsPart(at).child("neededFault").setRefused(true);
    } else this.component.options["faults"] = [...faults, fault];
    this.#noteEmptiness(at);
    return this;
  }
}

/** Configures random restarts. More faults can follow in the same chain of calls. */
export class ChaosRestartBuilder extends ChaosBuilder {
  /**
   * Sets the shortest time between two restarts; above 0, `"10s"` by default.
   * @example chaos.restart().minDelay("20s")
   */
  minDelay(delay: Duration): this {
    return this.#option("minDelay", callSite(this.minDelay), delay);
  }

  /**
   * Sets the longest time between two restarts; at least `minDelay`, `"30s"` by default.
   * @example chaos.restart().maxDelay("40s")
   */
  maxDelay(delay: Duration): this {
    return this.#option("maxDelay", callSite(this.maxDelay), delay);
  }

  /**
   * Sets the shortest time before the same node is restarted again; at least `minDelay`, `"60s"` by default.
   * @example chaos.restart().targetCooldown("90s")
   */
  targetCooldown(pause: Duration): this {
    return this.#option("targetCooldown", callSite(this.targetCooldown), pause);
  }

  /**
   * Sets whether random restarts include validators; true by default. They never include a network's only validator.
   * @example chaos.restart().includeValidators(false)
   */
  includeValidators(include: boolean): this {
    return this.#option("includeValidators", callSite(this.includeValidators), include);
  }

  /**
   * Sets whether random restarts include executors; true by default.
   * @example chaos.restart().includeExecutors(false)
   */
  includeExecutors(include: boolean): this {
    return this.#option("includeExecutors", callSite(this.includeExecutors), include);
  }

  /** @internal */
  setAll(options: RestartOptions, at: Site): this {
    const known = Object.keys(RESTART_KEYS) as (keyof RestartOptions)[];
    const given = this.optionsPart(at).child("restart").options("restart", options, known);
    for (const name of known) {
      if (given[name] !== undefined) this.#option(name, at, given[name], `restart ${name}`);
    }
    return this;
  }

  #option(name: keyof RestartOptions, at: Site, value: unknown, call: string = name): this {
    const key = RESTART_KEYS[name];
    const read = readOption(call, key, RandomRestartsSchema.entries[key], value);
    const restart = this.component.options["restart"] as Record<string, Json>;
    this.optionsPart(at).child("restart").set(restart, key, read);
    return this;
  }
}

/** Makes the compiler check that the builder has a method for each kind of fault. */
type FaultMethods = { readonly [Name in FaultMethod]: (options: FaultInputs[Name]) => unknown };
