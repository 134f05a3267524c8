import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { parse } from "yaml";
import { durationMs } from "../../../lib/core/duration.ts";
import { standInCheckout } from "../../support/checkout.ts";
import { EXECUTABLE, nomosRun, scratch } from "../../support/program.ts";
import { ACTIONLINT, ZIZMOR } from "./actionlint.ts";

/** The shell, YAML and GitHub's expressions would each read a part of this name as code. */
const FOLDER = `tests/net #1: $\{{ it's }}`;
const WORKFLOW = ".github/workflows/nomos-run.yml";
const VARIABLES = { NOMOS_RUN_DEPLOYER: "sim", NOMOS_RUN_SEED: "ci" };

/** Creates a repository, and runs `init --ci` in it. */
async function repository(t: TestContext, service: string): Promise<string> {
  const cwd = scratch(t);
  mkdirSync(join(cwd, ".git"));
  const { code, stderr } = await nomosRun(t, ["init", FOLDER, "--ci", service], { cwd });
  assert.equal(code, 0, stderr);
  return cwd;
}

/** Returns a fresh copy of a repository, as each job gets one. */
function checkout(t: TestContext, repository: string): string {
  const cwd = scratch(t);
  cpSync(repository, cwd, { recursive: true, filter: (path) => !path.endsWith("/.nomos") });
  return cwd;
}

function bash(t: TestContext, script: string, cwd: string, env: Record<string, string>) {
  return nomosRun(t, ["-eo", "pipefail", "-c", script], { cwd, env: { ...VARIABLES, ...env }, program: ["bash"] });
}

async function lint(t: TestContext, cwd: string): Promise<void> {
  const { code, stdout, stderr } = await nomosRun(t, [WORKFLOW], { cwd, program: [ACTIONLINT] });
  assert.deepEqual([code, stdout, stderr], [0, "", ""]);
  const audit = await nomosRun(t, ["--offline", "--pedantic", "--strict-collection", WORKFLOW], {
    cwd,
    program: [ZIZMOR],
  });
  assert.equal(audit.code, 0, audit.stdout + audit.stderr);
}

/**
 * Returns the URL of a script that starts the executable. The script answers --version itself, because a search asks
 * for the version often.
 */
async function nodeScript(t: TestContext): Promise<string> {
  const cwd = scratch(t);
  const { stdout } = await nomosRun(t, ["--version"], { cwd });
  const script = `#!/bin/sh\n[ "$1" = --version ] || exec '${EXECUTABLE}' "$@"\nprintf %s '${stdout}'\n`;
  writeFileSync(join(cwd, "node"), script);
  return addressOf(join(cwd, "node"));
}

function addressOf(file: string): string {
  return `${pathToFileURL(file)}#sha256=${createHash("sha256").update(readFileSync(file)).digest("hex")}`;
}

interface Step {
  readonly uses?: string;
  readonly run?: string;
  readonly env?: Record<string, string>;
  readonly with?: Record<string, string>;
}

test("the GitHub workflow passes the linters, and its commands run the scenarios and join the shards", async (t) => {
  const root = await repository(t, "github");
  await lint(t, root);

  const { env, jobs } = parse(readFileSync(join(root, WORKFLOW), "utf8"));
  const shards: number[] = jobs.scenarios.strategy.matrix.shard;
  const artifacts = scratch(t);
  const runJob = async (job: { env?: Step["env"]; steps: Step[] }, shard: number) => {
    const cwd = checkout(t, root);
    const values: Record<string, string | number> = {
      "vars.NOMOS_RUN_URL": addressOf(EXECUTABLE),
      "matrix.shard": shard,
      "strategy.job-total": shards.length,
    };
    const filled = (part: object = {}): Record<string, string> =>
      JSON.parse(
        JSON.stringify(part).replace(/\$\{\{ (\S+) \}\}/g, (_, name: string) =>
          String(values[name] ?? (name.startsWith("vars.") ? "" : undefined)),
        ),
      );
    const added = join(scratch(t), "path");
    for (const step of job.steps) {
      const { name = "", path = "", report_paths: junit } = filled(step.with);
      if (step.uses?.includes("upload-artifact")) {
        cpSync(join(cwd, path.split("\n")[0] ?? ""), join(artifacts, name), { recursive: true });
      }
      if (step.uses?.includes("download-artifact")) cpSync(artifacts, join(cwd, path), { recursive: true });
      if (junit !== undefined) assert.match(readFileSync(join(cwd, junit), "utf8"), /<testsuite name="first" /);
      if (step.run === undefined) continue;
      const PATH = `${existsSync(added) ? `${readFileSync(added, "utf8").trim()}:` : ""}${process.env.PATH}`;
      const variables = { ...filled({ ...env, ...job.env, ...step.env }), PATH, GITHUB_PATH: added };
      const { code, stdout, stderr } = await bash(t, step.run, cwd, variables);
      assert.equal(code, 0, `${step.run}\n${stdout}${stderr}`);
    }
  };
  for (const shard of shards) await runJob(jobs.scenarios, shard);
  await runJob(jobs.summary, 0);
  const [, report = ""] =
    /href="([^"]+)">passed/.exec(readFileSync(join(artifacts, "nomos-results/summary.html"), "utf8")) ?? [];
  assert.match(report, /^shard-1\/runs\/.*report\.html$/);
  assert.ok(existsSync(join(artifacts, "nomos-results", report)));
});

