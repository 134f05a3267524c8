import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { createComposeDeployer } from "../../../lib/deployers/compose/compose.ts";
import { reserveNetworks } from "../../../lib/deployers/compose/reserve.ts";
import { NodeContainer } from "../../../lib/host/docker/containers/container.ts";
import { engineAddress } from "../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../lib/host/docker/engine/engine.ts";
import { buildImage } from "../../../lib/host/docker/images/image.ts";
import { OWN_USER } from "../../../lib/host/docker/images/image-user.ts";
import { rootFilesOf } from "../../../lib/host/docker/images/root-files.ts";
import { logsArguments, runKeptLogs } from "../../../lib/host/docker/logs/kept-logs.ts";
import { NodeLog } from "../../../lib/host/docker/logs/node-log.ts";
import { sweepEngine } from "../../../lib/host/docker/runs/sweep.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { cutWarning, MOST_LOG_BYTES } from "../../../lib/model/logs/log-limit.ts";
import type { NodeKind } from "../../../lib/model/node/node-kind.ts";
import { standInKind, standInPlan } from "../../process/deployers/stand-in/kind.ts";
import { openTransport, startOn } from "../../process/deployers/start-on.ts";
import { THOROUGH } from "../../support/marks.ts";
import { withRendered } from "../../support/node-kinds.ts";
import { scratch } from "../../support/program.ts";

const docker = (...args: string[]) => execFileSync("docker", args, { encoding: "utf8" }).trim();

/**
 * Prints consecutive numbers: first more than the engine retains, then a few at a time forever. Starts from 0 again
 * after each restart.
 */
const COUNTS = `
const fs = require("fs");
let n = 0;
const say = (lines) => fs.writeSync(1, Array.from({ length: lines }, () => n++ + " ".padEnd(150, ".") + "\\n").join(""));
const first = !fs.existsSync("/tmp/started");
fs.writeFileSync("/tmp/started", "");
if (first) while (n < 300000) say(100);
setInterval(() => say(3), 5);
process.on("SIGTERM", () => process.exit());
`;

/** Checks that a log has every number and no other line. Returns how often the numbers started from 0. */
function countings(text: string): number {
  let before = -1;
  let begun = 0;
  for (const line of text.split("\n").slice(0, -1)) {
    const n = /^(\d+) \.+$/.exec(line)?.[1] ?? assert.fail(JSON.stringify(line.slice(0, 200)));
    if (n === "0") begun += 1;
    else assert.equal(Number(n), before + 1, "a missing or repeated line");
    before = Number(n);
  }
  return begun;
}

test("a container's log stays complete despite heavy output and restarts", async (t) => {
  const folder = scratch(t);
  mkdirSync(join(folder, "logs"));
  const logFile = join(folder, "logs/validator-0.log");
  const engine = await connectEngine(engineAddress({}), systemClock);
  const files = await rootFilesOf({ file: process.execPath, path: "/usr/bin/node" }, systemClock);
  const { name: image } = await buildImage(engine, { name: "nomos-run-counts", files, command: ["/usr/bin/node"] });
  const runId = `kept-logs-${process.pid}`;
  t.after(() => sweepEngine(engine, { runId, clock: systemClock, graceMs: 0 }));
  const run = { runId, names: ["validator-0"], inventory: { add: () => undefined } };
  const networks = await reserveNetworks(engine, run, new AbortController().signal);
  const bound = networks.nodes[0] ?? assert.fail();
  const spec = { runId, bound, networks, image, user: OWN_USER, args: ["-e", COUNTS], env: {}, files: [], state: [] };
  const onLogCut = () => assert.fail("there is room");
  const container = new NodeContainer(engine, { ...spec, memoryBytes: 2 ** 28, folder, logFile, onLogCut });
  await container.create();
  await container.furnish();
  await container.start();
  const reaches = (bytes: number) =>
    waitFor({
      clock: systemClock,
      what: `a log of ${bytes} bytes`,
      timeoutMs: 60_000,
      intervalMs: 50,
      look: () => {
        const { size } = statSync(logFile);
        return size > bytes ? { done: true, value: size } : { done: false, seen: String(size) };
      },
    });
  await reaches(46_000_000);
  const left = (await container.leaveLog()) ?? assert.fail();
  assert.equal(left.logged, statSync(logFile).size, "all pending output was written");
  await systemClock.sleep(300);

  const over = new AbortController();
  const args = logsArguments(engine.address, folder, [{ node: "validator-0", ...left }]).slice(1);
  const kept = runKeptLogs(args, over.signal, assert.fail);
  await reaches(left.logged + 100_000);
  docker("restart", "-t", "5", container.name);
  await reaches(statSync(logFile).size + 100_000);
  const last = docker("logs", "--tail", "1", container.name).split(" ")[0];
  over.abort();
  await kept;
  const text = readFileSync(logFile, "utf8");
  assert.equal(countings(text), 2);
  assert.ok(
    Number(text.trimEnd().split("\n").at(-1)?.split(" ")[0]) >= Number(last),
    "the log is complete up to its end",
  );
});

test("when a container's log is full, only its oldest lines are removed, and a note says so", async (t) => {
  const folder = scratch(t);
  const path = join(folder, "a.log");
  writeFileSync(path, "what an earlier start said\n");
  const most = 100_000;
  let cuts = 0;
  const log = new NodeLog(path, () => cuts++, most);
  let n = 0;
  while (n < 40_000) {
    const lines = Array.from({ length: 7 }, () => `line ${n++}\n`).join("");
    if (!log.write(lines)) await once(log, "drain");
    assert.ok(statSync(path).size <= most);
  }
  log.end("the end, not yet with its line's");
  await once(log, "close");
  assert.ok(cuts > 3);
  const [note, ...lines] = readFileSync(path, "utf8").split("\n");
  assert.equal(note, "[nomos-run] older lines of this log were removed: a node's log is limited to 0.1 MiB");
  assert.equal(lines.pop(), "the end, not yet with its line's");
  assert.ok(lines.length > most / 2 / 12);
  assert.deepEqual(
    lines,
    lines.map((_, i) => `line ${n - lines.length + i}`),
  );
  assert.deepEqual(readdirSync(folder), ["a.log"]);

  const nowhere = new NodeLog(join(folder, "none/a.log"), assert.fail);
  await assert.rejects(once(nowhere, "close"), { code: "NR-HOST-WRITE" });
});

test("nomos-run warns once when a node's log reaches its limit", THOROUGH, async () => {
  const line = "`${'x'.repeat(2 ** 20)}\\n`";
  const program = `for (let i = 0; i < 400; i++) require("fs").writeSync(1, ${line}); console.log("done"); setInterval(() => {}, 1e9)`;
  const chatty: NodeKind = withRendered(standInKind, { files: [], args: ["-e", program] });
  const deployer = createComposeDeployer({ env: {}, openTransport });
  await using run = await startOn(deployer, standInPlan(1), undefined, chatty);
  const log = join(run.folder, "logs/validator-0.log");
  await waitFor({
    clock: systemClock,
    what: "the node to finish its output",
    timeoutMs: 90_000,
    intervalMs: 50,
    look: () => {
      const { size } = statSync(log);
      assert.ok(size <= MOST_LOG_BYTES);
      const end = execFileSync("tail", ["-c", "5", log], { encoding: "utf8" });
      return end === "done\n" ? { done: true, value: undefined } : { done: false, seen: String(size) };
    },
  });
  const warnings = run.events.flatMap((event) => (event.type === "warning" ? [event.text] : []));
  assert.deepEqual(warnings, [cutWarning("validator-0")]);
});
