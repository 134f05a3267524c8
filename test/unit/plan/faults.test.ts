import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import { CAPABILITIES } from "../../../lib/model/backend/capability.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import type { ChaosBuilder } from "../../../lib/scenario/builder/chaos.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import { ChaosOptionsSchema } from "../../../lib/workloads/faults/options.ts";
import { faultSchedule } from "../../../lib/workloads/faults/schedule.ts";
import { all, leaders, majority, minority, one, share } from "../../../lib/workloads/faults/targets.ts";
import { registry as limited } from "./registry.ts";

const local = { name: "local", capabilities: () => CAPABILITIES, needsNodes: [] };
const sim = { ...local, name: "sim" };
const attached = { ...local, name: "attached", capabilities: () => [], attaches: true as const };
const registry = {
  ...limited,
  deployers: new Map([local, sim, attached].map((deployer) => [deployer.name, deployer])),
};

interface Setting {
  readonly validators?: number;
  readonly k?: number;
  readonly star?: boolean;
  readonly deployer?: string;
  readonly also?: (written: ScenarioBuilder) => ScenarioBuilder;
}

function planned(
  faults: (chaos: ChaosBuilder) => ChaosBuilder,
  { validators = 5, k = 10, star, deployer = "local", also }: Setting = {},
) {
  const written = scenario("faults")
    .topologyWith((t) => (star ? t.networkStar() : t.networkFull()).validators(validators).securityParam(k))
    .enableNodeControl()
    .chaosWith(faults)
    .withRunDuration("300s");
  return resolve((also?.(written) ?? written).build(), { drawnSeed: "7", deployer }, registry);
}

/** Returns `CODE message | hint` for each problem. */
function refusals(faults: (chaos: ChaosBuilder) => ChaosBuilder, setting?: Setting): string[] {
  try {
    planned(faults, setting);
    return [];
  } catch (thrown) {
    assert.ok(thrown instanceof RefusedPlan, String(thrown));
    return thrown.problems.map(({ code, message, hint }) => `${code} ${message} | ${hint}`);
  }
}

const at = "20s";

test("planning refuses a partition that outlasts finality, and names the longest safe length", () => {
  const cut = (seconds: number) => (chaos: ChaosBuilder) =>
    chaos.partition({ at, for: seconds * 1_000, groups: [["validator-0", "validator-1"]] });
  assert.deepEqual(refusals(cut(12)), []);
  const [text, ...others] = refusals(cut(14));
  assert.deepEqual(others, []);
  assert.match(
    text ?? "",
    /^NR-PLAN-PARTITION the partition splits the network into 2\/3 nodes for 7 slots \(14s\), which outlasts finality: .*\(k 10\) .* \| Use at most 6 slots \(12s\), .*expectDivergence/,
  );
  assert.deepEqual(refusals(cut(84), { k: 40 }), []);
  assert.match(refusals(cut(86), { k: 40 })[0] ?? "", /Use at most 42 slots \(84s\)/);
  assert.deepEqual(refusals(cut(60), { also: (s) => s.expectDivergence() }), []);
  const { plan } = planned(cut(60), { also: (s) => s.expectDivergence() });
  const names = plan.expectations.map(({ name }) => name);
  assert.ok(names.includes("divergence") && !names.includes("agreement"), names.join());
});

