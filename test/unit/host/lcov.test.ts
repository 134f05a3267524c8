import assert from "node:assert/strict";
import test from "node:test";
import { functionsAt } from "../../../lib/host/line-counts/lcov.ts";

test("in line coverage, a line after the start of a Rust closure also counts for the function that encloses the closure", () => {
  for (const closure of ["_RNCNvCs1_4node5outer0B3_", "_ZN4node5outer28_$u7b$$u7b$closure$u7d$$u7d$17h01E"]) {
    const text = `SF:/a.rs\nFN:1,before\nFN:12,${closure}\nFN:10,outer\nFN:20,after\nend_of_record\n`;
    const at = (line: number) => [...functionsAt(text, new Map([["/a.rs", [line]]]))];
    assert.deepEqual([11, 15, 20].map(at), [["outer"], [closure, "outer"], ["after"]]);
  }
});
