import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import test, { type TestContext } from "node:test";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { runProgram } from "./support/program.ts";
import { serve } from "./support/serve.ts";

const SCRIPT = "#!/bin/sh\necho a real node\n";

/** Starts a file server with a release that contains a file, with the same path as on GitHub. */
async function prepare(t: TestContext, program: string) {
  const files = scratch(t);
  const cwd = scratch(t);
  const server = await serve(t, files);
  mkdirSync(join(files, "0.3.1"));
  writeFileSync(join(files, program), SCRIPT);
  const tar = join(files, "0.3.1/logos-blockchain-node-linux-x86_64-0.3.1.tar.gz");
  execFileSync("tar", ["-czf", tar, "-C", files, program]);
  const sha256 = execFileSync("sha256sum", [tar], { encoding: "utf8" }).split(" ")[0];
  const run = (...options: string[]) =>
    runProgram(t, ["task", "setup-node", "version=0.3.1", "platform=linux-x86_64", "dir=node", ...options], { cwd });
  return { cwd, tar, sha256, url: `url=${server.url}/good`, run };
}

test("setup-node downloads a release, verifies its checksum, and says how to use it", SLOW, async (t) => {
  const { cwd, sha256, url, run } = await prepare(t, "logos-blockchain-node");
  const wrong = await run(url, `sha256=${"0".repeat(64)}`);
  assert.match(wrong.stderr, /NR-HOST-CHECKSUM/);
  assert.equal(existsSync(join(cwd, "node")), false);
  const { code, stdout, stderr } = await run(url, `sha256=${sha256}`);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /version 0\.3\.1 is untested: nomos-run was tested with 0\.2\.0, /);
  assert.match(stdout, /to run scenarios on this node, set LOGOS_BLOCKCHAIN_NODE_BIN=.*\/node\/logos-blockchain-node/);
  assert.equal(execFileSync(join(cwd, "node/logos-blockchain-node"), { encoding: "utf8" }), "a real node\n");
});

test("setup-node refuses a local archive that doesn't contain the node binary", async (t) => {
  const { cwd, tar, run } = await prepare(t, "another-program");
  const { code, stderr } = await run(`archive=${tar}`);
  assert.equal(code, 3, stderr);
  assert.match(stderr, /NR-TASK-BUNDLE: .*0\.3\.1\.tar\.gz doesn't contain logos-blockchain-node/);
  assert.equal(existsSync(join(cwd, "node")), false);
});

test("setup-node installs nothing if the archive isn't the one that the release lists", SLOW, async (t) => {
  const { cwd, tar, sha256, run } = await prepare(t, "logos-blockchain-node");
  let digest = `sha256:${"0".repeat(64)}`;
  const server = createServer(({ url }, response) => {
    const isApi = url === "/api/v3/repos/o/r/releases/tags/0.3.1";
    response.end(isApi ? JSON.stringify({ assets: [{ name: basename(tar), digest }] }) : readFileSync(tar));
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `url=http://127.0.0.1:${(server.address() as AddressInfo).port}/o/r/releases/download`;
  assert.match((await run(url)).stderr, /NR-HOST-CHECKSUM/);
  assert.equal(existsSync(join(cwd, "node")), false);
  digest = `sha256:${sha256}`;
  const { code, stderr } = await run(url);
  assert.equal(code, 0, stderr);
});
