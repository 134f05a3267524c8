import type { Duration } from "../../core/duration.ts";
import type { ExpectationName, ExpectationOptions } from "../../expectations/built-in.ts";
import type { ThresholdLimit } from "../../expectations/judging/threshold.ts";
import type { Evidence } from "../../model/expectation.ts";
import { callSite } from "../../plan/call-site.ts";
import type { CustomExpectation } from "../../plan/written.ts";
import { BenchBuilder } from "./bench.ts";
import { addExpectation } from "./custom-components.ts";
import type { Draft } from "./draft.ts";
import {
  addLogRules,
  addPromql,
  addSometimes,
  addThreshold,
  type ConvergenceLimit,
  type LogPatterns,
  type SometimesState,
  setConvergence,
  setExpectation,
  switchOff,
} from "./expectations.ts";
import { addKnownBug, type KnownBugOptions } from "./known-faults.ts";
import type { Site } from "./part.ts";

/** The builder methods that determine how a scenario's runs are judged. */
export class ExpectationCalls {
  /** @internal */
  protected readonly draft: Draft;

  /** @internal */
  constructor(draft: Draft) {
    this.draft = draft;
  }

  /** Adds a custom expectation. */
  withExpectation(expectation: CustomExpectation): this {
    addExpectation(this.draft, expectation, callSite(this.withExpectation));
    return this;
  }

  /** Expects the chain to grow as fast as its stake allows. The same as `expect("liveness")`. */
  expectConsensusLiveness(): this {
    setExpectation(this.draft, "liveness", {}, callSite(this.expectConsensusLiveness));
    return this;
  }

  /**
   * Expects all nodes to return to one chain after every fault, within a time limit. That chain must include the blocks
   * that the network had when the fault ended. Without faults, this applies to the whole run.
   * @param limit `within`: at least two slots; `"10s"` by default, and more for real nodes
   * @example .expectConvergence({ within: "10s" })
   */
  expectConvergence(limit: ConvergenceLimit = {}): this {
    setConvergence(this.draft, limit, callSite(this.expectConvergence));
    return this;
  }

  /**
   * Expects that no value appears or disappears. At the end, all balances on all validators must match the transfers in the
   * chain, no note may be spent twice, and mempools must be empty. Needs wallets. The same as `expect("conservation")`.
   */
  expectConservation(): this {
    setExpectation(this.draft, "conservation", {}, callSite(this.expectConservation));
    return this;
  }

  /**
   * Expects every node to make its fair share of the blocks, by stake. Needs about 80 slots for five equal nodes; `plan`
   * shows how many. The same as `expect("fair-share")`.
   */
  expectFairShare(): this {
    setExpectation(this.draft, "fair-share", {}, callSite(this.expectFairShare));
    return this;
  }

  /**
   * Limits each node's CPU and memory usage. Works with the local backend on Linux. The same as `expect("resources",
   * limits)`.
   * @example .expectResources({ maxCpuPercent: 50, maxResidentMiB: 200 })
   */
  expectResources(limits: ExpectationOptions<"resources">): this {
    setExpectation(this.draft, "resources", limits, callSite(this.expectResources));
    return this;
  }

  /**
   * Adds a limit on a measured value: a metric of another expectation, by its name in reports; a metric from every node's
   * `/metrics`, or the resource usage of its process, both sampled once a second; or a metric that a custom workload
   * records with `ctx.metric`. Functions reduce samples to one value: `min`, `max`, `mean`, `last`, and percentiles such as
   * `p95` or `p99.5`; for nodes also `increase`, for custom metrics also `count` and `sum`.
   * @example .expectThreshold("transaction-inclusion.inclusionP99Ms < 10s")
   * @example .expectThreshold("max(mempool_transactions_pending) <= 100")
   * @example .expectThreshold("max(resources.residentMiB) < 300")
   * @example .expectThreshold("max(resources.cpuPercent) on validator-1 < 50")
   * @example .expectThreshold("p99(reads.readMs) < 200ms")
   */
  expectThreshold(text: string): this {
    addThreshold(this.draft, text, callSite(this.expectThreshold));
    return this;
  }

