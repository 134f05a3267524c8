import assert from "node:assert/strict";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { exploreCommand } from "../../../lib/cli/commands/explore.ts";
import { processContext } from "../../../lib/cli/context.ts";
import { readArguments } from "../../../lib/cli/read-arguments.ts";
import { Session } from "../../../lib/cli/search/session.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { storedIn } from "../../../lib/suites/recorded/stored-runs.ts";
import { scratch } from "../../support/program.ts";

const context = processContext();

function sessionIn(folder: string): Session {
  const args = readArguments({ ...exploreCommand, name: "explore", parameters: "", summary: "" }, []);
  return new Session({ flags: [], original: null }, args, { ...context, folder, env: {} });
}

test("the abort signal of a search's time budget survives garbage collection", async (t) => {
  await using session = sessionIn(scratch(t));
  const budget = session.within(1);
  await systemClock.sleep(20);
  setFlagsFromString("--expose-gc");
  (runInNewContext("gc") as () => void)();
  assert.equal(budget.aborted, true);
});

test("the summary command ignores the run folders of trials that a killed search has left behind", async (t) => {
  const cwd = scratch(t);
  await using _session = sessionIn(cwd);
  const out = join(cwd, ".nomos-run");
  const folders = readdirSync(out).filter((name) => name !== ".gitignore");
  for (const name of folders) {
    const run = join(out, name === "runs" ? "" : name, "runs/sim-1");
    mkdirSync(run, { recursive: true });
    writeFileSync(join(run, "events.ndjson"), "");
  }
  assert.equal(folders.length, 2);
  assert.deepEqual(storedIn(out).runs, [join(out, "runs/sim-1")]);
});