test("stopping a hub or middle node counts as a partition until it has restarted", () => {
  const stop = (seconds: number) => (c: ChaosBuilder) => c.stop({ at, for: seconds * 1_000, targets: "validator-0" });
  assert.deepEqual(refusals(stop(11), { star: true }), []);
  assert.deepEqual(refusals(stop(40)), [], "a mesh holds together");
  const [text, ...others] = refusals(stop(40), { star: true });
  assert.deepEqual(others, []);
  assert.match(
    text ?? "",
    /^NR-PLAN-PARTITION stopping validator-0 splits the star into 1\/1\/1\/1 nodes for 22 slots \(43s, including 3s to restart\), which outlasts finality: in 76.2 % of such runs.* \| Use at most 7 slots \(11s\), networkFull\(\), other targets, .*expectDivergence/,
  );
  assert.deepEqual(refusals(stop(40), { star: true, also: (s) => s.expectDivergence() }), []);
  assert.deepEqual(refusals(stop(40), { star: true, k: 100 }), []);
  const star = { star: true } as const;
  const kinds: readonly [RegExp, (c: ChaosBuilder) => ChaosBuilder][] = [
    [/for 20 slots \(40s\), which outlasts/, (c) => c.pause({ at, for: "40s", targets: "validator-0" })],
    [/for 22 slots/, (c) => c.kill({ at, for: "40s", targets: leaders() })],
    [/for 22 slots/, (c) => c.wipe({ every: "60s", for: "40s", targets: ["validator-0"] })],
  ];
  for (const [pattern, faults] of kinds) assert.match(refusals(faults, star).join(), pattern);
  assert.deepEqual(
    refusals((c) => c.kill({ at, for: "40s", targets: "validator-1" }), star),
    [],
    "a leaf connects no other nodes",
  );
  assert.match(
    refusals((c) => c.restart({ at, targets: "validator-0" }), { star: true, k: 3 })[0] ?? "",
    /NR-PLAN-PARTITION/,
  );
  const random = refusals((c) => c.restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "10s" }), {
    star: true,
    k: 3,
  });
  assert.match(random[0] ?? "", /^NR-PLAN-PARTITION stopping validator-0 splits the star/);
});

test("heavy packet loss causes a warning that explains the risk", () => {
  const warnings = (loss: number, setting?: Setting) =>
    planned((c) => c.loss({ at, for: "60s", loss }), setting).warnings.map(
      ({ message, hint }) => `${message} | ${hint}`,
    );
  // In 20 simulated runs each, agreement failed 20 times at 0.9, 14 times at 0.7 and once at 0.5.
  assert.match(
    warnings(0.7, { star: true }).join(),
    /^a loss of 70 % for 30 slots \(60s\) can split the network .*: validator-1 catches up with the others in only 2.7 % of the slots, and agreement fails in about 100 % of such runs \(k 10\) \| Use a loss of at most 0.23/,
  );
  assert.match(warnings(0.5, { star: true }).join(), /about 27.2 % of such runs/);
  assert.deepEqual(warnings(0.2, { star: true }), []);
  assert.deepEqual(warnings(0.4), [], "a mesh has more paths");
  assert.deepEqual(warnings(0.7, { star: true, k: 100 }), []);
});

test("faults on an attached network are refused with a hint to deploy a new network", () => {
  const found = refusals((c) => c.kill({ at }), { deployer: "attached" });
  assert.match(
    found.join("\n"),
    /^NR-PLAN-CAPABILITY .* needs node.kill, .* \| .* deploy a new network for the plan: nomos-run run\. With --run, .*$/m,
  );
});

test("every kind of fault accepts leaders() as its target", () => {
  const faults: readonly ((c: ChaosBuilder) => ChaosBuilder)[] = [
    (c) => c.partition({ at, for: "8s", targets: leaders() }),
    (c) => c.clockOffset({ at, for: "4s", offset: "6s", targets: leaders() }),
    (c) => c.loss({ at, loss: 1, for: "8s", targets: leaders() }),
  ];
  for (const fault of faults) assert.deepEqual(refusals(fault), []);
  const long = refusals((c) => c.partition({ at, for: "60s", targets: leaders() }));
  assert.match(long[0] ?? "", /^NR-PLAN-PARTITION the partition splits the network into 4\/1 nodes for 30 slots/);
});

test("a fault affects only the groups or links that it names", () => {
  const { plan } = planned((c) => c.restart({ at }));
  const faults = [
    { kind: "partition", atMs: 10_000, groups: [["validator-3"], ["validator-0", "validator-1"]] },
    { kind: "loss", atMs: 20_000, loss: 0.1, links: [["validator-2", "validator-4"]] },
  ];
  const schedule = faultSchedule(plan, v.parse(ChaosOptionsSchema, { faults }));
  assert.deepEqual(
    schedule.map(({ targets }) => targets),
    [
      ["validator-3", "validator-0", "validator-1"],
      ["validator-2", "validator-4"],
    ],
  );
});

