import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import test from "node:test";

test("COLUMNS sets the width of output that goes to a pipe", () => {
  const output = JSON.stringify(import.meta.resolve("../../../lib/cli/output.ts"));
  const script = `console.log(String((await import(${output})).outputOf("stdout").columns()))`;
  const widthWith = (COLUMNS: string) =>
    Number(execFileSync(process.execPath, ["--input-type=module", "-e", script], { env: { ...process.env, COLUMNS } }));
  assert.deepEqual(["100", "wide"].map(widthWith), [100, 120]);
});
