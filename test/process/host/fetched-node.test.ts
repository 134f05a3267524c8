import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { type FetchOptions, fetchedNode } from "../../../lib/host/runtime/fetched-node.ts";
import { scratch } from "../../support/program.ts";

/** Creates a package in which a script replaces Node, and a fake npm that delivers this package. */
function prepare(t: TestContext, script = "echo v24.1.2") {
  const lab = scratch(t);
  mkdirSync(join(lab, "package/bin"), { recursive: true });
  writeFileSync(join(lab, "package/bin/node"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  execFileSync("tar", ["-czf", "node.tgz", "package"], { cwd: lab });
  const npm = (body: string) => writeFileSync(join(lab, "npm"), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  npm(`/bin/cp ${lab}/node.tgz "$4"`);
  const digest = createHash("sha512").update(readFileSync(join(lab, "node.tgz")));
  const pinned = { name: "node-test", version: "24.1.2", integrity: `sha512-${digest.digest("base64")}` };
  const notes: string[] = [];
  const cache = join(lab, "cache");
  const fetched = (options: Partial<FetchOptions> = {}) =>
    fetchedNode({ pinned, caches: [cache], env: { PATH: lab }, note: (text) => notes.push(text), ...options });
  return { lab, npm, pinned, notes, cache, fetched, kept: () => readdirSync(join(cache, "node")) };
}

test("the launcher fetches Node once, says so, and needs no npm afterwards", async (t) => {
  const { npm, notes, fetched, kept } = prepare(t);
  const paths = await Promise.all([fetched(), fetched()]);
  npm("exit 1");
  notes.length = 1;
  assert.deepEqual(new Set([...paths, await fetched()]).size, 1);
  assert.equal(execFileSync(paths[0], { encoding: "utf8" }), "v24.1.2\n");
  assert.match(notes.join("\n"), /^Node \S+ is too old, so Node 24\.1\.2 is fetched once, into \S+ \.\.\.$/);
  assert.deepEqual(kept(), ["node-test-24.1.2"]);
});

test("the launcher keeps Node only in a folder that no other user can write to", async (t) => {
  const { lab, cache, fetched } = prepare(t);
  const open = join(lab, "open");
  mkdirSync(open);
  chmodSync(open, 0o777);
  assert.equal(await fetched({ caches: [open, cache] }), join(cache, "node/node-test-24.1.2"));
  await assert.rejects(fetched({ caches: [open] }), { code: "NR-HOST-NODE", hint: /XDG_CACHE_HOME/ });
});

test("the launcher says why it can't fetch Node, and keeps nothing", async (t) => {
  const { npm, pinned, fetched, kept } = prepare(t, "echo GLIBC_2.28 not found >&2; exit 1");
  const refused = (message: RegExp, options?: Partial<FetchOptions>) =>
    assert.rejects(fetched(options), { code: "NR-HOST-NODE", message });
  await refused(/node-test@24\.1\.2 doesn't start here: GLIBC_2\.28 not found/);
  await refused(/has the digest sha512-\S+, not sha512-other/, { pinned: { ...pinned, integrity: "sha512-other" } });
  await refused(/npm has no newer one for/, { pinned: undefined });
  await refused(/npm can't fetch node-test@24\.1\.2: .*ENOENT/, { env: { PATH: "/nowhere" } });
  npm("echo npm error code ENOTFOUND >&2; exit 1");
  await refused(/npm can't fetch node-test@24\.1\.2: npm error code ENOTFOUND/);
  assert.deepEqual(kept(), []);
});
