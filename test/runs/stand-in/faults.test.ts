import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { nomosRun, scratch } from "../../support/program.ts";
import { takesLessThan, timed } from "../../support/takes-less-than.ts";
import type { FileValue } from "../../unit/stand-in/support/files.ts";
import { network, type RunningNode, STAND_IN, until } from "../../unit/stand-in/support/running.ts";

async function alone(t: TestContext, change?: (user: FileValue, deployment: FileValue) => void): Promise<RunningNode> {
  const options = { names: ["a"], k: 2, chance: [9, 10] as [number, number], ...(change && { change }) };
  const [node] = await network(t, scratch(t), options);
  return node as RunningNode;
}

test("the stand-in reports the version set in STAND_IN_VERSION", async (t) => {
  const env = { NODE_BINARY: process.execPath, STAND_IN_VERSION: "0.4.1" };
  const { code, stdout } = await nomosRun(t, ["--version"], { cwd: scratch(t), program: [STAND_IN], env });
  assert.equal(code, 0);
  assert.match(stdout, /^logos-blockchain-node 0\.4\.1\ncommit: /);
});

test("the stand-in node exits with code 1 on SIGINT, and is killed by SIGTERM", async (t) => {
  const node = await alone(t);
  await takesLessThan(1_000, async () => {
    await node.start().ready();
    return timed(async () => assert.equal((await node.end("SIGINT")).code, 1));
  });
  await node.start().ready();
  assert.equal((await node.end("SIGTERM")).signal, "SIGTERM");
});

test("a stand-in node keeps running without an API if its API port is in use", async (t) => {
  const node = await alone(t);
  const taken = createServer().listen(node.ports.api, "127.0.0.1");
  await once(taken, "listening");
  t.after(() => taken.close());
  let log = "";
  node.start().started.child.stdout?.on("data", (text: string) => {
    log += text;
  });
  await until("the message", async () => log.includes(`Failed to bind to address 127.0.0.1:${node.ports.api}`));
  await until("a block", async () => log.includes("proposed block"));
  assert.equal(node.started.child.exitCode, null);
});

test("a stand-in node exits silently if its P2P port is in use", async (t) => {
  const node = await alone(t);
  const taken = createSocket("udp4").bind(node.ports.peer, "127.0.0.1");
  await once(taken, "listening");
  t.after(() => taken.close());
  const { code, stdout, stderr } = await node.start().started.finished;
  assert.deepEqual({ code, stdout, stderr }, { code: 1, stdout: "", stderr: "" });
});

test("a second node can't use the state folder of a running one", async (t) => {
  const node = await alone(t);
  await node.start().ready();
  const other = await alone(t, (user) => {
    user.state.base_folder = join(node.folder, "state");
  });
  const { code, stderr } = await other.start().started.finished;
  assert.equal(code, 1);
  assert.match(stderr, /Error: IO error: While lock file: .*\/\.\/db\/LOCK: Resource temporarily unavailable/);
});

test("the stand-in node exits if its database path is a regular file", async (t) => {
  const node = await alone(t);
  mkdirSync(join(node.folder, "state"));
  writeFileSync(join(node.folder, "state/db"), "");
  const { code, stderr } = await node.start().started.finished;
  assert.equal(code, 1);
  assert.match(stderr, /Failed to create RocksDB directory: `Os \{ code: 17, kind: AlreadyExists/);
});

test("some configurations pass --check-config but fail at startup", async (t) => {
  const withoutKeys = await alone(t, (user) => {
    user.kms.backend.keys = {};
  });
  const end = await withoutKeys.start().started.finished;
  assert.equal(end.code, 1);
  assert.match(end.stdout, /A panic occurred .*Failed to get public key/);
  const certain = await alone(t, (_, deployment) => {
    deployment.cryptarchia.slot_activation_coeff = { numerator: 1, denominator: 1 };
  });
  const { code, stderr } = await certain.start().started.finished;
  assert.equal(code, 101);
  assert.match(stderr, /panicked at zk\/proofs\/pol\/src\/lottery\.rs:111:14:/);
});

test("a killed node resumes its stored chain, even with a different genesis", async (t) => {
  const node = await alone(t);
  // The other genesis has the same start time, because the real node drops stored blocks that lie in the future.
  const [other] = (await network(t, scratch(t), { names: ["b"], k: 2, chance: [9, 10] })) as [RunningNode];
  await node.start().ready();
  const finalAfter = (slot: number) =>
    until("a final block", async () => {
      const info = await node.info();
      return info.lib_slot > slot && info;
    });
  const before = await finalAfter(0);
  // The real node saves its tip a little later than its blocks.
  await finalAfter(before.lib_slot + 3);
  await node.end("SIGKILL");
  copyFileSync(join(other.folder, "deployment.yaml"), join(node.folder, "deployment.yaml"));
  await node.start().ready();
  const after = await node.info();
  assert.ok(after.height >= before.height);
  assert.equal((await node.get(`/cryptarchia/blocks/${before.lib}`)).header.id, before.lib);
});

test("a stand-in node exits if its only download peer is unreachable", async (t) => {
  const node = await alone(t, (user) => {
    const peers = ["12D3KooWNaCvh3ZhnXMCLN8tYcrtzLTQqGs7Vu4jpXp6qZ1YciJf"];
    user.cryptarchia.network = { bootstrap: { ibd: { peers } } };
  });
  const { code, stdout } = await node.start().started.finished;
  assert.equal(code, 1);
  assert.match(stdout, /Initial Block Download failed: AllPeersFailed/);
});

test("HTTP_HOST overrides the API's listen address", async (t) => {
  const node = await alone(t);
  const { api } = (await alone(t)).ports;
  node.start({ HTTP_HOST: `127.0.0.1:${api}` });
  node.ports.api = api;
  await node.ready();
});
