import assert from "node:assert/strict";
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import test, { after, type TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { EXIT } from "../../../lib/cli/exit-codes.ts";
import { type Random, randomStream } from "../../../lib/core/random.ts";
import { filesIn, recordFiles } from "../../../lib/host/run-folder/written-files.ts";
import { LAST_WRITES_MS } from "../../../lib/suites/recorded/delete-run.ts";
import { ask } from "../../support/ask.ts";
import { eventually } from "../../support/eventually.ts";
import { type Finished, latestRun, nomosRun, scratch, start } from "../../support/program.ts";
import { repeats } from "../../support/repeats.ts";

const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("a").topologyWith((t) => t.validators(2))
  .steps(({ snapshots }) => snapshots.save("early")).build();`;
const SIM = "a.scenario.ts --backend sim";

const ORIGINAL = mkdtempSync(join(tmpdir(), "nomos-run-test-"));
after(() => rmSync(ORIGINAL, { recursive: true, force: true }));
let recording: Promise<Finished> | undefined;

/** Returns a new folder with copies of two runs, and their names, the older one first. */
async function recorded(t: TestContext) {
  writeFileSync(join(ORIGINAL, "a.scenario.ts"), SCENARIO);
  recording ??= nomosRun(t, `run ${SIM} --seed s --repeat 2 --no-report`.split(" "), { cwd: ORIGINAL });
  const { code, stdout } = await recording;
  assert.equal(code, 0, stdout);
  const cwd = scratch(t);
  cpSync(ORIGINAL, cwd, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true });
  const newer = basename(latestRun(cwd));
  const older = readdirSync(join(cwd, ".nomos-run/runs")).find((name) => name !== newer) ?? "";
  return { cwd, older, newer };
}

/** The paths at which commands write or delete files, and neighbouring paths. */
function placesIn(run: string): readonly string[] {
  const inRun = ["notes.txt", "report.html", "comparison.html", "blocks.csv", "docker-compose.yml", "guardian.log"];
  const deeper = ["logs/mine.log", "sources/mine.ts", "nodes/validator-0/mine", "snapshots/early/backup-1.tgz"];
  const inOut = ["summary.html", "last-failed.json", "shard-1-of-1.json", "search-a-1-of-1.json", "unpacked/mine"];
  const inRuns = ["analysis/events.ndjson", "analysis/plan.lock.json", "analysis/logs/a.log", "notes.txt"];
  return [
    ...["a.scenario.tgz", "summary.html", "chart/values.yaml", "tsconfig.json", "dashboards", "a.failures/notes"],
    ...[...inOut, "search.html"].map((name) => `.nomos-run/${name}`),
    ...inRuns.map((name) => `.nomos-run/runs/${name}`),
    ...[...inRun, ...deeper].map((name) => `.nomos-run/runs/${run}/${name}`),
  ];
}

function plant(path: string, random: Random): void {
  mkdirSync(dirname(path), { recursive: true });
  const content = random.pick([null, "", '{"note":"mine"}\n', "<!doctype html>\n<p>mine", random.bytes(40)]);
  if (content === null) symlinkSync("elsewhere", path);
  else writeFileSync(path, content);
}

function contentOf(path: string): string {
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found) return "gone";
  return found.isSymbolicLink() ? `link to ${readlinkSync(path)}` : readFileSync(path, "hex");
}

test("commands never change the user's own files in the folders that they are given", async (t) => {
  const { cwd: original, older, newer } = await recorded(t);
  const quick = [
    ...[`report ${newer}`, `report ${older} ${newer}`, `export ${newer} --csv`, `export ${newer} --helm chart`],
    ...["summary", "summary .", "prune --keep 1", "prune --older-than 1s --passed"],
  ];
  const slow = [
    `run ${SIM} --repeat 2 --shard 1/1`,
    `explore ${SIM} --trials 1 --jobs 1 --shard 1/1`,
    ...["bundle a.scenario.ts", "task write-dashboards"],
  ];
  for (let seed = 0; seed < repeats({ usual: 3, thorough: 8 }); seed++) {
    const random = randomStream(String(seed), "foreign files");
    const cwd = scratch(t);
    cpSync(original, cwd, { recursive: true, verbatimSymlinks: true });
    // The first seed puts a file at every path, and also runs the commands that need a process.
    const places = placesIn(newer).filter(() => seed === 0 || random.float() < 0.5);
    for (const place of places) {
      rmSync(join(cwd, place), { force: true });
      plant(join(cwd, place), random);
    }
    const contents = () => Object.fromEntries(places.map((place) => [place, contentOf(join(cwd, place))]));
    const before = contents();
    for (const line of [...(seed === 0 ? slow : []), ...random.shuffle(quick), "prune --keep 0"]) {
      const words = line.split(" ");
      const { stderr } = await (slow.includes(line) ? nomosRun(t, words, { cwd }) : ask(words, { cwd }));
      assert.doesNotMatch(stderr, /NR-CORE-INTERNAL/, `seed ${seed}: ${line}`);
      assert.deepEqual(contents(), before, `seed ${seed}: ${line}`);
    }
    assert.ok(!existsSync(join(cwd, ".nomos-run/runs", older)), "prune deletes a run that has no foreign files");
    assert.ok(!existsSync(join(cwd, ".nomos-run/runs", newer, "events.ndjson")), "and the files of the other run");
  }
});

test("prune uses a run's recorded time, and keeps edited tables and the user's own symlink", async (t) => {
  const { cwd, older, newer } = await recorded(t);
  const say = (line: string) => ask(line.split(" "), { cwd });
  const folder = join(cwd, ".nomos-run/runs", newer);
  for (const time of ["first", "second"]) assert.equal((await say("export latest --csv")).code, 0, time);
  writeFileSync(join(folder, "blocks.csv"), "checked by me\r\n", { flag: "a" });
  assert.match((await say("export latest --csv")).stderr, /NR-HOST-WRITE: \S+blocks\.csv can't be replaced/);

  utimesSync(folder, 0, 0);
  assert.match((await say("prune --keep 1")).stdout, new RegExp(`^deleted ${older}\n1 run deleted`));
  assert.match((await say("prune --older-than 1d")).stdout, /^0 runs deleted/);
  assert.match((await say("prune --keep 0")).stdout, /except for what the run didn't write: blocks\.csv\n/);
  assert.deepEqual(readdirSync(folder), ["blocks.csv"]);

  const latest = join(cwd, ".nomos-run/latest");
  symlinkSync("releases/v2", latest);
  await say("prune --keep 0");
  assert.match((await nomosRun(t, SIM.split(" "), { cwd })).stderr, /latest can't be replaced/);
  assert.equal(readlinkSync(latest), "releases/v2");
});

test("prune keeps added and edited files in a run that was killed, and in one of an older version", async (t) => {
  const { cwd, older, newer } = await recorded(t);
  const [old, killed] = [join(cwd, ".nomos-run/runs", older), join(cwd, ".nomos-run/runs", newer)];
  const lock = JSON.parse(readFileSync(join(old, "plan.lock.json"), "utf8"));
  lock.environment.sourceDigests = undefined;
  writeFileSync(join(old, "plan.lock.json"), JSON.stringify(lock));
  const added = [
    "nodes/validator-0/notes.txt",
    "nodes/validator-0/state.bak/db",
    "nodes/validator-0/user.yaml.bak",
    "sources/notes.md",
  ];
  const ofNode = ["state/db", "node.json", "user.yaml.0.3.2.bak", "user.yaml.0.3.2.bak.1"];
  for (const folder of [old, killed]) {
    rmSync(join(folder, ".files.json"));
    for (const path of [...added, ...ofNode.map((name) => `nodes/validator-0/${name}`)]) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), "text");
    }
    // Write the guardian's log last, because in a real run the nodes write their state before the guardian's last line.
    writeFileSync(join(folder, "guardian.log"), "");
  }
  writeFileSync(join(killed, "sources/a.scenario.ts"), "// my attempt\n", { flag: "a" });
  writeFileSync(join(killed, "sources/mine.ts"), "");
  await ask(["prune", "--keep", "0"], { cwd });
  assert.deepEqual(filesIn(old).toSorted(), added);
  assert.deepEqual(filesIn(killed).toSorted(), [...added, "sources/a.scenario.ts", "sources/mine.ts"].toSorted());
});

test("without recorded digests, prune keeps a node's files that are newer than the run", async (t) => {
  const { cwd, older, newer } = await recorded(t);
  // Earlier versions listed only the names of the files.
  const listed = join(cwd, ".nomos-run/runs", newer);
  mkdirSync(join(listed, "nodes/validator-0"), { recursive: true });
  const edited = ["docker-compose.yml", "nodes/validator-0/node.json"];
  for (const path of [...edited, "nodes/validator-0/db"]) writeFileSync(join(listed, path), "ours");
  writeFileSync(join(listed, ".files.json"), JSON.stringify(filesIn(listed)));
  const folder = join(cwd, ".nomos-run/runs", older);
  const state = join(folder, "nodes/validator-0/state");
  rmSync(join(folder, ".files.json"));
  mkdirSync(state, { recursive: true });
  for (const path of [join(state, "db"), join(folder, "guardian.log")]) writeFileSync(path, "text");
  // A file's ctime can't be set, so real time has to pass.
  await setTimeout(LAST_WRITES_MS + 100);
  for (const name of ["moved.txt", "new.txt"]) writeFileSync(join(state, name), "mine");
  utimesSync(join(state, "moved.txt"), 0, 0);
  for (const path of edited) writeFileSync(join(listed, path), "mine");
  const { stdout } = await ask(["prune", "--keep", "0"], { cwd });
  assert.deepEqual(filesIn(join(folder, "nodes")).toSorted(), [
    "validator-0/state/moved.txt",
    "validator-0/state/new.txt",
  ]);
  assert.match(stdout, /except for what the run didn't write: .*state\/moved\.txt/);
  assert.deepEqual(filesIn(listed).toSorted(), edited);
});

test("prune keeps the files that were edited after a finished run, also in a copy of its folder", async (t) => {
  const { cwd, older, newer } = await recorded(t);
  const folder = join(cwd, ".nomos-run/runs", older);
  const edited = ["docker-compose.yml", "nodes/validator-0/node.json", "nodes/validator-0/state/db"];
  // A simulation writes none of these files, so create them and record the run's files again.
  for (const path of [...edited, "nodes/validator-1/node.json"]) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), "ours");
  }
  rmSync(join(folder, ".files.json"));
  await recordFiles(folder);
  for (const path of edited) writeFileSync(join(folder, path), "mine");
  writeFileSync(join(cwd, ".nomos-run/runs", newer, "logs/validator-0.log"), "look here\n", { flag: "a" });
  cpSync(join(cwd, ".nomos-run/runs"), join(cwd, "copy/runs"), { recursive: true });
  for (const out of [".nomos-run", "copy"]) {
    const { stdout } = await ask(["prune", "--keep", "0", "--out", out], { cwd });
    assert.match(stdout, /except for what the run didn't write: .*validator-0\/node\.json/);
    assert.deepEqual(filesIn(join(cwd, out, "runs", older)).toSorted(), edited);
    assert.deepEqual(filesIn(join(cwd, out, "runs", newer)), ["logs/validator-0.log"]);
  }
});

test("diff doesn't pass if a run in the second set of results is unfinished", async (t) => {
  const { cwd, older } = await recorded(t);
  cpSync(join(cwd, ".nomos-run/runs"), join(cwd, "branch/runs"), { recursive: true });
  const diff = () => ask(["diff", "./.nomos-run", "./branch", "--tolerance", "10%"], { cwd });
  assert.equal((await diff()).code, 0);
  rmSync(join(cwd, "branch/runs", older, "run.json"));
  const { code, stdout } = await diff();
  assert.match(stdout, /INCONCLUSIVE because 1 run of \.\/branch broke off/);
  assert.equal(code, EXIT.inconclusive);
});

test("diff doesn't pass if the second set of results lacks a shard, or some of a shard's runs", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), SCENARIO);
  for (const i of [1, 2]) {
    const line = `run ${SIM} --seed s --repeat 2 --no-report --shard ${i}/2 --out main/${i}`;
    assert.equal((await nomosRun(t, line.split(" "), { cwd })).code, 0);
  }
  cpSync(join(cwd, "main"), join(cwd, "branch"), { recursive: true });
  const diff = async (first: string, second: string) => {
    const { code, stdout } = await ask(["diff", first, second, "--tolerance", "1000%"], { cwd });
    return [code, stdout.split("\n").at(-2)];
  };
  const green = [0, "NO REGRESSION beyond the tolerance"];
  assert.deepEqual(await diff("main", "branch"), green);
  rmSync(join(cwd, "branch/2/runs"), { recursive: true });
  assert.deepEqual(await diff("main", "branch"), [EXIT.inconclusive, "INCONCLUSIVE because branch lacks 1 run"]);
  rmSync(join(cwd, "branch/2"), { recursive: true });
  assert.deepEqual(await diff("main", "branch"), [EXIT.inconclusive, "INCONCLUSIVE because branch lacks shard 2/2"]);
  assert.deepEqual(await diff("main/1", "branch/1"), green, "one shard can be compared with the same shard");
});

test("prune keeps a file that the user added to a node's folder during the run, or to an older version's sources", async (t) => {
  const { cwd, older, newer } = await recorded(t);
  const [added, edited] = [join(cwd, ".nomos-run/runs", older), join(cwd, ".nomos-run/runs", newer)];
  const mine = ["nodes/validator-0/notes.txt", "sources/mine.ts"];
  mkdirSync(join(added, "nodes/validator-0"), { recursive: true });
  for (const path of mine) writeFileSync(join(added, path), "mine");
  writeFileSync(join(edited, "sources/a.scenario.ts"), "// my attempt\n", { flag: "a" });
  for (const folder of [added, edited]) {
    const lock = JSON.parse(readFileSync(join(folder, "plan.lock.json"), "utf8"));
    lock.environment.sourceDigests = undefined;
    writeFileSync(join(folder, "plan.lock.json"), JSON.stringify(lock));
    writeFileSync(join(folder, ".files.json"), JSON.stringify(filesIn(folder)));
  }
  await ask(["prune", "--keep", "0"], { cwd });
  assert.deepEqual([filesIn(added).toSorted(), filesIn(edited)], [mine, ["sources/a.scenario.ts"]]);
});

test("prune deletes the trial folders of a killed search, but not a user's folder with a similar name", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "a.scenario.ts"), SCENARIO);
  mkdirSync(join(cwd, ".nomos-run/.trials-mine"), { recursive: true });
  const folders = () => readdirSync(join(cwd, ".nomos-run")).filter((name) => name.startsWith(".trials-"));
  const prune = async (...flags: string[]) => (await nomosRun(t, ["prune", "--keep", "0", ...flags], { cwd })).stdout;
  const { child, finished } = start(t, `explore ${SIM} --jobs 1`.split(" "), { cwd });
  await eventually("the folder of the trials", () => assert.equal(folders().length, 2));
  assert.match(await prune(), /its search is still running/);
  child.kill("SIGKILL");
  await finished;
  assert.match(await prune("--dry-run"), /would delete \.trials-/);
  assert.equal(folders().length, 2);
  const killed = folders().find((name) => name !== ".trials-mine") ?? "";
  cpSync(join(cwd, ".nomos-run", killed, ".owner.json"), join(cwd, ".nomos-run/.trials-backup/.owner.json"));
  assert.match(await prune(), /kept \.trials-mine/);
  assert.deepEqual(folders(), [".trials-backup", ".trials-mine"]);
});
