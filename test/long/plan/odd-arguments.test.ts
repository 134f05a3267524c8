import assert from "node:assert/strict";
import test from "node:test";
import { inspect } from "node:util";
import { CodedError, errorText } from "../../../lib/core/errors.ts";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import { type ScenarioBuilder, scenario, share, task } from "../../../lib/index.ts";
import { refusedForAll, resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import { repeats } from "../../support/repeats.ts";
import { registry } from "../../unit/plan/registry.ts";

const ODD: readonly unknown[] = [
  NaN,
  Infinity,
  -1,
  "",
  "\ud800",
  `${"9".repeat(400)}s`,
  null,
  undefined,
  true,
  [],
  new Array(1),
  {},
  Object.create(null),
  () => 1,
  Symbol("s"),
  5n,
];

const URL = "http://127.0.0.1:9090";
const DURATIONS = { at: "10s", for: "5s" };
const LINKS = { ...DURATIONS, links: [["validator-0", "validator-1"]], oneWay: true };
const SETTINGS = { options: { waitMs: 1, text: "a" }, unscaled: ["waitMs"], metrics: ["reads"] };
const judge = () => ({});
const closure = () => undefined;

/** Valid arguments for every builder method that takes arguments, grouped by builder. */
const CALLS: Record<string, readonly (readonly [method: string, ...args: unknown[]])[]> = {
  scenario: [
    ["topologyWith", closure],
    ["mapTopology", closure],
    ["map", closure],
    ["transactionsWith", closure],
    ["daWith", closure],
    ["inscriptionsWith", closure],
    ["operationsWith", closure],
    ["oddRequestsWith", closure],
    ["chaosWith", closure],
    ["benchWith", closure],
    ["wallets", 5],
    ["initializeWallet", 500, 5],
    ["withWalletConfig", { totalFunds: 500, users: 5 }],
    ["withNodeKind", { name: "etcd", capabilities: ["node.restart"], render: judge, connect: judge, lacks: judge }],
    ["withWorkload", { name: "a", start: closure, needs: ["node.stop"], expectations: () => [], ...SETTINGS }],
    ["withExpectation", { name: "a", judge, ...SETTINGS }],
    ["setup", "setup-circuits", { version: "v0.3.1" }],
    ["withRunDuration", "60s"],
    ["seed", "7"],
    ["withMetricsQueryUrl", URL],
    ["withMetricsOtlpIngestUrl", URL],
    ["withGrafanaUrl", `${URL}/\ud800`],
    ["withCapabilities", { nodeControl: true, grafanaUrl: URL }],
    ["withKubernetes", { image: "a", pullSecrets: ["a"], requests: { cpus: 1 }, storage: "1GiB", grace: "1s" }],
    ["expectConvergence", { within: "10s" }],
    ["expectResources", { maxCpuPercent: 50 }],
    ["expectThreshold", "max(resources.residentMiB) < 300"],
    ["expectThreshold", `max(resources.residentMiB) < ${"9".repeat(400)}`],
    ["expectPromql", "up", "<", 4, { for: "1s" }],
    ["expectLog", { must: /a/, nodes: ["validator-0"] }],
    ["sometimes", "a", { fork: 2 }],
    ["sometimes", "a", judge],
    ["expect", "convergence", { within: "10s" }],
    ["without", "agreement"],
    ["program", "old", { patch: { logLevel: "WARN" }, nodes: ["validator-1"] }],
  ],
  topology: [
    ["validators", 3],
    ["executors", 1],
    ["nodes", 3],
    ["nodeConfigPatch", 0, { logLevel: "DEBUG" }],
    ["nodeConfigPatch", 0, { "\ud800": {} }],
    ["stake", 0, 900],
    ["limits", { memory: "1GiB", cpus: 1 }],
    ["slotDuration", "2s"],
    ["securityParam", 10],
    ["activeSlotCoeff", 0.9],
    ["tieBreak", "first-seen"],
  ],
  transactions: [
    ["rate", 1],
    ["ratePerSecond", 1],
    ["stages", [{ for: "10s", rate: 1, to: 2 }]],
    ["findLimit", { percentile: 95, within: "10s", from: 1, to: 3, per: "block", warmUp: "1s", atLeast: 1 }],
    ["users", 5],
    ["mix", { self: 50, others: 50 }],
    ["mix", [{ users: 2, others: 100 }]],
    ["invalid", { percent: 5, kinds: ["double-spend"] }],
  ],
  da: ["channelRate", "blobRate", "headroomPercent", "blobSize", "pipeline"].map((method) => [method, 1]),
  inscriptions: ["rate", "ratePerSecond", "channels", "size"].map((method) => [method, 1]),
  operations: [
    ["rate", 1],
    ["kinds", ["wrong"]],
    ["flaws", ["overspend"]],
    ["maxBytes", 100],
    ["idle", { at: "5s", for: "5s" }],
    ["send", "message", { count: 2, bytes: 5, at: "5s", node: "validator-0", wallet: 1, seed: 1 }],
    ["send", "wrong", { flaw: "overspend" }],
  ],
  oddRequests: [
    ["ratePerSecond", 1],
    ["routes", ["GET /cryptarchia/info"]],
    ["send", "GET /cryptarchia/headers", { field: "from", oddity: "short", at: "5s", node: "validator-0" }],
  ],
  bench: [
    ["endpoints", "info"],
    ["nodes", "validator-0"],
    ["samples", 200],
    ["p95", "50ms"],
  ],
  chaos: [
    ["restart", { minDelay: "10s", includeValidators: true }],
    ["restart", { every: "20s", targets: share(0.25, "validator") }],
    ["rollingRestart", { at: "10s", pause: "1s" }],
    ...["stop", "kill", "pause", "wipe"].map((method) => [method, { ...DURATIONS, targets: ["validator-1"] }] as const),
    ["join", { at: "10s", targets: ["validator-1"] }],
    ["partition", { ...DURATIONS, groups: [["validator-1"]] }],
    ["delay", { ...LINKS, delay: "100ms", jitter: "10ms" }],
    ["loss", { ...LINKS, loss: 0.1 }],
    ["flap", { ...LINKS, cut: "1s", period: "2s" }],
    ["bandwidth", { ...LINKS, rate: "64kbit" }],
    ["clockOffset", { ...DURATIONS, offset: "-4s" }],
    ["maxUnavailable", 1],
  ],
  restarts: [
    ...["minDelay", "maxDelay", "targetCooldown"].map((method) => [method, "20s"] as const),
    ["includeValidators", true],
    ["includeExecutors", true],
  ],
};

const BUILDERS: Record<string, (s: ScenarioBuilder, use: (builder: object) => void) => void> = {
  scenario: (s, use) => use(s),
  topology: (s, use) => s.topologyWith(use),
  transactions: (s, use) => s.transactionsWith(use),
  da: (s, use) => s.daWith(use),
  inscriptions: (s, use) => s.inscriptionsWith(use),
  operations: (s, use) => s.operationsWith(use),
  oddRequests: (s, use) => s.oddRequestsWith(use),
  bench: (s, use) => s.benchWith(use),
  chaos: (s, use) => s.chaosWith(use),
  restarts: (s, use) => use(s.chaos().restart()),
};

/** Yields copies of a list or object in which one part, at any depth, is replaced by an odd value. */
function* variantsOf<T>(valid: T): Generator<T> {
  if (typeof valid !== "object" || valid === null || valid instanceof RegExp) return;
  for (const [key, part] of Object.entries(valid)) {
    for (const odd of [...ODD, ...variantsOf(part)]) {
      yield Object.assign(Array.isArray(valid) ? [] : {}, valid, { [key]: odd });
    }
  }
}

let calls = 0;
/**
 * Decides whether to try the next call. A short test run tries only every fifth call, but still uses every odd value.
 */
const isTried = () => calls++ % 5 < repeats({ few: 1, usual: 5 });

function base(name: string): ScenarioBuilder {
  return scenario(name)
    .topologyWith((t) => t.validators(3).executors(1))
    .wallets(9)
    .enableNodeControl()
    .withMetricsQueryUrl(URL);
}

/** Builds and resolves a scenario. Returns one line if that throws anything other than a refusal. */
function crashOf(call: string, args: unknown, write: () => ScenarioBuilder): string[] {
  const settings = { drawnSeed: "7" };
  try {
    try {
      resolve(write().build(), settings, registry);
    } catch (thrown) {
      if (!(thrown instanceof RefusedPlan)) throw thrown;
      refusedForAll(thrown, settings, registry);
    }
    return [];
  } catch (thrown) {
    return [`${call} ${inspect(args, { breakLength: Infinity, depth: 4, maxStringLength: 20 })}: ${errorText(thrown)}`];
  }
}

test("a scenario name of any type is accepted or refused, but never causes a crash", () => {
  const crashes = ODD.flatMap((name) => crashOf("scenario", name, () => base(name as string)));
  assert.deepEqual(crashes, []);
});

for (const [builder, withBuilder] of Object.entries(BUILDERS)) {
  test(`no method of the ${builder} builder crashes on an argument of the wrong type`, () => {
    const crashes = (CALLS[builder] ?? []).flatMap(([method, ...valid]) =>
      [valid, ...variantsOf(valid)].filter(isTried).flatMap((args) =>
        crashOf(method, args, () => {
          const written = base("odd");
          withBuilder(written, (target) => void Reflect.apply(Reflect.get(target, method), target, args));
          return written;
        }),
      ),
    );
    assert.deepEqual(crashes, []);
  });
}

test("no built-in expectation crashes on options of the wrong type", () => {
  const crashes = [...BUILT_IN_EXPECTATIONS].flatMap(([name, { options }]) => {
    const lists = Object.keys(options.entries).map((key) => ({ [key]: [1] }));
    const odd = lists.length === 0 ? [] : [...ODD, ...lists.flatMap((list) => [list, ...variantsOf(list)])];
    return odd.filter(isTried).flatMap((given) =>
      crashOf("expect", [name, given], () => {
        const written = base("odd");
        Reflect.apply(Reflect.get(written, "expect"), written, [name, given]);
        return written;
      }),
    );
  });
  assert.deepEqual(crashes, []);
});

test("a workload whose expectations() returns something other than a list doesn't crash the builder", () => {
  const workload = (list: unknown) => ({ name: "a", start: async () => {}, expectations: () => list as never });
  const crashes = ODD.flatMap((list) => crashOf("expectations", list, () => base("odd").withWorkload(workload(list))));
  assert.deepEqual(crashes, []);
});

test("task() reports arguments of the wrong type with an error code", () => {
  const definition = { description: "a", run: closure, needs: { tools: ["a"] }, inputs: ["a"], timeout: "1s" };
  for (const args of variantsOf(["a", definition])) {
    try {
      Reflect.apply(task, undefined, args);
    } catch (thrown) {
      assert.ok(thrown instanceof CodedError, `${inspect(args)}: ${errorText(thrown)}`);
    }
  }
});
