import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { readLastFailed } from "../../../lib/suites/last-call.ts";
import { nomosRun, readReport, scratch, start } from "../../support/program.ts";

function writeScenario(cwd: string, name: string, calls = "", before = ""): string {
  const plan = `scenario("${name}").topologyWith((t) => t.validators(3)).withRunDuration("5m")${calls}.build()`;
  writeFileSync(
    join(cwd, `${name}.scenario.ts`),
    `import { scenario } from "nomos-run";\n${before}\nexport default ${plan};\n`,
  );
  return `${name}.scenario.ts`;
}

const FAILS = '.withExpectation({ name: "no", judge: () => ({ outcome: "failed", summary: "no" }) })';
const SIM = ["--backend", "sim", "--seed", "1", "--no-report"];

test("a command keeps the failures of one that ran beside it, and replaces those of an earlier one", async (t) => {
  const cwd = scratch(t);
  const waits = `import { existsSync, writeFileSync } from "node:fs";
writeFileSync("begun", "");
while (!existsSync("go")) await new Promise((resolve) => setTimeout(resolve, 20));`;
  const slow = start(t, [writeScenario(cwd, "slow", "", waits), ...SIM], { cwd });
  const look = () =>
    existsSync(join(cwd, "begun")) ? { done: true as const, value: null } : { done: false as const, seen: "no" };
  await waitFor({ clock: systemClock, what: "the first command", timeoutMs: 120_000, intervalMs: 50, look });
  assert.equal((await nomosRun(t, [writeScenario(cwd, "red", FAILS), ...SIM], { cwd })).code, 1);
  writeFileSync(join(cwd, "go"), "");
  assert.equal((await slow.finished).code, 0);
  const owed = () => readLastFailed(join(cwd, ".nomos-run")).map(({ origin }) => origin?.title);
  assert.deepEqual(owed(), ["red"]);
  await nomosRun(t, ["slow.scenario.ts", ...SIM], { cwd });
  assert.deepEqual(owed(), []);
});

const mayMount = process.platform === "linux" && process.getuid?.() === 0;

test("a simulation reaches its verdict on a full disk, and still reads its nodes' logs", {
  skip: !mayMount && "needs root to mount a small disk",
}, async (t) => {
  const cwd = scratch(t);
  const small = join(cwd, "small");
  mkdirSync(small);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=300k", "tmpfs", small]);
  try {
    const file = writeScenario(cwd, "late", String.raw`.expectLog({ mustNot: /height\W+100\b/ })`);
    const { code, stdout, stderr } = await nomosRun(t, [file, ...SIM, "--out", small], { cwd });
    assert.equal(code, 1, stdout + stderr);
    assert.match(stderr, /the disk is full: .* The verdict holds/);
    assert.deepEqual(readReport(join(small, "latest")).decidedBy, ["logs"]);
    assert.doesNotMatch(readFileSync(join(small, "latest/events.ndjson"), "utf8"), /run\.ended/);
    const healthy = [writeScenario(cwd, "healthy", ""), ...SIM];
    await nomosRun(t, [...healthy, "--out", "baseline"], { cwd });
    const compared = await nomosRun(t, [...healthy, "--out", small, "--baseline", "baseline"], { cwd });
    assert.equal(compared.code, 2, compared.stdout + compared.stderr);
    assert.match(compared.stdout, /the folder of a run of healthy is incomplete/);
  } finally {
    execFileSync("umount", [small]);
  }
});
