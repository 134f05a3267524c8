/** Counts the requests to the API server while a run watches 30 nodes without traffic. */

import { execFileSync, spawnSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { CLUSTER_ENV, TEST_CLUSTER } from "../../test/cluster/cluster.ts";
import { ON_K8S, threeNodes } from "../../test/needs/k8s/cluster-fixture.ts";
import { EXECUTABLE, latestRun, readEvents } from "../../test/support/program.ts";

const NODES = 30;
const SECONDS = 30;

function requestsPerSecond(executable: string, cwd: string): number {
  const file = threeNodes(
    cwd,
    `.topologyWith((t) => t.networkStar().validators(${NODES})).withRunDuration("${SECONDS}s")`,
  );
  const env = { ...CLUSTER_ENV, K8S_RUNNER_DEBUG: "1" };
  const { stdout, stderr } = spawnSync(executable, [file, ...ON_K8S, "--no-report"], { cwd, env, encoding: "utf8" });
  const folder = latestRun(cwd);
  const [opened, closed] = readEvents(folder).filter(({ type }) => type.startsWith("window."));
  if (!opened || !closed) throw new Error(`${executable} didn't finish its run:\n${stdout}${stderr}`);
  const lines = readFileSync(join(folder, "kubernetes.log"), "utf8").split("\n");
  const times = lines.map((line) => Number.parseFloat(line) - opened.t / 1_000);
  return times.filter((time) => time >= 0 && time < SECONDS).length / SECONDS;
}

export async function measureRequests(baseline: string | undefined) {
  const cwd = mkdtempSync(join(tmpdir(), "nomos-run-bench-"));
  try {
    const perSecond = requestsPerSecond(EXECUTABLE, cwd);
    if (baseline === undefined) return { nodes: NODES, perSecond };
    for (const socket of globSync(join(TEST_CLUSTER.state, "{.,machine-*}/containerd.sock")))
      execFileSync(resolve(baseline), ["task", "load-image", "to=containerd", `address=${socket}`], {
        cwd,
        stdio: "pipe",
      });
    const baselinePerSecond = requestsPerSecond(resolve(baseline), cwd);
    return {
      nodes: NODES,
      perSecond,
      baselinePerSecond,
      toBaseline: { value: perSecond / baselinePerSecond, limit: 0.1 },
    };
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
