import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { LineCounts } from "../../../lib/host/line-counts/line-counts.ts";
import { lcovIn } from "../../../lib/host/line-counts/lines-report.ts";
import { programDigest } from "../../../lib/host/programs/running-program.ts";
import { filesIn } from "../../../lib/host/run-folder/written-files.ts";
import { SearchLines } from "../../../lib/search/explore/lines.ts";
import { eventually } from "../../support/eventually.ts";
import { latestRun, nomosRun, scratch } from "../../support/program.ts";

const SOURCE = join(import.meta.dirname, "node.c");
const RELOCATION = ["-mllvm", "-runtime-counter-relocation"];
const lineOf = (mark: string) => readFileSync(SOURCE, "utf8").split(`// ${mark}`)[0]?.split("\n").length ?? 0;
const CLAIM = `node.c:${lineOf("claim begins")}-${lineOf("claim ends")} (5 lines)`;

function build(cwd: string, options: readonly string[]): void {
  const counting = ["-fprofile-instr-generate", "-fcoverage-mapping"];
  execFileSync("/usr/bin/clang", [...counting, ...options, SOURCE, "-o", join(cwd, "node")], { cwd: "/" });
}

/**
 * Builds the node, and writes two scenarios of two nodes. In `calm`, each node starts once. In `killed`, steps kill one
 * node and start it again.
 */
function folderWithNode(t: TestContext, options = RELOCATION): string {
  const cwd = scratch(t);
  build(cwd, options);
  const source = `import { existsSync, writeFileSync } from "node:fs";
import { nodeKind, scenario } from "nomos-run";
const program = ${JSON.stringify(join(cwd, "node"))};
// With MARK, the nodes of the first run differ from later ones, but only in their code.
const mark = process.env.MARK;
const env = () => (mark && existsSync(mark) ? { CLAIM: "1" } : {});
const counting = nodeKind({
  name: "counting",
  capabilities: ["node.kill", "node.stop", "node.restart"],
  render: ({ bound }) => ({ program, args: [bound.host, String(bound.apiPort)], env: env(), files: [] }),
  connect: (_, transport) => transport,
  lacks: (transport) => transport.request({ server: "api", method: "GET", path: "/", timeoutMs: 2000 }).then(() => null),
});
const network = (name) =>
  scenario(name).topologyWith((t) => t.validators(2).slotDuration("200ms")).withNodeKind(counting);
export default network("calm")
  .withWorkload({ name: "idle", start: async () => mark && writeFileSync(mark, "") }).withRunDuration("400ms")
  .exploreWith({ nodes: 2, faultCount: 0 }).build();
export const killed = network("killed").enableNodeControl().steps(async ({ nodes }) => {
  await nodes[0].kill();
  await nodes[0].start();
}).build();
`;
  writeFileSync(join(cwd, "a.scenario.ts"), source);
  return cwd;
}

async function passes(t: TestContext, cwd: string, args: readonly string[], env = {}): Promise<string> {
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env });
  assert.equal(code, 0, stdout + stderr);
  assert.deepEqual(
    filesIn(cwd).filter((path) => path.endsWith(".profraw")),
    [],
  );
  return stdout + stderr;
}

function countIn(file: string, mark: string): number | undefined {
  const lcov = lcovIn(file);
  assert.deepEqual([...(lcov?.files.keys() ?? [])], [SOURCE]);
  return lcov?.files.get(SOURCE)?.get(lineOf(mark));
}

const SEARCH = ["explore", "a.scenario.ts", "--jobs", "1"];

test("a run collects line coverage across restarts and kills, and lists the lines that never ran", async (t) => {
  const cwd = folderWithNode(t);
  const lcov = join(cwd, ".nomos-run/lines.lcov");
  const said = await passes(t, cwd, ["run", "a.scenario.ts#killed"]);
  assert.match(said, /lines +\d+ % ran \(\d+ of \d+\): \.nomos-run\/lines\.lcov/);
  assert.ok(said.includes(`never ran    ${CLAIM}`), said);
  assert.equal(countIn(lcov, "each start"), 3);
  const signalsOfLatest = () => new LineCounts().add(join(latestRun(cwd), "counts"));
  const usual = signalsOfLatest();

  const twice = ["run", "a.scenario.ts", "--repeat", "2", "--jobs", "2", "--node-env", "CLAIM=1"];
  assert.ok(!(await passes(t, cwd, twice)).includes(CLAIM));
  assert.equal(countIn(lcov, "claim begins"), 4);
  // The run must reach two new coverage counters: one in the function `main`, and one in `claim`.
  assert.equal(signalsOfLatest().filter((signal) => !usual.includes(signal)).length, 2);
});

test("a search keeps the trials that reach new code, and adds to the earlier line coverage of the same build", async (t) => {
  const cwd = folderWithNode(t);
  const lcov = join(cwd, "a.failures/lines.lcov");
  assert.ok((await passes(t, cwd, [...SEARCH, "--trials", "1"])).includes(CLAIM));
  const said = await passes(t, cwd, [...SEARCH, "--trials", "3", "--json"], { MARK: join(cwd, "mark") });
  assert.match(said, /"kept": 2\b/);
  assert.equal(countIn(lcov, "each start"), 8);
  build(cwd, [...RELOCATION, "-g"]);
  await passes(t, cwd, [...SEARCH, "--trials", "1"]);
  assert.equal(countIn(lcov, "each start"), 2);
});

