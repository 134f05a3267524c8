import assert from "node:assert/strict";
import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, scratch } from "../../support/program.ts";

const FORGED = "a\\u001b[31mred\\n::error::forged\\r\\n##[error]forged";
const SCENARIO = `import { scenario, task } from "nomos-run";
const own = task("own", { description: "${FORGED}", options: { o: { summary: "${FORGED}" } }, run: async ({ note }) => note("${FORGED}") });
export { own };
export default scenario("forger")
  .topologyWith((t) => t.validators(2))
  .withRunDuration("60s")
  .withExpectation({ name: "mine", judge: () => ({ outcome: "failed", summary: "${FORGED}", figures: {}, limits: {}, findings: ["${FORGED}"] }) })
  .withExpectation({ name: "breaks", judge: () => { throw new Error("${FORGED}"); } })
  .build();
`;

/** Returns lines with escape codes, and lines that GitHub Actions would obey, except the reporter's annotations. */
function harm(said: string): string[] {
  const others = said.split(/[\r\n]/).filter((line) => !/^::(error|warning) (file|title)=/.test(line));
  return others.filter((line) => /^\s*::|##\[/.test(line) || line.includes("\u001b"));
}

test("run, recheck, logs and task print texts from scenarios and nodes safely", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "forger.scenario.ts"), SCENARIO);
  const told = async (...args: string[]) => {
    const { stdout, stderr } = await nomosRun(t, args, { cwd });
    assert.deepEqual(harm(stdout + stderr), [], args.join(" "));
    return stdout + stderr;
  };
  const ran = await told("forger.scenario.ts", "--deployer", "sim", "--reporter", "plain", "--reporter", "github");
  assert.match(ran, /^ {2}x mine: a\\x1b\[31mred ::error::forged #\\x23\[error\]forged$/m);
  assert.match(ran, /^::error file=forger\.scenario\.ts,line=7,title=forger%3A mine failed::a\\x1b\[31mred%0A::error/m);
  await told("recheck", "latest");
  await told("list");
  await told("task", "own", "--file", "forger.scenario.ts");
  await told("task", "--list", "--file", "forger.scenario.ts");

  const logs = join(latestRun(cwd), "logs");
  const log = join(logs, "validator-0.log");
  const before = readFileSync(log, "utf8");
  appendFileSync(log, "\u001b[32mINFO\u001b[0m ready\r\n::error::forged\n");
  const shown = await told("logs", "latest", "validator-0");
  assert.equal(shown, `${before}INFO ready\n\\x3a:error::forged\n`);

  rmSync(logs, { recursive: true });
  const { code, stderr } = await nomosRun(t, ["logs", "latest"], { cwd });
  assert.equal(code, 64);
  assert.match(stderr, /^error NR-CLI-NODE-UNKNOWN: no node has a log in .*copied without logs/s);
  const long = await nomosRun(t, ["logs", "x".repeat(300)], { cwd });
  assert.match(long.stderr, /^error NR-CLI-VALUE: the file name "/);
  assert.equal(long.code, 64);
});
