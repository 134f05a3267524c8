import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { leftByRun } from "../../../support/chain-fixture.ts";
import { awaitEvent, latestRun, readEvents, readReport, scenario, start } from "../../../support/program.ts";
import { undisturbed, unexplained } from "../../../support/undisturbed.ts";
import { docker, projectOf, system, thingsInEngine } from "../engine-fixture.ts";

const NODES = ["executor-0", "executor-1", "validator-0", "validator-1", "validator-2"];

/**
 * The chaos scenario with slots of 1 s. The profile `fast` would send four times as much traffic, which a busy machine
 * can't do on time. A container needs 2 to 7 s for a restart, so the scenario gets more wallets and channels, and the
 * check `coverage` allows two of its four restarts to be skipped. `scripts/soak compose-chaos` runs the scenario
 * unchanged.
 */
const CHAOS = [
  ...[scenario("chaos"), "--duration", "36s", "--seed", "chaos-test"],
  ...[
    "consensus.slotMs=1000",
    "workloads.transactions.options.users=50",
    "workloads.data-availability.options.headroomPercent=400",
    "workloads.chaos.options.restart.minDelayMs=6s",
    "workloads.chaos.options.restart.maxDelayMs=7s",
    "workloads.chaos.options.restart.targetCooldownMs=15s",
  ].flatMap((setting) => ["--set", setting]),
];

interface Inspected {
  readonly Id: string;
  readonly Config: { readonly Labels: Record<string, string>; readonly User: string };
  readonly HostConfig: { readonly CapDrop: string[]; readonly Memory: number; readonly Privileged: boolean };
  readonly NetworkSettings: { readonly Networks: Record<string, { readonly IPAddress: string }> };
}

test("the chaos scenario passes in containers, and the run removes all of them", (t) =>
  undisturbed(t, async (cwd) => {
    const temporary = join(cwd, "tmp");
    mkdirSync(temporary);
    const args = [...CHAOS, "--deployer", "compose", "--reporter", "plain"];
    const run = start(t, args, { cwd, env: { TMPDIR: temporary } });
    await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive");
    const folder = latestRun(cwd);
    const runId = folder.split("/").at(-1) ?? "";
    const project = projectOf(runId);

    // The Docker tools treat the run as a compose project.
    assert.deepEqual(await thingsInEngine(runId), [
      ...NODES.map((node) => `container ${project}_${node}_1`),
      `network ${project}_control`,
      `network ${project}_peers`,
    ]);
    const inspected = JSON.parse(
      await docker("inspect", ...NODES.map((node) => `${project}_${node}_1`)),
    ) as Inspected[];
    for (const [i, { Config, HostConfig, NetworkSettings }] of inspected.entries()) {
      const { "com.docker.compose.config-hash": configHash, "nomos-run.inputs": inputs, ...labels } = Config.Labels;
      assert.match(configHash ?? "", /^[0-9a-f]{64}$/);
      // The container inherits the label `nomos-run.inputs` from its image.
      assert.match(inputs ?? "", /^[0-9a-f]{64}$/);
      assert.deepEqual(labels, {
        "nomos-run.run": runId,
        "nomos-run.from": hostname(),
        "nomos-run.node": NODES[i],
        "com.docker.compose.project": project,
        "com.docker.compose.service": NODES[i],
        "com.docker.compose.container-number": "1",
        "com.docker.compose.oneoff": "False",
        "com.docker.compose.project.config_files": "docker-compose.yml",
        "com.docker.compose.project.working_dir": folder,
        "com.docker.compose.version": "1.29.2",
      });
      assert.deepEqual(HostConfig.CapDrop, ["ALL"]);
      assert.equal(HostConfig.Privileged, false);
      assert.ok(HostConfig.Memory > 0);
      assert.notEqual(Config.User, "");
      assert.deepEqual(Object.keys(NetworkSettings.Networks).toSorted(), [`${project}_control`, `${project}_peers`]);
    }
    const networks = JSON.parse(await docker("network", "inspect", `${project}_control`, `${project}_peers`)) as {
      readonly Labels: Record<string, string>;
      readonly Internal: boolean;
    }[];
    for (const [i, name] of ["control", "peers"].entries()) {
      assert.deepEqual(networks[i]?.Labels, {
        "nomos-run.run": runId,
        "nomos-run.from": hostname(),
        "com.docker.compose.project": project,
        "com.docker.compose.network": name,
        "com.docker.compose.version": "1.29.2",
      });
    }
    assert.deepEqual(
      networks.map(({ Internal }) => Internal),
      [false, true],
    );
    const listed = await system("docker-compose", ["-p", project, "-f", join(folder, "docker-compose.yml"), "ps"]);
    // One node may be down because it is restarting.
    for (const node of NODES) assert.match(listed, new RegExp(`^${project}_${node}_1 .* (Up|Exit) `, "m"));

    const { code, stdout, stderr } = await run.finished;
    assert.equal(code, 0, `${stdout}\n${stderr}`);
    assert.deepEqual(await thingsInEngine(runId), []);
    const report = readReport(folder);
    assert.equal(report.verdict, "passed");
    assert.equal(report.deployer, "compose");
    assert.equal(report.inventory.created, report.inventory.removed);
    // A Docker network may be listed twice: if one of a run's two subnets is taken, the run removes the other network
    // and creates both again.
    const made = report.inventory.items.filter(
      ({ kind, name }, i, all) => kind !== "network" || all.findLastIndex((other) => other.name === name) === i,
    );
    assert.deepEqual(made.map(({ kind, name }) => `${kind} ${name}`).toSorted(), [
      ...NODES.map((node) => `container ${project}_${node}_1`),
      `network ${project}_control`,
      `network ${project}_peers`,
    ]);
    const events = readEvents(folder);
    const faults = (type: string) => events.filter((event) => event.type === type).length;
    assert.ok(faults("fault.effective") >= 2, `${faults("fault.effective")} restarts took effect`);
    assert.equal(faults("fault.healed"), faults("fault.effective"));
    // Only restarting nodes may be unreachable.
    const away = new Map<string, string>();
    const driven = events.findIndex((event) => event.type === "stage.started" && event.stage === "drive");
    for (const event of events.slice(driven)) {
      if (event.type === "fault.started") away.set(event.fault, event.target);
      if (event.type === "fault.healed") away.delete(event.fault);
      if (event.type !== "node.reachable" || event.reachable || unexplained([event], events).length === 0) continue;
      assert.ok([...away.values()].includes(event.node), `${event.node}: ${event.why}`);
    }
    assert.deepEqual(leftByRun(folder, temporary), []);
  }));
