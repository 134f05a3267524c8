import assert from "node:assert/strict";
import test from "node:test";
import { nomosRun, scenario, scratch } from "../support/program.ts";

test("a command warns once about an ineffective environment variable, however many runs and processes it has", async (t) => {
  const options = { cwd: scratch(t), env: { RUST_LOG: "debug" } };
  const file = [scenario("smoke"), "--deployer", "sim", "--seed", "1"];
  for (const args of [
    ["plan", ...file],
    ["run", ...file, "--repeat", "2", "--jobs", "2"],
  ]) {
    const { code, stderr } = await nomosRun(t, args, options);
    assert.equal(code, 0, stderr);
    assert.equal(stderr.match(/RUST_LOG has no effect\. Use NOMOS_LOG_LEVEL/g)?.length, 1, stderr);
  }
});
