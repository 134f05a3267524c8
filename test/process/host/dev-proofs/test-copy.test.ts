import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { after, test } from "node:test";
import { randomStream } from "../../../../lib/core/random.ts";
import { HEADER, NotCopyable } from "../../../../lib/host/dev-proofs/embedded-keys.ts";
import {
  cachedTestCopies,
  cachedTestCopy,
  runsTestCopy,
  writeTestCopy,
} from "../../../../lib/host/dev-proofs/test-copy.ts";
import { temporaryFolder } from "../../../../lib/host/files/temporary-folder.ts";
import { circuitIn, executableWith, type Factor, withKeys } from "../../../support/dev-proofs/circuit.ts";
import { snarkjs } from "../../../support/dev-proofs/snarkjs.ts";

const folder = temporaryFolder("nomos-run-test-");
after(() => folder[Symbol.dispose]());
after(async () => (await snarkjs.curves.getCurveFromName("bn128")).terminate());
let files = 0;
const newPath = () => join(folder.path, `file-${files++}`);

function saved(content: Buffer | string): string {
  const path = newPath();
  writeFileSync(path, content, { mode: 0o755 });
  return path;
}

async function copied(content: Buffer): Promise<Buffer> {
  const path = newPath();
  await writeTestCopy(saved(content), path);
  return readFileSync(path);
}

async function circuits(factor: Factor = 1) {
  const { file, layout } = executableWith(factor);
  return { real: circuitIn(file, layout), light: circuitIn(await copied(file), layout) };
}

async function assertRefused(content: Buffer | string, reason: RegExp, what = ""): Promise<void> {
  const path = newPath();
  const isRefusal = (thrown: unknown) => thrown instanceof NotCopyable && reason.test(thrown.message);
  await assert.rejects(writeTestCopy(saved(content), path), isRefusal, what);
  assert.equal(existsSync(path), false, what);
}

type Circuit = ReturnType<typeof circuitIn>;
const prove = ({ provingKey, witnessOf }: Circuit, a = 7n) => snarkjs.groth16.prove(provingKey, witnessOf(3n, a));
const accepts = ({ verificationKey }: Circuit, { publicSignals, proof }: Awaited<ReturnType<typeof prove>>) =>
  snarkjs.groth16.verify(verificationKey, publicSignals, proof);

test("a proof made with dev keys, the throw-away keys of a node's test copy, is valid only for its own public inputs", async () => {
  const { real, light } = await circuits();
  const [proved, other] = [await prove(light), await prove(light, 8n)];
  assert.deepEqual(proved.publicSignals, (await prove(real)).publicSignals);
  assert.equal(await accepts(light, proved), true);
  for (const [i, signal] of proved.publicSignals.entries()) {
    const publicSignals = proved.publicSignals.with(i, String(BigInt(signal) + 1n));
    assert.equal(await accepts(light, { ...proved, publicSignals }), false, `input ${i}`);
  }
  assert.equal(await accepts(light, { ...proved, proof: other.proof }), false);
});

test("real keys and dev keys reject each other's proofs", async () => {
  const { real, light } = await circuits();
  const ofReal = await prove(real);
  assert.equal(await accepts(real, ofReal), true);
  assert.equal(await accepts(light, ofReal), false);
  assert.equal(await accepts(real, await prove(light)), false);
});

test("the test copies of two node builds stay incompatible if their circuits differ in one coefficient", async () => {
  const [first, second] = [await circuits(1), await circuits(2)];
  assert.equal(await accepts(second.real, await prove(first.real)), false);
  assert.equal(await accepts(second.light, await prove(first.light)), false);
});

test("a test copy of a node executable differs from the original only in its keys, and only its owner can use it", async () => {
  const { file, layout } = executableWith();
  const [original, path] = [saved(file), newPath()];
  await writeTestCopy(original, path);
  assert.deepEqual(readFileSync(original), file);
  assert.equal(statSync(path).mode & 0o777, 0o700);
  const withoutKeys = (content: Buffer) =>
    Object.values(layout).reduce((rest, [from, to]) => rest.fill(0, from, to), Buffer.from(content));
  assert.deepEqual(withoutKeys(readFileSync(path)), withoutKeys(file));
  assert.deepEqual([await runsTestCopy(original), await runsTestCopy(path)], [false, true]);
  await assert.rejects(writeTestCopy(original, original), { code: "NR-HOST-WRITE" });
  assert.deepEqual(readFileSync(original), file);
});

test("a wrapper script counts as a test copy if it starts a test copy", async () => {
  const [original, copy] = [saved(executableWith().file), newPath()];
  await writeTestCopy(original, copy);
  const starts = (line: string) => runsTestCopy(saved(`#!/bin/sh\n${line} "$@"\n`));
  assert.equal(await starts(`exec ${copy}`), true);
  assert.equal(await starts(`exec "$(dirname "$0")/${basename(copy)}"`), true);
  assert.equal(await starts(`# exec ${copy}\nexec ${original}`), false);
});

test("a test copy gets dev keys for every circuit in the executable", async () => {
  const first = executableWith(1);
  const second = withKeys(first.file, 2);
  const copy = await copied(second.file);
  for (const { layout } of [first, second]) {
    const light = circuitIn(copy, layout);
    assert.notDeepEqual(light.provingKey, circuitIn(second.file, layout).provingKey);
    assert.equal(await accepts(light, await prove(light)), true);
  }
});

