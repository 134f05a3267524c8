import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { filesIn } from "../../lib/host/run-folder/written-files.ts";
import { latestRun, nomosRun, scratch } from "../support/program.ts";

const SECRET = "hunter2-7f3a9c41";

/** Writes a scenario whose node logs its variables. It fails if the node has MOOD=bad. */
function folderWithScenario(t: TestContext): string {
  const cwd = scratch(t);
  const source = `import { existsSync } from "node:fs";
import { nodeKind, scenario } from "nomos-run";
const script = 'echo "has $OWN $A $B $C mood=$MOOD token=$API_TOKEN"; : > "$0"; exec /bin/sleep 600';
let logged = "";
const teller = nodeKind({
  name: "teller",
  capabilities: [],
  render({ binding }) {
    logged = ${JSON.stringify(cwd)} + "/" + binding.runId;
    return { program: "/bin/sh", args: ["-c", script, logged], env: { OWN: "kind", A: "kind" }, files: [] };
  },
  connect: () => null,
  lacks: async () => (existsSync(logged) ? null : "it has logged nothing"),
});
export default scenario("told").topologyWith((t) => t.validators(1).slotDuration("200ms")).withNodeKind(teller)
  .nodeEnv({ A: "scenario", B: "scenario", UNSET: undefined }).nodeEnv({ C: 1 })
  .withWorkload({ name: "idle", async start() {} })
  .expectLog({ mustNot: /mood=bad/ }).withRunDuration("1s").exploreWith({ nodes: 1, faultCount: 0 }).build();
`;
  writeFileSync(join(cwd, "told.scenario.ts"), source);
  return cwd;
}

async function ends(t: TestContext, cwd: string, exit: number, args: readonly string[], env = {}): Promise<string> {
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env });
  assert.equal(code, exit, stdout + stderr);
  return stdout + stderr;
}

const logIn = (cwd: string) => readFileSync(join(latestRun(cwd), "logs/validator-0.log"), "utf8");

test("a node gets the variables of its scenario, the project and the flags, and a secret stays hidden", async (t) => {
  const cwd = folderWithScenario(t);
  writeFileSync(join(cwd, "nomos.config.ts"), 'export default { nodeEnv: { B: "project", C: "project" } };');
  const flags = ["C=a=b", "MOOD=bad", `API_TOKEN=${SECRET}`].flatMap((one) => ["--node-env", one]);
  const said = await ends(t, cwd, 1, ["run", "told.scenario.ts", ...flags]);
  assert.equal(logIn(cwd), "has kind scenario project a=b mood=bad token=[secret:API_TOKEN]\n");
  const texts = filesIn(latestRun(cwd)).map((path) => readFileSync(join(latestRun(cwd), path), "utf8"));
  assert.ok(![said, ...texts].some((text) => text.includes(SECRET)));

  assert.match(await ends(t, cwd, 64, ["replay", "latest"]), /needs the variable API_TOKEN/);
  await ends(t, cwd, 0, ["replay", "latest", "--node-env", "MOOD=good"], { API_TOKEN: SECRET });
  assert.equal(logIn(cwd), "has kind scenario project a=b mood=good token=[secret:API_TOKEN]\n");
});

test("a finding's saved scenario keeps the node environment variables of the search that found it", async (t) => {
  const cwd = folderWithScenario(t);
  const flags = ["MOOD=bad", `API_TOKEN=${SECRET}`].flatMap((one) => ["--node-env", one]);
  const search = ["explore", "told.scenario.ts", "--trials", "1", "--jobs", "1", "--shrink-budget", "0s"];
  const said = await ends(t, cwd, 1, [...search, ...flags]);
  const saved = filesIn(join(cwd, "told.failures")).map((path) => join("told.failures", path));
  assert.ok(
    ![said, ...saved.map((path) => readFileSync(join(cwd, path), "utf8"))].some((text) => text.includes(SECRET)),
  );
  await ends(t, cwd, 1, ["run", ...saved.filter((path) => path.endsWith(".scenario.ts"))], { API_TOKEN: SECRET });
  assert.equal(logIn(cwd), "has kind scenario scenario 1 mood=bad token=[secret:API_TOKEN]\n");
});

test("an invalid node variable is refused, and a simulation warns that its nodes get no variables", async (t) => {
  const cwd = scratch(t);
  const plain =
    'import { scenario } from "nomos-run"; export default scenario("p").topologyWith((t) => t.validators(3))';
  writeFileSync(join(cwd, "p.scenario.ts"), `${plain}.build();`);
  writeFileSync(join(cwd, "wrong.scenario.ts"), `${plain}\n.nodeEnv({ A: true }).build();`);
  const plan = (exit: number, variable: string, env = {}) =>
    ends(t, cwd, exit, ["plan", "p.scenario.ts", "--backend", "sim", "--node-env", variable], env);
  assert.match(await plan(0, "A=1"), /^(?=.*variables +A=1).*the nodes don't get A/s);
  assert.match(await plan(64, "A"), /has no equals sign/);
  assert.match(await plan(64, "A B=1"), /not the name of a variable/);
  assert.match(await plan(64, "NOMOS_RUN_ID=1"), /can't set NOMOS_RUN_ID/);
  assert.match(
    await plan(64, `API_TOKEN=${SECRET}`, { API_TOKEN: `${SECRET}x` }),
    /the secret API_TOKEN has different values/,
  );
  assert.match(await ends(t, cwd, 64, ["plan", "wrong.scenario.ts"]), /wrong\.scenario\.ts:2.*the value of A/s);
});

test("plan hides a secret that the scenario sets, even if the environment has a variable of that name with another value", async (t) => {
  const cwd = scratch(t);
  const source = `import { scenario } from "nomos-run";
export default scenario("p").topologyWith((t) => t.validators(3)).nodeEnv({ API_TOKEN: "${SECRET}" }).build();`;
  writeFileSync(join(cwd, "p.scenario.ts"), source);
  for (const env of [{}, { API_TOKEN: "another-5e1b77d0" }]) {
    const said = await ends(t, cwd, 0, ["plan", "p.scenario.ts"], env);
    assert.ok(said.includes("API_TOKEN=") && !said.includes(SECRET), said);
  }
});
