import assert from "node:assert/strict";
import test from "node:test";
import type { Controlled, NodeAct } from "../../lib/deployers/cluster.ts";
import type { SimulatedCluster } from "../../lib/deployers/simulation/cluster.ts";
import { createSharedMemo } from "../../lib/nodes/embedded/machine/verifier.ts";
import type { ChaosBuilder } from "../../lib/scenario/builder/chaos.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import { leaders } from "../../lib/workloads/faults/targets.ts";
import { SLOW } from "../support/marks.ts";
import { runVirtually } from "../support/virtual-run.ts";

const memo = createSharedMemo();
const at = "6s";
const held = { at, for: "6s" } as const;

/** Makes the backend do nothing, or the wrong thing. */
type Idle = (cluster: Controlled) => Partial<Controlled>;
const idle = (...acts: readonly (NodeAct | "clock")[]): Idle => {
  return (cluster) => {
    const act = cluster.act.bind(cluster);
    return {
      act: async (name, what, signal) => {
        if (!acts.includes(typeof what === "string" ? what : "clock")) await act(name, what, signal);
      },
    };
  };
};
const idleLinks: Idle = () => ({ setLinks: async () => undefined });

/** Lists every fault, with the ways in which it can fail to take effect and its run time in seconds. */
const FAULTS: readonly {
  readonly what: string;
  readonly make: (chaos: ChaosBuilder) => ChaosBuilder;
  readonly idle: Readonly<Record<string, Idle>>;
  readonly seconds?: number;
}[] = [
  {
    what: "restart",
    make: (c) => c.restart({ at, targets: "validator-1" }),
    idle: { "the process keeps running": idle("restart") },
  },
  {
    what: "rolling restart",
    make: (c) => c.rollingRestart({ at, targets: ["validator-1", "validator-2"], pause: "1s" }),
    idle: { "the processes keep running": idle("restart") },
    seconds: 40,
  },
  { what: "stop", make: (c) => c.stop(held), idle: { "the process keeps running": idle("stop", "start") } },
  {
    what: "kill",
    make: (c) => c.kill({ ...held, targets: leaders() }),
    idle: { "the process keeps running": idle("kill", "start") },
  },
  { what: "pause", make: (c) => c.pause(held), idle: { "the process isn't frozen": idle("pause", "resume") } },
  {
    what: "wipe",
    make: (c) => c.wipe(held),
    idle: { "nothing happens": idle("stop", "wipe", "start"), "only the deletion fails": idle("wipe") },
  },
  { what: "full disk", make: (c) => c.diskFull(held), idle: { "the disk has room": idle("disk-full") } },
  {
    what: "power cut",
    make: (c) => c.powerCut(held),
    idle: { "no write is lost": idle("disk-volatile"), "the disk isn't put back": idle("disk-sound") },
    seconds: 30,
  },
  {
    what: "join",
    make: (c) => c.join({ at, targets: "validator-3" }),
    idle: { "the node isn't started": idle("start") },
  },
  {
    what: "partition",
    make: (c) => c.partition(held),
    idle: {
      "no link is cut": idleLinks,
      "one link stays open": (cluster) => {
        const real = cluster.setLinks.bind(cluster);
        return { setLinks: (conditions, signal) => real(conditions.slice(2), signal) };
      },
      "links are only delayed": (cluster) => {
        const real = cluster.setLinks.bind(cluster);
        return {
          setLinks: (conditions, signal) =>
            real(
              conditions.map((one) => ({ ...one, loss: 0, delayMs: 300 })),
              signal,
            ),
        };
      },
    },
  },
  {
    what: "one-way partition",
    make: (c) => c.partition({ ...held, targets: "validator-2", oneWay: true }),
    idle: { "no link is cut": idleLinks },
  },
  {
    what: "delay",
    make: (c) => c.delay({ ...held, delay: "200ms", jitter: "50ms" }),
    idle: { "no link is delayed": idleLinks },
  },
  {
    what: "delay below the links' normal latency",
    make: (c) => c.delay({ ...held, delay: "8ms" }),
    idle: { "no link is delayed": idleLinks },
  },
  { what: "loss", make: (c) => c.loss({ ...held, loss: 0.2 }), idle: { "no message is dropped": idleLinks } },
  {
    what: "total loss",
    make: (c) => c.loss({ ...held, loss: 1, targets: "validator-1" }),
    idle: { "no message is dropped": idleLinks },
  },
  {
    what: "flapping links",
    make: (c) => c.flap({ at, for: "12s", cut: "2s", period: "5s", targets: "validator-1" }),
    idle: {
      "no link is cut": idleLinks,
      "the links are cut only once": (cluster) => {
        const real = cluster.setLinks.bind(cluster);
        let cuts = 0;
        return {
          setLinks: async (conditions, signal) => {
            if (conditions.length === 0 || ++cuts === 1) await real(conditions, signal);
          },
        };
      },
      "the links stay down until the end": (cluster) => {
        const real = cluster.setLinks.bind(cluster);
        let lifts = 0;
        return {
          setLinks: async (conditions, signal) => {
            if (conditions.length > 0 || ++lifts === 3) await real(conditions, signal);
          },
        };
      },
    },
    seconds: 32,
  },
  {
    what: "clock ahead",
    make: (c) => c.clockOffset({ at, for: "4s", offset: "8s" }),
    idle: { "the clock is not shifted": idle("clock") },
    seconds: 32,
  },
  {
    what: "clock behind",
    make: (c) => c.clockOffset({ at, for: "6s", offset: "-4s" }),
    idle: { "the clock is not shifted": idle("clock") },
    seconds: 30,
  },
];

