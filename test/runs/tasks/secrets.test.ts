import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import test from "node:test";
import { textRedactor, withoutUrlPasswords } from "../../../lib/core/redaction.ts";
import { checkUrlPasswords } from "../../../lib/plan/checks/resolved.ts";
import { standInPlan } from "../../process/deployers/stand-in/kind.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";

/**
 * The secrets of the scenario below. It passes them in three ways: through the option's environment variable, as a
 * value, and as a value for a task that it refers to by name.
 */
const CANARIES = { MY_SECRET: "canary-of-the variable's", HANDED: "canary-handed+over/=", NAMED: "canary-named" };

const SCENARIO = `import { scenario, task } from "nomos-run";
const run = async ({ $, note, progress, options, folder, out }) => {
  const value = options.mine ?? options.apiToken ?? options.password;
  progress("with " + value);
  const { stdout } = await $\`ps -eo args > \${folder}/listing-\${out.f.split("/").at(-1)}; printf %s \${"Bearer " + value}; echo \${value} >&2\`;
  if (stdout !== "Bearer " + value) throw new Error("the command was told " + stdout);
  note("said " + stdout + " " + Buffer.from(value).toString("base64"));
  await $\`echo made > \${out.f}\`;
  if (process.env.BREAK) await $\`false \${value}\`.catch((error) => { throw new Error("broke with " + value, { cause: error }); });
};
const make = (name, options) => task(name, {
  description: "Uses a secret", options, outputs: { f: "made/" + name }, run,
  steps: ({ options }) => ["use " + Object.values(options).join(" ")],
});
const own = make("own", { mine: { summary: "what nobody sees", variable: "MY_SECRET", secret: true } });
const handed = make("handed", { apiToken: { summary: "a token" } });
export const named = make("named", { password: { summary: "a password", variable: "NAMED" } });
export { own };
export default scenario("secretive")
  .topologyWith((t) => t.validators(1))
  .setup(own)
  .setup(handed, { apiToken: process.env.HANDED ?? "" })
  .setup("named", { password: process.env.NAMED ?? "" })
  .withRunDuration("30s")
  .build();
`;

/** Returns the names and contents of all files in a folder. */
function written(folder: string): string {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => `${name}\n${readFileSync(join(parentPath, name), "utf8")}`)
    .join("\n");
}

function assertHidden(text: string, what: string): void {
  for (const canary of Object.values(CANARIES)) {
    for (const form of [
      canary,
      encodeURIComponent(canary),
      Buffer.from(canary).toString("base64").replace(/=+$/, ""),
    ]) {
      const at = text.indexOf(form);
      assert.equal(at, -1, `${what}: ${text.slice(Math.max(0, at - 200), at + 40)}`);
    }
  }
}

function folder(t: TestContext): string {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "secretive.scenario.ts"), SCENARIO);
  return cwd;
}

test("a run passes a secret to its task without showing or recording it", async (t) => {
  const cwd = folder(t);
  const tell = async (args: string[], env: Record<string, string> = CANARIES) => {
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env });
    assertHidden(stdout + stderr, args.join(" "));
    return { code, said: stdout + stderr };
  };
  const file = ["--file", "secretive.scenario.ts"];
  for (const how of [
    ["--verbose"],
    ["--json", "--force"],
    ["--dry-run"],
    ["--print-config"],
    ["--dry-run", "--json"],
  ]) {
    const { code, said } = await tell(["task", "own", ...file, ...how]);
    assert.equal(code, 0, said);
  }
  for (const how of [[], ["--json"]]) await tell(["plan", "secretive.scenario.ts", ...how]);

  // This run uses every reporter and fails after the first task.
  const broken = await tell(
    [
      "secretive.scenario.ts",
      "--debug",
      "--reporter",
      "plain",
      "--reporter",
      "json=e",
      "--reporter",
      "junit=j",
      "--reporter",
      "github",
    ],
    { ...CANARIES, BREAK: "1" },
  );
  assert.equal(broken.code, 3, broken.said);
  assert.match(broken.said, /broke with \[redacted\]/);

  const { code, said } = await tell(["secretive.scenario.ts", "--deployer", "sim"]);
  assert.equal(code, 0, said);
  assertHidden(written(cwd), "files");
  assert.match(readFileSync(join(cwd, "listing-own"), "utf8"), /ps -eo args/);

  // The record doesn't contain the secret, so replay needs it again. A new value doesn't make the task run again.
  const again = await tell(["replay", "latest"], { ...CANARIES, MY_SECRET: "another" });
  assert.equal(again.code, 0, again.said);
  const without = await tell(["replay", "latest"], { HANDED: CANARIES.HANDED });
  assert.equal(without.code, 64);
  assert.match(without.said, /needs the variables MY_SECRET, NAMED, which are not set/);
  const unnamed = await tell(["replay", "latest"], { MY_SECRET: CANARIES.MY_SECRET, NAMED: CANARIES.NAMED });
  assert.match(unnamed.said, /task handed needs a value for the secret option apiToken/);
});

