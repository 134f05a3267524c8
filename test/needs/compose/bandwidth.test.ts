import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { basename } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import { createComposeDeployer } from "../../../lib/deployers/compose/compose.ts";
import type { Cluster } from "../../../lib/model/backend/cluster.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import type { RunContext } from "../../../lib/model/run-context.ts";
import { bandwidth } from "../../../lib/workloads/faults/kinds/bandwidth.ts";
import { LinkFaults } from "../../../lib/workloads/faults/run/links.ts";
import { standInKind, standInPlan } from "../../process/deployers/stand-in/kind.ts";
import { openTransport, startOn } from "../../process/deployers/start-on.ts";

const run = promisify(execFile);
const RATE_KBIT = 2_000;
/** An unlimited connection reaches at least this rate, even on an overloaded machine. */
const FREE_KBIT = 10 * RATE_KBIT;

/**
 * Connects to the address in its first argument and measures the download rate in kbit/s for a given time after the
 * first byte. Retries refused connections, since a node that has just started may not be listening yet.
 */
const RECEIVER = `
const [host, port, ms] = process.argv.slice(1);
let [bytes, first] = [0, 0];
const end = () => {
  console.log((bytes * 8) / (performance.now() - first));
  process.exit();
};
const connect = () => {
  const socket = require("node:net").connect(Number(port), host);
  socket.write("GET /bulk HTTP/1.1\\r\\nhost: peer\\r\\nconnection: close\\r\\n\\r\\n");
  socket.on("data", (part) => {
    if (!first) {
      first = performance.now();
      setTimeout(end, Number(ms));
    }
    bytes += part.length;
  }).on("end", end).on("error", (error) => {
    if (error.code !== "ECONNREFUSED") throw error;
    setTimeout(connect, 50);
  });
};
connect();
setTimeout(end, 20_000);
`;

/** Returns a plan in which each node is a neighbour of all others. */
function fullMesh(count: number): Plan {
  const planned = standInPlan(count);
  const all = planned.topology.nodes.map(({ name }) => name);
  const nodes = planned.topology.nodes.map((node) => ({
    ...node,
    neighbours: all.filter((name) => name !== node.name),
  }));
  return { ...planned, topology: { ...planned.topology, nodes } };
}

const plan = fullMesh(3);
const names = plan.topology.nodes.map(({ name }) => name);

/** Measures the rate at which a node receives from another one, inside its own container. */
async function received(cluster: Cluster, to: string, from: string): Promise<number> {
  const node = cluster.node(to);
  const container = node.state === "running" ? node.handle.replace("container ", "") : assert.fail(node.why);
  const { host, peerPort } = cluster.node(from).bound;
  const program = `/usr/bin/${basename(process.execPath)}`;
  const { stdout } = await run("docker", ["exec", container, program, "-e", RECEIVER, host, String(peerPort), "2000"]);
  return Number(stdout);
}

test("the compose backend limits a node's bandwidth to its peers, also after a restart", async (t) => {
  await using fixture = await startOn(createComposeDeployer({ env: {}, openTransport }), plan);
  const { cluster } = fixture;
  const [a = "", b = "", c = ""] = names;
  const signal = new AbortController().signal;
  const ctx = { cluster, plan, nodeKind: standInKind, signal } as unknown as RunContext;
  const times = { atMs: 0, everyMs: null, minDelayMs: null, maxDelayMs: null, forMs: 10_000 };
  const options = { ...times, targets: [b], links: null, oneWay: true, rateKbit: RATE_KBIT };
  const act = bandwidth.act(options, [b], new LinkFaults());
  const isFree = (kbit: number) => assert.ok(kbit > FREE_KBIT, `${kbit} kbit/s`);
  // The first burst adds to the rate. On a busy machine a connection needs some time to reach its limit.
  const isNarrow = (kbit: number) => assert.ok(kbit > 0.25 * RATE_KBIT && kbit < 1.15 * RATE_KBIT, `${kbit} kbit/s`);

  isFree(await received(cluster, a, b));
  const before = await act.look(ctx);
  assert.deepEqual(before, { done: false, seen: `the kernel has no limit of ${RATE_KBIT} kbit/s from ${b} to ${a}` });

  await act.begin(ctx);
  const idle = await act.look(ctx);
  assert.match(
    "seen" in idle ? idle.seen : "",
    /^\d+ packets crossed 2 rate-limited links, which carried \d\.\d kB; none was queued/,
  );
  const narrow = await received(cluster, a, b);
  t.diagnostic(`${Math.round(narrow)} kbit/s at a rate of ${RATE_KBIT}`);
  isNarrow(narrow);
  const seen = await act.look(ctx);
  assert.match(
    seen.done ? seen.value : "",
    /^\d+ packets crossed 2 rate-limited links, which carried \d+\.\d kB; they were queued \d+ times$/,
  );
  isFree(await received(cluster, a, c));
  isFree(await received(cluster, b, a));
  // The runner's own connection to the node isn't limited.
  const { reach } = cluster.node(b).bound;
  const from = performance.now();
  await (await fetch(`http://${reach?.host}:${reach?.apiPort}/bulk`)).arrayBuffer();
  assert.ok(performance.now() - from < 20_000, "160 Mbit would take 80 s at the limited rate");

  await cluster.control.restart(b);
  isNarrow(await received(cluster, c, b));

  // Ending the bandwidth limit must work while the node is dead, and the node must have no limit once it starts again.
  await cluster.control.kill(b);
  await act.end?.(ctx);
  await cluster.control.start(b);
  assert.deepEqual(await cluster.filtered?.(b), []);
  isFree(await received(cluster, a, b));
});

test("a bandwidth limit still applies after the node is wiped", async () => {
  await using fixture = await startOn(createComposeDeployer({ env: {}, openTransport }), fullMesh(2));
  const { cluster } = fixture;
  const [a = "", b = ""] = names;
  const clear = { delayMs: 0, jitterMs: 0, loss: 0 };
  await cluster.control.kill(b);
  await cluster.control.setLinks([{ from: b, to: a, ...clear, bandwidthKbit: 64 }]);
  await cluster.control.wipe(b);
  await cluster.control.start(b);
  const container = cluster.node(b);
  const id = container.state === "running" ? container.handle.replace("container ", "") : assert.fail();
  const pid = execFileSync("docker", ["inspect", "-f", "{{.State.Pid}}", id], { encoding: "utf8" }).trim();
  // Check with the host's tc, independently of our tools image.
  const shown = execFileSync("nsenter", ["-t", pid, "-n", "tc", "qdisc", "show"], { encoding: "utf8" });
  assert.match(shown, /qdisc tbf \S+ dev \S+ parent 1:1 rate 64Kbit /);
  await cluster.control.release();
  const after = execFileSync("nsenter", ["-t", pid, "-n", "tc", "qdisc", "show"], { encoding: "utf8" });
  assert.doesNotMatch(after, /tbf|htb/);
});
