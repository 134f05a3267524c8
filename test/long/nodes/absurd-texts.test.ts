import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { logLines } from "../../../lib/host/run-folder/log-lines.ts";
import { LogReader } from "../../../lib/host/run-folder/node-logs.ts";
import { complaintIn } from "../../../lib/model/evidence/log-groups.ts";
import { asTextLine } from "../../../lib/model/logs/log-json.ts";
import { panicIn, plainLine, timeOfLine } from "../../../lib/model/logs/log-text.ts";
import { parseExposition } from "../../../lib/model/telemetry/parse-exposition.ts";
import { differenceIn, type Exchange } from "../../../lib/nodes/logos/assumptions/answers.ts";
import { logosProtocol } from "../../../lib/nodes/logos/protocol.ts";
import { evictedIn, proposalIn } from "../../../lib/nodes/real/proposals.ts";
import { slotsForBlocks } from "../../../lib/workloads/steps/deadline.ts";
import { ends, HUGE, rounds } from "../../support/absurd.ts";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";

const MIB = 2 ** 20;
const NUMBERS = [0, -1, 0.5, "1e999", "9".repeat(400), 2n ** 64n, ...HUGE].map(String);

test("the parsers of a real node's answers accept or refuse absurd values, and don't throw", () => {
  const folder = join(import.meta.dirname, "../../unit/nodes/logos/recorded/trials");
  const exchanges = readdirSync(folder).flatMap(
    (name): Exchange[] => JSON.parse(readFileSync(join(folder, name), "utf8")).exchanges,
  );
  const values = [
    ...NUMBERS,
    "null",
    '""',
    `"${"ab".repeat(70_000)}"`,
    `[${"1,".repeat(70_000)}1]`,
    "[".repeat(9_999) + "]".repeat(9_999),
  ];
  for (const [what, random] of rounds("real answers", 500)) {
    const exchange = random.pick(exchanges);
    const places = [...exchange.answer.matchAll(/(?<=^|[:,[])(?:\d+|"[^"]*"|\[[^[\]]*\])(?=[,}\]]|$)/g)];
    if (places.length === 0) continue;
    const { 0: value, index, input } = random.pick(places);
    const answer = input.slice(0, index) + random.pick(values) + input.slice(index + value.length);
    ends(what, () => differenceIn({ ...exchange, answer }));
  }
});

const LINES = [
  "2026-08-19T10:00:00.5Z \u001b[31mERROR\u001b[0m chain::service: Error processing block: Invalid { reason: Late }",
  "INFO Chain recovery finished tip_height=7",
  "INFO epoch transition old_epoch=Epoch(1) new_epoch=Epoch(2) old_total_stake=9 new_total_stake=9 slot=Slot(60)",
  "ERROR UnresolvedReference { prefix: TxHashPrefix([1, 2]) }",
  `INFO proposed block HeaderId(${"a".repeat(64)}) with 3 transactions (2 removed)`,
  "thread 'main' (7) panicked at 'gone', src/a.rs:1:2",
  'WARN said A panic occurred panic_payload="gone" panic_location="a.rs:1"',
  '{"level":50,"msg":"A panic occurred","fields":{"n":1}}',
  'requests_total{status="500"} 12 34',
  "\u009dtitle\u0007",
];

function readLine(what: string, line: string): void {
  const readers = [plainLine, asTextLine, timeOfLine, complaintIn, panicIn, proposalIn, evictedIn];
  const read = ends(what, () => [
    logosProtocol.readLine?.(line),
    parseExposition(line).length,
    readers.map((reader) => reader(line)),
  ]);
  JSON.stringify(read, (_key, value) => {
    assert.ok(typeof value !== "number" || Number.isFinite(value), `${what}: an event can't hold ${value}`);
    return value;
  });
}

test("the log parsers return only numbers that an event can hold", () => {
  for (const line of LINES) for (const number of NUMBERS) readLine(line, line.replace(/\d+/g, number));
});

test("the log parsers finish in time on the longest lines", SLOW, () => {
  for (const part of ["said A panic occurred ", "\u009d", "UnresolvedReference "]) readLine(part, "".padEnd(MIB, part));
  for (const [what, random] of rounds("lines", 40)) {
    const line = random.pick(LINES);
    const from = random.int(0, line.length - 1);
    const to = random.pick([from + 1, random.int(from + 1, line.length)]);
    readLine(what, line.slice(0, from).padEnd(MIB, line.slice(from, to)) + random.pick(["", line.slice(to)]));
  }
});

test("a very long log line is read in pieces, and nothing of it is lost", (t) => {
  const folder = scratch(t);
  const [path, long] = [join(folder, "logs/a.log"), `${"x".repeat(5.5 * MIB)}panic`];
  mkdirSync(join(folder, "logs"));
  writeFileSync(path, `first\n${long}\nlast`);
  for (const lines of [[...logLines(path)], [...new LogReader(folder, "a").lines(true)].map(({ text }) => text)]) {
    assert.ok(lines.every(({ length }) => length <= MIB));
    assert.deepEqual([lines.shift(), lines.pop(), lines.join("") === long], ["first", "last", true]);
  }
});

test("a deadline can be computed even for a wait for an absurdly large block height", () => {
  for (const blocks of HUGE) assert.ok(ends(`${blocks} blocks`, () => slotsForBlocks(blocks, 0.1)) > 10 * blocks);
});