test("planning refuses impossible faults, and quotes the value and the limit", () => {
  const cases: readonly [RegExp, (chaos: ChaosBuilder) => ChaosBuilder, Setting?][] = [
    [/^NR-PLAN-DELAYS pause has no start time \| Add at/, (c) => c.pause({})],
    [/^NR-PLAN-DELAYS .* lasts 10s, but starts again after 5s/, (c) => c.kill({ every: "5s" })],
    [
      /^NR-PLAN-DELAYS minDelay 9s is longer than maxDelay 8s/,
      (c) => c.kill({ for: "1s", minDelay: "9s", maxDelay: "8s" }),
    ],
    [/^NR-PLAN-DELAYS .*invalid combination/, (c) => c.kill({ minDelay: "9s" })],
    [
      /^NR-PLAN-NO-TARGET stop names "validator-9".* \| Did you mean validator-/,
      (c) => c.stop({ at, targets: "validator-9" }),
    ],
    [/^NR-PLAN-NO-TARGET .* targets a role that no node/, (c) => c.stop({ at, targets: one("executor") })],
    [
      /^NR-PLAN-NO-TARGET rolling-restart needs several nodes, but leaders\(\) chooses only one/,
      (c) => c.rollingRestart({ at, targets: leaders() }),
    ],
    [
      /^NR-PLAN-QUORUM stop takes down up to 2 nodes at the same time, but at most 1/,
      (c) => c.stop({ at, targets: minority() }),
    ],
    [
      /^NR-PLAN-QUORUM pause of 5 nodes leaves 0 % of the stake up/,
      (c) => c.maxUnavailable(5).pause({ at, targets: all() }),
    ],
    [
      /^NR-PLAN-QUORUM .*of validator-0 leaves 50 % of the stake up/,
      (c) => c.rollingRestart({ at }),
      { validators: 2 },
    ],
    [
      /^NR-PLAN-QUORUM only 40 % of the stake is up before the late nodes join/,
      (c) => c.join({ at, targets: ["validator-2", "validator-3", "validator-4"] }),
    ],
    [
      /^NR-PLAN-IMPOSSIBLE the star is split until validator-0 joins/,
      (c) => c.join({ at, targets: "validator-0" }),
      { star: true },
    ],
    [
      /^NR-PLAN-VALUE validator-0 is on two sides/,
      (c) => c.partition({ at, groups: [["validator-0"], ["validator-0"]] }),
    ],
    [/^NR-PLAN-VALUE the partition of these 5 nodes has only one side/, (c) => c.partition({ at, targets: all() })],
    [
      /^NR-PLAN-IMPOSSIBLE messages would take up to 2.1s, but a slot lasts 2s/,
      (c) => c.delay({ at, delay: "2s", jitter: "100ms" }),
    ],
    [/^NR-PLAN-VALUE delay: delay is missing/, (c) => c.delay({ at } as never)],
    [/^NR-PLAN-VALUE loss: 0 is not a number above 0 and at most 1/, (c) => c.loss({ at, loss: 0 })],
    [/^NR-PLAN-VALUE clockOffset: offset is missing/, (c) => c.clockOffset({ at } as never)],
    [
      /^NR-PLAN-IMPOSSIBLE a clock offset of 1s has no effect with slots of 2s/,
      (c) => c.clockOffset({ at, for: "2s", offset: "-1s" }),
    ],
    [
      /^NR-PLAN-PARTITION the clock offset splits the network into 1\/4 nodes for \d+ slots/,
      (c) => c.clockOffset({ at, for: "100s", offset: "6s" }),
    ],
    [
      /^NR-PLAN-IMPOSSIBLE stop at 290s doesn't fit into 5m: it needs 23s, including recovery/,
      (c) => c.stop({ at: "290s" }),
    ],
    [/^NR-PLAN-IMPOSSIBLE kill starts after the end of the drive, which lasts 5m/, (c) => c.kill({ every: "400s" })],
    [/^NR-PLAN-OPTION pause has no option "fro" \| Did you mean for\?/, (c) => c.pause({ at, fro: "2s" } as never)],
    [
      /^NR-PLAN-VALUE stop targets: .* is not a valid set of targets/,
      (c) => c.stop({ at, targets: { pick: "some" } as never }),
    ],
    [
      /^NR-PLAN-VALUE join targets: .* is not a node's name or a list of names \| Write a name such as "validator-4"/,
      (c) => c.join({ at, targets: one() as never }),
    ],
    [/^NR-PLAN-VALUE partition groups: .* is not a list of sides/, (c) => c.partition({ at, groups: [] })],
    [
      /^NR-PLAN-VALUE delay links: .* is not a list of links/,
      (c) => c.delay({ at, delay: "1s", links: [["validator-0"]] as never }),
    ],
    [
      /^NR-PLAN-IMPOSSIBLE 2 delays overlap at 25s and add up: messages would take up to 2.2s, but a slot lasts 2s/,
      (c) => c.delay({ at, for: "10s", delay: "1200ms" }).delay({ at: "25s", for: "10s", delay: "1s" }),
    ],
    [
      /^NR-PLAN-IMPOSSIBLE there is no link between validator-1 and validator-2 in a star network \| validator-1 has links to validator-0/,
      (c) => c.loss({ at, loss: 0.1, links: [["validator-1", "validator-2"]] }),
      { star: true },
    ],
    [
      /^NR-PLAN-IMPOSSIBLE kill names validator-4 at 20s, but validator-4 joins at 30s \| Start it after 30s/,
      (c) => c.kill({ at, targets: "validator-4" }).join({ at: "30s", targets: "validator-4" }),
    ],
    [
      /^NR-PLAN-IMPOSSIBLE kill at 20s has no possible target: executor-0 must join first \| Start it after 30s/,
      (c) => c.kill({ at, targets: one("executor") }).join({ at: "30s", targets: "executor-0" }),
      { also: (s) => s.topologyWith((t) => t.networkFull().validators(4).executors(1)) },
    ],
    [
      /^NR-PLAN-QUORUM kill at 20s leaves 50 % of the stake up with validator-3 yet to join/,
      (c) => c.kill({ at, targets: "validator-1" }).join({ at: "30s", targets: "validator-3" }),
      { validators: 4 },
    ],
    [
      /^NR-PLAN-VALUE stop targets: 0 is not a share above 0 and at most 1 \| Write share\(1 \/ 3\) for a third\.$/,
      (c) => c.stop({ at, targets: share(0) }),
    ],
    [
      /^NR-PLAN-QUORUM stop of 3 nodes leaves 40 % of the stake up/,
      (c) => c.maxUnavailable(5).stop({ at, targets: share(0.6) }),
    ],
    [/^NR-CORE-DURATION stop for: "soon" is not a duration/, (c) => c.stop({ at, for: "soon" as never })],
  ];
  for (const [pattern, faults, setting] of cases) {
    const found = refusals(faults, setting);
    assert.equal(found.length, 1, `${pattern}: ${found.join("\n")}`);
    assert.match(found[0] ?? "", pattern);
  }
});