test("an executable from which no test copy can be made is refused with the reason", async () => {
  const { file, layout } = executableWith();
  const without = (part: keyof typeof layout) => Buffer.from(file).fill(0xff, ...layout[part]);
  await assertRefused('#!/bin/sh\nexec node "$@"\n', /^is a script$/);
  await assertRefused(file.subarray(4), /^is no Linux executable$/);
  await assertRefused(Buffer.from(file).fill(0xff, 32, 40).fill(1, 56, 57), /^is no Linux executable$/);
  await assertRefused(without("provingKey"), /^embeds no proving key$/);
  await assertRefused(without("verificationKey"), /proving key without its verification key/);
  await assertRefused(withKeys(without("provingKey"), 2).file, /verification key without its proving key/);
  await assertRefused(without("table"), /table of signals/);
  await assertRefused(await copied(file), /^is a test copy already$/);
  for (const part of [layout.provingKey, layout.verificationKey]) {
    const digest = createHash("sha256")
      .update(file.subarray(...part))
      .digest();
    for (const form of [digest, Buffer.from(digest.toString("hex"))])
      await assertRefused(Buffer.concat([file, form]), /^checks the digests of its keys$/);
  }
});

test("no test copy is made from a truncated executable", async () => {
  const random = randomStream("cut off");
  const { file, layout } = executableWith();
  // Without the ELF section table, only the embedded keys can reveal that the file is truncated.
  const stripped = Buffer.from(file).fill(0, 40, 64);
  for (let round = 0; round < 60; round++) {
    const [content, end] = round % 2 === 0 ? [file, file.length] : [stripped, layout.table[1]];
    const length = random.int(0, end - 1);
    await assertRefused(content.subarray(0, length), /./, `${length} bytes in round ${round}`);
  }
});

test("no test copy is made if a bit is flipped in the key data that the copy relies on", async () => {
  const random = randomStream("damaged");
  const { file, layout } = executableWith();
  const [start, end] = layout.provingKey;
  const ranges: (readonly [number, number])[] = [[start, start + 12]];
  for (let at = start + 12; at < end; at += 12 + file.readUInt32LE(at + 4)) {
    const [section, body] = [file.readUInt32LE(at), at + 12];
    // The last section's length has no effect on the key.
    if (section !== 10) ranges.push([at, body]);
    if (section === 1 || section === 3) ranges.push([body, body + file.readUInt32LE(at + 4)]);
    if (section === 2) ranges.push([body + HEADER.prime, body + 36], [body + HEADER.variables, body + HEADER.end]);
  }
  for (const name of ["vk_alpha_1", "vk_beta_2", "vk_gamma_2", "vk_delta_2", "IC"]) {
    const field = file.indexOf(`"${name}"`, layout.verificationKey[0]);
    const number = file.indexOf('"', field + name.length + 2);
    ranges.push([field, field + name.length + 2], [number, number + 60]);
  }
  ranges.push([layout.table[0], layout.table[0] + 24]);
  for (const [from, to] of ranges) {
    for (let round = 0; round < 6; round++) {
      const [at, bit] = [random.int(from, to - 1), random.int(0, 7)];
      const damaged = Buffer.from(file);
      damaged.writeUInt8(file.readUInt8(at) ^ (1 << bit), at);
      await assertRefused(damaged, /./, `bit ${bit} of byte ${at}`);
    }
  }
});

test("the cache keeps one verified test copy for each distinct executable", async () => {
  const [cache, { file }] = [newPath(), executableWith()];
  const checked: string[] = [];
  const check = async (copy: string) => void checked.push(copy);
  const path = await cachedTestCopy(saved(file), cache, check);
  assert.match(basename(path), /^logos-blockchain-node-test-copy-/);
  assert.equal(await cachedTestCopy(saved(file), cache, check), path);
  assert.equal(checked.length, 1);
  const other = await cachedTestCopy(saved(executableWith(2).file), cache, check);
  writeFileSync(join(cache, "test-copies", "notes.txt"), "");
  assert.deepEqual((await cachedTestCopies(cache)).sort(), [path, other].sort());

  rmSync(path);
  const failing = () => Promise.reject(new NotCopyable("doesn't work"));
  await assert.rejects(cachedTestCopy(saved(file), cache, failing), /doesn't work/);
  assert.deepEqual(readdirSync(join(cache, "test-copies")).sort(), [basename(other), "notes.txt"]);
});

test("a test copy that was modified in the cache is made and verified again", async () => {
  const [cache, { file }] = [newPath(), executableWith()];
  let checks = 0;
  const use = () => cachedTestCopy(saved(file), cache, async () => void checks++);
  const whole = readFileSync(await use());
  for (const changed of [file, Buffer.from(whole).fill(0, 4_096)]) {
    const path = await use();
    writeFileSync(path, changed);
    // Set the modification time explicitly, because two quick writes may get the same timestamp.
    utimesSync(path, checks, checks);
    assert.ok(readFileSync(await use()).equals(whole));
  }
  assert.equal(checks, 3);
  chmodSync(await use(), 0o644);
  assert.equal(statSync(await use()).mode & 0o777, 0o700);
  assert.equal((await cachedTestCopies(cache)).length, 1);
});

test("a test copy is never stored in a cache that other users can write to", async () => {
  const cache = newPath();
  mkdirSync(cache);
  chmodSync(cache, 0o777);
  const copying = cachedTestCopy(saved(executableWith().file), cache, async () => undefined);
  await assert.rejects(copying, /needs a cache folder that only you can write to/);
});
