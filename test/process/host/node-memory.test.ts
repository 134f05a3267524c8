import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { tmpdir } from "node:os";
import test, { type TestContext } from "node:test";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { noUnexpectedExit } from "../../../lib/expectations/no-unexpected-exit.ts";
import { watchMachine } from "../../../lib/host/machine/machine-watch.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

/** Starts a process that has written to this many MiB, and returns its id. */
async function using(t: TestContext, mib: number): Promise<string> {
  const code = `globalThis.kept = Buffer.alloc(${mib} * 1024 ** 2, 1); console.log("ready"); process.stdin.resume();`;
  const child = spawn(process.execPath, ["-e", code]);
  t.after(() => child.kill());
  await once(child.stdout, "data");
  return String(child.pid);
}

test("a node that is killed for lack of memory fails the run only if it used far more than its peers", {
  skip: process.platform !== "linux",
}, async (t) => {
  const pids = await Promise.all([using(t, 320), using(t, 1), using(t, 1)]);
  const run = new Recording(planOf({ validators: 3, executors: 0 }));
  const errors: string[] = [];
  let kills = 0;
  const events = { emit: run.at.bind(run, 5_000) };
  const options = { events, folder: tmpdir(), oomKills: () => kills };
  const watch = watchMachine({ ...options, onBroken: ({ code }) => errors.push(code) });
  t.after(() => watch.stop());
  for (const [i, id] of pids.entries()) {
    run.at(0, "node.started", {
      node: `validator-${i}`,
      start: 1,
      handle: id,
      by: "run",
      process: { kind: "pid", id },
    });
    watch.see(run.events.at(-1)!);
  }
  // Wait for one memory measurement. Measurements happen once a second, so the next one comes before this sleep ends,
  // however busy the machine is.
  await sleep(1_300);
  const kill = async (node: string) => {
    kills++;
    run.at(5_000, "node.ended", { node, start: 1, expected: false, why: "SIGKILL", signal: "SIGKILL" });
    watch.see(run.events.at(-1)!);
    await nextTurn();
  };

  await kill("validator-0");
  const { outcome, findings } = noUnexpectedExit.judge(run.evidence(), optionsOf(noUnexpectedExit));
  assert.deepEqual([outcome, errors], ["failed", []]);
  assert.match(
    findings.join("\n"),
    /validator-0 exhausted the machine's memory: it used 3\d\d MiB, and no other node more than \d\d MiB/,
  );
  await kill("validator-1");
  assert.deepEqual(errors, ["NR-RUN-MEMORY"]);
});
