import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import test, { type TestContext } from "node:test";
import { crc32, deflateRawSync } from "node:zlib";
import { create } from "tar";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";

const RED = join(import.meta.dirname, "d27e257/sim-red");
const OPENED = /^FAILED {2}red, run sim-/;

/** Returns a new folder with a copy of the run at each of these paths. */
function copies(t: TestContext, ...paths: readonly string[]): string {
  const cwd = scratch(t);
  for (const path of paths) cpSync(RED, join(cwd, path), { recursive: true });
  return cwd;
}

/** Builds a zip archive of files, by name. */
function zipOf(files: readonly (readonly [name: string, content: Buffer])[]): Buffer {
  const words = (...values: readonly number[]) => Buffer.from(Uint32Array.from(values).buffer);
  const halves = (...values: readonly number[]) => Buffer.from(Uint16Array.from(values).buffer);
  let offset = 0;
  const entries = files.map(([name, content]) => {
    const packed = deflateRawSync(content);
    const sizes = words(crc32(content), packed.length, content.length);
    const shared = Buffer.concat([halves(20, 0, 8, 0, 33), sizes, halves(name.length, 0)]);
    const body = Buffer.concat([words(0x04034b50), shared, Buffer.from(name), packed]);
    const listed = Buffer.concat([
      words(0x02014b50),
      halves(20),
      shared,
      halves(0, 0, 0),
      words(0, offset),
      Buffer.from(name),
    ]);
    offset += body.length;
    return { body, listed };
  });
  const directory = Buffer.concat(entries.map(({ listed }) => listed));
  const end = [words(0x06054b50), halves(0, 0, files.length, files.length), words(directory.length, offset), halves(0)];
  return Buffer.concat([...entries.map(({ body }) => body), directory, ...end]);
}

/** Returns the files of the run, with `prefix` in front of their names. */
function filesIn(prefix: string): (readonly [string, Buffer])[] {
  return readdirSync(RED, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .map((path) => [prefix + relative(RED, path), readFileSync(path)]);
}

async function assertRefused(args: readonly string[], cwd: string, code: number, says: RegExp): Promise<void> {
  const answer = await ask(args, { cwd });
  assert.match(answer.stderr, says);
  assert.equal(answer.code, code);
}

test("a copied run opens by its folder's name, as the current folder, and by its files", async (t) => {
  const cwd = copies(t, "colleague", "artefact/job/.nomos-run/runs/sim-1", "latest");
  for (const written of [
    "colleague",
    "colleague/",
    "colleague/run.json",
    "colleague/events.ndjson",
    "artefact",
    "latest",
  ])
    assert.match((await ask(["why", written], { cwd })).stdout, OPENED, written);
  for (const written of [".", "run.json"])
    assert.match((await ask(["why", written], { cwd: join(cwd, "colleague") })).stdout, OPENED, written);
  assert.match((await ask(["why", ".."], { cwd: join(cwd, "colleague/logs") })).stdout, OPENED);
});

test("a run can be opened by the start of its id, even if an unrelated folder has that name", async (t) => {
  const cwd = copies(t, ".nomos-run/runs/sim-1");
  mkdirSync(join(cwd, "sim"));
  assert.match((await ask(["why", "sim"], { cwd })).stdout, OPENED);
});

test("a run opens from a zip or tar archive, in any folder layout", async (t) => {
  const cwd = copies(t, "out/runs/sim-1");
  symlinkSync(join(cwd, "out/runs/sim-1"), join(cwd, "out/latest"));
  create({ file: join(cwd, "run.tar.gz"), cwd, gzip: true, sync: true }, ["out"]);
  create({ file: join(cwd, "run.tar"), cwd: RED, sync: true }, ["."]);
  const zips = {
    "flat.zip": filesIn(""),
    "windows.zip": filesIn("run/").map(([name, content]) => [name.replaceAll("/", "\\"), content] as const),
    "artefact.zip": [...filesIn("job/out/latest/"), ...filesIn("job/out/runs/sim-1/")],
    "nested.zip": [["upload/run.tar.gz", readFileSync(join(cwd, "run.tar.gz"))] as const],
  };
  for (const [name, files] of Object.entries(zips)) writeFileSync(join(cwd, name), zipOf(files));
  for (const written of ["run.tar.gz", "run.tar", ...Object.keys(zips)]) {
    const { stdout, stderr } = await ask(["why", written], { cwd });
    assert.match(stdout, OPENED, `${written}: ${stderr}`);
  }
});

test("every command that reads a run opens an archive, which is unpacked once", async (t) => {
  const cwd = copies(t, "colleague");
  writeFileSync(join(cwd, "a.zip"), zipOf(filesIn("run/")));
  assert.match((await ask(["recheck", "a.zip"], { cwd })).stdout, /the verdict is unchanged: failed/);
  assert.ok(existsSync((await ask(["report", "a.zip"], { cwd })).stdout.trim()));
  for (const args of [
    ["logs", "a.zip"],
    ["export", "a.zip", "--json"],
    ["diff", "a.zip", "colleague"],
  ]) {
    const { code, stderr } = await ask(args, { cwd });
    assert.deepEqual([code, stderr], [0, ""], args[0]);
  }
  assert.equal(readdirSync(join(cwd, ".nomos-run/unpacked")).length, 1);
});

test("an archive with several runs lists their names, and each run can be opened by name", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "two.zip"), zipOf([...filesIn("a/"), ...filesIn("b/")]));
  const { stderr } = await ask(["why", "two.zip"], { cwd });
  assert.match(stderr, /^error NR-CLI-RUN-UNKNOWN: two.zip has 2 runs in it/);
  const [choice = ""] = /\S+\/a(?=,)/.exec(stderr) ?? [];
  assert.match((await ask(["why", choice], { cwd })).stdout, OPENED);
});

