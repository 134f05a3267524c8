import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import test, { describe, type TestContext } from "node:test";
import { assertPlanned, testLoading, writeFiles } from "../../support/loading-cases.ts";
import { FEATURES, IMPORT, planNamed } from "../../support/loading-table.ts";
import { EXECUTABLE, scratch } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";

const asRoot = process.getuid?.() === 0;
const ROOT_ONLY = { skip: asRoot ? false : "needs root to mount file systems and change the user" };
/** A user without privileges; Debian calls it nobody. */
const NOBODY = 65_534;

/** Needs esbuild, which the executable has to unpack first. */
const UNPACKING = `${IMPORT} enum Name { Good = "good" } export default ${planNamed("Name.Good")};`;

/** Runs the executable with its own home folder and an empty PATH. */
function plan(folder: string, written = "a.scenario.ts", options: { env?: Record<string, string>; uid?: number } = {}) {
  return spawnSync(EXECUTABLE, ["plan", written, "--json"], {
    cwd: folder,
    env: { HOME: join(folder, "home"), PATH: "/nowhere", ...options.env },
    encoding: "utf8",
    timeout: 60_000,
    ...(options.uid === undefined ? {} : { uid: options.uid, gid: options.uid }),
  });
}

testLoading("the executable", plan);

test("a stack trace shows the source's line numbers, even if compiling moved lines", (t) => {
  const folder = scratch(t);
  const files = {
    "a.scenario.ts": `${IMPORT}\nimport { f } from "./b.ts";\nenum A {\n  B,\n}\n\nf(A.B);\n`,
    "b.ts": "export function f(n: number): never {\n\n  throw new RangeError(String(n));\n}\n",
  };
  writeFiles(folder, files);
  const { status, stderr } = spawnSync(EXECUTABLE, ["plan", "a.scenario.ts", "--debug"], {
    cwd: folder,
    env: { HOME: folder },
    encoding: "utf8",
  });
  assert.equal(status, 64);
  assert.match(stderr, /at f \(file:.*\/b\.ts:3:9\)/);
  assert.match(stderr, /at .*\/a\.scenario\.ts:7:1/);
});

test("the executable unpacks the esbuild that it contains, into a folder that only the user can write to", (t) => {
  const folder = scratch(t);
  writeFiles(folder, { "a.scenario.ts": UNPACKING });
  assertPlanned(plan(folder));
  const cache = join(folder, "home/.cache/nomos-run");
  const unpacked = join(cache, "esbuild");
  const original = readFileSync(unpacked);
  assert.equal(statSync(cache).mode & 0o777, 0o700);
  assert.equal(statSync(unpacked).mode & 0o777, 0o700);
  const installed = `../../../node_modules/@esbuild/${process.platform}-${process.arch}/bin/esbuild`;
  assert.ok(original.equals(readFileSync(join(import.meta.dirname, installed))));

  // If the unpacked esbuild was replaced by another file, the executable doesn't run that file.
  writeFiles(folder, { "b.scenario.ts": UNPACKING, "c.scenario.ts": UNPACKING });
  writeFileSync(unpacked, `#!/bin/sh\ntouch '${folder}/was-run'\n`);
  assertPlanned(plan(folder, "b.scenario.ts"));
  assert.ok(readFileSync(unpacked).equals(original));
  assert.ok(!existsSync(join(folder, "was-run")));
  assert.deepEqual(readdirSync(cache).toSorted(), ["esbuild", "scenarios"]);
});

describe("ignores a cache that others can write to:", () => {
  const attacks: Record<string, (cache: string) => void> = {
    "its group may write": (cache) => chmodSync(cache, 0o770),
    "everyone may write": (cache) => chmodSync(cache, 0o707),
    "anyone may replace a folder above it": (cache) => chmodSync(dirname(cache), 0o777),
    ...(asRoot
      ? {
          "it belongs to another user": (cache: string) => chownSync(cache, NOBODY, NOBODY),
          "another user can put a link in its place": (cache: string) => chownSync(dirname(cache), NOBODY, NOBODY),
        }
      : {}),
  };
  for (const [what, attack] of Object.entries(attacks)) {
    test(what, (t) => {
      const folder = scratch(t);
      const caches = join(folder, "caches");
      const cache = join(caches, "nomos-run");
      mkdirSync(cache, { recursive: true });
      attack(cache);
      writeFiles(folder, { "a.scenario.ts": UNPACKING });
      assertPlanned(plan(folder, "a.scenario.ts", { env: { XDG_CACHE_HOME: caches } }));
      assert.deepEqual(
        readdirSync(cache, { recursive: true }).filter((name) => name !== "scenarios"),
        [],
      );
    });
  }
});

test("the scenario loader uses a cache folder behind the user's own symlink", (t) => {
  const folder = scratch(t);
  mkdirSync(join(folder, "disk"), { mode: 0o700 });
  symlinkSync(join(folder, "disk"), join(folder, "caches"));
  writeFiles(folder, { "a.scenario.ts": UNPACKING });
  assertPlanned(plan(folder, "a.scenario.ts", { env: { XDG_CACHE_HOME: join(folder, "caches") } }));
  assert.deepEqual(readdirSync(join(folder, "disk/nomos-run")).toSorted(), ["esbuild", "scenarios"]);
});

