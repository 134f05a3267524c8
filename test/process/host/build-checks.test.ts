import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { isNewEnough } from "../../../lib/host/runtime/runtime.ts";
import { buildScript } from "../../needs/release/support/builds.ts";
import { REPOSITORY } from "../../needs/release/support/installed.ts";
import { scratch } from "../../support/program.ts";

const { validationErrorOf, tryOut } = await buildScript<{
  validationErrorOf: (version: string) => string | null;
  tryOut: (executable: string, folder: string, scenario: string) => void;
}>("executable.mjs");
const { NODE_PACKAGES } = await buildScript<{ NODE_PACKAGES: Record<string, string> }>("targets.mjs");

test("the build refuses a Node that can't become the executable", () => {
  for (const version of ["20.20.2", "22.23.3", "24.0.0", "24.7.0"])
    assert.match(validationErrorOf(version) ?? "", /needs 24\.8/);
  for (const version of ["24.8.0", "24.21.0", "25.0.0"]) assert.equal(validationErrorOf(version), null);
});

test("the pinned Node of every system can become the executable and run the npm package", () => {
  const { packages } = JSON.parse(readFileSync(join(REPOSITORY, "package-lock.json"), "utf8"));
  assert.equal(Object.keys(NODE_PACKAGES).length, 4);
  for (const [system, name] of Object.entries(NODE_PACKAGES)) {
    const { version, os, cpu, integrity } = packages[`node_modules/${name}`];
    assert.deepEqual([`${os}-${cpu}`, validationErrorOf(version), isNewEnough(version)], [system, null, true]);
    assert.match(integrity, /^sha512-/);
  }
});

test("the build fails if its executable can't start or can't plan, and quotes the error without minified code", (t) => {
  const folder = scratch(t);
  const tried = (script: string) => () => {
    writeFileSync(join(folder, "program"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    tryOut(join(folder, "program"), folder, "smoke.ts");
  };
  assert.throws(tried(`echo ${"x".repeat(600)} >&2; echo "TypeError: no function" >&2; exit 1`), {
    message: "the new executable doesn't work: nomos-run --version: ended with exit code 1\n  TypeError: no function",
  });
  assert.throws(tried('[ "$1" = --version ] || kill -KILL $$'), /nomos-run plan smoke\.ts: ended with SIGKILL/);
  assert.doesNotThrow(tried("true"));
});
