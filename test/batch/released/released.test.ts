import assert from "node:assert/strict";
import { cpSync, readFileSync, rmSync, truncateSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { verdictExit } from "../../../lib/cli/exit-codes.ts";
import { builtIn } from "../../../lib/cli/registry.ts";
import { digestOf } from "../../../lib/core/canonical-json.ts";
import type { Outcome, Verdict } from "../../../lib/model/verdict.ts";
import { withLaterOptions } from "../../../lib/plan/later-options.ts";
import type { PlanLock } from "../../../lib/plan/lock.ts";
import type { RecheckReport } from "../../../lib/report/recheck-text.ts";
import { ask } from "../../support/ask.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { awaitEvent, latestRun, nomosRun, readEvents, readReport, scratch, start } from "../../support/program.ts";

/**
 * Runs that earlier builds stored, with the verdicts that those builds gave. A run without `scenario` has a copy of its
 * scenario in `sources/`.
 */
const RUNS: readonly Released[] = [
  ...builtBy("5ceec8b", [
    { run: "local-pass", name: "smoke", verdict: "passed", seed: "9fd907812e2dfa8f", scenario: "smoke", nodes: 3 },
    { run: "local-chaos", name: "chaos", verdict: "failed", seed: "fixture-3", scenario: "chaos", nodes: 5 },
    { run: "sim-fail", name: "equivocate", verdict: "failed", seed: "fixture-1", scenario: "equivocate", nodes: 4 },
    { run: "sim-chaos", name: "mixed", verdict: "passed", seed: "fixture-2", scenario: "mixed", nodes: 5 },
  ]),
  ...builtBy("d27e257", [
    { run: "sim-additions", name: "additions", verdict: "passed", seed: "released", nodes: 6 },
    { run: "sim-red", name: "red", verdict: "failed", seed: "released", nodes: 4 },
  ]),
];

interface Made {
  readonly run: string;
  readonly name: string;
  readonly verdict: Verdict;
  readonly seed: string;
  readonly scenario?: string;
  readonly nodes: number;
}

interface Released extends Made {
  readonly build: string;
  readonly folder: string;
  /** The flags with which `recheck` and `replay` find the run's scenario. */
  readonly flags: readonly string[];
}

function builtBy(build: string, runs: readonly Made[]): readonly Released[] {
  const root = join(import.meta.dirname, build);
  return runs.map((made) => ({
    ...made,
    build,
    folder: join(root, made.run),
    flags: made.scenario ? ["--scenario", join(root, "scenarios", `${made.scenario}.scenario.ts`)] : [],
  }));
}

/** Copies the runs into a new folder that commands may write to. It has the same layout as a user's project. */
function stored(t: TestContext): string {
  const cwd = scratch(t);
  for (const { run, folder } of RUNS) cpSync(folder, join(cwd, ".nomos-run/runs", run), { recursive: true });
  return cwd;
}

function outcomes(expectations: readonly { expectation: string; outcome: Outcome }[]): Map<string, Outcome> {
  return new Map(expectations.map(({ expectation, outcome }) => [expectation, outcome]));
}

for (const { build, run, folder, name, verdict, flags } of RUNS) {
  test(`recheck ${build}/${run} gives the recorded verdict, ${verdict}, or explains the change`, async (t) => {
    const cwd = stored(t);
    const recorded = readReport(folder);
    const command = ["recheck", run, ...flags];
    const [asJson, asText] = await Promise.all([nomosRun(t, [...command, "--json"], { cwd }), ask(command, { cwd })]);
    assert.deepEqual([asJson.stderr, asText.stderr], ["", ""]);
    const judged = JSON.parse(asJson.stdout) as RecheckReport;
    assert.deepEqual([asJson.code, asText.code], Array(2).fill(verdictExit(judged.verdict, null)));
    assert.deepEqual(judged.recorded, { verdict, why: recorded.why, build: recorded.build });

    const before = outcomes(recorded.expectations);
    const after = outcomes(judged.expectations);
    const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
      (each) => before.get(each) !== after.get(each),
    );
    assert.deepEqual(
      judged.reasons.flatMap(({ expectation }) => expectation ?? []).toSorted(),
      changed.toSorted(),
      "exactly the changed outcomes have a reason",
    );
    const text = asText.stdout.replaceAll(/\s+/g, " ");
    for (const reason of judged.reasons) {
      assert.notEqual(reason.by, "set");
      assert.ok(text.includes(reason.text.replaceAll(/\s+/g, " ")), reason.text);
    }
    assert.ok(text.startsWith(`${judged.verdict.toUpperCase()} ${name}, run ${recorded.runId} judged again`), text);
    if (judged.verdict === verdict) assert.match(text, new RegExp(`the verdict is unchanged: ${verdict}`));
    else {
      assert.match(text, new RegExp(`the verdict was ${verdict} and is now ${judged.verdict}`));
      assert.ok(judged.reasons.length > 0, "a changed verdict has a reason");
    }
  });
}

