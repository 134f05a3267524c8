import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { firstTaken } from "../../../lib/deployers/local/listeners.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { METRIC_NAMES } from "../../../lib/nodes/embedded/kind.ts";
import { dashboardFiles } from "../../../lib/tasks/observability/dashboards.ts";
import { runProgram } from "../../process/tasks/support/program.ts";
import { freePort } from "../../support/free-port.ts";
import { assertLoopback, listeners } from "../../support/listening.ts";
import { THOROUGH } from "../../support/marks.ts";
import { nomosRun, scenario, scratch } from "../../support/program.ts";
import { imageOf, noPrometheus, prometheusImage, serverImage } from "./observability-images.ts";

const docker = (...args: string[]) => execFileSync("docker", args, { encoding: "utf8" }).trim();

interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly value: readonly [number, string];
}

async function query(url: string, text: string): Promise<readonly Series[]> {
  const answer = await fetch(`${url}/api/v1/query?${new URLSearchParams({ query: text })}`);
  const { status, data, error } = (await answer.json()) as {
    status: string;
    data: { result: Series[] };
    error?: string;
  };
  assert.equal(status, "success", `${text}: ${error}`);
  return data.result;
}

function queries(): readonly string[] {
  return [...dashboardFiles().values()].flatMap((text) =>
    (JSON.parse(text) as { panels: { targets: { expr: string }[] }[] }).panels.flatMap(({ targets }) =>
      targets.map(({ expr }) => expr),
    ),
  );
}

test("the Prometheus from setup-observability scrapes a run's nodes, and can answer every dashboard query", {
  skip: noPrometheus,
}, async (t) => {
  const cwd = scratch(t);
  const image = await prometheusImage();
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const task = (...args: string[]) => runProgram(t, ["task", "setup-observability", ...args], { cwd });
  const up = await nomosRun(t, ["up", scenario("smoke"), "--profile", "fast", "--json"], { cwd });
  try {
    assert.equal(up.code, 0, up.stderr);
    const nodes = (JSON.parse(up.stdout).nodes as { name: string }[]).map(({ name }) => name).toSorted();
    const own = [`prometheus=${image}`, "grafana=none", `prometheus-port=${port}`, "interval-ms=200"];
    const { code, stdout, stderr } = await task("run=.nomos-run/latest", ...own);
    assert.equal(code, 0, stderr);
    assert.match(stdout, new RegExp(`^setup-observability: NOMOS_METRICS_QUERY_URL=${url}$`, "m"));
    const heights = await waitFor({
      clock: systemClock,
      what: "a height of every node in Prometheus",
      timeoutMs: 60_000,
      intervalMs: 100,
      look: async () => {
        const found = await query(url, "consensus_tip_height > 0");
        const names = found.map(({ metric }) => metric["node"] ?? "").toSorted();
        return names.length === nodes.length ? { done: true, value: names } : { done: false, seen: names.join() };
      },
    });
    assert.deepEqual(heights, nodes);
    const silent: string[] = [];
    for (const text of queries()) {
      const known = METRIC_NAMES.some((name) => text.includes(name));
      if ((await query(url, text)).length === 0 && known) silent.push(text);
    }
    // A rate needs two scrapes, so it may not be available yet.
    assert.deepEqual(
      silent.filter((text) => !text.includes("rate(")),
      [],
    );

    // A second start replaces the container and can use the same port.
    const before = docker("ps", "-q", "--filter", "name=^nomos-run-prometheus$");
    assert.equal((await task(`targets=127.0.0.1:1`, ...own)).code, 0);
    assert.notEqual(docker("ps", "-q", "--filter", "name=^nomos-run-prometheus$"), before);
    const down = await task("action=down");
    assert.match(down.stdout, /nomos-run-prometheus was removed\n/);
    assert.match((await task("action=down")).stdout, /nomos-run-prometheus was not running\n/);
    assert.equal(await firstTaken([{ host: "127.0.0.1", port }]), null);
  } finally {
    await nomosRun(t, ["down", "latest"], { cwd });
    await task("action=down");
  }
});