test("the runner records the tasks of a local run without their secrets", async (t) => {
  const cwd = folder(t);
  const { stdout } = await nomosRun(t, ["secretive.scenario.ts"], { cwd, env: { ...CANARIES, BREAK: "1" } });
  assertHidden(written(cwd) + stdout, "the run");
  const events = readEvents(latestRun(cwd));
  const noted = events.flatMap((event) => (event.type === "task.note" ? [event.text] : []));
  assert.deepEqual(noted, ["said Bearer [redacted] [redacted]"]);
  assert.match(readReport(latestRun(cwd)).why, /^task own failed: broke with \[redacted\]$/);
});

test("nomos-run refuses a secret on the command line or in --set without echoing it", async (t) => {
  const cwd = folder(t);
  const refused = async (args: string[], said: RegExp) => {
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env: CANARIES });
    assert.equal(code, 64, stdout);
    assert.match(stderr, said);
    assert.ok(!stderr.includes("canary"), stderr);
  };
  const file = ["--file", "secretive.scenario.ts"];
  await refused(
    ["task", "own", "mine=canary", ...file],
    /^error NR-TASK-OPTION: the option mine of task own is secret/,
  );
  await refused(
    ["plan", "secretive.scenario.ts", "--set", "setup.1.options.apiToken=canary"],
    /--set setup\.1\.options\.apiToken {2}NR-TASK-OPTION/,
  );
});

test("nomos-run never shows or records passwords in URLs", async (t) => {
  assert.equal(
    withoutUrlPasswords(
      "GET https://me:pa@ss@host/x, tcp://u:p@h:1, ssh://me@host, http://token@host and http://h/@a:b@c",
    ),
    "GET https://***@host/x, tcp://***@h:1, ssh://me@host, http://***@host and http://h/@a:b@c",
  );
  assert.equal(
    withoutUrlPasswords("https://h/x?a=1&access_token=canary&b=2#c http://h?apiKey=canary, http://h/?tokens=3 token=4"),
    "https://h/x?a=1&access_token=***&b=2#c http://h?apiKey=*** http://h/?tokens=3 token=4",
  );
  const plan = { ...standInPlan(1), observability: { grafanaUrl: "http://me:canary@host" } };
  assert.deepEqual(checkUrlPasswords(standInPlan(1)), []);
  assert.deepEqual(
    checkUrlPasswords(plan).map(({ code, path }) => [code, path]),
    [["NR-PLAN-URL", "observability.grafanaUrl"]],
  );
  const cwd = folder(t);
  for (const [name, url] of [
    ["NOMOS_GRAFANA_URL", "http://me:canary@host"],
    ["LOGOS_BLOCKCHAIN_METRICS_QUERY_URL", "http://canary@host"],
    ["NOMOS_GRAFANA_URL", "http://host/d?orgId=1&auth_token=canary"],
  ] as const) {
    for (const args of [
      ["plan", "secretive.scenario.ts"],
      ["env", "--json"],
    ]) {
      const { stdout, stderr } = await nomosRun(t, args, { cwd, env: { [name]: url } });
      assert.match(stdout + stderr, /(contains|with) a password/);
      assert.ok(!(stdout + stderr).includes("canary"), stdout + stderr);
    }
  }
});

test("nomos-run redacts a short secret only as a whole word, and a multi-line secret line by line", () => {
  const hide = textRedactor(["abc", "first line\nsecond line", ""]);
  assert.equal(hide("abc abcd, second line"), "[redacted] abcd, [redacted]");
  const open = { n: 1, list: ["x", null] };
  assert.equal(hide(open), open);
  assert.deepEqual(hide({ abc: ["abc", 7] }), { "[redacted]": ["[redacted]", 7] });
});
