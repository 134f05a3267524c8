import assert from "node:assert/strict";
import test, { describe } from "node:test";
import { parseExactly } from "../../../lib/core/canonical-json.ts";
import { CodedError } from "../../../lib/core/errors.ts";
import { checksumOf, readChecksums } from "../../../lib/host/files/checksum-file.ts";
import { decodeText, notPlainUtf8 } from "../../../lib/host/files/text-file.ts";
import { readSource } from "../../../lib/scenario/loader/modules.ts";
import { asWindows1252, SAVED_AS } from "../../support/saved-as.ts";

const TEXT = 'export const city = "Köln – 東京"; // größer\nexport const n = 1;\n';

/** Returns the location and message of the encoding error in these bytes. */
function problemOf(bytes: Uint8Array): string {
  try {
    decodeText(bytes, "F");
  } catch (error) {
    assert.ok(error instanceof CodedError && error.code === "NR-HOST-ENCODING", String(error));
    return `${error.at}: ${error.message}`;
  }
  return "nothing";
}

describe("supported encodings and line endings", () => {
  for (const [how, save] of Object.entries(SAVED_AS)) {
    test(`nomos-run reads a file that was saved with ${how}`, () => {
      assert.equal(readSource(Buffer.from(save(TEXT)), "/a.ts").text, TEXT);
      assert.equal(readSource(Buffer.from(save("")), "/a.ts").text, "");
    });
  }
});

test("the text file reader rejects unsupported encodings, naming the encoding and the first affected line", () => {
  assert.equal(problemOf(Buffer.from(TEXT)), "nothing");
  assert.equal(
    problemOf(asWindows1252("a\r\nb\ncafé\nü")),
    "F:3: the file is not UTF-8 but probably Windows-1252: it has the byte E9",
  );
  const cyrillic = Buffer.from([0x61, 0x0a, 0xef, 0xf0, 0xee, 0xe2, 0xe5, 0xf0, 0xea, 0xe0]);
  assert.equal(
    problemOf(cyrillic),
    "F:2: the file is not UTF-8 but a regional encoding, such as Windows-1251 or Shift JIS: it has the byte EF",
  );
  assert.equal(
    problemOf(Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0])),
    "F: the file is UTF-32LE, which is not supported",
  );
  const cut = Buffer.from(`\ufeff${TEXT}`, "utf16le").subarray(0, -1);
  assert.equal(problemOf(cut), "F: the file is UTF-16LE, but damaged or incomplete");
  const isNotText = /^F: the file contains NUL bytes: it is binary, or UTF-16\/32 without a byte-order mark$/;
  for (const [what, bytes] of Object.entries({
    "a picture": Buffer.from("\x89PNG\r\n\x1a\n\0\0\0\rIHDR", "latin1"),
    "zeros, as a crash leaves them": Buffer.alloc(5000),
    "UTF-32 without a mark": Buffer.from(Array.from(TEXT).flatMap((c) => [c.charCodeAt(0), 0, 0, 0])),
    "Chinese in UTF-16 without a mark": Buffer.from(`// ${"\u7f51\u7edc".repeat(3000)}\n${TEXT}`, "utf16le"),
  })) {
    assert.match(problemOf(bytes), isNotText, what);
  }
  assert.equal(problemOf(Buffer.from('const separator = "\0";')), "nothing");
  assert.equal(notPlainUtf8(Buffer.from(TEXT), "F"), undefined);
  assert.match(notPlainUtf8(Buffer.from(`\ufeff${TEXT}`), "F")?.message ?? "", /UTF-8 with a byte-order mark/);
});

test("a UTF-8 file's digest is the hash of its text, and the same text in UTF-16 has a different digest", () => {
  for (const text of [TEXT, `\ufeff${TEXT}`, TEXT.replaceAll("\n", "\r\n")]) {
    assert.equal(readSource(Buffer.from(text), "/a.ts").digested, text);
  }
  const digested = (text: string) => readSource(Buffer.from(text, "utf16le"), "/a.ts").digested;
  assert.notEqual(digested(TEXT), digested(TEXT.replace("ö", "ü")));
});

test("nomos-run reads package.json as Node does, whatever encoding its comments have", () => {
  const { text, isPlain } = readSource(Buffer.from(asWindows1252("// Jürgen\n")), "/a/node_modules/b/i.js");
  assert.deepEqual([text, isPlain], ["// J\ufffdrgen\n", true]);
});

test("the JSON parser returns an integer as a string of digits only if it doesn't fit in a number", () => {
  const digits: string[] = [];
  const keep = (each: string) => {
    digits.push(each);
    return each;
  };
  const text =
    '{"a":[1234567890123456789,9007199254740992,-9223372036854775808,1152921504606846976,0.123456789012345,1e21,"12345678901234567890"]}';
  assert.deepEqual(parseExactly(text, keep), {
    a: [
      "1234567890123456789",
      9_007_199_254_740_992,
      "-9223372036854775808",
      "1152921504606846976",
      0.123_456_789_012_345,
      1e21,
      "12345678901234567890",
    ],
  });
  assert.equal(digits.length, 3);
});

test("nomos-run finds a checksum under a file's original name after a browser renamed the copy, in every checksum format", () => {
  const [a, b, c] = ["a", "b", "c"].map((digit) => digit.repeat(64)) as [string, string, string];
  const sums = readChecksums(
    `\r\n${a}  ./name.tgz\r\n${b.toUpperCase()} *other-1.0 (2)\r\nSHA256 (tag ged) = ${c}\r\n# no`,
  );
  assert.equal(sums.length, 3);
  for (const name of ["name.tgz", "name (1).tgz", "name(2).tgz", "name - Copy.tgz", "name copy 3.tgz"]) {
    assert.equal(checksumOf(`/downloads/${name}`, sums)?.sha256, a, name);
  }
  assert.equal(checksumOf("/other-1.0 (2)", sums)?.sha256, b);
  assert.equal(checksumOf("/tag ged", sums)?.sha256, c);
  assert.equal(checksumOf("/name2.tgz", sums), undefined);
  assert.equal(checksumOf("/any", readChecksums(`${a}\n`))?.sha256, a);
});
