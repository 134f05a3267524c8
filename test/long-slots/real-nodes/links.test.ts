import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { describe, it } from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { processesOf, signalProcess } from "../../../lib/host/processes/processes.ts";
import { cleanRun } from "../../../lib/host/processes/runs.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { eventually } from "../../support/eventually.ts";
import { WITH_RACES } from "../../support/logos-node.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

const STAND_IN = resolve(import.meta.dirname, "../../stand-in/logos-blockchain-node");

/**
 * The partition lasts so long that the nodes' connections time out. So the run must reconnect the nodes afterwards, as
 * it does after the hub's restart. The workload records each change in the nodes' numbers of peers.
 */
const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("star")
  .topologyWith((t) => t.networkStar().validators(3).activeSlotCoeff(0.8).securityParam(20))
  .enableNodeControl()
  .chaosWith((chaos) => chaos
    .delay({ at: "1s", for: "3s", delay: "300ms" })
    .clockOffset({ at: "1s", for: "4s", offset: "3s", targets: "validator-1" })
    .partition({ at: "10s", for: "15s", targets: "validator-2" })
    .restart({ at: "31s", targets: "validator-0" }))
  .withWorkload({ name: "peers", async start({ cluster, clock, events, signal }) {
    const last = new Map<string, number>();
    while (!signal.aborted) {
      for (const { planned: { name }, client } of cluster.running()) {
        const { peers } = await client.networkInfo().catch(() => ({ peers: null }));
        if (peers === null || last.get(name) === peers) continue;
        last.set(name, peers);
        events.emit("observation", { by: name, data: { peers } });
      }
      await clock.sleep(100, signal);
    }
  } })
  .withRunDuration("46s")
  .build();
`;

const ALONE = `import { scenario } from "nomos-run";
export default scenario("alone")
  .topologyWith((t) => t.validators(3).activeSlotCoeff(0.8).securityParam(20))
  .chainWith({ settings: { initialDownload: true, downloadGivesUp: true } })
  .enableNodeControl()
  .chaosWith((chaos) => chaos
    .partition({ at: "1s", for: "15s", targets: "validator-2" })
    .kill({ at: "3s", for: "1s", targets: "validator-2" }))
  .withRunDuration("25s")
  .build();
`;

/**
 * A restarted node has no connections until the run reconnects it, so a partition that begins before then has no
 * packets to drop.
 */
const CUT_AFTER_RESTART = `import { scenario } from "nomos-run";
export default scenario("cut-after-restart")
  .topologyWith((t) => t.networkFull().validators(3).activeSlotCoeff(0.5).securityParam(40))
  .allowFaults("partition")
  .steps(async ({ nodes: [, , c], faults }) => {
    await c.restart();
    await faults.partition({ targets: [c] }, async () => {});
  })
  .build();
