import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { definedVariables } from "../../../lib/deployers/kubernetes/tenancy.ts";
import { KUBECONFIG } from "../../cluster/cluster.ts";
import { nomosRun, scratch } from "../../support/program.ts";
import { takesLessThan } from "../../support/takes-less-than.ts";

test("detects ready pods at most 1 s after a plain Kubernetes watch does, and no later than Helm", async (t) => {
  const program = [process.execPath, join(import.meta.dirname, "../../../bench/kubernetes.ts")] as const;
  // The callback returns the amount by which the worse of the two timings exceeds its limit.
  await takesLessThan(1, async () => {
    const { code, stdout, stderr } = await nomosRun(t, ["--rounds", "1"], {
      cwd: scratch(t),
      env: { ...definedVariables(process.env), KUBECONFIG },
      program,
    });
    assert.equal(code, 0, stderr);
    const [{ afterWatchMs, oursMs, helmMs }] = JSON.parse(stdout).rounds;
    assert.ok(oursMs > 0, stdout);
    return Math.max(afterWatchMs - 1_000, oursMs - helmMs);
  });
});