test("the generated GitLab pipeline keeps the folder of a failed run, and reports the failure as JUnit", async (t) => {
  const root = await repository(t, "gitlab");
  writeFileSync(
    join(root, FOLDER, "red.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("red").topologyWith((t) => t.validators(2)).without("agreement").withRunDuration("16s")
  .withExpectation({ name: "own", judge: () => ({ outcome: "failed", summary: "no", figures: {}, limits: {}, findings: [] }) })
  .build();`,
  );
  const pipeline = parse(readFileSync(join(root, ".gitlab-ci.yml"), "utf8"));
  const last = checkout(t, root);
  const runJob = async (name: string, cwd: string, env: Record<string, string>) => {
    const { extends: base, script, artifacts } = pipeline[name];
    const result = await bash(t, [...pipeline[base].before_script, ...script].join("\n"), cwd, env);
    assert.equal(artifacts.when, "always");
    return result;
  };
  const NOMOS_RUN_URL = addressOf(EXECUTABLE);
  const { parallel, artifacts } = pipeline["nomos-run:scenarios"];
  for (const [i, expected] of [0, 1].entries()) {
    const cwd = checkout(t, root);
    const env = { NOMOS_RUN_URL, CI_NODE_INDEX: `${i + 1}`, CI_NODE_TOTAL: `${parallel}` };
    const { code, stdout, stderr } = await runJob("nomos-run:scenarios", cwd, env);
    assert.equal(code, expected, stdout + stderr);
    for (const path of artifacts.paths) cpSync(join(cwd, path), join(last, path), { recursive: true });
  }
  const summary = await runJob("nomos-run:summary", last, { NOMOS_RUN_URL });
  assert.deepEqual([summary.code, summary.stdout.split("\n").at(-2)], [1, "1 failed, 1 passed"]);
  const junit = readFileSync(join(last, pipeline["nomos-run:summary"].artifacts.reports.junit), "utf8");
  assert.match(junit, /<testsuites name="nomos-run" tests="\d+" failures="1" errors="0"/);

  const night = checkout(t, root);
  const own = {
    NOMOS_RUN_URL,
    NOMOS_NODE_URL: await nodeScript(t),
    NOMOS_RUN_DEPLOYER: "local",
    NOMOS_SEARCH_BUDGET: "0s",
  };
  const search = await runJob("nomos-run:search", night, own);
  assert.match(search.stdout, /no trial ended in time/, search.stderr);

  const release = scratch(t);
  writeFileSync(join(release, "logos-blockchain-node"), "#!/bin/sh\n");
  await bash(t, "tar -czf download logos-blockchain-node", release, {});
  const plain = pathToFileURL(join(release, "download")).href;
  for (const NOMOS_NODE_URL of [plain, `${plain}#sha256=${"0".repeat(64)}`]) {
    const refused = await runJob("nomos-run:search", night, { ...own, NOMOS_NODE_URL });
    assert.deepEqual(
      [refused.code, /node-under-test doesn't have the expected checksum/.test(refused.stderr)],
      [1, true],
    );
  }
  await bash(t, "sha256sum download > download.sha256", release, {});
  const unpacked = await runJob("nomos-run:search", night, {
    ...own,
    NOMOS_NODE_URL: plain,
  });
  assert.equal(readFileSync(join(night, ".nomos/bin/node-under-test"), "utf8"), "#!/bin/sh\n", unpacked.stderr);

  const { script, variables } = pipeline["nomos-run:search"];
  const limitMs = durationMs(variables.RUNNER_SCRIPT_TIMEOUT);
  assert.ok(durationMs(/BUDGET:-(\w+)/.exec(script[0])?.[1] ?? "") < limitMs && limitMs < durationMs("3h"));

  const without = await runJob("nomos-run:summary", checkout(t, root), { PATH: "/usr/bin:/bin" });
  assert.equal(without.code, 1);
  assert.match(without.stderr, /nomos-run is missing: .* NOMOS_RUN_URL/);
});

test("in the node's repository, the generated CI pipelines compare builds without the user setting a variable, and run no scenario files", async (t) => {
  const cwd = standInCheckout(t);
  mkdirSync(join(cwd, ".git"));
  for (const [service, file] of Object.entries({ github: WORKFLOW, gitlab: ".gitlab-ci.yml" })) {
    assert.match((await nomosRun(t, ["init", "--ci", service], { cwd })).stdout, /It runs no scenario files/);
    const text = readFileSync(join(cwd, file), "utf8");
    assert.doesNotMatch(text, /nomos-run (run|summary) |NOMOS_NODE_BUILD != ''/);
    const { env, variables } = parse(text);
    assert.match((env ?? variables).NOMOS_NODE_BUILD, /-p logos-blockchain-node -p logos-blockchain-tools && echo /);
  }
  await lint(t, cwd);
});

test("init --ci leaves an existing pipeline and the user's scenarios alone, and refuses an unknown CI service", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, ".gitlab-ci.yml"), "build: { script: make }\n");
  writeFileSync(join(cwd, "own.scenario.ts"), "");
  const refused = await nomosRun(t, ["init", "new", "--ci", "jenkins"], { cwd });
  assert.deepEqual([refused.code, existsSync(join(cwd, "new"))], [64, false]);
  const { stdout } = await nomosRun(t, ["init", "--ci", "gitlab"], { cwd });
  assert.match(stdout, /^wrote nomos-run\.gitlab-ci\.yml\n.*include: /m);
  assert.equal(readFileSync(join(cwd, ".gitlab-ci.yml"), "utf8"), "build: { script: make }\n");
  assert.ok(!existsSync(join(cwd, "first.scenario.ts")));
});

test("in the node's repository, init --ci warns about public logs, about merge requests from forks, and about the workflow rules that GitLab requires", async (t) => {
  const cwd = standInCheckout(t);
  writeFileSync(join(cwd, ".gitlab-ci.yml"), "build: { script: make }\n");
  const { stdout } = await nomosRun(t, ["init", "--ci", "gitlab"], { cwd });
  for (const says of [/you must also add the workflow rules/, /how to stop nodes/, /from forks/])
    assert.match(stdout, says);
});
