/** The parts of `explore --in-cluster` that need no cluster. `scripts/soak k8s-search` has the others. */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { processContext } from "../../lib/cli/context.ts";
import { jobFolder } from "../../lib/cli/search/cluster/job-folder.ts";
import { LOGOS_NODE } from "../support/logos-node.ts";
import { nomosRun, scratch } from "../support/program.ts";

test("--in-cluster refuses a search that depends on the local machine, before it looks for a cluster", async (t) => {
  const cwd = scratch(t);
  for (const [flags, says] of [
    [["--shard", "1/2"], /can't be used with --shard/],
    [["--backend", "compose"], /needs the backend k8s, local or sim/],
    [["--backend", "local", "--node-kind", "logos"], /the workers need an image that has the node/],
    [["--backend", "local", "--node-bin", LOGOS_NODE], /can't use a node's program or files from this machine/],
    [["--jobs", "201"], /at most 200 workers/],
    [["--set", "kubernetes.runner.cpu=1"], /NR-PLAN-SET-PATH/],
  ] as const) {
    const env = { KUBECONFIG: join(cwd, "none") };
    const { code, stderr } = await nomosRun(t, ["explore", "--in-cluster", ...flags], { cwd, env });
    assert.match(stderr, says);
    assert.equal(code, 64);
  }
  assert.deepEqual(readdirSync(cwd), []);
});

test("explore --in-cluster needs no node program on this machine if the workers' image has the real node", async (t) => {
  const cwd = scratch(t);
  const env = { KUBECONFIG: join(cwd, "none"), NOMOS_RUN_IMAGE: "registry.example/searcher:1" };
  const { stderr } = await nomosRun(t, ["explore", "--in-cluster", "--node-kind", "logos"], { cwd, env });
  assert.match(stderr, /NR-K8S-CONFIG/);
});

test("a search's Kubernetes Job gets the saved findings and their imports, in the same layout as locally", (t) => {
  const top = scratch(t);
  const files = {
    "found/a.scenario.ts": 'export { default } from "../project/plan.ts";',
    "found/a.md": "page",
    "found/private.txt": "",
    "project/plan.ts": "export default 1;",
    "project/other.ts": "",
    "project/out/runs/sim-1/run.json": "{}",
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), text);
  }
  const folder = join(top, "project");
  const places = { loaded: null, saved: join(top, "found"), out: join(folder, "out") };
  const sent = jobFolder(places, { ...processContext(), folder });
  assert.deepEqual(sent.layout, { folder: "files/project", saved: "../found", out: "out" });
  assert.deepEqual(sent.files.map(({ path }) => path).sort(), [
    "files/.keep",
    "files/found/a.md",
    "files/found/a.scenario.ts",
    "files/project/out/runs/sim-1",
    "files/project/plan.ts",
    "search.json",
  ]);
});