test("setup-observability puts the data source and dashboards where Grafana expects them", THOROUGH, async (t) => {
  const cwd = scratch(t);
  const port = await freePort();
  const grafanaPort = await freePort();
  const prometheus = await serverImage(t, "prometheus", String(port));
  const grafana = await serverImage(t, "grafana");
  const archive = join(cwd, "grafana.tar");
  docker("save", "-o", archive, grafana);
  const options = [`prometheus=${prometheus}`, `prometheus-port=${port}`, `grafana-port=${grafanaPort}`];
  const task = (...args: string[]) => runProgram(t, ["task", "setup-observability", ...args], { cwd });
  try {
    const real = { name: "validator-0", host: "127.0.0.1", apiPort: port, testingPort: port, peerPort: port };
    mkdirSync(join(cwd, "real"));
    writeFileSync(join(cwd, "real/binding.json"), JSON.stringify({ runId: "real", chainStartMs: 0, nodes: [real] }));
    writeFileSync(join(cwd, "real/plan.lock.json"), JSON.stringify({ plan: { nodeKind: "logos" } }));
    const { code, stdout, stderr } = await task("grafana=grafana.tar", "run=real", ...options);
    assert.equal(code, 0, stderr);
    assert.match(stdout, /logos nodes aren't scraped: they push their metrics[\s\S]*Prometheus scrapes nothing yet/);
    assert.match(stdout, new RegExp(`^setup-observability: NOMOS_GRAFANA_URL=http://127.0.0.1:${grafanaPort}$`, "m"));
    const args = docker("inspect", "-f", "{{json .Args}}", "nomos-run-prometheus");
    assert.match(args, /"--web\.enable-otlp-receiver"/, "the flag of version 3 and newer");
    assert.doesNotMatch(args, /enable-feature/);
    assert.match(docker("inspect", "-f", "{{json .Config.Env}}", "nomos-run-grafana"), /ADMIN_PASSWORD=[\w-]{36}"/);
    const sockets = (await listeners()).map(({ socket }) => socket);
    assertLoopback(
      sockets.filter((socket) => socket.endsWith(`:${grafanaPort}`)),
      1,
    );
    assert.match(args, /"--web\.listen-address=127\.0\.0\.1:/);
    const file = (path: string) =>
      execFileSync("sh", ["-c", `docker cp nomos-run-grafana:${path} - | tar xO`], { encoding: "utf8" });
    const { datasources } = JSON.parse(file("/etc/grafana/provisioning/datasources/nomos-run.yaml"));
    assert.equal(datasources[0].url, `http://127.0.0.1:${port}`);
    const { providers } = JSON.parse(file("/etc/grafana/provisioning/dashboards/nomos-run.yaml"));
    for (const [name, content] of dashboardFiles()) {
      assert.equal(file(`${providers[0].options.path}/${name}`), content);
      const { panels, templating } = JSON.parse(content);
      const [source] = templating.list;
      assert.equal(source.current.value, datasources[0].uid);
      for (const panel of panels) assert.equal(panel.datasource.uid, `$${source.name}`);
    }
  } finally {
    await task("action=down");
  }
});

test("setup-observability explains why a server can't start, and leaves no container behind", async (t) => {
  const cwd = scratch(t);
  const echo = await imageOf(t, "echo", "/bin/echo", "these are", "my last words");
  const server = createServer((socket) => socket.end("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  const taken = (server.address() as { port: number }).port;
  mkdirSync(join(cwd, "run"));
  writeFileSync(join(cwd, "run/binding.json"), "{}");
  writeFileSync(join(cwd, "text.tar"), "no tar");
  const free = await freePort();
  const rows: readonly [args: readonly string[], says: RegExp][] = [
    [
      [`prometheus=${echo}`, "grafana=none", `prometheus-port=${free}`],
      /NR-DOCKER-SERVICE: nomos-run-prometheus exited with code 0: these are my last words /,
    ],
    [
      [`prometheus=${echo}`, "grafana=none", `prometheus-port=${taken}`],
      /NR-DOCKER-PORT: another program already answers at http:\/\/127\.0\.0\.1:\d+, the address of nomos-run-prometheus/,
    ],
    [["prometheus=no/such:image"], /NR-DOCKER-IMAGE: the engine doesn't have the image no\/such:image/],
    [
      [`prometheus=${echo}`, "grafana=no/such:image"],
      /NR-DOCKER-IMAGE: the engine doesn't have the image no\/such:image/,
    ],
    [["prometheus=text.tar"], /NR-DOCKER-ARCHIVE: \S*text.tar is not an image archive/],
    [["run=none"], /NR-TASK-INPUT: \S*none\/binding.json is not a valid record of a run's nodes: ENOENT/],
    [["run=run"], /NR-TASK-INPUT: \S*run\/binding.json is not a valid record of a run's nodes/],
    [
      ["targets=a"],
      /NR-TASK-OPTION: task setup-observability can't use targets "a": it contains "a", which is not HOST:PORT/,
    ],
    [["prometheus-port=70000"], /NR-TASK-OPTION: .*prometheus-port "70000": it must be a port from 1/],
    [["listen=all"], /NR-TASK-OPTION: .*listen "all": it must be 127\.0\.0\.1 or 0\.0\.0\.0/],
    [["interval-ms=0"], /NR-TASK-OPTION: .*interval-ms "0": it must be a number of milliseconds/],
    [["action=restart"], /NR-TASK-OPTION: .*action "restart": it must be up or down/],
    [["prometheus=A B"], /NR-TASK-OPTION: .*prometheus "A B": it is not an image name/],
  ];
  for (const [args, says] of rows) {
    const { code, stderr } = await runProgram(t, ["task", "setup-observability", ...args], { cwd });
    assert.notEqual(code, 0, says.source);
    assert.match(stderr, says);
  }
  assert.equal(docker("ps", "-aq", "--filter", "label=nomos-run.service"), "");
});
