import type { Duration } from "../../core/duration.ts";
import type { Misbehaviour } from "../../nodes/embedded/misbehaviour/misbehaviour.ts";
import type { ScenarioBuilder } from "../../scenario/builder/scenario.ts";

/** The failure that a case must cause. */
export interface Catch {
  /** The expectation that must fail. */
  readonly expectation: string;
  /**
   * Patterns that the expectation's judgement must match. They name the misbehaving nodes, or describe the misbehaviour
   * if the nodes can't be identified.
   */
  readonly names: readonly RegExp[];
}

/** A network with or without misbehaving nodes. */
export interface SelftestCase {
  readonly name: string;
  /** Describes the misbehaviour for `selftest --list` and the documentation. */
  readonly what: string;
  /**
   * Null if every expectation must pass, because the network is healthy or the misbehaviour is too slight to detect
   * reliably.
   */
  readonly caught: Catch | null;
  /** The misbehaviour, and the indexes of the nodes that have it; validators come first. */
  readonly misbehaviour?: Partial<Misbehaviour> & Pick<Misbehaviour, "kind">;
  readonly nodes?: readonly number[];
  readonly drive?: Duration;
  /** Adds the case's workloads, faults and expectations to the scenario. */
  extend?(it: ScenarioBuilder): ScenarioBuilder;
}
