import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { parse } from "yaml";
import { findCheckout, INPUTS, TOOL } from "../../../lib/nodes/logos/unknown/checkout.ts";
import { pipelineText } from "../../../lib/scenario/loader/project/pipelines.ts";
import { nomosRun, scratch } from "../../support/program.ts";

const PROJECT = { scenarios: `net #1: $\{{ it's }}`, isNode: false, isIncluded: false };
const { jobs } = parse(pipelineText("github.yml", PROJECT));
const GITHUB = {
  script: jobs.compare.steps.find(({ run = "" }) => run.includes("--against")).run,
  depth: jobs.compare.steps[0].with["fetch-depth"],
};
const GITLAB = { script: parse(pipelineText("gitlab.yml", PROJECT))["nomos-run:compare"].script.join("\n"), depth: 1 };

/**
 * A git history in which each commit adds a file to the inputs of the genesis. The branch `main` has gained a commit
 * since the branch `change` left it.
 */
const HISTORY = `git init -qb main && git config user.name a && git config user.email a@example.org
mkdir -p ${INPUTS}
add() { touch "${INPUTS}/$1" && git add . && git commit -qm "$1"; }
add base && git branch change && add later
git checkout -q change && add one && add two
git checkout -qb merged main && git merge -q --no-edit change >&2
git checkout -qb queued change && git rebase -q main
git rev-parse main^ main`;
/** A build command whose fake node program prints the genesis input files of the commit that it was built from. */
const BUILD = `echo building; mkdir -p out; echo $(ls ${INPUTS}) >out/node; echo out/node`;

async function repository(t: TestContext, history = HISTORY) {
  const origin = scratch(t);
  const bash = (script: string, cwd: string, env = {}) =>
    nomosRun(t, ["-ec", script], {
      cwd,
      env: { GIT_CONFIG_GLOBAL: "/dev/null", GIT_ALLOW_PROTOCOL: "file", ...env },
      program: ["bash"],
    });
  const [start = "", tip = ""] = (await bash(history, origin)).stdout.split("\n");
  /** Runs the job on a clone of a branch, up to its call of nomos-run. */
  const runJob = async ({ script, depth }: typeof GITHUB, branch: string, env = {}) => {
    const cwd = scratch(t);
    const clone = `git clone -q ${depth ? `--depth=${depth}` : ""} -b ${branch} "file://${origin}" .`;
    const all = [clone, `nomos-run() { printf '%s\\n' "$@"; }`, script].join("\n");
    const result = await bash(all, cwd, { NOMOS_NODE_BUILD: BUILD, ...env });
    return { ...result, cwd, args: result.stdout.trim().split("\n") };
  };
  return { start, tip, runJob };
}

const partsOf = (path: string) => readFileSync(path, "utf8").trim();

test("the builds that CI compares differ only in the proposed change, even if the target branch has moved on", async (t) => {
  const { start, tip, runJob } = await repository(t);
  const request = { CI_MERGE_REQUEST_DIFF_BASE_SHA: start, CI_MERGE_REQUEST_TARGET_BRANCH_SHA: "" };
  for (const [job, branch, env, base] of [
    [GITHUB, "merged", { QUEUE_BASE: "" }, "base later"],
    [GITHUB, "queued", { QUEUE_BASE: tip }, "base later"],
    [GITLAB, "change", request, "base"],
    [GITLAB, "merged", { ...request, CI_MERGE_REQUEST_TARGET_BRANCH_SHA: tip }, "base later"],
  ] as const) {
    const { args, cwd, stderr } = await runJob(job, branch, env);
    assert.match(stderr, /both get the files of a known release/);
    assert.deepEqual(
      args.map((word) => (word.startsWith(".nomos/") ? partsOf(join(cwd, word)) : word)),
      [
        ...["explore", "--node-bin", `${base} one two`, "--against", base, "--budget", "20m"],
        ...["--out", "nomos-results", "--config", `${PROJECT.scenarios}/nomos.config.ts`],
      ],
    );
  }
});

test("each compared build keeps its own genesis tool and inputs", async (t) => {
  const { runJob } = await repository(t);
  const { args, cwd, stderr } = await runJob(GITHUB, "merged", {
    NOMOS_NODE_BUILD: `${BUILD}; cp out/node out/${TOOL}`,
  });
  for (const [flag, parts] of Object.entries({ "--against": "base later", "--node-source": "base later one two" })) {
    const { program, tool, inputs } = findCheckout(join(cwd, args[args.indexOf(flag) + 1] ?? ""), {});
    assert.deepEqual(
      [partsOf(program), partsOf(tool), readdirSync(inputs).sort().join(" ")],
      [parts, parts, parts],
      stderr,
    );
  }
});