test("the scenario loader doesn't write through a symlink in the cache", (t) => {
  const folder = scratch(t);
  const victim = join(folder, "victim");
  writeFileSync(victim, "precious");
  const cache = join(folder, "home/.cache/nomos-run");
  mkdirSync(cache, { recursive: true, mode: 0o700 });
  symlinkSync(victim, join(cache, "esbuild"));
  writeFiles(folder, { "a.scenario.ts": UNPACKING });
  assertPlanned(plan(folder));
  assert.equal(readFileSync(victim, "utf8"), "precious");
  assert.ok(lstatSync(join(cache, "esbuild")).isFile());
});

test("the executable works without a home folder, and with one that it can't write to", (t) => {
  const folder = scratch(t);
  writeFiles(folder, { "a.scenario.ts": UNPACKING });
  for (const env of [{ HOME: "/proc" }, { HOME: "/dev/null" }, { HOME: "" }, { HOME: "relative" }]) {
    assertPlanned(plan(folder, "a.scenario.ts", { env }));
  }
  assert.deepEqual(readdirSync(folder), ["a.scenario.ts"]);
});

test("the executable works for an unprivileged user with a read-only home folder", ROOT_ONLY, (t) => {
  const folder = scratch(t);
  chmodSync(folder, 0o755);
  writeFiles(folder, { "a.scenario.ts": UNPACKING });
  mkdirSync(join(folder, "home"));
  assertPlanned(plan(folder, "a.scenario.ts", { uid: NOBODY }));
  assert.deepEqual(readdirSync(join(folder, "home")), []);
});

describe("on file systems that forbid running programs", ROOT_ONLY, () => {
  /** Creates a folder with a `home` and a `tmp` on file systems that forbid running programs. */
  const lab = (t: TestContext) => {
    const folder = mkdtempSync(join(tmpdir(), "nomos-run-test-"));
    const places = [join(folder, "home"), join(folder, "tmp")];
    t.after(() => {
      for (const place of places) spawnSync("umount", [place]);
      rmSync(folder, { recursive: true });
    });
    for (const place of places) {
      mkdirSync(place);
      const options = ["-t", "tmpfs", "-o", "noexec,mode=700", "tmpfs", place];
      const mounted = spawnSync("mount", options, { encoding: "utf8" });
      assert.equal(mounted.status, 0, mounted.stderr);
    }
    return { folder, noexec: { TMPDIR: join(folder, "tmp") } };
  };

  test("on noexec file systems, the loader tries the cache, then the temporary folder, then Node's own compiler", (t) => {
    const { folder, noexec } = lab(t);
    writeFiles(folder, { "a.scenario.ts": UNPACKING, "b.scenario.ts": UNPACKING });
    assertPlanned(plan(folder));
    assertPlanned(plan(folder, "b.scenario.ts", { env: noexec }));
    assert.deepEqual(readdirSync(join(folder, "tmp")), []);
  });

  test("if esbuild can't run anywhere, the loader refuses decorators and names the folders that it tried", (t) => {
    const { folder, noexec } = lab(t);
    writeFiles(folder, FEATURES["a decorator"] ?? {});
    const { status, stderr } = plan(folder, "a.scenario.ts", { env: noexec });
    assert.equal(status, 3);
    assert.match(stderr, /NR-HOST-SCENARIO-COMPILE: .*has decorators, which need esbuild, but esbuild can't run/);
    assert.match(stderr, /home\/\.cache\/nomos-run\/esbuild: .*EACCES; .*tmp\/nomos-run-esbuild-.*EACCES/);
  });
});

for (const count of variants({ usual: [5], thorough: [2, 20] })) {
  test(`the executable starts ${count} times concurrently with an empty cache`, async (t) => {
    const folder = scratch(t);
    writeFiles(folder, { "a.scenario.ts": UNPACKING });
    const start = () => {
      const child = spawn(EXECUTABLE, ["plan", "a.scenario.ts", "--json"], {
        cwd: folder,
        env: { HOME: join(folder, "home") },
        stdio: ["ignore", "pipe", "pipe"],
      });
      return Promise.all([text(child.stdout), text(child.stderr)]);
    };
    for (const [stdout, stderr] of await Promise.all(Array.from({ length: count }, start))) {
      assert.equal(stderr, "");
      assert.match(stdout, /"name": "good"/);
    }
    assert.deepEqual(readdirSync(join(folder, "home/.cache/nomos-run")).toSorted(), ["esbuild", "scenarios"]);
    assert.equal(readdirSync(join(folder, "home/.cache/nomos-run/scenarios")).length, 1);
  });
}

async function text(stream: AsyncIterable<Buffer>): Promise<string> {
  let all = "";
  for await (const chunk of stream) all += chunk.toString();
  return all;
}
