import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { chmodSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { writeFiles } from "../../support/loading-cases.ts";
import { IMPORT, planNamed } from "../../support/loading-table.ts";
import { scratch } from "../../support/program.ts";
import { runAlone } from "../../support/run-alone.ts";

test("a packed scenario includes its settings, and runs after a browser has renamed the download", (t) => {
  const folder = scratch(t);
  writeFiles(folder, {
    "base.json": '{ "compilerOptions": { "paths": { "@lab/*": ["./lab#1/*"], "nomos-run": ["./types.d.ts"] } } }',
    "types.d.ts": "export {};",
    "net/tsconfig.json": '{ "extends": "../base.json" }',
    "net/a.scenario.ts": `${IMPORT} import { name } from "@lab/name"; export const one = ${planNamed("name")};`,
    "lab#1/name.ts": 'export const name: string = "good";',
  });
  symlinkSync("net/a.scenario.ts", join(folder, "link.scenario.ts"));
  const packed = runAlone(folder, "bundle", "link.scenario.ts#one");
  assert.deepEqual([packed.status, packed.stderr], [0, ""]);
  const original = runAlone(folder, "plan", "net/a.scenario.ts#one", "--seed", "1");
  assert.match(original.stdout, /^good on local/);
  for (const path of ["net", "lab#1", "base.json", "link.scenario.ts"]) rmSync(join(folder, path), { recursive: true });
  mkdirSync(join(folder, "down#loads"));
  let packedAs = "link.scenario.tgz";
  for (const name of ["link.scenario (1).tgz", "link.scenario.tgz.1", "down#loads/link.scenario - Copy.tgz"]) {
    renameSync(join(folder, packedAs), join(folder, name));
    packedAs = name;
    assert.deepEqual(runAlone(folder, "plan", `${name}#one`, "--seed", "1"), original, name);
  }
});

test("the bundle command refuses to pack a scenario in UTF-16, and names its encoding", (t) => {
  const folder = scratch(t);
  writeFiles(folder, {
    "a.scenario.ts": Buffer.from(`\ufeff${IMPORT} export default ${planNamed('"good"')};`, "utf16le"),
  });
  const { status, stderr } = runAlone(folder, "bundle", "a.scenario.ts");
  assert.match(stderr, /^error NR-HOST-ENCODING: the file is UTF-16LE with a byte-order mark, not plain UTF-8\n/);
  assert.equal(status, 64);
});

test("nomos-run verifies a downloaded executable even if it or its checksum file was renamed", (t) => {
  const folder = scratch(t);
  const about = runAlone(folder, "about", "--json").stdout;
  const path = join(folder, "nomos-run-9.9 (1).0-linux");
  writeFileSync(path, `#!/bin/sh\n/bin/cat <<'END'\n${about}\nEND\n`);
  chmodSync(path, 0o755);
  const sha256 = createHash("sha256").update(readFileSync(path)).digest("hex");
  const sums = `${"0".repeat(64)} *other\r\n${sha256.toUpperCase()} *nomos-run-9.9.0-linux\r\n`;
  writeFileSync(join(folder, "SHA256SUMS"), `${"0".repeat(64)}  older\n`);
  writeFileSync(join(folder, "SHA256SUMS (1)"), Buffer.from(`\ufeff${sums}`, "utf16le"));
  const { status, stdout, stderr } = runAlone(folder, "upgrade", "--check", path);
  assert.deepEqual([status, stderr], [0, ""]);
  assert.match(stdout, /which matches SHA256SUMS \(1\)\nit is the same build as this one\n$/);
});
