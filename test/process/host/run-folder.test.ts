import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { after, before } from "node:test";
import { CodedError } from "../../../lib/core/errors.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { writeFileAtomically } from "../../../lib/host/files/atomic-files.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { type LineWriter, openLineWriter } from "../../../lib/host/run-folder/line-writer.ts";
import { createRunFolder, newRunId } from "../../../lib/host/run-folder/run-folder.ts";

let lab: string;
before(() => {
  lab = mkdtempSync(join(tmpdir(), "nomos-run-folder-"));
});
after(() => rmSync(lab, { recursive: true, force: true }));

const WALL_MS = Date.UTC(2026, 10, 23, 14, 33, 52, 123);

const coded = (code: string, message: RegExp) => (error: unknown) => {
  assert.ok(error instanceof CodedError);
  assert.equal(error.code, code);
  assert.match(error.message, message);
  return true;
};

test("run ids sort by time, and are unique even within one millisecond", () => {
  assert.match(newRunId(WALL_MS), /^20261123-143352123-[0-9a-hjkmnp-tv-z]{6}$/);
  assert.ok(newRunId(WALL_MS) < newRunId(WALL_MS + 1));
  assert.equal(new Set(Array.from({ length: 1_000 }, () => newRunId(WALL_MS))).size, 1_000);
});

test("twenty concurrent runs get separate folders, and the `latest` link points to one of them", async () => {
  const root = join(lab, "at-once");
  const make = () => createRunFolder({ root, nextId: () => newRunId(WALL_MS) });
  const folders = await Promise.all(Array.from({ length: 20 }, make));
  assert.equal(new Set(folders.map(({ path }) => path)).size, 20);
  const latest = readlinkSync(join(root, "latest"));
  assert.ok(folders.some(({ runId }) => latest === `runs/${runId}`));
  assert.deepEqual(readdirSync(root).sort(), ["latest", "runs"], "no temporary file is left");
  await folders[0]?.writeJson("run.json", { verdict: "passed" });
  assert.equal(readFileSync(join(folders[0]?.path ?? "", "run.json"), "utf8"), '{\n  "verdict": "passed"\n}\n');
});

test("other users can't enter a run folder, whatever the umask is", async (t) => {
  const usual = process.umask(0);
  t.after(() => process.umask(usual));
  const { path } = await createRunFolder({ root: join(lab, "closed"), nextId: () => "one" });
  assert.equal(statSync(path).mode & 0o777, 0o700);
});

test("a run never reuses an existing run folder", async () => {
  const root = join(lab, "taken");
  mkdirSync(join(root, "runs/one/logs"), { recursive: true });
  writeFileSync(join(root, "runs/one/run.json"), "evidence");
  const ids = ["one", "two"];
  const folder = await createRunFolder({ root, nextId: () => ids.shift() ?? "" });
  assert.equal(folder.runId, "two");
  assert.equal(readFileSync(join(root, "runs/one/run.json"), "utf8"), "evidence");
});

test("a run doesn't replace `latest` if it isn't a symbolic link", async () => {
  const root = join(lab, "foreign");
  mkdirSync(root);
  writeFileSync(join(root, "latest"), "mine");
  await assert.rejects(
    createRunFolder({ root, nextId: () => "one" }),
    coded("NR-HOST-WRITE", /latest can't be written: it exists and is not a symbolic link$/),
  );
  assert.equal(readFileSync(join(root, "latest"), "utf8"), "mine");
});

test("a run reports a coded error if the output folder's path is a file", async () => {
  const root = join(lab, "file");
  writeFileSync(root, "");
  await assert.rejects(createRunFolder({ root, nextId: () => "one" }), coded("NR-HOST-WRITE", /ENOTDIR/));
});

test("the line writer preserves order across many batches", async () => {
  const path = join(lab, "lines");
  const writer = await openLineWriter(path);
  for (let i = 0; i < 5_000; i++) {
    writer.append(`${i}\n`);
    if (i % 100 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  await writer.close();
  assert.equal(readFileSync(path, "utf8"), Array.from({ length: 5_000 }, (_, i) => `${i}\n`).join(""));
  await assert.rejects(openLineWriter(path), coded("NR-HOST-WRITE", /EEXIST/));
});

test("the line writer reports an error when the disk is too slow, instead of queueing indefinitely", async () => {
  const writer = await openLineWriter(join(lab, "flood"));
  const line = `${"x".repeat(1_024 * 1_024)}\n`;
  assert.throws(
    () => {
      for (let i = 0; i < 100; i++) writer.append(line);
    },
    coded("NR-HOST-WRITE", /is too slow: 6[45] MiB are queued$/),
  );
  await assert.rejects(writer.close());
});

test("in synchronous mode, every line is written before append returns", async () => {
  const path = join(lab, "line-by-line");
  const writer = await openLineWriter(path, { atOnce: true });
  const line = `${"x".repeat(1_024 * 1_024)}\n`;
  for (let i = 1; i <= 66; i++) {
    writer.append(line);
    assert.equal(statSync(path).size, i * line.length);
  }
  await writer.close();
});

const mayMount = process.platform === "linux" && process.getuid?.() === 0;
test("the line writer reports a coded error when the disk is full", {
  skip: mayMount ? false : "needs root to mount a small disk",
}, async (t) => {
  const disk = join(lab, "disk");
  mkdirSync(disk);
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=64k", "tmpfs", disk]);
  t.after(() => execFileSync("umount", [disk]));
  const full = coded("NR-HOST-DISK-FULL", /^the disk is full: .* can't be written \(ENOSPC\)$/);

  const { path, writeJson } = await createRunFolder({ root: disk, nextId: () => "one" });
  const writer = await openLineWriter(join(path, "events.ndjson"));
  await assert.rejects(fill(writer), full);
  await assert.rejects(writer.close(), full);

  await assert.rejects(writeJson("run.json", "x".repeat(100_000)), full);
  assert.ok(!existsSync(join(path, "run.json")));
  assert.deepEqual(readdirSync(path).sort(), ["events.ndjson", "logs"], "no temporary file is left");
});

/** Appends lines until a write fails, which happens a few batches after the disk fills up. */
async function fill(writer: LineWriter): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: "the writer to notice that the disk is full",
    timeoutMs: 20_000,
    intervalMs: 1,
    look: () => {
      writer.append(`${"x".repeat(10_000)}\n`);
      return { done: false, seen: "no error" };
    },
  });
}

test("a file is replaced atomically, and gets the requested permissions", async () => {
  const path = join(lab, "secret");
  await writeFileAtomically(path, "one", 0o600);
  await writeFileAtomically(path, "two", 0o600);
  assert.equal(readFileSync(path, "utf8"), "two");
  assert.match(execFileSync("ls", ["-l", path], { encoding: "utf8" }), /^-rw-------/);
  await assert.rejects(writeFileAtomically(join(lab, "no/such"), ""), coded("NR-HOST-WRITE", /ENOENT/));
});
