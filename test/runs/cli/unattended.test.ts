import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { EXECUTABLE, nomosRun, scratch } from "../../support/program.ts";

const SHORT = `import { scenario } from "nomos-run";
export default scenario("short").topologyWith((t) => t.validators(2)).withRunDuration("6s").build();`;

for (const env of [{ CI: "true" }, { TF_BUILD: "True" }] as Record<string, string>[]) {
  test(`--ui ends with the run if ${Object.keys(env)} is set`, { timeout: 120_000 }, async (t) => {
    const cwd = scratch(t);
    writeFileSync(join(cwd, "short.scenario.ts"), SHORT);
    const { code, stderr } = await nomosRun(t, ["short.scenario.ts", "--deployer", "sim", "--ui"], { cwd, env });
    assert.equal(code, 0, stderr);
    assert.doesNotMatch(stderr, /Ctrl-C/);
  });
}

for (const args of [[], ["validator-1"], ["--follow"]]) {
  test(`${["logs", ...args].join(" ")} reads the logs no faster than its output is consumed, and loses nothing`, async (t) => {
    if (process.platform !== "linux") return t.skip("only Linux tells how much a process has read");
    const cwd = scratch(t);
    mkdirSync(join(cwd, "run/logs"), { recursive: true });
    writeFileSync(join(cwd, "run/events.ndjson"), "");
    const line = `2026-01-01T00:00:00Z INFO ${"x".repeat(973)}\n`;
    for (const node of [0, 1]) writeFileSync(join(cwd, `run/logs/validator-${node}.log`), line.repeat(8_000));
    const child = spawn(EXECUTABLE, ["logs", "./run", ...args], { cwd, env: {}, stdio: ["ignore", "pipe", "inherit"] });
    t.after(() => child.kill("SIGKILL"));
    const bytesRead = () => Number(/^rchar: (\d+)/.exec(readFileSync(`/proc/${child.pid}/io`, "utf8"))?.[1]);
    await once(child.stdout, "readable");
    await systemClock.sleep(700);
    assert.ok(bytesRead() < 3_000_000, `it has read ${bytesRead()} bytes`);
    let bytes = 0;
    for await (const chunk of child.stdout) bytes += chunk.length;
    assert.equal(bytes, args.includes("validator-1") ? 8_000_000 : 16_000 * ("validator-0 | ".length + line.length));
  });
}

test("the executable's heap may take three quarters of the machine's memory", async (t) => {
  const cwd = scratch(t);
  const print = 'console.error(process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit);';
  writeFileSync(join(cwd, "short.scenario.ts"), `${SHORT}\n${print}`);
  const { stderr } = await nomosRun(t, ["plan", "short.scenario.ts"], { cwd });
  const wanted = 0.75 * Math.min(totalmem(), process.constrainedMemory() || totalmem());
  // The limit also counts the young generation.
  assert.ok(Math.abs(Number(stderr) - wanted) < 256 * 2 ** 20, `${stderr} instead of ${wanted}`);
});

test("a soak test that can't fit into memory is refused before its run folder is created", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "soak.scenario.ts"), SHORT.replace("validators(2)", "validators(20)").replace("6s", "24h"));
  const { code, stderr } = await nomosRun(t, ["soak.scenario.ts"], { cwd, env: { NOMOS_RUN_MEMORY_MIB: "256" } });
  assert.equal(code, 64);
  assert.match(stderr, /NR-PLAN-RUN-LONG/);
  assert.equal(existsSync(join(cwd, ".nomos-run/runs")), false);
});