function written(faults: (chaos: ChaosBuilder) => ChaosBuilder, seconds = 26, also = (s: ScenarioBuilder) => s) {
  return also(
    scenario("fault")
      .topologyWith((t) => t.networkFull().validators(4))
      .enableNodeControl()
      .chaosWith(faults)
      .withRunDuration(seconds * 1_000),
  ).build();
}

for (const { what, make, idle: ways, seconds } of FAULTS) {
  test(`${what}: the fault takes effect and the network recovers`, async () => {
    const run = await runVirtually(written(make, seconds), { seed: "fault", memo });
    const steps = run.events.flatMap(({ type }) => (type.startsWith("fault.") ? [type] : []));
    const rounds = steps.filter((step) => step === "fault.started").length;
    assert.deepEqual(
      steps.filter((step) => step !== "fault.ended" && step !== "fault.planned"),
      Array.from({ length: rounds }, () => ["fault.started", "fault.effective", "fault.healed"]).flat(),
      JSON.stringify(run.events.filter(({ type }) => type.startsWith("fault."))),
    );
    assert.equal(rounds, steps.filter((step) => step === "fault.planned").length);
    assert.equal(run.verdict, "passed", run.why);
  });

  for (const [how, tampered] of Object.entries(ways)) {
    test(`${what}: the run is inconclusive if ${how}`, async () => {
      const begin = (_: unknown, cluster: Controlled) => void Object.assign(cluster, tampered(cluster));
      const run = await runVirtually(written(make, seconds), { seed: "fault", memo, tampering: { begin } });
      const seen = run.events.flatMap((event) => (event.type === "fault.effective" ? [event.seen] : []));
      assert.equal(run.verdict, "inconclusive", `${run.why}; ${seen.join()}`);
      assert.deepEqual(seen, []);
      assert.ok(run.events.some(({ type }) => type === "fault.ineffective"));
    });
  }
}

