import assert from "node:assert/strict";
import test from "node:test";
import { AuditRecord } from "../../../../lib/expectations/ledger/record.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../../lib/nodes/logos/known-faults.ts";

/** Returns how many of eight nodes get a violation with these fields into the run's events. */
function countRecorded(fields: Record<string, string | boolean>): number {
  let count = 0;
  const record = new AuditRecord({ emit: () => void count++ } as never, LOGOS_KNOWN_FAULTS);
  for (let i = 0; i < 8; i++)
    record.violation({ kind: "included-but-pending", node: `validator-${i}`, text: "", fields });
  return count;
}

test("a violation that resembles a known bug is recorded for every node, because only some builds may be excused", () => {
  assert.equal(countRecorded({ after: "fork", wasHeld: false }), 8);
  assert.equal(countRecorded({ after: "restart" }), 5);
});
