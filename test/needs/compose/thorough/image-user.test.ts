import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { TestContext } from "node:test";
import test from "node:test";
import { waitFor } from "../../../../lib/core/wait.ts";
import { createComposeDeployer } from "../../../../lib/deployers/compose/compose.ts";
import { engineAddress } from "../../../../lib/host/docker/engine/address.ts";
import { connectEngine } from "../../../../lib/host/docker/engine/engine.ts";
import { entriesOf } from "../../../../lib/host/docker/images/image.ts";
import { imageUser } from "../../../../lib/host/docker/images/image-user.ts";
import { librariesOf } from "../../../../lib/host/docker/images/root-files.ts";
import { tarOf } from "../../../../lib/host/docker/images/tar-stream.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import type { Node } from "../../../../lib/model/backend/cluster.ts";
import type { NodeKind } from "../../../../lib/model/node/node-kind.ts";
import { standInKind, standInPlan } from "../../../process/deployers/stand-in/kind.ts";
import { openTransport, startOn } from "../../../process/deployers/start-on.ts";
import { withRendered } from "../../../support/node-kinds.ts";

const NODE = "/usr/bin/node";
const USERS = "root:x:0:0::/:/\nother:x:7:7::/:/\napp:x:1234:99::/:/\n";

const run = (program: string, ...args: string[]) =>
  execFileSync(program, args, { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] }).trim();
const docker = (...args: string[]) => run("docker", ...args);

/** Creates an image like a user's, with Node and its own user but no folder for nodes. */
async function foreignImage(t: TestContext): Promise<string> {
  const name = `nomos-run-test-${process.pid}:foreign`;
  const files = [
    { path: NODE, mode: 0o755, content: { file: process.execPath } },
    { path: "/etc/passwd", mode: 0o644, content: USERS },
    { path: "/etc/group", mode: 0o644, content: "app:x:99:\n" },
    ...(await librariesOf([process.execPath], systemClock)),
  ];
  const entries = (async function* () {
    for await (const entry of entriesOf({ files, command: [] })) if (entry.path !== "node/") yield entry;
  })();
  const child = spawn("docker", ["import", "-", name], { stdio: ["pipe", "ignore", "inherit"] });
  const ended = once(child, "exit");
  await pipeline(Readable.from(tarOf(entries)), child.stdin);
  assert.deepEqual(await ended, [0, null]);
  t.after(() => docker("image", "rm", "-f", name));
  return name;
}

/** Creates the same image with another user. */
function withUser(t: TestContext, image: string, user: string, prepare = (_container: string) => {}): string {
  const name = `${image}-${user.replace(":", "-")}`;
  const container = docker("create", image, "none");
  prepare(container);
  docker("commit", "--change", `USER ${user}`, container, name);
  docker("rm", container);
  t.after(() => docker("image", "rm", "-f", name));
  return name;
}

/** Returns the stand-in node kind for a user's image. */
function kindIn(image: string): NodeKind {
  return withRendered(standInKind, { program: { path: NODE, image } });
}

async function starts({ bound }: Pick<Node, "bound">): Promise<number> {
  return await waitFor({
    clock: systemClock,
    what: `${bound.name} to answer`,
    timeoutMs: 30_000,
    intervalMs: 50,
    look: async () => {
      const text = await fetch(`http://127.0.0.1:${bound.reach?.apiPort}`).then(
        (answer) => answer.text(),
        () => null,
      );
      return text === null ? { done: false, seen: "nothing" } : { done: true, value: Number(text) };
    },
  });
}

test("the compose backend runs each node as the user that its image specifies", async (t) => {
  const deployer = createComposeDeployer({ env: {}, openTransport });
  const base = await foreignImage(t);
  for (const { user, uid } of [
    { user: "app:app", uid: 1234 },
    { user: "root", uid: 0 },
  ]) {
    const image = withUser(t, base, user);
    await using deployed = await startOn(deployer, standInPlan(1), undefined, kindIn(image));
    const { control } = deployed.cluster;
    const node = deployed.cluster.node("validator-0");
    assert.equal(await starts(node), 1, user);
    await control.kill("validator-0");
    await control.start("validator-0");
    assert.equal(await starts(node), 2, "it kept its state");
    const container = docker("ps", "-q", "--filter", `ancestor=${image}`);
    const owners = execFileSync("sh", ["-c", `docker cp ${container}:/node - | tar tv --numeric-owner`]).toString();
    for (const line of owners.trim().split("\n")) assert.match(line, new RegExp(`^\\S+ ${uid}/`));
    if (uid === 0) continue;

    await control.kill("validator-0");
    await control.wipe("validator-0");
    await control.start("validator-0");
    assert.equal(await starts(node), 1, "its state is gone");
    await deployed.sweep();
    const file = join(deployed.folder, "docker-compose.yml");
    const compose = (...args: string[]) => run("docker-compose", "-p", `images-${process.pid}`, "-f", file, ...args);
    try {
      compose("up", "-d");
      assert.equal(await starts(node), 1);
    } finally {
      compose("down", "-t", "0");
    }
  }

  const engine = await connectEngine(engineAddress({}), systemClock);
  const userOf = (image: string) => imageUser(engine, image, `image-user-${process.pid}`);
  assert.deepEqual(await userOf(withUser(t, base, "4321")), { uid: 4321, hasHome: false });
  const unknown = withUser(t, base, "nobody-here");
  await assert.rejects(userOf(unknown), {
    code: "NR-DOCKER-IMAGE",
    message: `the image ${unknown} runs as the user nobody-here, who is not in its /etc/passwd`,
  });
  // Some distributions, such as NixOS, use symlinks into a store instead of regular files.
  const linked = withUser(t, base, "app", (container) => {
    const link = `mkdir -p etc node store && docker cp ${container}:/etc/passwd store/users && ln -s ../store/users etc/passwd`;
    execFileSync("sh", ["-c", `cd $(mktemp -d) && ${link} && tar c . | docker cp - ${container}:/ && rm -r "$PWD"`]);
  });
  assert.deepEqual(await userOf(linked), { uid: 1234, hasHome: false }, "its folder belongs to root");
  assert.equal(docker("ps", "-aq", "--filter", `label=nomos-run.run=image-user-${process.pid}`), "");
});
