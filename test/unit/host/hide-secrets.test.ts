import assert from "node:assert/strict";
import { linkSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { gunzipSync, gzipSync } from "node:zlib";
import { Secrets } from "../../../lib/core/secrets.ts";
import { hideSecretsIn } from "../../../lib/host/run-folder/hide-secrets.ts";
import { scratch } from "../../support/program.ts";

const KEY = "CANARY-0123456789";
const secrets = new Secrets({ API_KEY: KEY });

test("redaction removes a secret that spans two chunks of a log or database, and keeps everything else", (t) => {
  const folder = scratch(t);
  mkdirSync(join(folder, "nodes"));
  const [log, database] = [join(folder, "validator-0.log"), join(folder, "nodes/node.db")];
  const before = "é\n".repeat(21_843);
  writeFileSync(log, `${before}${KEY}\nlast ${KEY}`, { mode: 0o600 });
  writeFileSync(database, `\0${before}${KEY}\0${KEY}`);
  assert.deepEqual(hideSecretsIn(folder, secrets), []);
  assert.equal(readFileSync(log, "utf8"), `${before}[secret:API_KEY]\nlast [secret:API_KEY]`);
  assert.equal(statSync(log).mode & 0o777, 0o600);
  const stars = "*".repeat(KEY.length);
  assert.equal(readFileSync(database, "utf8"), `\0${before}${stars}\0${stars}`);
});

test("redaction leaves files outside the run folder unchanged, even if a node links to them", (t) => {
  const [folder, outside] = [scratch(t), scratch(t)];
  writeFileSync(join(outside, "key"), KEY);
  writeFileSync(join(outside, "data"), `\0${KEY}`);
  linkSync(join(outside, "data"), join(folder, "hard"));
  symlinkSync(outside, join(folder, "folder"));
  symlinkSync(join(outside, "key"), join(folder, "file"));
  assert.deepEqual(hideSecretsIn(folder, secrets), []);
  assert.equal(readFileSync(join(outside, "key"), "utf8"), KEY);
  assert.equal(readFileSync(join(outside, "data"), "utf8"), `\0${KEY}`);
});

test("redaction changes only the bytes of a secret, in any encoding of the file and of the secret", (t) => {
  const secret = "Pässwort&0123456789";
  const encodings: Record<string, (text: string) => Buffer> = {
    latin1: (text) => Buffer.from(`café ${text} ±\r\n`, "latin1"),
    utf16le: (text) => Buffer.from(`\ufeffkey=${text}\r\n`, "utf16le"),
    utf16be: (text) => Buffer.from(`\ufeffkey=${text}\r\n`, "utf16le").swap16(),
  };
  const containers: Record<string, (bytes: Buffer) => Buffer> = {
    "no-zero": (bytes) => Buffer.concat([Buffer.of(0x89, 0xff), bytes, Buffer.of(0xc3, 0x28)]),
    "late-zero": (bytes) => Buffer.concat([Buffer.alloc(65_530, "x"), bytes, Buffer.of(0)]),
    "length-first": (bytes) => Buffer.concat([Buffer.of(1, bytes.length), bytes]),
    "cut-character": (bytes) => Buffer.concat([bytes, Buffer.of(0xc3)]),
  };
  const forms = [secret, encodeURIComponent(secret), Buffer.from(secret).toString("hex")];
  const cases = forms.flatMap((form, i) => [
    ...Object.entries(encodings).map(
      ([name, encode]) => [name + i, encode(form), encode("*".repeat(form.length))] as const,
    ),
    ...Object.entries(containers).map(
      ([name, wrap]) => [name + i, wrap(Buffer.from(form)), wrap(Buffer.alloc(Buffer.byteLength(form), "*"))] as const,
    ),
  ]);
  for (const [name, before, after] of cases) {
    // Each file gets its own folder, because redaction must not depend on finding the secret in another file.
    const path = join(scratch(t), name);
    writeFileSync(path, before);
    assert.deepEqual(hideSecretsIn(join(path, ".."), new Secrets({ DB_PASSWORD: secret })), []);
    assert.ok(readFileSync(path).equals(after), name);
  }
});

test("redaction leaves a snapshot's archive unchanged, and warns if it contains a secret", (t) => {
  const folder = scratch(t);
  mkdirSync(join(folder, "snapshots/early"), { recursive: true });
  const archive = join(folder, "snapshots/early/validator-0.tgz");
  writeFileSync(archive, `\0${KEY}`);
  assert.match(hideSecretsIn(folder, secrets).join(), /validator-0\.tgz may still have secrets/);
  assert.equal(readFileSync(archive, "utf8"), `\0${KEY}`);
});

test("redaction reaches into a compressed log, and keeps the run's own documents readable", (t) => {
  const folder = scratch(t);
  writeFileSync(join(folder, "old.log.gz"), gzipSync(`${KEY} listen\n`));
  writeFileSync(join(folder, "binding.json"), '{"listen":1}');
  assert.deepEqual(hideSecretsIn(folder, secrets.with([["PW", "listen"]])), []);
  assert.equal(gunzipSync(readFileSync(join(folder, "old.log.gz"))).toString(), "[secret:API_KEY] [secret:PW]\n");
  assert.equal(readFileSync(join(folder, "binding.json"), "utf8"), '{"listen":1}');
});