test("fault schedules are derived from the seed, with independent random draws for each fault", () => {
  const schedule = (faults: object[], seed = "a") => {
    const { plan } = planned((c) => c.restart({ at }));
    return faultSchedule({ ...plan, seed }, v.parse(ChaosOptionsSchema, { faults }));
  };
  const kill = { kind: "kill", minDelayMs: 20_000, maxDelayMs: 40_000 };
  const cut = { kind: "partition", everyMs: 50_000, forMs: 5_000 };
  assert.deepEqual(schedule([kill, cut]), schedule([kill, cut]));
  assert.notDeepEqual(schedule([kill]), schedule([kill], "b"));
  const times = (list: ReturnType<typeof schedule>, kind: string) =>
    list.filter((fault) => fault.kind === kind).map((fault) => [fault.at, fault.targets]);
  assert.deepEqual(times(schedule([kill, cut]), "kill"), times(schedule([kill]), "kill"));
  assert.deepEqual(
    times(schedule([cut]), "partition").map(([when]) => when),
    [50_000, 100_000, 150_000, 200_000, 250_000],
  );
  const sizes = (pick: object) =>
    schedule([{ kind: "partition", everyMs: 20_000, targets: pick }]).map((f) => f.targets.length);
  assert.deepEqual([...new Set(sizes(minority()))], [2]);
  assert.deepEqual([...new Set(sizes(majority()))], [3]);
  assert.deepEqual([...new Set(sizes(share(1 / 3)))], [1]);
  assert.deepEqual([...new Set(sizes(share(0.4)))], [2]);
  assert.deepEqual([...new Set(sizes(share(0.01)))], [1], "at least one node");
  assert.deepEqual([...new Set(sizes(leaders()))], [0], "the run chooses");
  const rolling = schedule([{ kind: "rolling-restart", atMs: 10_000 }]);
  assert.deepEqual(
    rolling.map(({ targets }) => targets[0]),
    [0, 1, 2, 3, 4].map((i) => `validator-${i}`),
  );
  assert.deepEqual(
    rolling.map(({ follows }) => follows?.fault),
    [undefined, "chaos 1", "chaos 2", "chaos 3", "chaos 4"],
  );
});

