import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../lib/cli/registry.ts";
import { leaders, scenario } from "../../../lib/index.ts";
import { planDocument } from "../../../lib/plan/describe/document.ts";
import { describePlan } from "../../../lib/plan/describe/text.ts";
import { readEnvironment } from "../../../lib/plan/environment.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { shippedPlan } from "../../support/scenario-file.ts";
import { registry } from "./registry.ts";

const chaos = await shippedPlan("chaos");

/** Returns the lines of a section without indentation. */
function section(text: string, title: string): string[] {
  const lines = text.split("\n");
  const start = lines.findIndex((line) => line.startsWith(title));
  assert.notEqual(start, -1, `no section ${title} in\n${text}`);
  const end = lines.findIndex((line, i) => i > start && line === "");
  return lines.slice(start + 1, end).map((line) => line.trim().replaceAll(/ +/g, " "));
}

test("the plan output for the chaos scenario fits on one screen", () => {
  const resolved = resolve(chaos, { drawnSeed: "7" }, registry);
  const text = describePlan(resolved, registry);
  const lines = text.trimEnd().split("\n");
  assert.equal(lines[0], "chaos on local, node kind embedded");
  assert.equal(lines[1], `seed 7, digest ${resolved.digest}`);
  assert.ok(lines.length <= 42, `${lines.length} lines`);
  assert.ok(Math.max(...lines.map((line) => line.length)) <= 110);
  assert.deepEqual(section(text, "network"), [
    "nodes 3 validators (validator-0 to validator-2), 2 executors (executor-0 to executor-1), star around",
    "validator-0",
    "consensus slot 2s, k 10, f 0.9, ties by smaller-id",
    "wallets 50 with 100 tokens each",
    "blocks p 0.9 a slot: one every 2.22s, final after about 22.2s",
    "run drive 90s (45 slots), then settle 34s (17 slots)",
    "61 slots judged: about 55 blocks, at least 41",
    "judging liveness needs a drive of 44s or more; natural conflict at the LIB 4.6e-21",
  ]);
  assert.deepEqual(section(text, "capabilities"), [
    "yes node.restart (for chaos), node.stop, node.kill",
    "not local node.pause, disk.wipe, disk.full, disk.power-cut, node.join, link.partition, link.delay,",
    "link.loss, link.bandwidth, clock.offset",
  ]);
  for (const name of ["transactions", "data-availability", "chaos"]) {
    assert.ok(section(text, "workloads").some((line) => line.startsWith(name)));
  }
  assert.ok(section(text, "workloads").includes("on embedded nodes the channels carry up to 4.06 blobs per block"));
  assert.doesNotMatch(text, /durations|warnings/);
});

test("the plan output shows durations before and after scaling by the fast profile", () => {
  const text = describePlan(resolve(chaos, { drawnSeed: "7", profile: "fast" }, registry), registry);
  assert.deepEqual(section(text, "durations, scaled by 0.125 for the profile fast"), [
    "chaos.restart.minDelay 10s becomes 1.25s",
    "chaos.restart.maxDelay 20s becomes 2.5s",
    "chaos.restart.targetCooldown 30s becomes 3.75s",
    "run 90s becomes 11.25s",
  ]);
});

test("the plan output shows non-default settings and the flag or variable that set them", () => {
  const written = scenario("odd")
    .topologyWith((t) =>
      t
        .networkChain()
        .validators(1)
        .executors(2)
        .stake(0, 3_000)
        .nodeConfigPatch(2, { logLevel: "DEBUG" })
        .limits({ memory: "0.5GiB", cpus: 1 }),
    )
    .initializeWallet(10, 3)
    .enableNodeControl()
    .withWorkload({ name: "noise", options: { level: 2 }, needs: ["node.stop"], start: async () => {} })
    .expectConsensusLiveness()
    .withGrafanaUrl("http://127.0.0.1:3000")
    .withRunDuration("20s")
    .build();
  const settings = {
    drawnSeed: "7",
    seed: "8",
    environment: readEnvironment({ CONSENSUS_SLOT_TIME: "1" }),
    sets: [
      { path: "consensus.f", value: "0.5", at: "--set consensus.f=0.5" },
      { path: "topology.limits.cpus", value: "0.5", at: "--set topology.limits.cpus=0.5" },
    ],
  };
  const text = describePlan(resolve(written, settings, registry), registry);
  assert.match(text, /^seed 8 \(--seed\), /m);
  const network = section(text, "network");
  assert.equal(network[0], "nodes 1 validator (validator-0), 2 executors (executor-0 to executor-1), chain");
  assert.equal(network[1], "stake validator-0 60 %, executor-0 20 %, executor-1 20 %");
  assert.equal(network[2], "patched executor-1 (logLevel)");
  assert.equal(network[3], "limits each node 512 MiB of memory, 0.5 CPUs (--set topology.limits.cpus=0.5)");
  assert.equal(
    network[4],
    "consensus slot 1s (CONSENSUS_SLOT_TIME), k 10, f 0.5 (--set consensus.f=0.5), ties by smaller-id",
  );
  assert.equal(network[5], "wallets 3 with 3 tokens each, the first 1 with one more");
  assert.equal(network[6], "grafanaUrl http://127.0.0.1:3000");
  assert.deepEqual(section(text, "workloads"), ['noise custom, with {"level":2}', "needs node.stop"]);
  assert.match(text, /NR-PLAN-WINDOW/);
  assert.match(
    text,
    /NR-PLAN-LIMITS\n +the backend local can't limit nodes to 512 MiB of memory, 0.5 CPUs, so the limits have no effect\n +Remove them\.\n/,
  );
});

