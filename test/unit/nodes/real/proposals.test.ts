import assert from "node:assert/strict";
import test from "node:test";
import { timeOfLine } from "../../../../lib/model/logs/log-text.ts";
import { proposalIn } from "../../../../lib/nodes/real/proposals.ts";

const ID = "5e81b9bc35d5cd6697574a46d8fb4e6482f870bd8377b5eda4a0cb5b933b0004";
const BYTES = [...Buffer.from(ID, "hex")].join(", ");
const coloured = (level: string, target: string, text: string) =>
  `\x1b[2m2026-12-26T12:29:51.988000Z\x1b[0m \x1b[32m${level}\x1b[0m \x1b[2m${target}\x1b[0m\x1b[2m:\x1b[0m ${text}`;

test("block proposals and their times are parsed from the coloured logs of both node generations", () => {
  for (const text of [
    `proposed block HeaderId(${ID}) with 0 transactions (0 removed)`,
    `proposed block with id HeaderId([${BYTES}]) containing 2 transactions (0 removed)`,
  ]) {
    const line = coloured(" INFO", "chain_leader", text);
    assert.deepEqual([proposalIn(line), timeOfLine(line)], [ID, Date.parse("2026-12-26T12:29:51.988Z")]);
  }
});

test("truncated log lines and other mentions of a block aren't parsed as block proposals", () => {
  for (const text of [
    `Failed to apply our own proposed block HeaderId(${ID}): FutureBlock`,
    `Received proposal with ID: HeaderId(${ID})`,
    `proposed block HeaderId(${ID.slice(0, 40)}`,
    `proposed block with id HeaderId([${BYTES.slice(0, -3)}])`,
  ]) {
    assert.equal(proposalIn(coloured("ERROR", "chain_leader::service", text)), null, text);
  }
});
