import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { engineAddress } from "../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../lib/host/docker/engine/engine.ts";
import { buildImage } from "../../../lib/host/docker/images/image.ts";
import { rootFilesOf } from "../../../lib/host/docker/images/root-files.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { runProgram } from "../../process/tasks/support/program.ts";
import { scratch } from "../../support/program.ts";

/** Socket of the containerd that Docker starts for itself, or of the system's own. */
const SOCKET = ["/var/run/docker/containerd/containerd.sock", "/run/containerd/containerd.sock"].find((path) =>
  existsSync(path),
);
const PATH = process.env.PATH ?? "";

async function smallImage(t: TestContext): Promise<string> {
  const engine = await connectEngine(engineAddress({}), systemClock);
  const files = await rootFilesOf({ file: "/bin/echo", path: "/usr/bin/echo" }, systemClock);
  const name = `nomos-run-test-${process.pid}:load`;
  await buildImage(engine, { name, files, command: ["/usr/bin/echo"] });
  t.after(() => execFileSync("docker", ["image", "rm", "-f", name]));
  return name;
}

/**
 * Creates programs with these names that print their arguments and the manifest of any archive among them. Returns a
 * PATH with them.
 */
function tools(folder: string, names: readonly string[]): string {
  const bin = join(folder, `bin-${names.join("-")}`);
  mkdirSync(bin);
  for (const name of names) {
    const tool = join(bin, name);
    writeFileSync(
      tool,
      `#!/bin/sh\necho "$(basename $0) $@"\nfor f; do case "$f" in */*) tar tf "$f" | grep manifest.json;; esac; done\n`,
    );
    chmodSync(tool, 0o755);
  }
  return `${bin}:/usr/bin:/bin`;
}

test("containerd can run an image that load-image has imported", {
  skip: SOCKET ? false : "needs containerd",
}, async (t) => {
  const cwd = scratch(t);
  const image = await smallImage(t);
  const namespace = `nomos-run-test-${process.pid}`;
  const ctr = (...args: string[]) => {
    const { status, stdout, stderr } = spawnSync("ctr", ["-a", SOCKET ?? "", "-n", namespace, ...args], {
      encoding: "utf8",
    });
    assert.equal(status, 0, stderr);
    return stdout;
  };
  t.after(() => {
    ctr("images", "rm", "--sync", `docker.io/library/${image}`);
    ctr("namespaces", "rm", namespace);
  });
  const options = [`image=${image}`, `namespace=${namespace}`, `address=${SOCKET}`];
  const { code, stdout, stderr } = await runProgram(t, ["task", "load-image", "to=containerd", ...options], { cwd });
  assert.equal(code, 0, stderr);
  assert.match(stdout + stderr, new RegExp(`containerd has ${image}`));
  assert.equal(ctr("images", "ls", "-q"), `docker.io/library/${image}\n`);
  assert.equal(ctr("run", "--rm", `docker.io/library/${image}`, "said", "/usr/bin/echo", "here"), "here\n");
});

test("load-image loads an image into each kind of cluster with that cluster's tool", async (t) => {
  const cwd = scratch(t);
  const image = await smallImage(t);
  const rows = [
    { has: ["kind", "ctr"], args: [], says: /^load-image: kind load image-archive \/\S+\.tar$/m },
    { has: ["k3d"], args: ["cluster=a"], says: /^load-image: k3d image import \/\S+\.tar --cluster a$/m },
    { has: ["minikube"], args: ["cluster=b"], says: /^load-image: minikube image load \/\S+\.tar --profile b$/m },
    {
      has: ["kind", "k3d"],
      args: ["to=kind", "cluster=c"],
      says: /^load-image: kind load image-archive \/\S+\.tar --name c$/m,
    },
    {
      has: ["ctr"],
      args: [],
      says: /^load-image: ctr --connect-timeout 2s --namespace k8s.io images import \/\S+\.tar$/m,
    },
  ];
  for (const { has, args, says } of rows) {
    const env = { PATH: tools(scratch(t), has) };
    const line = ["task", "load-image", "--verbose", `image=${image}`, ...args];
    const { code, stdout, stderr } = await runProgram(t, line, { cwd, env });
    assert.equal(code, 0, stderr);
    assert.match(stdout, says);
    assert.match(stdout, /^load-image: manifest.json$/m, "the program gets an image");
  }
});

test("load-image rejects a missing or ambiguous cluster before exporting the image", async (t) => {
  const cwd = scratch(t);
  const none = join(cwd, "none");
  mkdirSync(none);
  const rows: readonly [args: readonly string[], path: string, says: RegExp][] = [
    [
      [],
      none,
      /^error NR-TASK-TOOL: task load-image needs one of kind, k3d, minikube, ctr, but none is on the PATH\n {2}Install/m,
    ],
    [["to=kind"], none, /^error NR-TASK-TOOL: task load-image needs kind, not found on the PATH/m],
    [["to=k3d"], none, /NR-TASK-TOOL: task load-image needs k3d/],
    [["to=minikube"], none, /NR-TASK-TOOL: task load-image needs minikube/],
    [["to=containerd"], none, /NR-TASK-TOOL: task load-image needs ctr/],
    [
      ["to=podman"],
      none,
      /NR-TASK-OPTION: task load-image can't use to "podman": it must be one of kind, k3d, minikube, containerd/,
    ],
    [
      [],
      tools(cwd, ["kind", "minikube"]),
      /NR-TASK-OPTION: kind and minikube are installed; task load-image needs to know which one to use\n {2}Choose one, such as to=kind\./,
    ],
    [["to=containerd", "cluster=a"], PATH, /NR-TASK-OPTION: task load-image can't use cluster for containerd/],
    [["to=kind", "address=/x"], tools(cwd, ["kind"]), /NR-TASK-OPTION: task load-image can't use address for kind/],
    [
      ["image=no/such:image"],
      tools(cwd, ["k3d"]),
      /NR-DOCKER-IMAGE: the engine doesn't have the image no\/such:image\n {2}nomos-run doesn't pull images/,
    ],
    [["to=containerd", "address=/no/socket", "archive=none.tar"], PATH, /NR-HOST-COMMAND: .*ctr .*none.tar/],
  ];
  await Promise.all(
    rows.map(async ([args, path, says]) => {
      const env = { PATH: path };
      const { code, stderr } = await runProgram(t, ["task", "load-image", ...args], { cwd, env });
      assert.notEqual(code, 0, says.source);
      assert.match(stderr, says);
    }),
  );
});
