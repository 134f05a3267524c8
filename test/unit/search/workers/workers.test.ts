import assert from "node:assert/strict";
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Changes } from "../../../../lib/core/changes.ts";
import type { Verdict } from "../../../../lib/model/verdict.ts";
import type { WorkerProcess } from "../../../../lib/search/workers/launcher.ts";
import { END, REPLY_MARK, type Request } from "../../../../lib/search/workers/protocol.ts";
import { Workers } from "../../../../lib/search/workers/workers.ts";
import { scratch } from "../../../support/program.ts";

const JOB = { type: "file", file: "a.scenario.ts", round: 1 } as const;
const NEVER = new AbortController().signal;

/** Fakes a pod's worker whose run has this verdict. @param fetch copies the run folder, or says why the pod is lost */
function pod(verdict: Verdict, fetch: (folder: string) => string | undefined = () => undefined): WorkerProcess {
  const { promise: ended, resolve } = Promise.withResolvers<Awaited<WorkerProcess["ended"]>>();
  const end = () => resolve({ how: "exit code 0", isLost: false });
  let print: (line: string) => void;
  return {
    ended,
    onLine(listener) {
      print = listener;
    },
    write(line) {
      if (line === END) return end();
      const folder = verdict === "failed" ? join((JSON.parse(line) as Request).out, "runs/sim-1") : null;
      print(
        REPLY_MARK + JSON.stringify({ trial: { verdict, why: "", failures: [], run: { folder } }, isSpent: false }),
      );
    },
    kill: end,
    disk: {
      send: () => undefined,
      async fetch(folder) {
        const how = fetch(folder);
        if (how !== undefined) resolve({ how, isLost: true });
        return how;
      },
      remove: () => undefined,
    },
  };
}

/** Executes one run. Each time it needs a worker, it takes the next one from `pods`. */
async function runWith(t: TestContext, pods: WorkerProcess[], signal = NEVER) {
  const out = scratch(t);
  const launcher = { start: () => pods.shift() ?? null, changes: new Changes() };
  await using workers = new Workers({ flags: [], original: null }, out, NEVER, launcher);
  const { verdict, run } = await workers.run(JOB, signal, () => true);
  return { verdict, hasFolder: run?.folder != null, runs: workers.runs, kept: readdirSync(join(out, "runs")) };
}

const lostWithFolder = () => pod("failed", () => "the worker was lost");
const WITHOUT_FOLDER = { verdict: "failed", hasFolder: false, runs: 1, kept: [] };

test("a failed trial runs again to collect evidence if its run folder was lost with its worker", async (t) => {
  const pods = [lostWithFolder(), pod("failed", (folder) => void mkdirSync(folder, { recursive: true }))];
  assert.deepEqual(await runWith(t, pods), { verdict: "failed", hasFolder: true, runs: 1, kept: ["sim-1"] });
});

test("a failed trial whose run folder was lost still counts if its rerun passes", async (t) => {
  assert.deepEqual(await runWith(t, [lostWithFolder(), pod("passed")]), WITHOUT_FOLDER);
});

test("a failed trial whose run folder was lost still counts if time runs out before its rerun", async (t) => {
  const budget = new AbortController();
  const late = pod("failed", () => {
    budget.abort();
    return "the worker was lost";
  });
  assert.deepEqual(await runWith(t, [late], budget.signal), WITHOUT_FOLDER);
});