test("a run opens from a zip archive that is padded with zeros", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "padded.zip"), Buffer.concat([zipOf(filesIn("")), Buffer.alloc(512)]));
  assert.match((await ask(["why", "padded.zip"], { cwd })).stdout, OPENED);
});

test("a damaged archive is refused with the reason, and leaves nothing behind", async (t) => {
  const cwd = scratch(t);
  const whole = zipOf(filesIn(""));
  const text = Buffer.from("text");
  const miscounted = zipOf([["a", text]]);
  miscounted.writeUInt32LE(0, miscounted.indexOf("PK\x01\x02") + 16);
  create({ file: join(cwd, "whole.tgz"), cwd: RED, gzip: true, sync: true }, ["."]);
  for (const [content, says] of [
    [whole.subarray(0, whole.length >> 1), /it is cut off/],
    [readFileSync(join(cwd, "whole.tgz")).subarray(0, 5_000), /unexpected end|truncated/i],
    [miscounted, /a doesn't match its checksum/],
    [zipOf([["../outside", text]]), /\.\.\/outside leads out of the folder/],
  ] as const) {
    writeFileSync(join(cwd, "bad"), content);
    await assertRefused(["why", "bad"], cwd, 3, new RegExp(`^error NR-HOST-ARCHIVE: .*${says.source}`, "is"));
    assert.deepEqual(readdirSync(join(cwd, ".nomos-run/unpacked")), []);
  }
  writeFileSync(join(cwd, "other.zip"), zipOf([["notes.txt", text]]));
  await assertRefused(["why", "other.zip"], cwd, 64, /other.zip has no run in it/);
  cpSync(join(RED, "run.json"), join(cwd, "run.json"));
  await assertRefused(["why", "run.json"], cwd, 64, /Copy the whole folder of the run/);
});

test("a copied run that lacks a file reports that file, and isn't called unfinished if the run finished", async (t) => {
  const cwd = copies(t, "a", "b");
  rmSync(join(cwd, "a/run.json"));
  const { stdout } = await ask(["why", "a"], { cwd });
  assert.match(stdout, /^INCOMPLETE {2}red, .*\n {2}run.json is missing: the events show that the run finished/);
  assert.match(stdout, /transaction-inclusion failed/);
  await assertRefused(["recheck", "a"], cwd, 3, /^error NR-EVIDENCE-CUT: run.json is missing: .* copied\s+without/s);
  rmSync(join(cwd, "b/events.ndjson"));
  assert.match((await ask(["why", "b"], { cwd })).stdout, /events.ndjson is missing/);
});

test("the error for an event file that was converted in transit names the conversion", async (t) => {
  const cwd = copies(t, "a");
  const stream = readFileSync(join(RED, "events.ndjson"), "utf8");
  for (const [content, says] of [
    [stream.replaceAll("\n", "\r\n"), /^error NR-EVIDENCE-ALTERED: the file's line endings were changed to CRLF/],
    [`\ufeff${stream}`, /^error NR-EVIDENCE-ALTERED: the file begins with a byte order mark/],
  ] as const) {
    writeFileSync(join(cwd, "a/events.ndjson"), content);
    for (const command of ["why", "recheck"]) await assertRefused([command, "a"], cwd, 3, says);
  }
});
