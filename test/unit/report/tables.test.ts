import assert from "node:assert/strict";
import test from "node:test";
import { csvOf } from "../../../lib/report/tables.ts";

test("the CSV export escapes text so that it can't inject formulas, cells or rows", () => {
  const rows = [
    ["=1+1", " @A1", "-2", -2],
    ['a,"b"', "c;=d", "e\r\n\x1bf", null],
  ];
  const expected = `a,b,c,d\r\n'=1+1,' @A1,'-2,-2\r\n"a,""b""","c;=d",e \\x1bf,\r\n`;
  assert.equal(csvOf({ columns: ["a", "b", "c", "d"], rows }), expected);
});