test("nodes that haven't joined yet are never targeted, and skipping them doesn't affect later draws", () => {
  const schedule = (faults: object[], restart: object | null = null) => {
    const { plan } = planned((c) => c.restart({ at }));
    return faultSchedule(plan, v.parse(ChaosOptionsSchema, { restart, faults }));
  };
  const whom = ({ targets }: { readonly targets: readonly string[] }) => targets;
  const join = { kind: "join", atMs: 150_000, targets: ["validator-4"] };
  for (const targets of [one(), minority(), majority(), share(0.5), all()]) {
    const entry = { kind: "pause", everyMs: 5_000, forMs: 1_000, targets };
    const drawn = (faults: object[]) => schedule(faults).filter(({ kind }) => kind === "pause");
    const [withJoin, without] = [drawn([entry, join]), drawn([entry])];
    const early = withJoin.filter(({ at }) => at <= 150_000);
    assert.ok(
      early.every(({ targets: names }) => names.length > 0 && !names.includes("validator-4")),
      targets.pick,
    );
    assert.deepEqual(withJoin.slice(early.length).map(whom), without.slice(early.length).map(whom), targets.pick);
  }
  const restarts = schedule([join], { minDelayMs: 1_000, maxDelayMs: 2_000, targetCooldownMs: 1_000 });
  const ofLatecomer = restarts.filter(({ kind, targets }) => kind === "restart" && targets.includes("validator-4"));
  assert.ok(ofLatecomer.length > 0 && ofLatecomer.every(({ at }) => at >= 150_000));
});

test("the same seed gives the same schedule, and all its targets are valid", () => {
  const every = "40s";
  const faults = (c: ChaosBuilder) =>
    c
      .maxUnavailable(2)
      .stop({ every, for: "5s", targets: one("validator") })
      .kill({ minDelay: "30s", maxDelay: "60s", for: "5s", targets: minority() })
      .partition({ every, for: "8s", targets: majority() })
      .delay({ every, for: "5s", delay: "100ms", targets: all() })
      .pause({ every, for: "5s", targets: leaders() })
      .rollingRestart({ at: "10s" })
      .restart({ minDelay: "10s", maxDelay: "20s", targetCooldown: "20s" });
  const on = (deployer: string) => {
    const { plan } = planned(faults, { deployer });
    const chaos = plan.workloads.find(({ kind }) => kind === "chaos");
    return faultSchedule(plan, v.parse(ChaosOptionsSchema, chaos?.options));
  };
  const schedule = on("local");
  assert.deepEqual(on("sim"), schedule);
  const sizes = (kind: string) => [
    ...new Set(schedule.filter((f) => f.options?.kind === kind).map(({ targets }) => targets.length)),
  ];
  assert.deepEqual(["stop", "kill", "partition", "delay", "pause", "rolling-restart"].map(sizes), [
    [1],
    [2],
    [3],
    [5],
    [0],
    [1],
  ]);
  assert.ok(schedule.length >= 40, `${schedule.length} faults`);
});

test("delay faults add up only if they overlap on the same links", () => {
  const after = refusals((c) =>
    c.delay({ at, for: "10s", delay: "1200ms" }).delay({ at: "30s", for: "10s", delay: "1s" }),
  );
  assert.deepEqual(after, []);
  const elsewhere = refusals((c) =>
    c
      .delay({ at, for: "10s", delay: "1200ms", links: [["validator-0", "validator-1"]] })
      .delay({ at, for: "10s", delay: "1s", links: [["validator-2", "validator-1"]] }),
  );
  assert.deepEqual(elsewhere, []);
});

