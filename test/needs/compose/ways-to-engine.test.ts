import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import test from "node:test";
import { CodedError } from "../../../lib/core/errors.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { engineAddress, engineHost, tcpPlace } from "../../../lib/host/docker/engine/address.ts";
import { connectEngine, presentEngine } from "../../../lib/host/docker/engine/engine.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { nomosRun, scratch } from "../../support/program.ts";
import { plainEngine, secureEngine, sshServer } from "./ways-to-engine.ts";

type Env = Readonly<Record<string, string>>;

const reach = (env: Env) => connectEngine(engineAddress(env), systemClock);

function refused(env: Env, code: string, text: RegExp): Promise<void> {
  return assert.rejects(
    async () => reach(env),
    (error: unknown) => {
      assert.ok(error instanceof CodedError, String(error));
      assert.equal(error.code, code, error.message);
      assert.match(error.message, text);
      return true;
    },
  );
}

test("the Docker client connects to Docker over TLS, and says which certificate file is missing", async (t) => {
  const { url, certificates } = await secureEngine(t);
  const env = { DOCKER_HOST: url, DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: certificates };
  assert.match((await reach(env)).version, /^\d+\.\d+/);

  const without = (...names: readonly string[]) => {
    const folder = scratch(t);
    cpSync(certificates, folder, { recursive: true });
    for (const name of names) rmSync(join(folder, name));
    return { ...env, DOCKER_CERT_PATH: folder };
  };
  const nowhere = { ...env, DOCKER_CERT_PATH: "/nowhere" };
  await refused(nowhere, "NR-DOCKER-ADDRESS", /DOCKER_HOST needs TLS, but \/nowhere\/ca\.pem is missing/);
  await refused(without("ca.pem"), "NR-DOCKER-ADDRESS", /\S+\/ca\.pem is missing/);
  await refused(without("cert.pem"), "NR-DOCKER-ADDRESS", /key\.pem needs \S+\/cert\.pem, which is missing/);
  await refused(without("key.pem"), "NR-DOCKER-ADDRESS", /cert\.pem needs \S+\/key\.pem, which is missing/);
  // Some engines need no client certificate; this one does.
  await refused(without("cert.pem", "key.pem"), "NR-DOCKER-ADDRESS", /has no cert\.pem and key\.pem/);
  const broken = without();
  writeFileSync(join(broken.DOCKER_CERT_PATH, "key.pem"), "no key\n");
  await refused(broken, "NR-DOCKER-ADDRESS", /can't be used/);
  await refused(
    { DOCKER_HOST: await plainEngine(t), DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: certificates },
    "NR-DOCKER-ADDRESS",
    /TLS/,
  );
});

test("the Docker client ignores DOCKER_CERT_PATH when the connection doesn't use TLS", async (t) => {
  const url = await plainEngine(t);
  const before = { ...process.env };
  t.after(() => {
    process.env = before;
  });
  Object.assign(process.env, { DOCKER_HOST: url, DOCKER_CERT_PATH: "/nowhere", DOCKER_CLIENT_TIMEOUT: "1" });
  const engine = await reach({ DOCKER_HOST: url, DOCKER_CERT_PATH: "/nowhere" });
  assert.equal(process.env["DOCKER_HOST"], url);
  // DOCKER_CLIENT_TIMEOUT=1 must not end the stream after 1 ms or 1 s.
  const signal = AbortSignal.timeout(1_500);
  const events = await engine.docker.getEvents({ abortSignal: signal });
  await assert.rejects(once(events.resume(), "end"), /aborted/);
  assert.equal(signal.aborted, true);
});

test("the Docker client reads DOCKER_CLIENT_TIMEOUT as a time limit in seconds", async () => {
  const address = (seconds: string) => engineAddress({ DOCKER_CLIENT_TIMEOUT: seconds });
  assert.equal(address("120").patienceMs, 120_000);
  assert.equal(address("0.5").patienceMs, 500);
  assert.equal(address("").patienceMs, undefined);
  for (const wrong of ["soon", "0", "-1", "1e9"]) {
    assert.throws(
      () => address(wrong),
      /DOCKER_CLIENT_TIMEOUT must be a number of seconds above 0 and up to 3600, not ".+"/,
    );
  }
});

test("the Docker client parses addresses as Docker does, and rejects a password without printing it", () => {
  const at = (url: string) => tcpPlace(engineAddress({ DOCKER_HOST: url }));
  assert.deepEqual(at("tcp://[::1]:80"), { host: "::1", port: 80 });
  assert.deepEqual(at("tcp://far.example"), { host: "far.example", port: 2375 });
  assert.equal(engineHost(engineAddress({ DOCKER_HOST: "ssh://me@[::1]:2222" })), "::1");
  for (const url of ["ssh://me:hunter2@far.example", "tcp://me:hunter2@far.example:2375"]) {
    assert.throws(() => engineAddress({ DOCKER_HOST: url }), /DOCKER_HOST contains a password(?!.*hunter2)/);
  }
});

/** Starts Debian's Podman and returns the URL of its Docker-compatible socket. */
async function podman(t: TestContext): Promise<string> {
  const folder = scratch(t);
  const [root, runRoot, socket] = ["root", "run", "sock"].map((name) => join(folder, name)) as [string, string, string];
  const places = ["--root", root, "--runroot", runRoot, "--storage-driver", "vfs"];
  const child = spawn("/usr/bin/podman", [...places, "system", "service", "--time", "0", `unix://${socket}`], {
    stdio: "ignore",
  });
  t.after(async () => {
    child.kill("SIGKILL");
    await once(child, "exit");
  });
  const url = `unix://${socket}`;
  await waitFor({
    clock: systemClock,
    what: "Podman's service",
    timeoutMs: 30_000,
    intervalMs: 100,
    look: async () => {
      try {
        return { done: true, value: await reach({ DOCKER_HOST: url, DOCKER_CLIENT_TIMEOUT: "60" }) };
      } catch (thrown) {
        const isThere = thrown instanceof CodedError && thrown.code !== "NR-DOCKER-ABSENT";
        return isThere ? { done: true, value: null } : { done: false, seen: String(thrown) };
      }
    },
  });
  return url;
}

test("Podman is rejected as an engine, flagged by doctor, and skipped when listing runs", async (t) => {
  // Podman checks the versions of other programs before it answers.
  const env = { DOCKER_HOST: await podman(t), DOCKER_CLIENT_TIMEOUT: "60" };
  await refused(env, "NR-DOCKER-OTHER", /is Podman Engine \d\S*, not the Docker Engine$/);
  assert.equal(await presentEngine(env, systemClock), null);
  const { code, stdout } = await nomosRun(t, ["doctor", "compose"], { cwd: scratch(t), env });
  assert.equal(code, 3, stdout);
  assert.match(stdout, /Docker Engine .*is Podman Engine/);
});

/** Number of simultaneous connections of a network with about twenty nodes. */
const MANY = 40;

test("the Docker client shares one login for all connections to an engine over ssh", async (t) => {
  const { url, env, logins } = await sshServer(t);
  process.env["PATH"] = env["PATH"];
  const engine = await reach({ DOCKER_HOST: url });
  const stop = new AbortController();
  const open = Array.from({ length: MANY }, () => engine.docker.getEvents({ abortSignal: stop.signal }));
  for (const events of await Promise.all(open)) events.on("error", () => undefined);
  assert.match((await engine.docker.version()).Version, /^\d/);
  assert.equal(logins(), 1);
  stop.abort();
});

test("the Docker client falls back to one ssh login per connection, within MaxStartups, if sshd doesn't forward sockets", async (t) => {
  const { url, env, logins } = await sshServer(t, ["AllowStreamLocalForwarding no", "MaxStartups 5"]);
  process.env["PATH"] = env["PATH"];
  const engine = await reach({ DOCKER_HOST: url });
  assert.match(engine.remark ?? "", /each connection needs its own login/);
  const answers = await Promise.all(Array.from({ length: 12 }, () => engine.docker.version()));
  assert.equal(new Set(answers.map(({ Version }) => Version)).size, 1);
  assert.ok(logins() >= 12, `${logins()}`);
});