`;

describe("real nodes behind relays", { concurrency: 3 }, () => {
  it("a partition takes effect on a node that has restarted and isn't connected yet", (t) =>
    undisturbed(t, async (cwd) => {
      writeFileSync(join(cwd, "cut.scenario.ts"), CUT_AFTER_RESTART);
      const { code, stdout, stderr } = await nomosRun(t, ["cut.scenario.ts", "--node-bin", STAND_IN, ...WITH_RACES], {
        cwd,
      });
      assert.equal(code, 0, stdout + stderr);
      const effects = readEvents(latestRun(cwd)).flatMap((event) =>
        event.type === "fault.effective" ? event.seen : [],
      );
      assert.match(effects.join(), /validator-0 has 1 of 2 peers/);
    }));

  it("if a node starts during a partition and exits because it can't download the chain, the run starts it again", (t) =>
    undisturbed(t, async (cwd) => {
      writeFileSync(join(cwd, "alone.scenario.ts"), ALONE);
      const args = ["alone.scenario.ts", "--seed", "alone", "--node-bin", STAND_IN, ...WITH_RACES];
      const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
      assert.equal(code, 0, stdout + stderr);
      const own = readEvents(latestRun(cwd)).filter((event) => "node" in event && event.node === "validator-2");
      const exits = own.flatMap((event) => (event.type === "node.ended" && event.allowed ? event.start : []));
      const online = own.flatMap((event) => (event.type === "node.online" ? event.start : []));
      assert.deepEqual({ exits, online }, { exits: [2], online: [1, 3] });
    }));

  it("real nodes keep their star topology through a delay, a wrong clock, a partition and a restart of its hub", (t) =>
    undisturbed(t, async (cwd) => {
      writeFileSync(join(cwd, "star.scenario.ts"), SCENARIO);
      const args = ["star.scenario.ts", "--seed", "star", "--node-bin", STAND_IN, ...WITH_RACES];
      const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
      assert.equal(code, 0, stdout + stderr);
      const events = readEvents(latestRun(cwd));
      const effects = events.flatMap((event) => (event.type === "fault.effective" ? [event.seen] : [])).join("\n");
      assert.match(effects, /^relays held \d+ packets? on \d links? for at least \d+ ms$/m);
      assert.match(effects, /^validator-1 reports slot/m);
      assert.match(effects, /^\d+ packets dropped by relays over 2 links$/m);
      assert.equal(events.filter(({ type }) => type === "fault.healed").length, 4, stdout);
      const peersOf = (name: string) =>
        events.flatMap((event) => (event.type === "observation" && event.by === name ? [event.data["peers"]] : []));
      assert.deepEqual(peersOf("validator-2").slice(0, 3), [1, 0, 1]);
      assert.equal(Math.max(...(peersOf("validator-1").concat(peersOf("validator-2")) as number[])), 1);
      assert.ok(events.some((event) => event.type === "peer.redialled" && event.peer === "validator-2"));
      const { inventory } = readReport(latestRun(cwd));
      assert.deepEqual(inventory.removed, inventory.created);
    }));

  it("a star network that is left running keeps its link relays until it is taken down", async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "star.scenario.ts"), SCENARIO);
    const up = await nomosRun(t, ["up", "star.scenario.ts", "--node-bin", STAND_IN, "--json"], { cwd });
    assert.equal(up.code, 0, up.stderr);
    const { run, nodes } = JSON.parse(up.stdout) as { run: string; nodes: { api: string }[] };
    t.after(() => cleanRun({ runId: run, clock: systemClock, graceMs: 0 }));
    const tips = () =>
      Promise.all(
        nodes.map(async ({ api }) => {
          const info = await (await fetch(new URL("/cryptarchia/info", api))).json();
          return (info as { cryptarchia_info: { tip: string; height: number } }).cryptarchia_info;
        }),
      );
    const before = Math.max(...(await tips()).map(({ height }) => height));
    await eventually("a new block on all nodes", async () => {
      const now = await tips();
      assert.equal(new Set(now.map(({ tip }) => tip)).size, 1);
      assert.ok(now.every(({ height }) => height > before + 1));
    });
    assert.equal((await nomosRun(t, ["down", run], { cwd })).code, 0);
    assert.deepEqual(markedProcesses(run), []);
  });

  it("a run whose relay dies ends with an error, and blames no node", async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "star.scenario.ts"), SCENARIO);
    const finished = nomosRun(t, ["star.scenario.ts", "--node-bin", STAND_IN], { cwd });
    await eventually("the nodes' start", () => {
      assert.ok(readEvents(latestRun(cwd)).some(({ type }) => type === "node.started"));
    });
    const relay = processesOf(basename(latestRun(cwd))).find(({ node }) => node === "link relay");
    signalProcess(must(relay, "the relay"), "SIGKILL");
    const { code, stdout } = await finished;
    assert.equal(code, 3, stdout);
    assert.match(stdout, /NR-HOST-RELAY.*the relay between the nodes ended with SIGKILL/);
  });
});
