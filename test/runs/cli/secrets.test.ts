import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import test, { type TestContext } from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { awaitEvent, latestRun, nomosRun, readReport, scratch, start } from "../../support/program.ts";

const SECRETS = { API_KEY: 'CANARY-01"23/45+67&89', OTHER_TOKEN: "CANARY-9876543210" };
const env = { ...SECRETS, SHORT_TOKEN: "1", FLAG_SECRET: "true", DB_PASSWORD: "validator" };

const LEAKING = `import { scenario } from "nomos-run";
const key = process.env.API_KEY ?? "none";
const faucet = {
  name: "faucet",
  options: { apiKey: key, url: "http://faucet.test/?k=" + encodeURIComponent(key), other: "none" },
  async start(ctx) {
    ctx.events.emit("observation", { by: "faucet", data: { key } });
    throw new Error("refused " + JSON.stringify({ key }) + " at /drip?" + new URLSearchParams({ key }));
  },
};
const saw = {
  name: "saw",
  judge({ events }) {
    const ok = events.some((event) => event.type === "observation" && event.data.key === key);
    return { outcome: ok ? "passed" : "failed", summary: "saw " + key, figures: {}, limits: {}, findings: [] };
  },
};
export default scenario("key").topologyWith((t) => t.validators(2)).withWorkload(faucet).withExpectation(saw)
  .withRunDuration("6s").seed("s").build();
`;

/** A node that prints its configuration, which has a secret. */
const SERVICE = `import { existsSync } from "node:fs";
import { nodeKind, scenario } from "nomos-run";
const kind = nodeKind({
  name: "talker",
  capabilities: [],
  render: () => ({
    files: [{ path: "config.json", content: JSON.stringify({ key: process.env.API_KEY }) }],
    program: "/bin/sh",
    args: ["-c", "echo config: $(cat config.json); touch printed; exec sleep 600"],
    env: { PATH: "/usr/bin:/bin" },
  }),
  connect: () => ({}),
  lacks: async () => (existsSync(".nomos-run/latest/nodes/validator-0/printed") ? null : "has printed nothing"),
});
export default scenario("talker").withNodeKind(kind).topologyWith((t) => t.nodes(1))
  .withRunDuration(process.env.DRIVE).build();
`;

function folderWith(t: TestContext, source: string): string {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "key.scenario.ts"), source);
  return cwd;
}

/**
 * Returns the files below a folder that contain a secret. It looks for the word CANARY, so it also finds escaped
 * secrets.
 */
function leaksIn(folder: string): string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return paths.filter((path) => readFileSync(path, "latin1").includes("CANARY")).map((path) => relative(folder, path));
}

test("no file and no output has a secret from options, --set, --matrix, events or errors", async (t) => {
  const cwd = folderWith(t, LEAKING);
  const set = `workloads.faucet.options.other=${env.OTHER_TOKEN}`;
  const reporters = ["junit=junit.xml", "json=events.json", "github"].flatMap((each) => ["--reporter", each]);
  const options = { cwd, env: { ...env, GITHUB_STEP_SUMMARY: join(cwd, "summary.md") } };
  const printed: string[] = [];
  const run = async (wanted: number, ...args: string[]) => {
    const { code, stdout, stderr } = await nomosRun(t, args, options);
    assert.equal(code, wanted, stdout + stderr);
    printed.push(stdout + stderr);
    return stdout;
  };
  const file = ["key.scenario.ts", "--deployer", "sim"];
  const { digest } = JSON.parse(await run(0, "plan", ...file, "--set", set, "--json"));
  assert.match(await run(0, "plan", ...file), /"apiKey":"\[secret:API_KEY\]"/);
  await run(64, "plan", ...file, "--set", `consensus.k=${env.OTHER_TOKEN}`);
  const text = await run(1, ...file, "--set", set, ...reporters);
  assert.ok(text.includes('--set workloads.faucet.options.other="$OTHER_TOKEN"'), text);
  const { planDigest, why, expectations } = readReport(latestRun(cwd));
  assert.equal(planDigest, digest);
  assert.match(why, /refused \{"key":"\[secret:API_KEY:json\]"\} at \/drip\?key=\[secret:API_KEY:url\]/);
  assert.equal(expectations.find(({ expectation }) => expectation === "saw")?.outcome, "passed");
  assert.match(await run(0, "why", "latest", "validator-1"), /^node validator-1\n/);

  await run(1, ...file, "--matrix", `${set},plain`, "--reporter", "junit=matrix.xml");
  await run(1, "run", "--last-failed");
  const unset = await nomosRun(t, ["run", "--last-failed"], { cwd });
  assert.match(unset.stderr, /NR-PLAN-ENVIRONMENT: the previous command needs the variable OTHER_TOKEN/);
  assert.deepEqual(leaksIn(cwd), []);
  assert.deepEqual(
    printed.filter((output) => output.includes("CANARY")),
    [],
  );
});

test("replay and recheck take a run's secrets from the environment, or name the missing variable", async (t) => {
  const cwd = folderWith(t, LEAKING);
  await nomosRun(t, ["key.scenario.ts", "--deployer", "sim"], { cwd, env });
  const first = readReport(latestRun(cwd));
  for (const command of ["replay", "recheck"]) {
    const { code, stderr } = await nomosRun(t, [command, "latest"], { cwd });
    assert.equal(code, 64);
    assert.match(stderr, /^error NR-PLAN-ENVIRONMENT: .* needs the variable API_KEY, which is not set/);
  }
  const judged = JSON.parse((await nomosRun(t, ["recheck", "latest", "--json"], { cwd, env })).stdout);
  assert.deepEqual([judged.expectations, judged.changed], [first.expectations, []]);
  await nomosRun(t, ["replay", "latest"], { cwd, env });
  assert.match(latestRun(cwd), /-2$/);
  assert.deepEqual(readReport(latestRun(cwd)).events, first.events);
  assert.deepEqual(leaksIn(cwd), []);
});

test("a node receives its secret, which is redacted from its files and log when the run ends", async (t) => {
  const cwd = folderWith(t, SERVICE);
  const { stdout, stderr } = await nomosRun(t, ["key.scenario.ts"], { cwd, env: { ...env, DRIVE: "4s" } });
  const log = readFileSync(join(latestRun(cwd), "logs/validator-0.log"), "utf8");
  assert.match(log, /config: \{"key":"\[secret:API_KEY:json\]"\}/, stdout + stderr);
  assert.deepEqual(leaksIn(cwd), []);
});

test("the guardian process redacts the secrets of a run that was killed", async (t) => {
  const cwd = folderWith(t, SERVICE);
  const { child } = start(t, ["key.scenario.ts"], { cwd, env: { ...env, DRIVE: "10m" } });
  await awaitEvent(cwd, "the drive", (event) => event.type === "stage.started" && event.stage === "drive", 90_000);
  const folder = latestRun(cwd);
  assert.deepEqual(leaksIn(folder).toSorted(), ["logs/validator-0.log", "nodes/validator-0/config.json"]);
  await nomosRun(t, ["report", "latest"], { cwd, env });
  child.kill("SIGKILL");
  await waitFor({
    clock: systemClock,
    what: "the guardian to finish",
    timeoutMs: 60_000,
    intervalMs: 100,
    look: () => {
      const seen = readFileSync(join(folder, "guardian.log"), "utf8");
      return seen.includes(" removed: ") ? { done: true, value: undefined } : { done: false, seen };
    },
  });
  assert.match(readFileSync(join(folder, "report.html"), "utf8"), /<title>talker: running<[^]*\[secret:API_KEY:json\]/);
  assert.deepEqual(leaksIn(folder), []);
});
