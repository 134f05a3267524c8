import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { ask } from "../support/ask.ts";
import { MAIN_PATH } from "../support/marks.ts";
import { EXECUTABLE, latestRun, nomosRun, readReport, scratch } from "../support/program.ts";
import { assertMatchesSchemas } from "../support/published-schemas.ts";
import { seal, writeLines } from "../unit/model/evidence/recorded.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("recorded")
  .topologyWith((t) => t.networkStar().validators(2))
  .wallets(20)
  .transactionsWith((txs) => txs.rate(1).users(10))
  .expectConsensusLiveness()
  .withExpectation({
    name: "own",
    options: { most: 100000 },
    judge({ plan, events }) {
      const most = plan.expectations.find(({ name }) => name === "own").options.most;
      const outcome = events.length <= most ? "passed" : "failed";
      return { outcome, summary: "counted events", figures: { events: events.length }, limits: { most }, findings: [] };
    },
  })
  .withRunDuration("90s")
  .build();
`;

describe("recheck", () => {
  let original = "";
  const undo: (() => unknown)[] = [];
  before(async () => {
    const context = { after: (step: () => unknown) => undo.push(step) } as unknown as TestContext;
    original = scratch(context);
    writeFileSync(join(original, "r.scenario.ts"), SCENARIO);
    const { code, stdout } = await nomosRun(context, ["r.scenario.ts", "--deployer", "sim", "--seed", "r"], {
      cwd: original,
    });
    assert.equal(code, 0, stdout);
  });
  after(() => Promise.all(undo.map((step) => step())));

  /** Copies the run's folder, so that a test may damage it. */
  function copy(t: TestContext): string {
    const folder = join(scratch(t), "run");
    cpSync(latestRun(original), folder, { recursive: true });
    return folder;
  }

  const recheck = (t: TestContext, folder: string, ...args: string[]) =>
    nomosRun(t, ["recheck", folder, ...args], { cwd: original });
  const refusal = (folder: string, ...args: string[]) => ask(["recheck", folder, ...args], { cwd: original });

  it("recheck gives the same judgement as the run, and leaves its folder unchanged", MAIN_PATH, async (t) => {
    const folder = copy(t);
    const { code, stdout, stderr } = await recheck(t, folder, "--json");
    assert.deepEqual([code, stderr], [0, ""]);
    const report = readReport(folder);
    const judged = JSON.parse(stdout);
    assert.deepEqual(judged.expectations, report.expectations);
    assert.deepEqual([judged.verdict, judged.changed], ["passed", []]);
    assert.deepEqual(readFileSync(join(folder, "run.json")), readFileSync(join(latestRun(original), "run.json")));
  });

  it("a run's documents match the published schemas", MAIN_PATH, () => assertMatchesSchemas(latestRun(original)));

  it("recheck needs only the run's folder: no network, and no particular working folder", (t) => {
    const folder = copy(t);
    const isolated = spawnSync("unshare", ["--net", EXECUTABLE, "recheck", folder], { cwd: "/", encoding: "utf8" });
    if (/Operation not permitted/.test(isolated.stderr)) return t.skip("needs the right to make a network namespace");
    assert.equal(isolated.status, 0, isolated.stderr);
    assert.match(isolated.stdout, /the verdict is unchanged: passed\n$/);
  });

  it("recheck judges a run when its folder and the home folder are read-only", (t) => {
    const folder = copy(t);
    const readOnly =
      'for each in "$1" "$HOME"; do mount --bind "$each" "$each"; mount -o remount,ro,bind "$each"; done';
    const { status, stdout, stderr } = spawnSync(
      "unshare",
      [
        "--mount",
        "sh",
        "-euc",
        `${readOnly}; ! touch "$1/x" 2>/dev/null; exec "$2" recheck "$1"`,
        "sh",
        folder,
        EXECUTABLE,
      ],
      { cwd: "/", encoding: "utf8", env: { PATH: process.env.PATH ?? "", HOME: scratch(t) } },
    );
    if (/Operation not permitted|permission denied/i.test(stderr)) return t.skip("needs the right to mount");
    assert.deepEqual([status, stderr], [0, ""]);
    assert.match(stdout, /the verdict is unchanged: passed\n$/);
  });

  it("recheck fails with a limit that the run exceeds, and says what changed", async (t) => {
    const { code, stdout } = await recheck(t, copy(t), "--set", "expectations.own.most=10");
    assert.equal(code, 1);
    assert.match(stdout, /^ {2}x own: counted events/m);
    assert.match(stdout, /^FAILED {2}recorded, run .* judged again$/m);
    assert.match(stdout, /the verdict was passed and is now failed\n {4}- own: was passed, now failed\n/);
    assert.match(stdout, /- own: limit most was 100000, now 10/);
  });

  it("recheck is inconclusive when the evidence is too weak for a limit", async (t) => {
    const set = "expectations.liveness.options.power=0.9999999999999999";
    const { code, stdout } = await recheck(t, copy(t), "--set", set);
    assert.equal(code, 2, stdout);
    assert.match(stdout, /- liveness: was passed, now inconclusive/);
  });

  it("recheck refuses an event stream that is incomplete or altered", async (t) => {
    const folder = copy(t);
    const path = join(folder, "events.ndjson");
    const whole = readFileSync(path, "utf8");
    writeFileSync(path, whole.slice(0, whole.length / 2));
    const cut = await refusal(folder);
    assert.equal(cut.code, 3);
    assert.match(
      cut.stderr,
      /^error NR-EVIDENCE-CUT: the event stream is cut off: line \d+ is unfinished\n {2}at .*events\.ndjson/,
    );

    // Alter the stream and seal it again. run.json still has the original seal.
    const lines = whole.trimEnd().split("\n").slice(0, -1);
    const altered = lines.map((line) => line.replace('"height":3,', '"height":4,'));
    writeLines(path, [...altered, seal(altered).replace('"t":9000', `"t":${JSON.parse(lines.at(-1) ?? "").t}`)]);
    const forged = await refusal(folder);
    assert.equal(forged.code, 3);
    assert.match(
      forged.stderr,
      /^error NR-EVIDENCE-ALTERED: the SHA-256 is \w+ in the event stream, and \w+ in run\.json/,
    );
  });

  it("recheck refuses documents that don't match the run", async (t) => {
    const folder = copy(t);
    const report = readReport(folder);
    writeFileSync(join(folder, "run.json"), JSON.stringify({ ...report, verdict: "failed" }));
    const verdict = await refusal(folder);
    assert.deepEqual(
      [verdict.code, verdict.stderr.split("\n")[0]],
      [3, "error NR-EVIDENCE-ALTERED: the verdict is passed in the event stream, and failed in run.json"],
    );

    const [first, ...others] = report.expectations;
    const [stage] = report.stages;
    const lies = [
      [
        { why: "all is well" },
        /^error NR-EVIDENCE-ALTERED: the reason for the verdict is .* in the event stream, and all is well in run\.json/,
      ],
      [{ name: "lies" }, /^error NR-EVIDENCE-ALTERED: the name is \S+ in the plan, and lies in run\.json/],
      [{ seed: "another" }, /^error NR-EVIDENCE-ALTERED: the seed is \S+ in the plan, and another in run\.json/],
      [
        { deployer: "compose" },
        /^error NR-EVIDENCE-ALTERED: the deployer is \S+ in the plan, and compose in run\.json/,
      ],
      [{ expectations: others }, /^error NR-EVIDENCE-ALTERED: the judgements in run\.json don't match the event/],
      [
        { expectations: [{ ...first, summary: "better than it was" }, ...others] },
        /^error NR-EVIDENCE-ALTERED: the judgements in run\.json don't match the event stream/,
      ],
      [
        { errors: [{ code: "NR-RUN-READY", message: "never", hint: null, stage: stage?.stage }] },
        /^error NR-EVIDENCE-ALTERED: the errors in run\.json don't match the event stream/,
      ],
    ] as const;
    for (const [lie, says] of lies) {
      writeFileSync(join(folder, "run.json"), JSON.stringify({ ...report, ...lie }));
      const { code, stderr } = await refusal(folder);
      assert.equal(code, 3, JSON.stringify(lie));
      assert.match(stderr, says);
    }

    writeFileSync(join(folder, "run.json"), JSON.stringify({ ...report, kept: "no" }));
    assert.match((await refusal(folder)).stderr, /^error NR-EVIDENCE-ALTERED: kept is "no", not boolean\n/);

    rmSync(join(folder, "run.json"));
    const none = await refusal(folder);
    assert.equal(none.code, 3);
    assert.match(none.stderr, /^error NR-EVIDENCE-CUT: run\.json is missing: the events show that the run finished/);

    const lock = JSON.parse(readFileSync(join(folder, "plan.lock.json"), "utf8"));
    lock.plan.wallets.count = 21;
    writeFileSync(join(folder, "plan.lock.json"), JSON.stringify(lock));
    assert.match((await refusal(folder)).stderr, /^error NR-PLAN-LOCK-ALTERED: /);
  });

  it("recheck refuses a pipe, folder, device or circular link in place of a document", async (t) => {
    const places: readonly (readonly [string, (path: string) => unknown])[] = [
      ["can't be read|is not a regular file", (path) => symlinkSync(path, path)],
      ["is not a regular file", (path) => execFileSync("mkfifo", [path])],
      ["is not a regular file", (path) => mkdirSync(path)],
      ["is not a regular file", (path) => symlinkSync("/dev/zero", path)],
    ];
    for (const name of ["events.ndjson", "run.json", "plan.lock.json"]) {
      for (const [says, put] of places) {
        const folder = copy(t);
        rmSync(join(folder, name));
        put(join(folder, name));
        const { code, stderr } = await recheck(t, folder);
        assert.match(stderr, new RegExp(`^error NR-EVIDENCE-ALTERED: ${name} (${says})`));
        assert.equal(code, 3);
      }
    }
  });

  it("recheck says when custom expectations come from a changed file, and replay refuses that file", async (t) => {
    const folder = copy(t);
    const elsewhere = join(scratch(t), "moved.scenario.ts");
    writeFileSync(elsewhere, SCENARIO);
    const moved = await nomosRun(t, ["replay", folder, "--scenario", elsewhere], { cwd: scratch(t) });
    assert.equal(moved.code, 64);
    assert.match(moved.stderr, /^error NR-EVIDENCE-SCENARIO: own is defined in the scenario file, but .* has changed/);

    const same = join(scratch(t), "r.scenario.ts");
    writeFileSync(same, SCENARIO);
    const unchanged = await recheck(t, folder, "--scenario", same);
    assert.deepEqual([unchanged.code, unchanged.stdout.includes("differs")], [0, false]);

    writeFileSync(same, `${SCENARIO}// and a remark\n`);
    const changed = await recheck(t, folder, "--scenario", same, "--json");
    assert.equal(changed.code, 0);
    assert.deepEqual(JSON.parse(changed.stdout).changed, [
      `custom expectations come from ${same}, which differs from the file that ran`,
    ]);

    const gone = await recheck(t, folder, "--scenario", "gone.scenario.ts");
    assert.match(gone.stderr, /own is defined in the scenario file, but there is no file gone\.scenario\.ts\n/);
  });

  it("recheck judges with the saved copy of a scenario file that was edited after its run", async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "r.scenario.ts"), SCENARIO);
    assert.equal((await nomosRun(t, ["r.scenario.ts", "--deployer", "sim", "--seed", "r"], { cwd })).code, 0);
    writeFileSync(join(cwd, "r.scenario.ts"), SCENARIO.replace("events.length <= most", "false"));
    const { code, stdout, stderr } = await nomosRun(t, ["recheck", "latest", "--json"], { cwd });
    assert.match(stderr, /has changed, so its saved copy is used/);
    assert.deepEqual([code, JSON.parse(stdout).changed], [0, []]);
  });

  const REFUSALS: readonly (readonly [set: string, says: string])[] = [
    [
      "wallets.count=5",
      `  --set wallets.count=5  NR-PLAN-SET-PATH
    "wallets.count" can't be set for a run that has ended
    For a recorded run, you can only change the options of expectations: expectations.<name>.<option>.`,
    ],
    [
      "expectations.livenes.power=0.5",
      `  --set expectations.livenes.power=0.5  NR-PLAN-SET-PATH
    "expectations.livenes.options.power" is not a field of this plan
    Did you mean expectations.liveness.options.power? plan --json shows all fields.`,
    ],
    [
      "expectations.liveness.power=2",
      `  --set expectations.liveness.power=2  NR-PLAN-VALUE
    power is 2
    power must be below 1.`,
    ],
    [
      "expectations.liveness.kind=agreement",
      `  --set expectations.liveness.kind=agreement  NR-PLAN-SET-PATH
    "expectations.liveness.options.kind" is not a field of this plan
    Did you mean expectations.liveness.options.power? plan --json shows all fields.`,
    ],
  ];
  for (const [set, says] of REFUSALS) {
    it(`recheck refuses --set ${set}`, async () => {
      const { code, stderr, stdout } = await refusal(latestRun(original), "--set", set);
      assert.equal(stderr, `error NR-PLAN-REFUSED: the recheck was refused: 1 problem\n${says}\n`);
      assert.deepEqual([code, stdout], [64, ""]);
    });
  }
});