test("planning refuses a blob workload if the nodes that must store the blobs join late", () => {
  const blobs = (s: ScenarioBuilder) =>
    s.topologyWith((t) => t.networkFull().validators(4).executors(1)).daWith((da) => da.channelRate(1).blobRate(1));
  const late = (...targets: string[]) => refusals((c) => c.join({ at, targets }), { also: blobs });
  assert.deepEqual(late("validator-3"), [], "each subnetwork has another member");
  assert.match(
    late("validator-2", "validator-3").join(),
    /^NR-PLAN-IMPOSSIBLE blobs are dispersed from the start of the drive, but 1 of 5 subnetworks have no member until validator-2 and validator-3 join/,
  );
  assert.match(
    late("executor-0").join(),
    /^NR-PLAN-IMPOSSIBLE .*every executor joins late: executor-0 \| Start one executor/,
  );
});

test("a plan records which nodes join late", () => {
  const { plan } = planned((c) => c.join({ at, targets: "validator-3" }));
  assert.deepEqual(
    plan.topology.nodes.filter(({ joinsLate }) => joinsLate).map(({ name }) => name),
    ["validator-3"],
  );
});

test("a node joins only once, even if the join fault repeats", () => {
  const { plan } = planned((c) => c.join({ minDelay: "20s", maxDelay: "60s", targets: "validator-3" }));
  const chaos = plan.workloads.find(({ kind }) => kind === "chaos");
  assert.equal(faultSchedule(plan, v.parse(ChaosOptionsSchema, chaos?.options)).length, 1);
});

test("disk wipes cause a warning only if they destroy too many shares to recover a blob", () => {
  const warnings = (times: number, minReadPercent = 100) => {
    const wipes = (c: ChaosBuilder) =>
      [...Array(times).keys()].reduce(
        (chaos, i) => chaos.wipe({ at: `${20 + 10 * i}s`, for: "2s", targets: `validator-${i}` }),
        c,
      );
    const also = (written: ScenarioBuilder) =>
      written
        .topologyWith((t) => t.networkFull().validators(4).executors(1))
        .daWith((d) => d.channelRate(2))
        .expect("data-availability", { minReadPercent });
    return planned(wipes, { also }).warnings.map(({ code, message }) => `${code} ${message}`);
  };
  assert.deepEqual(warnings(3), []);
  assert.deepEqual(warnings(4), [
    "NR-PLAN-IMPOSSIBLE wipes of validator-0, validator-1, validator-2, validator-3 destroy every copy of 3 of the 5 shares of early blobs, but each blob needs 3: blobs sent in the first 20s of the drive can't be read back, so data-availability fails",
  ]);
  assert.deepEqual(warnings(4, 50), []);
});

test("planning warns if disk wipes may destroy the only copies of blob shares, because an earlier fault kept them from their other holders", () => {
  const warnings = (at: "5s" | "60s") => {
    const faults = (c: ChaosBuilder) =>
      c
        .restart({ at, targets: "validator-0" })
        .wipe({ at: "20s", for: "2s", targets: "validator-1" })
        .wipe({ at: "40s", for: "2s", targets: "executor-0" });
    const also = (written: ScenarioBuilder) =>
      written.topologyWith((t) => t.networkFull().validators(2).executors(1)).daWith((d) => d.channelRate(2));
    return planned(faults, { also }).warnings.map(({ message }) => message);
  };
  assert.deepEqual(warnings("5s"), [
    "blobs may be lost: the restart at 5s keeps shares from some holders, and wiping executor-0 and validator-1 may then leave 0 of 3 shares, but each blob needs 2",
  ]);
  assert.deepEqual(warnings("60s"), []);
});

test("planning warns if most faults of a plan can't happen, unless the plan allows it", () => {
  const warnings = (allowed: number) => {
    const written = scenario("late")
      .topologyWith((t) => t.networkFull().validators(5))
      .enableNodeControl()
      .chaosWith((c) => c.kill({ every: "5s", for: "4s" }))
      .expect("coverage", { maxSkippedPercent: allowed })
      .withRunDuration("30s")
      .build();
    const { warnings: found } = resolve(written, { drawnSeed: "7" }, registry);
    return found.filter(({ code }) => code === "NR-PLAN-DELAYS").map(({ message }) => message);
  };
  assert.match(
    warnings(50)[0] ?? "",
    /^the run will be inconclusive: 3 of its 5 faults can't happen, .*; the first: only 15s of the drive is left/,
  );
  assert.deepEqual(warnings(60), []);
});
