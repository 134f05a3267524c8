import assert from "node:assert/strict";
import { mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { Secrets } from "../../../lib/core/secrets.ts";
import { hideSecretsIn } from "../../../lib/host/run-folder/hide-secrets.ts";
import { scratch } from "../../support/program.ts";

const KEY = "CANARY-0123456789";
const secrets = new Secrets({ API_KEY: KEY });

test("logs and databases lose a secret that straddles two chunks, and keep everything else", (t) => {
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

test("files outside the run folder stay as they are, even if a node links to them", (t) => {
  const [folder, outside] = [scratch(t), scratch(t)];
  writeFileSync(join(outside, "key"), KEY);
  symlinkSync(outside, join(folder, "folder"));
  symlinkSync(join(outside, "key"), join(folder, "file"));
  assert.deepEqual(hideSecretsIn(folder, secrets), []);
  assert.equal(readFileSync(join(outside, "key"), "utf8"), KEY);
});