test("a stored run that failed because of a planted fault still fails on recheck", async (t) => {
  const { code, stdout } = await nomosRun(t, ["recheck", "sim-fail"], { cwd: stored(t) });
  assert.equal(code, 1);
  assert.match(stdout, /no-contradiction: validator-2 signed two blocks for one slot, 22 slots/);
});

test("recheck lists checks that are newer than a stored run as not judged, and keeps the run's verdict", async (t) => {
  const { code, stdout } = await ask(["recheck", "sim-additions"], { cwd: stored(t) });
  assert.equal(code, 0);
  const [, names = ""] = /not judged, because the run has no evidence for them: ([^]*?)\n\n/.exec(stdout) ?? [];
  for (const name of ["chain-rules", "leadership", "ledger"]) assert.ok(names.includes(name), stdout);
  assert.ok(!names.includes("agreement"), stdout);
});

test("recheck names the missing file of a custom expectation", async (t) => {
  const { code, stderr } = await ask(["recheck", "sim-chaos"], { cwd: stored(t) });
  assert.equal(code, 64);
  assert.match(
    stderr,
    /^error NR-EVIDENCE-SCENARIO: the expectation looked is defined in the scenario file, but there is no file/,
  );
  assert.match(stderr, /--scenario FILE/);
});

test("list, diff and logs read the runs of an earlier build", MAIN_PATH, async (t) => {
  const cwd = stored(t);
  const list = await ask(["list", "--json"], { cwd });
  assert.deepEqual([list.code, list.stderr], [0, ""]);
  const listed = JSON.parse(list.stdout) as { run: string; verdict: string; name: string; seed: string }[];
  assert.deepEqual(
    new Map(listed.map(({ run, verdict, name, seed }) => [run, { verdict, name, seed }])),
    new Map(RUNS.map(({ run, verdict, name, seed }) => [run, { verdict, name, seed }])),
  );

  const diff = await ask(["diff", "sim-fail", "./.nomos-run/runs/local-chaos"], { cwd });
  assert.deepEqual([diff.code, diff.stderr], [0, ""]);
  assert.match(diff.stdout, /^PLAN +sim-7877cec0ae66 +20261218-150743037-7t5a9h\nname +equivocate +chaos\n/);
  assert.match(diff.stdout, /^seed +fixture-1 +fixture-3$/m);
  assert.match(diff.stdout, /^expectations\.no-contradiction\.outcome +failed +passed$/m);

  for (const { run, folder, nodes } of RUNS) {
    const logs = await ask(["logs", run], { cwd });
    assert.deepEqual([logs.code, logs.stderr], [0, ""]);
    const lines = logs.stdout.trimEnd().split("\n");
    assert.equal(new Set(lines.map((line) => line.split(" ")[0])).size, nodes);
    const one = await ask(["logs", run, "validator-1"], { cwd });
    assert.equal(one.stdout, readFileSync(join(folder, "logs/validator-1.log"), "utf8"));
  }
});

test("replay repeats the plan, the seed and the faults of an earlier build's simulated runs", async (t) => {
  const cwd = stored(t);
  for (const { run, folder, flags, verdict } of RUNS.filter((each) => each.run.startsWith("sim-"))) {
    const again = await nomosRun(t, ["replay", run, ...flags], { cwd });
    const report = readReport(latestRun(cwd));
    assert.equal(again.code, verdictExit(report.verdict, null));
    if (verdict === "failed") assert.equal(report.verdict, "failed", "a planted fault is found again");
    else assert.notEqual(report.verdict, "failed", again.stdout);
    assert.ok(again.stderr.includes(`the run was recorded by version ${readReport(folder).build}, but`), again.stderr);
    assert.match(again.stderr, /the faults are the same/);
    assert.equal(report.seed, readReport(folder).seed);
    assert.deepEqual(plannedFaults(latestRun(cwd)), plannedFaults(folder));
  }
});

/** Omits sequence numbers and times, which depend on other events. */
function plannedFaults(folder: string) {
  const planned = readEvents(folder).filter(({ type }) => type === "fault.planned");
  return planned.map((event) => ({ ...event, seq: 0, t: 0 }));
}

