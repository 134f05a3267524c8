import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { createKubernetesDeployer } from "../../../lib/deployers/kubernetes/kubernetes.ts";
import { KUBERNETES_DEFAULTS } from "../../../lib/model/backend/kubernetes.ts";
import type { ProgramBuild } from "../../../lib/model/events/events.ts";
import type { NodeKind } from "../../../lib/model/node/node-kind.ts";
import type { BoundNodes, PreparedProgram } from "../../../lib/model/node/node-program.ts";
import { CLUSTER_ENV, loadImage } from "../../cluster/cluster.ts";
import { standInKind, standInPlan } from "../../process/deployers/stand-in/kind.ts";
import { openTransport, startOn } from "../../process/deployers/start-on.ts";
import { eventually } from "../../support/eventually.ts";

const SHELLS = ["dash", "bash"];
/** Adds the shell's name to the state, prints the state, and waits for input. */
const SCRIPT = 'printf "%s " "${0##*/}" >> starts; read all < starts; echo "$all"; read never';

const shell = (name: string): PreparedProgram => ({
  build: { name } as ProgramBuild,
  executable: { path: `/usr/bin/${name}` },
});

const render: BoundNodes["render"] = (_node, _conditions, { program = "dash" } = {}) => {
  const { build, executable } = shell(program);
  return { program: executable, build, args: ["-c", SCRIPT], env: {}, files: [], state: ["starts"], takesInput: true };
};

/** Nodes that are one of two shells, each in its own image. */
const shells: NodeKind = {
  ...standInKind,
  program: {
    ...standInKind.program,
    prepare: async () => ({
      programs: SHELLS.map(shell),
      executableOf: () => shell("dash").executable,
      bind: async (binding) => ({ ...standInKind.program.attach(false), binding, render }),
    }),
  },
};

test("a node on Kubernetes keeps its state and log when it switches to another image and back", {
  concurrency: 2,
}, async (t) => {
  for (const name of SHELLS) await loadImage(`program=/usr/bin/${name}`);
  const changes = async (outages: "process" | "pod") => {
    const plan = { ...standInPlan(1), kubernetes: { ...KUBERNETES_DEFAULTS, outages } };
    await using run = await startOn(
      createKubernetesDeployer({ env: CLUSTER_ENV, openTransport }),
      plan,
      undefined,
      shells,
    );
    const logs = (text: string) =>
      eventually(text, async () => assert.equal(readFileSync(join(run.folder, "logs/validator-0.log"), "utf8"), text));
    const restartWith = async (program: string) => {
      run.cluster.starts?.choose("validator-0", { program });
      await run.cluster.control.restart("validator-0");
      const { executable } = await run.cluster.observe("validator-0");
      assert.deepEqual([executable?.seen.includes(program), executable?.isRendered], [true, true], executable?.seen);
    };
    await logs("dash\n");
    await restartWith("bash");
    await logs("dash\ndash bash\n");
    await restartWith("dash");
    await logs("dash\ndash bash\ndash bash dash\n");
    assert.deepEqual(
      run.events.filter((event) => event.type === "node.ended" && !event.expected),
      [],
    );
  };
  await Promise.all([t.test("in its pod", () => changes("process")), t.test("in new pods", () => changes("pod"))]);
});
