import type { Duration } from "../../core/duration.ts";
import { OBSERVABILITY_URLS, type Observability } from "../../model/plan.ts";
import { callSite } from "../../plan/call-site.ts";
import type { RunCondition, TestNeed } from "../../plan/marks.ts";
import { readDuration, readFlag, readSeed, readUrl } from "../../plan/read.ts";
import { readNodeEnv } from "../../plan/topology/node-env.ts";
import { ExpectationCalls } from "./expectation-calls.ts";
import { type KubernetesOptions, takeKubernetes } from "./kubernetes.ts";
import { addMark, addNeeds, addTags, type FailOptions, setTitle } from "./marks.ts";
import type { Site } from "./part.ts";
import type { Capabilities } from "./shapes.ts";

/** The builder methods that tag or skip a test, and that set the duration, seed and environment of its runs. */
export class SettingCalls extends ExpectationCalls {
  /**
   * Changes the title that reports show. The test keeps its name, so its plan's digest and its baselines stay valid.
   */
  title(text: string): this {
    setTitle(this.draft, text, callSite(this.title));
    return this;
  }

  /**
   * Adds tags, by which `--tag` selects tests. You can write a tag with or without a leading `@`.
   * @example .tag("@smoke", "@wallets")
   */
  tag(...tags: readonly string[]): this {
    addTags(this.draft, tags, callSite(this.tag));
    return this;
  }

  /**
   * Declares what the test requires. If a requirement isn't met, a suite skips the test and names the reason.
   * @example .needs("real-nodes", "blend", { version: ">=0.3.2" })
   */
  needs(...needs: readonly (TestNeed | RunCondition)[]): this {
    addNeeds(this.draft, needs, callSite(this.needs));
    return this;
  }

  /**
   * Skips the test, always or under a condition. A skipped test still runs if you select it with `FILE#name` or
   * `FILE:LINE`.
   * @example .skip("it takes an hour in real time", { backend: ["local", "compose"] })
   */
  skip(reason: string, ...when: [condition?: RunCondition | boolean]): this {
    addMark(this.draft, "skip", reason, when, callSite(this.skip));
    return this;
  }

  /**
   * Expects the test to fail, always or under a condition. An expected failure counts as a pass, unless the run also
   * had an error. An unexpected pass counts as a failure, to remind you to remove `.fail`.
   * @example .fail("the node forgets its peers", { version: "<0.4", expectation: "steps" })
   */
  fail(reason: string, ...when: [condition?: FailOptions | boolean]): this {
    addMark(this.draft, "fail", reason, when, callSite(this.fail));
    return this;
  }

  /**
   * Sets how long the workloads send traffic and inject faults, before the run waits for finality and judges the
   * result. In a scenario with steps, the duration is the time limit for all steps, and is `"1h"` by default.
   * @param length at least two slots; `"60s"` by default. `plan` shows the shortest length for judging liveness
   */
  withRunDuration(length: Duration): this {
    const read = readDuration("withRunDuration", length);
    this.draft.part("", callSite(this.withRunDuration)).set(this.draft.document, "durationMs", read);
    return this;
  }

  /**
   * Sets the seed for everything random in the run: keys, the lottery, fault times. The same seed gives the same plan.
   * @param text not empty; random by default, and printed. `--seed` and NOMOS_RUN_SEED override it
   */
  seed(text: string): this {
    this.draft.part("", callSite(this.seed)).set(this.draft.document, "seed", readSeed(text));
    return this;
  }

  /**
   * Gives every node these environment variables. A later call adds more variables, and `--node-env` overrides them.
   * @param variables the values as strings or numbers; a variable whose value is undefined is left out
   * @example .nodeEnv({ RUST_BACKTRACE: "full", ASAN_OPTIONS: "abort_on_error=1" })
   */
  nodeEnv(variables: Readonly<Record<string, string | number | undefined>>): this {
    const more = this.draft.part("nodeEnv", callSite(this.nodeEnv)).take(readNodeEnv("nodeEnv", variables));
    this.draft.document.nodeEnv = { ...this.draft.document.nodeEnv, ...more };
    return this;
  }

  /**
   * Keeps the real proofs of real nodes, even in a search or with `--proofs dev`. A scenario needs them if an app makes
   * its own proofs.
   */
  realProofs(): this {
    this.draft.part("proofs", callSite(this.realProofs)).wrote();
    this.draft.document.proofs = "real";
    return this;
  }

  /** Sets the base URL of a Prometheus-compatible query API, for `expectPromql` and `ctx.telemetry.prometheus`. */
  withMetricsQueryUrl(url: string): this {
    return this.#observe("metricsQueryUrl", "withMetricsQueryUrl", url, callSite(this.withMetricsQueryUrl));
  }

  /** Sets the full OTLP URL to which real nodes push metrics over HTTP. The embedded node doesn't push any. */
  withMetricsOtlpIngestUrl(url: string): this {
    const at = callSite(this.withMetricsOtlpIngestUrl);
    return this.#observe("metricsOtlpIngestUrl", "withMetricsOtlpIngestUrl", url, at);
  }

  /** Sets the URL of Grafana, which `plan` shows. */
  withGrafanaUrl(url: string): this {
    return this.#observe("grafanaUrl", "withGrafanaUrl", url, callSite(this.withGrafanaUrl));
  }

  /**
   * Configures the nodes' pods for `--backend k8s`. Other backends ignore it.
   * @example .withKubernetes({ nodeSelector: { pool: "tests" }, outages: "pod" })
   */
  withKubernetes(options: KubernetesOptions): this {
    takeKubernetes(this.draft, callSite(this.withKubernetes), options);
    return this;
  }

  /** Sets node control and the URLs for metrics in one call, and replaces all earlier values of these settings. */
  withCapabilities(capabilities: Capabilities): this {
    const at = callSite(this.withCapabilities);
    const known = ["nodeControl", ...OBSERVABILITY_URLS] as const;
    const given = this.draft.part("nodeControl", at).options("withCapabilities", capabilities, known);
    const control = readFlag("withCapabilities nodeControl", given.nodeControl ?? false);
    this.draft.part("", at).set(this.draft.document, "nodeControl", control);
    this.draft.document.observability = {};
    for (const key of OBSERVABILITY_URLS) {
      const url = given[key];
      if (url !== undefined) this.#observe(key, `withCapabilities ${key}`, url, at);
    }
    return this;
  }

  #observe(key: keyof Observability, call: string, url: string, at: Site): this {
    this.draft.part("observability", at).set(this.draft.document.observability, key, readUrl(call, url));
    return this;
  }
}
