import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { CodedError } from "../../../lib/core/errors.ts";
import { readKeys } from "../../../lib/deployers/attached/keys.ts";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";
import { asWindows1252, SAVED_AS } from "../../support/saved-as.ts";

const SECRET = "aa11".repeat(16);
const entry = (value: string) => `{\n  "secret": "${SECRET}", "note": "${"bb".repeat(32)}", "value": ${value} }`;

test("wallet key files are read in every supported encoding, and amounts keep all their digits", (t) => {
  const folder = scratch(t);
  const amounts = [
    "1",
    '"100"',
    "9007199254740993",
    "1234567890123456789",
    "1000000000000000000",
    "1.5e18",
    '"18446744073709551615"',
  ];
  const text = `[${amounts.map(entry).join(",\n")}]\n`;
  const read = (name: string, bytes: string | Uint8Array) => {
    writeFileSync(join(folder, name), bytes);
    return readKeys(join(folder, name)).map(({ value, secret }) => [value, Buffer.from(secret).toString("hex")]);
  };
  const wanted = [
    1n,
    100n,
    9_007_199_254_740_993n,
    1_234_567_890_123_456_789n,
    10n ** 18n,
    15n * 10n ** 17n,
    2n ** 64n - 1n,
  ];
  const clean = read("keys.json", text);
  assert.deepEqual(
    clean,
    wanted.map((value) => [value, SECRET]),
  );
  for (const [how, save] of Object.entries(SAVED_AS)) assert.deepEqual(read("as saved.json", save(text)), clean, how);
  read("schlu\u0308ssel#1 (1).json", text);
  assert.equal(readKeys(join(folder, "schl\u00fcssel#1 (1).json")).length, amounts.length);
});

test("an invalid wallet key file is refused without showing a secret", (t) => {
  const path = join(scratch(t), "keys.json");
  for (const [bytes, says] of [
    [
      `[${entry("18446744073709551616")}]`,
      /value of entry 1 is 18446744073709551616; the maximum is 18446744073709551615/,
    ],
    [`[${entry("1234567890123456789.5")}]`, /value of entry 1 is not a positive whole number/],
    [`[${entry("1.2345678901234567891e18")}]`, /value of entry 1 is not a positive whole number/],
    [`[${entry("-5")}]`, /value of entry 1 is not a positive whole number/],
    [asWindows1252(`[${entry('"ü"')}]`), /the file is not UTF-8 but probably Windows-1252: it has the byte FC/],
    ["", /it is not JSON/],
  ] as const) {
    writeFileSync(path, bytes);
    assert.throws(
      () => readKeys(path),
      (error) => {
        assert.ok(error instanceof CodedError);
        assert.match(error.message, says);
        assert.doesNotMatch(`${error.message} ${error.hint}`, /aa11/);
        return true;
      },
    );
  }
});

test("the reader of wallet key files reads all wallets from a file with a byte-order mark and large amounts", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "keys.json"), `\ufeff[${entry('"100"')},${entry("1234567890123456789")}]`);
  const plan =
    'scenario("pay").topologyWith((t) => t.validators(1)).wallets(10).transactionsWith((txs) => txs.rate(1))';
  writeFileSync(
    join(cwd, "pay.scenario.ts"),
    `import { scenario } from "nomos-run";\nexport default ${plan}.withRunDuration("90s").build();\n`,
  );
  const node = "validator-0=http://127.0.0.1:1";
  const args = ["attach", "pay.scenario.ts", "--node", node, "--allow-writes", "--keys", "keys.json"];
  const { code, stderr } = await ask(args, { cwd });
  assert.match(stderr, /NR-ATTACH-WALLETS\n.*but there are keys for only 2/);
  assert.equal(code, 64);
});
