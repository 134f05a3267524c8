import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { waitFor } from "../../../../lib/core/wait.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { runProgram } from "../../../process/tasks/support/program.ts";
import { freePort } from "../../../support/free-port.ts";
import { latestRun, nomosRun, scenario, scratch } from "../../../support/program.ts";
import { noPrometheus, prometheusImage, serverImage } from "../observability-images.ts";
import { rootlessDoor } from "../rootless-door.ts";

const docker = (...args: string[]) => execFileSync("docker", args, { encoding: "utf8" }).trim();

test("Prometheus scrapes the nodes even if Docker is rootless and has a separate network", {
  skip: noPrometheus,
}, async (t) => {
  const cwd = scratch(t);
  const [port, grafanaPort] = [await freePort(), await freePort()];
  const options = [
    `prometheus=${await prometheusImage()}`,
    `grafana=${await serverImage(t, "grafana")}`,
    ...[`prometheus-port=${port}`, `grafana-port=${grafanaPort}`, "interval-ms=200"],
  ];
  const env = { DOCKER_HOST: await rootlessDoor(t, cwd) };
  const task = (...args: string[]) => runProgram(t, ["task", "setup-observability", ...args], { cwd, env });

  // Containers of such an engine can't reach this machine's loopback addresses.
  mkdirSync(join(cwd, "local"));
  const node = { name: "validator-0", host: "127.3.4.5", apiPort: 1, testingPort: 2, peerPort: 3 };
  writeFileSync(join(cwd, "local/binding.json"), JSON.stringify({ runId: "a", chainStartMs: 0, nodes: [node] }));
  const refused = await task("run=local", ...options);
  assert.notEqual(refused.code, 0);
  assert.match(
    refused.stderr,
    /NR-TASK-INPUT: validator-0 listens at 127\.3\.4\.5, which containers of the engine at /,
  );

  const network = [scenario("smoke"), "--set", "nodes=2", "--profile", "fast", "--deployer", "compose"];
  const up = await nomosRun(t, ["up", ...network, "--json"], { cwd });
  try {
    assert.equal(up.code, 0, up.stderr);
    const nodes = (JSON.parse(up.stdout).nodes as { name: string }[]).map(({ name }) => name).toSorted();
    const { code, stdout, stderr } = await task("run=.nomos-run/latest", "targets=127.0.0.1:9", ...options);
    assert.equal(code, 0, stderr);
    assert.match(stdout, new RegExp(`NOMOS_METRICS_QUERY_URL=http://127\\.0\\.0\\.1:${port}$`, "m"));
    assert.equal(await (await fetch(`http://127.0.0.1:${grafanaPort}/api/health`)).text(), "ok");
    const scraped = await waitFor({
      clock: systemClock,
      what: "a height of every node in Prometheus",
      timeoutMs: 60_000,
      intervalMs: 200,
      look: async () => {
        const answer = await fetch(`http://127.0.0.1:${port}/api/v1/query?query=consensus_tip_height`);
        const { data } = (await answer.json()) as { data: { result: { metric: { node: string } }[] } };
        const names = data.result.map(({ metric }) => metric.node).toSorted();
        return names.length === nodes.length ? { done: true, value: names } : { done: false, seen: names.join() };
      },
    });
    assert.deepEqual(scraped, nodes);
    const file = "docker cp nomos-run-prometheus:/etc/prometheus/prometheus.yml - | tar xO";
    assert.match(execFileSync("sh", ["-c", file], { encoding: "utf8" }), /"host\.docker\.internal:9"/);
    const down = await nomosRun(t, ["down", "latest"], { cwd });
    assert.equal(down.code, 0, down.stdout + down.stderr);
    const runId = latestRun(cwd).split("/").at(-1);
    assert.equal(docker("network", "ls", "-q", "--filter", `label=nomos-run.run=${runId}`), "");
    assert.equal(docker("ps", "-aq", "--filter", "label=nomos-run.service"), "");
  } finally {
    await nomosRun(t, ["down", "latest"], { cwd });
    await task("action=down");
  }
});