test("a restart counts as effective even if the process comes back only after the workloads have ended", async () => {
  const begin = (_: unknown, cluster: SimulatedCluster) => {
    const [act, observe] = [cluster.act.bind(cluster), cluster.observe.bind(cluster)];
    let drive: AbortSignal | undefined;
    const slow: Partial<SimulatedCluster> = {
      act(name, what, signal) {
        if (what === "restart") drive = signal;
        return act(name, what, signal);
      },
      observe: async (name) => ({ ...(await observe(name)), ...(drive?.aborted === false && { alive: false }) }),
    };
    Object.assign(cluster, slow);
  };
  const late = written((c) => c.restart({ at: "10s", targets: "validator-1" }));
  const run = await runVirtually(late, { seed: "fault", memo, tampering: { begin } });
  const heal = run.events.findIndex((event) => event.type === "stage.started" && event.stage === "heal");
  const after = run.events.slice(heal).flatMap(({ type }) => (type.startsWith("fault.") ? [type] : []));
  assert.deepEqual(after, ["fault.effective", "fault.ended", "fault.healed"]);
  assert.equal(run.verdict, "passed", run.why);
});

test("a join fault makes the run inconclusive if the node was already running", async () => {
  const run = await runVirtually(
    written((c) => c.join({ at, targets: "validator-3" })),
    { seed: "early", memo, tampering: { begin: (_, cluster) => void cluster.control.start("validator-3") } },
  );
  assert.equal(run.verdict, "inconclusive", run.why);
  assert.ok(run.events.some(({ type }) => type === "fault.ineffective"));
});

test("a partition that outlasts finality makes the two sides finalise different blocks", async () => {
  const cut = (chaos: ChaosBuilder) => chaos.partition({ at, for: "60s", groups: [["validator-0", "validator-1"]] });
  const run = await runVirtually(
    written(cut, 84, (s) => s.expectDivergence()),
    { seed: "divergence", memo },
  );
  const judged = run.expectations.find(({ kind }) => kind === "divergence");
  assert.equal(judged?.outcome, "passed", judged?.summary);
  const healed = run.events.find((event) => event.type === "stage.ended" && event.stage === "heal");
  const began = run.events.find((event) => event.type === "stage.started" && event.stage === "heal");
  const took = (healed?.t ?? Number.POSITIVE_INFINITY) - (began?.t ?? 0);
  assert.ok(took < 15_000, `heal took ${took} ms`);
  const apart = (chaos: ChaosBuilder) => chaos.partition(held);
  const short = await runVirtually(
    written(apart, 26, (s) => s.expectDivergence()),
    { seed: "divergence", memo },
  );
  assert.equal(short.expectations.find(({ kind }) => kind === "divergence")?.outcome, "inconclusive");
});

test("a rolling restart restarts one node at a time", async () => {
  const run = await runVirtually(
    written((c) => c.rollingRestart({ at: "4s", pause: "2s" }), 60),
    { seed: "rolling", memo },
  );
  assert.equal(run.verdict, "passed", run.why);
  const open = run.events.flatMap(({ type }) => (type === "fault.started" ? [1] : type === "fault.healed" ? [-1] : []));
  assert.deepEqual(open, [1, -1, 1, -1, 1, -1, 1, -1]);
});

test(
  "link probes confirm that each of many short faults with slight packet loss took effect, although few probes get lost",
  SLOW,
  async () => {
    const count = 80;
    const losses = (chaos: ChaosBuilder) =>
      Array.from({ length: count }).reduce<ChaosBuilder>(
        (more, _, i) => more.loss({ at: `${6 + 4 * i}s`, for: "2s", loss: 0.05 }),
        chaos,
      );
    const run = await runVirtually(written(losses, 4 * count + 30), { seed: "slight", memo });
    const seen = run.events.flatMap((event) => (event.type === "fault.effective" ? [event.seen] : []));
    assert.equal(seen.length, count, run.why);
    // Lost probes must confirm each fault. A count of dropped messages isn't enough, because only a simulation has that
    // count.
    assert.deepEqual(
      seen.filter((one) => !one.endsWith("probes were lost")),
      [],
    );
  },
);
