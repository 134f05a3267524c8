import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { CodedError } from "../../../lib/core/errors.ts";
import { engineAddress, engineHost } from "../../../lib/host/docker/engine/address.ts";
import { agreedApi, connectEngine } from "../../../lib/host/docker/engine/engine.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { freePort } from "../../support/free-port.ts";
import { takesLessThan, timed } from "../../support/takes-less-than.ts";

function folderOf(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-engine-"));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

function coded(code: string, text: RegExp) {
  return (error: unknown) => {
    assert.ok(error instanceof CodedError, String(error));
    assert.deepEqual([error.code, text.test(error.message)], [code, true], error.message);
    return true;
  };
}

/** Checks that work is refused within a time limit. */
function refusedWithin(ms: number, work: () => Promise<unknown>, code: string, text: RegExp): Promise<void> {
  return takesLessThan(ms, () => timed(() => assert.rejects(work, coded(code, text))));
}

test("the Docker client connects to the local Docker Engine and reads its version", async () => {
  const engine = await connectEngine(engineAddress({}), systemClock);
  assert.match(engine.version, /^\d+\.\d+/);
  const info = await engine.does("ask for its state", (docker) => docker.info());
  assert.equal(typeof info.Containers, "number");
});

test("the Docker client reports a missing Docker Engine within a second, and distinguishes it from an unresponsive one", async (t) => {
  const folder = folderOf(t);
  const at = (name: string) => connectEngine(engineAddress({ DOCKER_HOST: `unix://${folder}/${name}` }), systemClock);
  const closed = `tcp://127.0.0.1:${await freePort()}`;
  const tcp = () => connectEngine(engineAddress({ DOCKER_HOST: closed }), systemClock);
  const says = new RegExp(`${closed} \\(from DOCKER_HOST\\): .*ECONNREFUSED`);
  await refusedWithin(1_000, tcp, "NR-DOCKER-ABSENT", says);
  await refusedWithin(1_000, () => at("none"), "NR-DOCKER-ABSENT", /the socket doesn't exist/);
  const silent = createServer().listen(join(folder, "silent"));
  t.after(() => silent.close());
  const connections = new Set<{ destroy(): unknown }>();
  silent.on("connection", (socket) => connections.add(socket));
  await refusedWithin(5_000, () => at("silent"), "NR-DOCKER-SILENT", /took longer than 3s/);
  for (const socket of connections) socket.destroy();
});

test("the Docker client maps each kind of Docker error to a distinct error code", async () => {
  const engine = await connectEngine(engineAddress({}), systemClock);
  const missing = () =>
    engine.does("create a container", (docker) => docker.createContainer({ Image: "nomos-run-none:1" }));
  await refusedWithin(1_000, missing, "NR-DOCKER-IMAGE", /^can't create a container: No such image: nomos-run-none:1/);
  const own = { Name: "nomos-run-engine-test", IPAM: { Config: [{ Subnet: "198.18.240.0/24" }] } };
  const network = await engine.does("create a network", (docker) => docker.createNetwork(own));
  try {
    const again = engine.does("create a network", (docker) => docker.createNetwork({ ...own, Name: `${own.Name}-2` }));
    await assert.rejects(again, coded("NR-DOCKER-SUBNET", /Pool overlaps/));
  } finally {
    await network.remove();
  }
});

test("the Docker client resolves the engine's address from contexts and variables as the Docker CLI does", (t) => {
  const folder = folderOf(t);
  const id = createHash("sha256").update("far").digest("hex");
  mkdirSync(join(folder, "contexts/meta", id), { recursive: true });
  const meta = { Name: "far", Endpoints: { docker: { Host: "ssh://tester@far.example:2222" } } };
  writeFileSync(join(folder, "contexts/meta", id, "meta.json"), JSON.stringify(meta));
  writeFileSync(join(folder, "config.json"), JSON.stringify({ currentContext: "far" }));
  const far = engineAddress({ DOCKER_CONFIG: folder });
  assert.deepEqual(
    [far.url, far.from, engineHost(far)],
    ["ssh://tester@far.example:2222", "context far", "far.example"],
  );
  assert.match(engineAddress({ DOCKER_CONFIG: folder, DOCKER_CONTEXT: "default" }).url, /^unix:/);
  const host = engineAddress({ DOCKER_CONFIG: folder, DOCKER_HOST: "tcp://10.0.0.5:2376" });
  assert.deepEqual([host.from, engineHost(host), host.certificates !== undefined], ["DOCKER_HOST", "10.0.0.5", true]);
  assert.throws(
    () => engineAddress({ DOCKER_CONFIG: folder, DOCKER_CONTEXT: "near" }),
    coded("NR-DOCKER-ADDRESS", /the Docker context "near" doesn't exist/),
  );
  assert.throws(
    () => engineAddress({ DOCKER_HOST: "10.0.0.5" }),
    coded("NR-DOCKER-ADDRESS", /DOCKER_HOST: "10\.0\.0\.5" is not the address/),
  );
});

test("the Docker client negotiates the newest Docker API version that both sides support", () => {
  assert.equal(agreedApi("1.41", "1.12"), "1.41");
  assert.equal(agreedApi("1.52", "1.44"), "1.47");
  assert.equal(agreedApi("1.40", "1.12"), null);
  assert.equal(agreedApi("1.60", "1.50"), null);
});
