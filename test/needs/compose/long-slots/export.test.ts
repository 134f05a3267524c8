import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import { parse } from "yaml";
import { eventually } from "../../../support/eventually.ts";
import { nomosRun, scenario, scratch } from "../../../support/program.ts";

test("export turns the network of a recorded run into a project that docker-compose can boot", async (t) => {
  const cwd = scratch(t);
  await nomosRun(t, [scenario("smoke"), "--deployer", "sim", "--profile", "fast"], { cwd });
  const exported = () => nomosRun(t, ["export", "latest", "--compose", "project"], { cwd });
  assert.equal((await exported()).code, 0);
  assert.match((await exported()).stderr, /already exists, and is not an empty folder/);
  // The project names the same image as the task, so Compose needs no builder of its own here.
  assert.equal((await nomosRun(t, ["task", "build-image"], { cwd })).code, 0);
  const file = join(cwd, "project/docker-compose.yml");
  const compose = (...args: string[]) =>
    promisify(execFile)("docker-compose", ["-p", `export-${process.pid}`, "-f", file, ...args], { timeout: 120_000 });
  const address = parse(readFileSync(file, "utf8")).services["validator-0"].ports[0].replace(/:\d+$/, "");
  try {
    await compose("up", "-d");
    await eventually("two peers", async () =>
      assert.match(await (await fetch(`http://${address}/network/info`)).text(), /"n_peers":2/),
    );
  } finally {
    await compose("down");
  }
});