test("list shows the name and seed of a run that was killed early, replay repeats it, and other commands say what to do", async (t) => {
  const cwd = stored(t);
  const folderOf = (run: string) => join(cwd, ".nomos-run/runs", run);
  for (const { run } of RUNS) {
    rmSync(join(folderOf(run), "run.json"));
    truncateSync(join(folderOf(run), "events.ndjson"), 20_000);
  }
  // The first run was killed before it wrote its plan, the other before it wrote its first event.
  rmSync(join(folderOf("local-pass"), "plan.lock.json"));
  truncateSync(join(folderOf("sim-chaos"), "events.ndjson"), 0);
  const { stdout } = await ask(["list", "--json"], { cwd });
  const listed = JSON.parse(stdout) as { run: string }[];
  assert.deepEqual(new Map(listed.map(({ run, ...facts }) => [run, facts])), new Map(RUNS.map(cutOff)));
  assert.match(
    (await ask(["list"], { cwd })).stdout,
    /^local-chaos +cut off +chaos +2026-12-18T15:07:43\.093Z +--seed fixture-3$/m,
  );

  for (const command of [
    ["recheck", "sim-fail"],
    ["diff", "sim-fail", "local-chaos"],
  ]) {
    const { code, stderr } = await ask(command, { cwd });
    assert.equal(code, 3);
    assert.match(stderr, /^error NR-EVIDENCE-CUT: .* the run was cut off, so it has no verdict\n/);
    assert.match(
      stderr,
      /nomos-run replay \S+sim-fail runs it again with the seed fixture-1; nomos-run logs \S+sim-fail/,
    );
  }
  const logs = await ask(["logs", "sim-fail", "validator-0"], { cwd });
  assert.deepEqual([logs.code, logs.stderr], [0, ""]);
  const lost = await nomosRun(t, ["replay", "local-pass"], { cwd });
  assert.equal(lost.code, 3);
  assert.match(lost.stderr, /^error NR-EVIDENCE-CUT: .*the run's plan is missing/);

  const local = start(t, ["replay", "local-chaos"], { cwd });
  const folder = () => latestRun(cwd);
  await awaitEvent(cwd, "a started node", (event) => event.type === "node.started");
  assert.notEqual(folder(), folderOf("local-chaos"));
  process.kill(local.pid, "SIGTERM");
  const { code, stderr } = await local.finished;
  assert.equal(code, 143, stderr);
  assert.deepEqual([readReport(folder()).name, readReport(folder()).seed], ["chaos", "fixture-3"]);

  const replay = await nomosRun(t, ["replay", "sim-fail"], { cwd });
  assert.equal(replay.code, 1, replay.stderr);
  assert.match(replay.stdout, /validator-2 signed two blocks for one slot/);
});

function cutOff({ run, name, seed }: Released) {
  const started: Record<string, string> = {
    "local-pass": "2026-12-18T14:57:55.930Z",
    "local-chaos": "2026-12-18T15:07:43.093Z",
  };
  const startedAt = run === "sim-chaos" ? null : (started[run] ?? new Date(0).toISOString());
  return [run, { verdict: "cut off", name: run === "local-pass" ? null : name, startedAt, seed }] as const;
}

test("a recorded plan keeps its digest unless a workload or expectation has gained options", () => {
  const { registry } = builtIn();
  for (const { folder } of RUNS) {
    const { plan, digest } = JSON.parse(readFileSync(join(folder, "plan.lock.json"), "utf8")) as PlanLock;
    const complete = withLaterOptions(plan, registry);
    for (const list of ["workloads", "expectations"] as const) {
      for (const [i, component] of plan[list].entries()) {
        assert.deepEqual({ ...complete[list][i]?.options, ...component.options }, complete[list][i]?.options);
      }
    }
    const without = plan.expectations.map((component) =>
      component.kind === "liveness" ? { ...component, options: { power: 0.95 } } : component,
    );
    assert.equal(digestOf(withLaterOptions({ ...complete, expectations: without }, registry)), digestOf(complete));
    assert.equal(digestOf(plan), digest);
  }
});

for (const { build, run, folder, name, verdict } of RUNS) {
  test(`the commands why, report and export open the stored run ${build}/${run}`, MAIN_PATH, async (t) => {
    const cwd = stored(t);
    const answer = async (...args: string[]) => {
      const { code, stdout, stderr } = await ask(args, { cwd });
      assert.deepEqual([code, stderr], [0, ""]);
      return stdout;
    };
    assert.ok((await answer("why", run)).startsWith(`${verdict.toUpperCase()}  ${name}, run `));
    assert.ok(
      readFileSync((await answer("report", run)).trim(), "utf8").includes(`<title>${name}: ${verdict}</title>`),
    );
    const events = readEvents(folder);
    const { blocks, transactions, blobs, faults } = JSON.parse(await answer("export", run, "--json"));
    assert.deepEqual(
      [transactions.length, blobs.length, faults.length],
      ["tx", "blob", "fault"].map((thing) => events.filter(({ type }) => type === `${thing}.planned`).length),
    );
    assert.equal((await answer("export", run, "blocks", "--csv")).split("\r\n").length, blocks.length + 2);
    assert.ok((await answer("why", run, blocks[0].id.slice(0, 8))).startsWith(`block ${blocks[0].id}\n`));
    assert.match(
      (await ask(["why", run, "validatr-1"], { cwd })).stderr,
      /nothing in the run has the name or id "validatr-1"[^]*validator-1/,
    );
  });
}

test("the why command names the expectations that decided a stored run, and gives their causes as data", async (t) => {
  const cwd = stored(t);
  const why = async (...args: string[]) => JSON.parse((await ask(["why", ...args, "--json"], { cwd })).stdout);
  assert.deepEqual((await why("sim-additions")).decidedBy, []);
  const { decidedBy, culprits } = await why("sim-red");
  assert.deepEqual(decidedBy, ["transaction-inclusion"]);
  const [{ expectation, topic, subject }] = culprits;
  assert.deepEqual([expectation, topic], ["transaction-inclusion", "slow-transactions"]);
  assert.equal((await why("sim-red", subject)).lives[0].kind, "transaction");
});