  /**
   * Sets a limit for every series of a PromQL query, which is evaluated once a second. Needs `withMetricsQueryUrl` or
   * NOMOS_METRICS_QUERY_URL.
   * @param options `for`: the time that a series must stay beyond the limit to fail; 0 by default
   * @example .expectPromql("max(nomos_run_node_height) - min(nomos_run_node_height)", "<", 4, { for: "30s" })
   */
  expectPromql(
    query: string,
    op: ThresholdLimit["op"],
    limit: number,
    options: { readonly for?: Duration } = {},
  ): this {
    addPromql(this.draft, { query, op, limit }, options, callSite(this.expectPromql));
    return this;
  }

  /**
   * Measures how fast the endpoints of nodes answer, under load and idle.
   * @example .benchWith((bench) => bench.endpoints("info", "block").p95("50ms"))
   */
  benchWith(closure: (bench: BenchBuilder) => BenchBuilder | void): this {
    const at = callSite(this.benchWith);
    this.draft.part("expectations.bench", at).configure("benchWith", new BenchBuilder(this.draft, at), closure);
    return this;
  }

  /**
   * Requires or forbids patterns in the lines of nodes' logs. Each call adds to them.
   * @example .expectLog({ mustNot: /panic|unhandled/i })
   * @example .expectLog({ must: /Online/, nodes: ["validator-0"] })
   */
  expectLog(patterns: LogPatterns): this {
    addLogRules(this.draft, patterns, callSite(this.expectLog));
    return this;
  }

  /**
   * Declares a known bug of your nodes, which the verdict then mentions without failing the run. The verdict warns you
   * if the declared bug doesn't occur.
   * @example .knownBug("hangs", { title: "it hangs at SIGTERM", expectation: "clean-stop", kind: "no-stop", where: { node: "validator-0" } })
   */
  knownBug(name: string, options: KnownBugOptions): this {
    addKnownBug(this.draft, name, options, callSite(this.knownBug));
    return this;
  }

  /** Lets known bugs fail the run like new ones, as `--fail-on-known-bugs` does. */
  failOnKnownBugs(): this {
    return this.#failOnKnownBugs(callSite(this.failOnKnownBugs));
  }

  /** A former name of `knownBug`. */
  knownFault(name: string, options: KnownBugOptions): this {
    addKnownBug(this.draft, name, options, callSite(this.knownFault));
    return this;
  }

  /** A former name of `failOnKnownBugs`. */
  failOnKnownFaults(): this {
    return this.#failOnKnownBugs(callSite(this.failOnKnownFaults));
  }

  #failOnKnownBugs(at: Site): this {
    this.draft.part("failOnKnownFaults", at).wrote();
    this.draft.document.failOnKnownFaults = true;
    return this;
  }

  /**
   * Requires the run to reach a state; otherwise it is inconclusive.
   * @param name the state's name in reports: letters, digits, dashes and underscores
   * @param state a predefined state, or a predicate on the evidence
   * @example .sometimes("forked", { fork: true })
   * @example .sometimes("refused", ({ events }) => events.some(({ type }) => type === "tx.refused"))
   */
  sometimes(name: string, state: SometimesState | ((evidence: Evidence) => boolean)): this {
    addSometimes(this.draft, name, state, callSite(this.sometimes));
    return this;
  }

  /**
   * Adds a built-in expectation, or changes the options of one that is on by default.
   * @param options the options to change; all others keep their defaults
   * @example .expect("data-availability", { minIncludedPercent: 99 })
   */
  expect<N extends ExpectationName>(name: N, options?: ExpectationOptions<N>): this {
    setExpectation(this.draft, name, options ?? {}, callSite(this.expect));
    return this;
  }

  /**
   * Expects two nodes to disagree about a final block, as after a partition that outlasts finality. Without this call, such
   * a partition is refused. Replaces the expectation `agreement`; nodes need not return to one chain.
   */
  expectDivergence(): this {
    const at = callSite(this.expectDivergence);
    setExpectation(this.draft, "divergence", {}, at);
    switchOff(this.draft, "agreement", at);
    return this;
  }

  /**
   * Switches off an expectation that is on by default or that a workload brings.
   * @param name `"agreement"`, `"no-unexpected-exit"`, `"transaction-inclusion"`, `"data-availability"`,
   *   `"fault-recovery"`, or the name of a custom expectation
   */
  without(name: ExpectationName | (string & {})): this {
    switchOff(this.draft, name, callSite(this.without));
    return this;
  }
}