test("the plan output describes rolling restarts, faults on the leader and user groups", () => {
  const { registry: backends } = builtIn();
  const written = scenario("odd")
    .topologyWith((t) => t.networkFull().validators(4))
    .wallets(30)
    .transactionsWith((txs) => txs.rate(5).mix([{ users: 10, others: 100 }]))
    .enableNodeControl()
    .chaosWith((c) =>
      c
        .rollingRestart({ at: "5s", targets: ["validator-1", "validator-2"] })
        .restart({ minDelay: "150s", maxDelay: "151s", targets: "validator-3" })
        .partition({ at: "100s", for: "8s", targets: leaders() }),
    )
    .withRunDuration("180s")
    .build();
  const workloads = section(describePlan(resolve(written, { drawnSeed: "7" }, backends), backends), "workloads").join(
    " ",
  );
  assert.match(workloads, /100 % of the transfers of 10 wallets go to others/);
  assert.match(
    workloads,
    /restart of validator-1 at 5s, then of validator-2, 5s after that has recovered, partition of the newest leader at 100s for 8s, restart of validator-3 at 150/,
  );
});

test("the plan output lists each fault's links, magnitude and direction", () => {
  const { registry: backends } = builtIn();
  const links = [
    ["validator-2", "validator-3"],
    ["validator-1", "validator-3"],
  ] as const;
  const written = scenario("sizes")
    .topologyWith((t) => t.networkFull().validators(4))
    .enableNodeControl()
    .chaosWith((c) =>
      c
        .loss({ at: "10s", for: "5s", loss: 0.2, links })
        .delay({ at: "20s", for: "5s", delay: "300ms", jitter: "100ms", oneWay: true, links: [links[0]] })
        .clockOffset({ at: "30s", for: "5s", offset: "-4s", targets: "validator-0" })
        .partition({ at: "60s", for: "5s", groups: [["validator-0"]], oneWay: true }),
    )
    .withRunDuration("120s")
    .build();
  const plan = describePlan(resolve(written, { drawnSeed: "7", deployer: "sim" }, backends), backends);
  const listed = [
    "loss (20 %) of validator-2 <> validator-3 and validator-1 <> validator-3 at 10s for 5s",
    "delay (300ms to 400ms, one way) of validator-2 > validator-3 at 20s for 5s",
    "clock-offset (4s behind) of validator-0 at 30s for 5s",
    "partition (one way) of validator-0 | validator-1 and validator-2 and validator-3 at 60s for 5s",
  ];
  assert.ok(section(plan, "workloads").join(" ").includes(listed.join(", ")), plan);
});

test("plan --json shows each field at the path that --set accepts", () => {
  const resolved = resolve(chaos, { drawnSeed: "7", profile: "fast" }, registry);
  const document = JSON.parse(JSON.stringify(planDocument(resolved, registry)));
  assert.deepEqual(document.plan, resolved.plan);
  assert.equal(document.digest, resolved.digest);
  assert.equal(document.writtenMs.durationMs, 90_000);
  assert.equal(document.shortestRunMs, 0);
  assert.deepEqual(
    document.capabilities.find((row: { capability: string }) => row.capability === "node.restart"),
    { capability: "node.restart", backend: true, nodeKind: true, neededBy: ["chaos"] },
  );
});

test("planning warns if a run is too short to judge fair shares, and names the required duration", () => {
  const short = scenario("shares")
    .topologyWith((t) => t.networkStar().validators(5))
    .expectFairShare()
    .withRunDuration("60s")
    .build();
  const { warnings } = resolve(short, { drawnSeed: "7" }, registry);
  const [warning] = warnings.filter(({ code }) => code === "NR-PLAN-WINDOW");
  assert.match(
    warning?.message ?? "",
    /^fair shares will be inconclusive: .* takes about 82 slots, but only 46 are judged$/,
  );
  assert.match(warning?.hint ?? "", /^Use a run of 132s or more/);
});

test("the plan output keeps all its words within the width of a terminal", () => {
  const warning = {
    code: "NR-PLAN-VALUE",
    path: "",
    message: "a long message ".repeat(12),
    hint: "Shorten it.",
  } as const;
  const resolved = { ...resolve(chaos, { drawnSeed: "7" }, registry), warnings: [warning] };
  for (const columns of [60, 80, 100]) {
    const text = describePlan(resolved, registry, undefined, columns);
    assert.deepEqual(
      text.split("\n").filter((line) => line.length > columns && line !== resolved.digest),
      [],
    );
    assert.deepEqual(text.split(/\s+/), describePlan(resolved, registry).split(/\s+/));
  }
});

test("the plan output shows no minimum drive duration if the settle stage alone is long enough to judge liveness", () => {
  const sets = [{ path: "consensus.k", value: "60", at: "--set consensus.k=60" }];
  assert.match(describePlan(resolve(chaos, { drawnSeed: "7", sets }, registry), registry), /^ +natural conflict at/m);
});