test("a build that fails ends the comparison with an error that names it", async (t) => {
  const { runJob } = await repository(t);
  for (const [NOMOS_NODE_BUILD, says] of [
    [`test ! -e ${INPUTS}/one | cat; ${BUILD}`, /couldn't build node-new/],
    ["echo no compiler; false", /no compiler\n.*couldn't build node-old/],
    ["true", /must be the path of the node/],
    [`test ! -e ${INPUTS}/one && touch made; echo made`, /made no node-new/],
    ["echo .git/description", /is older than this job/],
    [`git clean -fdxq; ${BUILD}`, /must not delete \.nomos/],
  ] as const) {
    const { code, stdout, stderr } = await runJob(GITHUB, "merged", { NOMOS_NODE_BUILD });
    assert.deepEqual([code, stdout], [1, ""]);
    assert.match(stderr, says);
  }
});

test("the CI job reports a build command that deletes .nomos, even if tee hasn't started yet", async (t) => {
  const { runJob } = await repository(t);
  const late = { ...GITHUB, script: `tee() { local all=$(cat); command tee "$@" <<<"$all"; }\n${GITHUB.script}` };
  const { stderr } = await runJob(late, "merged", { NOMOS_NODE_BUILD: `git clean -fdxq; ${BUILD}` });
  assert.match(stderr, /must not delete \.nomos/);
});

test("in CI, a build without a genesis tool doesn't use the base build's tool or a cached one", async (t) => {
  const { runJob } = await repository(t);
  const cached = { ...GITHUB, script: `mkdir out; touch out/${TOOL}\n${GITHUB.script}` };
  for (const lacksTool of [`test -e ${INPUTS}/one`, `test ! -e ${INPUTS}/one`]) {
    const NOMOS_NODE_BUILD = `${BUILD}; ${lacksTool} || touch out/${TOOL}`;
    const { args, stderr } = await runJob(cached, "merged", { NOMOS_NODE_BUILD });
    assert.equal(args[1], "--node-bin", stderr);
  }
});

test("on GitHub, the key of Cargo's cache covers the build command", async (t) => {
  for (const { steps } of [jobs.compare, jobs.dependencies]) {
    const at = steps.findIndex((step: object) => JSON.stringify(step).includes("nomos-cargo"));
    const cwd = scratch(t);
    await nomosRun(t, ["-ec", steps[at - 1].run], { cwd, env: { NOMOS_NODE_BUILD: BUILD }, program: ["bash"] });
    assert.equal(partsOf(join(cwd, /'([^']+)'\)/.exec(steps[at].with.key)?.[1] ?? "")), BUILD);
  }
});

test("the CI job that compares builds accepts a build command that has CRLF line ends and deletes a file, and the job keeps the full git history and names the local edits that it discards", async (t) => {
  const { start, runJob } = await repository(t);
  const job = { script: `echo edit >${INPUTS}/one\n${GITLAB.script}`, depth: 0 };
  const { args, stderr } = await runJob(job, "change", {
    CI_MERGE_REQUEST_DIFF_BASE_SHA: start,
    NOMOS_NODE_BUILD: ["true", "test ! -e .git/shallow", BUILD, `rm ${INPUTS}/base`, `touch out/${TOOL}`].join("\r\n"),
  });
  assert.equal(args[1], "--node-source", stderr);
  assert.match(stderr, /standalone\/one\n.*drops the edits/);
});

test("each build that CI compares checks out only its own git submodules, from its own URLs", async (t) => {
  const { runJob } = await repository(
    t,
    `commit() { git add . && git -c user.name=a -c user.email=a@example.org commit -qm x; }
git init -qb main && for name in first fork; do (git init -q .git/$name && cd .git/$name && touch $name && commit); done
for name in gone moved; do git submodule -q add "file://$PWD/.git/first" lib/$name; done && commit
git rm -qf lib/gone && git submodule -q set-url lib/moved "file://$PWD/.git/fork"
git -C lib/moved fetch -q origin HEAD && git -C lib/moved checkout -q FETCH_HEAD && commit`,
  );
  const { cwd, code, stderr } = await runJob(GITHUB, "main", { NOMOS_NODE_BUILD: "echo lib/*/* >made; echo made" });
  assert.equal(code, 0, stderr);
  assert.deepEqual(
    ["old", "new"].map((side) => partsOf(join(cwd, `.nomos/bin/node-${side}`))),
    ["lib/gone/first lib/moved/first", "lib/moved/fork"],
  );
});

test("in a public repository, the comparison's log has only its summary, and the job keeps its exit code", async (t) => {
  const { start, runJob } = await repository(t);
  const failing =
    "nomos-run() { echo a crash; mkdir nomos-results; echo summary >nomos-results/comparison.md; return 1; }";
  for (const [job, branch, env] of [
    [GITHUB, "merged", { VISIBILITY: "public" }],
    [GITLAB, "change", { CI_MERGE_REQUEST_DIFF_BASE_SHA: start, CI_PROJECT_VISIBILITY: "public" }],
  ] as const) {
    const { code, stdout, stderr } = await runJob({ ...job, script: `${failing}\n${job.script}` }, branch, env);
    assert.deepEqual([code, stdout, stderr.includes("a crash")], [1, "summary\n", false]);
  }
});

test("the job of the scenarios tests the node that the build command makes, or says that it has none", async (t) => {
  const { runJob } = await repository(t);
  const scripts = [
    jobs.scenarios.steps.find(({ run = "" }) => run.includes("--shard")).run,
    parse(pipelineText("gitlab.yml", PROJECT))["nomos-run:scenarios"].script.join("\n"),
  ];
  for (const text of scripts) {
    const job = { script: `nomos-run() { echo "tests $LOGOS_BLOCKCHAIN_NODE_BIN"; }\n${text}`, depth: 1 };
    assert.match((await runJob(job, "main", { NOMOS_NODE_URL: "file:///release" })).stdout, /^tests \/.*\/out\/node$/m);
    assert.match((await runJob(job, "main", { NOMOS_NODE_BUILD: "" })).stdout, /test only the embedded node/);
  }
});
