import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { TEST_CLUSTER } from "../../cluster/cluster.ts";
import { eventually } from "../../support/eventually.ts";
import { scratch } from "../../support/program.ts";

export const PASSWORD = "pass:word-for-tests";
export const AUTH = btoa(`ada:${PASSWORD}`);
const BCRYPT = "$2b$04$1I7YJU87HE1kYbHes4I5LO2Tn/o87RsmX54QzApbtgCpqzE4w/YD2";

/** Starts an empty docker-registry. By default it asks for ada's password. */
export async function startRegistry(
  t: TestContext,
  address = "127.0.0.1",
  auth: object | null = { htpasswd: { realm: "tests", path: "users" } },
) {
  const cwd = scratch(t);
  const config = {
    version: "0.1",
    storage: { filesystem: { rootdirectory: cwd } },
    http: { addr: `${address}:0` },
    ...(auth && { auth }),
  };
  writeFileSync(join(cwd, "users"), `ada:${BCRYPT}\n`);
  writeFileSync(join(cwd, "config.yml"), JSON.stringify(config));
  const child = spawn("docker-registry", ["serve", "config.yml"], { cwd, stdio: ["ignore", "ignore", "pipe"] });
  t.after(() => child.kill());
  let log = "";
  child.stderr.on("data", (text: Buffer) => (log += text.toString()));
  const listening = /listening on ([\d.:]+)/;
  await eventually("the registry", () => assert.match(log, listening));
  const host = listening.exec(log)?.[1] ?? "";
  return { host, env: dockerConfig(t, { auths: { [host]: { auth: AUTH } } }), log: () => log };
}

export function dockerConfig(t: TestContext, config: object) {
  const DOCKER_CONFIG = scratch(t);
  writeFileSync(join(DOCKER_CONFIG, "config.json"), JSON.stringify(config));
  return { DOCKER_CONFIG };
}

/** Starts a private registry that the test cluster's machines can reach. Returns the variables of its user. */
export async function registryForCluster(t: TestContext) {
  const { host, env } = await startRegistry(t, TEST_CLUSTER.host);
  const folder = join(TEST_CLUSTER.state, "registries", host);
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "hosts.toml"), `server = "http://${host}"\n[host."http://${host}"]\n`);
  return { ...env, NOMOS_RUN_REGISTRY: `http://${host}/team` };
}
