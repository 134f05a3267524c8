import assert from "node:assert/strict";
import { appendFileSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { CodedError } from "../../../lib/core/errors.ts";
import { openLineWriter } from "../../../lib/host/run-folder/line-writer.ts";
import { scratch } from "../../support/program.ts";

test("the line writer has written all lines in order by the time it is closed", async (t) => {
  const path = join(scratch(t), "lines");
  const writer = await openLineWriter(path);
  for (let n = 0; n < 1_000; n++) writer.append(`line ${n}, Grüße\n`);
  await writer.close();
  assert.deepEqual(
    readFileSync(path, "utf8").trimEnd().split("\n"),
    Array.from({ length: 1_000 }, (_, n) => `line ${n}, Grüße`),
  );
});

const MEDDLING: Readonly<Record<string, readonly [(path: string) => void, RegExp]>> = {
  emptied: [(path) => truncateSync(path), /it has 0 bytes instead of 4/],
  lengthened: [(path) => appendFileSync(path, "more\n"), /it has 9 bytes instead of 4/],
  removed: [(path) => rmSync(path), /it no longer exists/],
  moved: [(path) => renameSync(path, `${path}.old`), /it no longer exists/],
  replaced: [
    (path) => {
      renameSync(path, `${path}.old`);
      writeFileSync(path, "one\n");
    },
    /it was replaced by another file/,
  ],
};

for (const [what, [meddle, says]] of Object.entries(MEDDLING)) {
  test(`the line writer reports an error on close if another program has ${what} the file`, async (t) => {
    const path = join(scratch(t), "lines");
    const writer = await openLineWriter(path);
    writer.append("one\n");
    while (readFileSync(path, "utf8") === "") await new Promise((next) => setImmediate(next));
    meddle(path);
    await assert.rejects(writer.close(), (thrown) => {
      assert.ok(thrown instanceof CodedError && thrown.code === "NR-HOST-WRITE");
      assert.match(thrown.message, says);
      return true;
    });
  });
}
