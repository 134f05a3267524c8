import type { Duration } from "../../core/duration.ts";
import type { ExpectationOptions } from "../../expectations/built-in.ts";
import type { Endpoint } from "../../expectations/judging/bench-measure.ts";
import { callSite } from "../../plan/call-site.ts";
import type { Draft } from "./draft.ts";
import { setExpectation } from "./expectations.ts";
import type { Site } from "./part.ts";

/** Chooses what `benchWith` measures. */
export class BenchBuilder {
  readonly #draft: Draft;

  /** @internal */
  constructor(draft: Draft, at: Site) {
    draft.watch(this);
    this.#draft = draft;
    this.#set({}, at);
  }

  /**
   * Sets the requests to measure; `"info"` by default.
   * @example .endpoints("info", "block")
   */
  endpoints(...endpoints: Endpoint[]): this {
    return this.#set({ endpoints }, callSite(this.endpoints));
  }

  /**
   * Sets the nodes to measure; the first by default.
   * @example .nodes("validator-1")
   */
  nodes(...nodes: string[]): this {
    return this.#set({ nodes }, callSite(this.nodes));
  }

  /**
   * Sets the number of requests for each node, endpoint and phase (under load or idle): 100 to 2,000, and 200 by
   * default.
   * @example .samples(500)
   */
  samples(samples: number): this {
    return this.#set({ samples }, callSite(this.samples));
  }

  /**
   * Limits the 95th percentile of the response times for every node, endpoint and phase. To limit a single metric, use
   * `expectThreshold`.
   * @example .p95("50ms")
   */
  p95(p95: Duration): this {
    return this.#set({ p95 }, callSite(this.p95));
  }

  #set(options: ExpectationOptions<"bench">, at: Site): this {
    setExpectation(this.#draft, "bench", options, at);
    return this;
  }
}
