import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import test, { type TestContext } from "node:test";
import { processesOf } from "../../../lib/host/processes/processes.ts";
import { runProgram, startProgram, until } from "../../process/tasks/support/program.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { awaitEvent, latestRun, readEvents, readReport, scratch } from "../../support/program.ts";

const SCENARIO = `import { scenario, task } from "nomos-run";

export const seed = task("seed", {
  description: "Makes a file",
  outputs: { seed: "made/seed" },
  run: async ({ $, out }) => void (await $\`echo ran >> ran; echo seed > \${out["seed"]}\`),
});
const shown = task("shown", {
  description: "Shows it",
  needs: { tasks: ["seed", "beside"] },
  options: { n: { summary: "a number" } },
  run: async ({ $, options, note }) => note((await $\`cat made/seed; echo \${options["n"]}\`).stdout.replace("\\n", " ").trim()),
});
const broken = task("broken", {
  description: "Fails",
  outputs: { never: "made/never" },
  run: async ({ $, out }) => void (await $\`echo half > \${out["never"]}; exit 9\`),
});
const slow = task("slow", {
  description: "Takes its time",
  outputs: { never: "made/never" },
  run: async ({ $, out, progress }) => {
    progress("resting");
    // The program that rests writes the file, because bash ignores a SIGQUIT that comes before the program's start.
    await $\`echo half > \${out["never"]}; ${process.execPath} -e 'fs.writeFileSync("started", ""); setTimeout(() => {}, 60000)'\`;
  },
});
const base = (name: string) =>
  scenario(name).topologyWith((t) => t.networkStar().validators(1)).withRunDuration("4s");

export default base("whole")
  .setup("beside")
  .setup(shown, { n: 3 })
  .withWorkload({
    name: "speaker",
    async start(ctx) {
      if (ctx.plan.deployer === "sim") return;
      ctx.events.emit("observation", { by: "speaker", data: { said: (await ctx.$\`cat made/seed | tr a-z A-Z\`).stdout } });
    },
  })
  .build();
export const failing = base("failing").setup(broken).build();
export const resting = base("resting").setup(slow).build();
`;
const BESIDE = `import { task } from "nomos-run";
export default task("beside", { description: "Does nothing", run: async () => undefined });
`;

function prepare(t: TestContext): string {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), SCENARIO);
  writeFileSync(join(cwd, "nomos.tasks.ts"), BESIDE);
  return cwd;
}

test("the runner runs and records a scenario's tasks before it deploys the network", async (t) => {
  const cwd = prepare(t);
  const plan = await runProgram(t, ["plan", "a.scenario.ts"], { cwd });
  assert.match(plan.stdout, /^setup, before the network is deployed\n {2}beside {2}.*\n {2}shown {3}custom, n=3$/m);
  const { code, stdout, stderr } = await runProgram(t, ["a.scenario.ts", "--profile", "fast"], { cwd });
  assert.equal(code, 0, `${stdout}${stderr}`);
  const events = readEvents(latestRun(cwd));
  const ended = events.flatMap((event) => (event.type === "task.ended" ? [`${event.task} ${event.outcome}`] : []));
  assert.deepEqual(ended, ["beside done", "seed done", "shown done"]);
  const at = (type: string) => events.findIndex((event) => event.type === type);
  assert.ok(at("task.ended") < at("chain.scheduled"));
  const note = events.find((event) => event.type === "task.note");
  assert.equal(note?.text, "seed 3");
  const said = events.find((event) => event.type === "observation");
  assert.deepEqual(said?.data, { said: "SEED\n" });
  const stages = readReport(latestRun(cwd)).stages.map(({ stage }) => stage);
  assert.deepEqual(stages.slice(0, 3), ["preflight", "tasks", "reserve"]);
});

test(
  "the runner runs tasks before a simulation, and records the same events whether or not the tasks were skipped",
  MAIN_PATH,
  async (t) => {
    const cwd = prepare(t);
    const simulate = async () => {
      const { code, stdout, stderr } = await runProgram(t, ["a.scenario.ts", "--deployer", "sim", "--seed", "1"], {
        cwd,
      });
      assert.equal(code, 0, `${stdout}${stderr}`);
      assert.match(stderr, /^shown: seed 3$/m);
      return readFileSync(join(latestRun(cwd), "events.ndjson"), "utf8");
    };
    const first = await simulate();
    assert.equal(readFileSync(join(cwd, "made/seed"), "utf8"), "seed\n");
    assert.equal(await simulate(), first);
    assert.equal(readFileSync(join(cwd, "ran"), "utf8"), "ran\n");
  },
);

test("the runner ends the run with an error before the deployment if a task fails", async (t) => {
  const cwd = prepare(t);
  const { code, stdout } = await runProgram(t, ["a.scenario.ts#failing"], { cwd });
  assert.equal(code, 3);
  assert.match(stdout, /error NR-HOST-COMMAND in tasks: task \S+: echo half/);
  const report = readReport(latestRun(cwd));
  assert.deepEqual([report.verdict, report.inventory.created], ["error", 0]);
  assert.ok(!existsSync(join(cwd, "made/never")));
});

test("the runner passes Ctrl-\\\\ on to the command of a scenario's task", async (t) => {
  const cwd = prepare(t);
  const { child, finished } = startProgram(t, ["a.scenario.ts#resting"], { cwd });
  await until("the command to begin", () => existsSync(join(cwd, "started")));
  child.kill("SIGQUIT");
  assert.match((await finished).stdout, /task slow: echo half .* was killed by SIGQUIT/);
});

test("the runner ends the run cleanly on Ctrl-C during a task", async (t) => {
  const cwd = prepare(t);
  const { child, finished } = startProgram(t, ["a.scenario.ts#resting"], { cwd });
  await awaitEvent(cwd, "the task", (event) => event.type === "task.started");
  child.kill("SIGINT");
  const { code, stdout } = await finished;
  assert.equal(code, 130, stdout);
  assert.equal(readReport(latestRun(cwd)).verdict, "interrupted");
  assert.ok(!existsSync(join(cwd, "made/never")));
  assert.deepEqual(processesOf(basename(latestRun(cwd))), []);
});