test("a search saves line coverage as it runs, counts nothing twice, and ignores a truncated coverage file", async (t) => {
  const cwd = folderWithNode(t);
  const lcov = join(cwd, "found/lines.lcov");
  const session = { seconds: 0, status: () => "", note: assert.fail, shown: (path: string) => path };
  const places = { name: "a", saved: join(cwd, "found"), out: cwd, shard: undefined };
  const lines = new SearchLines(session, places, { env: process.env });
  await passes(t, cwd, ["run", "a.scenario.ts"]);
  session.seconds = 3_600;
  lines.take({ verdict: "passed", why: "", failures: [] }, join(latestRun(cwd), "counts"));
  await eventually("the file of counts", () => assert.ok(existsSync(lcov)));
  await lines.finish();
  assert.equal(countIn(lcov, "each start"), 2);
  writeFileSync(lcov, readFileSync(lcov, "utf8").slice(0, -40));
  assert.equal(lcovIn(lcov), null);
});

test("the coverage counters of a changed function appear only in the runs that called that function", async (t) => {
  const [cwd, old] = [folderWithNode(t), scratch(t)];
  const lines = readFileSync(SOURCE, "utf8").split("\n");
  writeFileSync(join(old, "node.c"), lines.with(lineOf("claim begins"), "// older").join("\n"));
  const counts = new LineCounts();
  const signalsOf = async (...flags: string[]) => {
    await passes(t, cwd, ["run", "a.scenario.ts", ...flags]);
    return counts.add(join(latestRun(cwd), "counts"));
  };
  const usual = await signalsOf();
  const build = await programDigest(join(cwd, "node"));
  const [start = "", ...others] = await counts.changedFunctions(build, { checkout: old }, { env: process.env });
  const reaches = (signals: readonly string[]) => signals.some((signal) => signal.startsWith(start));
  assert.deepEqual([others, reaches(usual), reaches(await signalsOf("--node-env", "CLAIM=1"))], [[], false, true]);
});

test("summary adds up the line coverage of shards", async (t) => {
  const cwd = folderWithNode(t);
  const shard = (i: number) => [...SEARCH, "--trials", "2", "--seed", "1", "--shard", `${i}/2`, "--out", `all/${i}`];
  await Promise.all([1, 2].map((i) => nomosRun(t, shard(i), { cwd })));
  assert.ok((await passes(t, cwd, ["summary", "all"])).includes(CLAIM));
  assert.equal(countIn(join(cwd, "all/lines.lcov"), "each start"), 4);
});

test("line coverage that can't be read or stored gives a warning, and doesn't fail the run", async (t) => {
  const cwd = folderWithNode(t);
  const [run, lcov] = [["run", "a.scenario.ts"], join(cwd, ".nomos-run/lines.lcov")];
  const bare = { PATH: join(process.execPath, ".."), HOME: cwd };
  assert.match(await passes(t, cwd, [...SEARCH, "--trials", "1"], bare), /llvm-profdata is missing.*LLVM_PROFDATA/);
  assert.match(await passes(t, cwd, run, { LLVM_COV: "/bin/false" }), /\/bin\/false failed.*version.*LLVM_COV/s);
  assert.ok(!existsSync(lcov));
  writeFileSync(lcov, "TN:mine\n");
  assert.match(await passes(t, cwd, run), /lines\.lcov can't be replaced/);
  assert.equal(readFileSync(lcov, "utf8"), "TN:mine\n");
  build(cwd, []);
  assert.match(await passes(t, cwd, run), /lacks LLVM's option -runtime-counter-relocation/);
});

test("detecting the kind of an instrumented program leaves no coverage file in the user's folder", async (t) => {
  const cwd = folderWithNode(t);
  const plain =
    'import { scenario } from "nomos-run"; export default scenario("p").topologyWith((t) => t.validators(3))';
  writeFileSync(join(cwd, "p.scenario.ts"), `${plain}.build();`);
  const { stdout, stderr } = await nomosRun(t, ["plan", "p.scenario.ts", "--node-bin", "./node"], { cwd });
  assert.match(stdout + stderr, /logos/);
  assert.ok(!existsSync(join(cwd, "default.profraw")));
});

test("line coverage includes the node's source folders even if they are named like Cargo's cache folders", async (t) => {
  const cwd = folderWithNode(t);
  const own = ["registry/src", "git/checkouts"].map((folder, i) => {
    mkdirSync(join(cwd, folder), { recursive: true });
    writeFileSync(join(cwd, folder, "lib.c"), `void own${i}(void) {}\n`);
    return join(cwd, folder, "lib.c");
  });
  build(cwd, [...RELOCATION, ...own]);
  await passes(t, cwd, ["run", "a.scenario.ts"]);
  assert.deepEqual(new Set(lcovIn(join(cwd, ".nomos-run/lines.lcov"))?.files.keys()), new Set([SOURCE, ...own]));
});

test("if the LLVM tools fail, earlier line coverage is kept only for a search of the same build", async (t) => {
  const cwd = folderWithNode(t);
  await passes(t, cwd, ["run", "a.scenario.ts"], { LLVM_PROFDATA: "/bin/false" });
  const stays = async (digest: string, resumes: boolean) => {
    const files = ["lines.lcov", "lines-2.lcov"].map((name) => join(cwd, name));
    for (const file of files) writeFileSync(file, `TN:nomos_run_${digest}\n`);
    const counts = new LineCounts();
    counts.add(join(latestRun(cwd), "counts"));
    await counts.store(join(cwd, "lines"), resumes, { env: {} });
    return files.filter((file) => existsSync(file)).length;
  };
  const same = await programDigest(join(cwd, "node"));
  assert.deepEqual([await stays(same, false), await stays("0".repeat(64), true), await stays(same, true)], [0, 0, 2]);
});
