import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { foldServices } from "../../../lib/expectations/diagnosis/fold-services.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

async function run(t: TestContext, cwd: string, file: string) {
  const { stdout, stderr } = await nomosRun(t, [file, "--profile", "fast", "--set", "consensus.k=2"], { cwd });
  const report = readReport(latestRun(cwd));
  assert.deepEqual(markedProcesses(report.runId), []);
  return { report, events: readEvents(latestRun(cwd)), said: (stdout + stderr).replaceAll(/\s+/g, " ") };
}

/** Runs one node with the service `app`, which is declared in line 3. */
function runWith(t: TestContext, options: string, steps = "", cwd = scratch(t)) {
  writeFileSync(
    join(cwd, "own.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("own").topologyWith((t) => t.validators(1))
  .service("app", { ${options} })
  .steps(async ({ service, expect, faults, sleep }) => { const app = service("app"); ${steps} }).build();`,
  );
  return run(t, cwd, "own.scenario.ts");
}

test("scenario steps send input to, pause, wipe and restore a service, and the run's history shows it", (t) =>
  undisturbed(t, async (cwd) => {
    const { report, events, said } = await run(t, cwd, join(import.meta.dirname, "verbs.scenario.ts"));
    assert.equal(report.verdict, "passed", said);
    assert.ok(!events.some((event) => "node" in event && event.node === "notebook"));
    const [history] = foldServices(events, ["notebook"], Number.MAX_VALUE);
    assert.equal(history?.absences.map(({ cause }) => cause).join(" "), "ended paused ended ended ended");
  }));

test("services start in order, recover from faults, and answer an expectation at the end", MAIN_PATH, (t) =>
  undisturbed(t, async (cwd) => {
    const { report, events, said } = await run(t, cwd, join(import.meta.dirname, "chaos.scenario.ts"));
    assert.equal(report.verdict, "passed", said);
    const order = events.flatMap((event) => ("service" in event ? [`${event.type} ${event.service}`] : []));
    assert.deepEqual(order.slice(0, 3), ["service.started killed", "service.ready killed", "service.started wiped"]);
    assert.equal(events.filter(({ type }) => type === "fault.healed").length, 2);
  }),
);

test("a service is cut from one node and from all, and the nodes' own links stay whole", (t) =>
  undisturbed(t, async (cwd) => {
    const { report, events, said } = await run(t, cwd, join(import.meta.dirname, "links.scenario.ts"));
    assert.equal(report.verdict, "passed", said);
    assert.equal(events.filter(({ type }) => type === "fault.healed").length, 2);
    assert.ok(!events.some(({ type }) => type === "links.set"));
  }));

test("custom nodes are partitioned and delayed on the fast clock", async (t) => {
  const cwd = scratch(t);
  const file = join(import.meta.dirname, "custom-links.scenario.ts");
  const { code, stdout, stderr } = await nomosRun(t, [file, "--clock", "fast"], {
    cwd,
    env: { TEST_NODE: process.execPath },
  });
  assert.equal(code, 0, stdout + stderr);
  assert.equal(readEvents(latestRun(cwd)).filter(({ type }) => type === "fault.healed").length, 2);
});

test("a service that exits by itself fails the run", async (t) => {
  const { report, said } = await runWith(
    t,
    'program: "sh", input: true',
    'await app.write("exit 3\\n"); await expect(app).toExit();',
  );
  assert.equal(report.verdict, "failed", said);
  assert.match(said, /app ended unexpectedly: exit code 3/);
});

test("the log of an earlier start doesn't make a service ready", (t) =>
  undisturbed(t, async (cwd) => {
    const options = 'program: "sh", args: ["-c", "mkdir once && echo up; exec sleep 99"], ready: { log: /^up/ }';
    const { report, said } = await runWith(t, options, 'await app.restart({ within: "300ms" });', cwd);
    assert.equal(report.verdict, "failed", said);
    assert.match(said, /it has not logged \/\^up\/ since its start/);
  }));

test("a pause also freezes the workers of a service", async (t) => {
  const options = 'program: "sh", args: ["-c", "cat; exit"], input: "up\\n", ready: { log: "up" }';
  const steps = `await faults.pause({ targets: app }, async () => {
    await app.write("later\\n"); await sleep("200ms"); expect(app.log()).toEqual(["up"]); });
    await expect(app).toLog("later");`;
  const { report, said } = await runWith(t, options, steps);
  assert.equal(report.verdict, "passed", said);
});

const ERRORS = {
  "whose program is missing": ['program: "no-such-program"', /needs no-such-program, which is not on the PATH/],
  "that names an unknown node": ['program: "sh", args: ({ node }) => [node("v-0").url]', /the plan has no node "v-0"/],
  "that ends before it is ready": [
    'program: "sh", args: ["-c", "echo no disk; exit 1"], ports: ["db"]',
    /it has ended: exit code 1.*no disk/,
  ],
} as const;

for (const [which, [options, message]] of Object.entries(ERRORS)) {
  test(`a service ${which} is an error that names its line`, async (t) => {
    const { report, said } = await runWith(t, options);
    assert.equal(report.verdict, "error", said);
    assert.match(said, message);
    assert.match(said, /own\.scenario\.ts:3/);
  });
}
