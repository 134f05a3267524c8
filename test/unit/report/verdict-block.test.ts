import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import { withQuoted } from "../../../lib/model/evidence/stream/migration.ts";
import { brokenLimits, limitSentence, showMetric } from "../../../lib/report/metrics.ts";
import { heightOf, shortIds } from "../../../lib/report/shorten.ts";
import { verdictBlock } from "../../../lib/report/verdict-block.ts";
import type { JudgedExpectation } from "../../../lib/runner/record/judged.ts";
import type { RunReport } from "../../../lib/runner/record/run-report.ts";
import { SLOW } from "../../support/marks.ts";
import { scratch } from "../../support/program.ts";
import { event, header, paper, report } from "./fixture.ts";

const HASH = "ab12".repeat(16);
const LONG = Array.from({ length: 400 }, (_, i) => `validator-${i} lost block ${HASH}`).join(", ");

function judged(name: string, more: Partial<JudgedExpectation> = {}): JudgedExpectation {
  return {
    expectation: name,
    kind: name,
    outcome: "passed",
    summary: LONG,
    figures: {},
    limits: {},
    findings: [],
    ...more,
  };
}

function many(count: number, more: Partial<JudgedExpectation> = {}): JudgedExpectation[] {
  return Array.from({ length: count }, (_, i) => judged(`${more.outcome ?? "passed"}-${i}`, more));
}

function block(run: Partial<RunReport>, events: readonly RunEvent[] = [], { columns = 100, verbose = false } = {}) {
  const shown = { ...header, folder: "/work/.nomos-run/runs/run-1", cwd: "/work", verbose };
  return verdictBlock({ ...report, errors: [], ...run }, shown, events, paper({ columns }));
}

const rowsOf = (text: string, columns = 100) => heightOf(text.trimEnd().split("\n"), columns);

test("a passing verdict fills at most 20 rows, however many expectations and adjusted values it has", SLOW, () => {
  const fitted = Array.from({ length: 9 }, (_, i) => ({ path: "a.maxShare", from: 1, to: 2, reason: `reason ${i}` }));
  for (const count of [1, 11, 14, 15, 200]) {
    const text = block({ verdict: "passed", why: "all passed", expectations: many(count), fitted });
    assert.ok(rowsOf(text) <= 20, text);
    assert.doesNotMatch(text, /[0-9a-f]{13}|[a-z][A-Z]/);
    assert.match(text, /^ {2}fitted +a\.maximum share from 1 to 2/m);
  }
});

test("a failing verdict fits 32 rows whatever its texts, and names the command that shows the rest", SLOW, () => {
  const findings = Array.from({ length: 20 }, (_, i) => `${i}: ${LONG}`);
  const log = Array.from({ length: 200 }, (_, i) => `line ${i}`).join("\n    ");
  const error = {
    code: "NR-RUN-NODE-DIED",
    message: `${"it died ".repeat(99)}:\n    ${log}`,
    quoted: log.split("\n    "),
    hint: "Look.",
    stage: "heal",
  };
  for (const columns of [60, 80, 100, 200]) {
    for (const count of [1, 2, 3, 5, 9, 60]) {
      const expectations = [...many(12), ...many(count, { outcome: "failed", findings })];
      const text = block({ name: "n".repeat(63), expectations, errors: count % 2 ? [error] : [] }, [], { columns });
      assert.ok(rowsOf(text, columns) <= 32, text);
      assert.doesNotMatch(text, /[0-9a-f]{13}/);
      assert.match(text, /^ {2}x failed-0: validator-0 lost block ab12ab12ab,/m);
      assert.match(text, /… \d+ more.*: nomos-run why run-1$/m);
      assert.match(text, /\nFAILED {2}n+.*\n(.*\n)* {2}next {4}nomos-run why run-1\n$/);
    }
  }
});

test("the verdict shortens a long diff to its changed lines, and a long log to its end", () => {
  const same = Array.from({ length: 100 }, (_, i) => `    ${i},`).join("\n");
  const why = `Expected values to be equal:\n${same}\n+   7,\n-   8,\n${same}`;
  const diff = block({}, [event(1, "workload.ended", { workload: "own", outcome: "failed", why, figures: {} })]);
  assert.ok(rowsOf(diff) <= 32, diff);
  assert.match(diff, /\n {4}\+ {3}7,\n {4}- {3}8,\n {4}… \d+ more lines: nomos-run recheck run-1 --verbose\n/);
  const message = `it died:\n${same}\n    panicked`;
  // Earlier versions recorded only the message.
  const errors = [withQuoted({ code: "NR-RUN-NODE-DIED", message, hint: "Look.", stage: "ready" })];
  const log = block({ verdict: "error", expectations: [], errors });
  assert.match(log, /\n {6}panicked\n {4}… \d+ more lines: nomos-run why run-1\n {4}Look\.\n/);
  assert.match(
    log,
    /\nERROR {2}conformance, 90s: NR-RUN-NODE-DIED in ready\n {2}next +nomos-run explain NR-RUN-NODE-DIED\n$/,
  );
});

test("a failed run's verdict begins with the failure and its cause, and lists all passed checks in one line", () => {
  const causes = ["pausing validator-1 split the star for 9s, and 3 transactions waited"];
  const failed = judged("slow", { outcome: "failed", summary: "too slow", causes, findings: [`see ${HASH}`] });
  const [, ...lines] = block({ expectations: [...many(40), failed] }).split("\n");
  assert.deepEqual(lines.slice(0, 3), ["  x slow: too slow", `    - ${causes[0]}`, ""]);
  assert.match(lines[3] ?? "", /^ {2}\+ 40 passed {2}passed-0, passed-1, .* …$/);
  assert.equal(lines[4], "");
});

test("--verbose shows the raw metrics, whole ids and every finding", () => {
  const findings = Array.from({ length: 20 }, (_, i) => `finding ${i} in ${HASH}`);
  const own = judged("own", {
    outcome: "failed",
    summary: "slow",
    figures: { slowestMs: 7 },
    limits: { withinMs: 5 },
    findings,
  });
  const text = block({ expectations: [own] }, [], { verbose: true });
  assert.match(text, /^ {6}slowestMs 7; limits withinMs 5$/m);
  assert.ok(text.includes(`- finding 19 in ${HASH}\n`));
  assert.ok(!text.includes("…"));
});

test("the verdict shows a failed step first, with its node, what was expected, what was last seen and its code", (t) => {
  const file = join(scratch(t), "it.scenario.ts");
  writeFileSync(file, "\tawait net.start();\r\n\tawait net.height(9);\r\n\tawait net.stop();\r\n");
  const failure = { nodes: ["validator-1"], expected: "height 9", seen: `height 4, tip ${HASH}` };
  const events = [
    event(1, "step.started", { step: 2, title: "wait for height 9", nodes: [], source: { file, line: 2, column: 12 } }),
    event(2, "step.ended", { step: 2, outcome: "failed", ms: 1, failure }),
    event(3, "workload.ended", { workload: "steps", outcome: "failed", why: "step 2 failed", figures: {} }),
  ];
  const expectations = ["keep-up", "steps"].map((name) => judged(name, { outcome: "failed", summary: "it broke" }));
  const text = block({ expectations }, events);
  const expected = `
  x step 2 failed: wait for height 9
    node       validator-1
    expected   height 9
    last seen  height 4, tip ab12ab12ab
    at ${file}:2:12
      1 | await net.start();
    > 2 | await net.height(9);
        |           ^
      3 | await net.stop();

  x keep-up: it broke
`;
  assert.equal(text.slice(0, expected.length), expected);
});

test("an inconclusive run names the machine's problems first, and a workload that was abandoned", () => {
  const events = [
    event(0, "chain.scheduled", { chainStart: 0, slotMs: 2_000 }),
    event(9_000, "machine.clock", { stepMs: 60_000 }),
    event(9_500, "workload.ended", { workload: "own", outcome: "cancelled", why: "it went on", figures: {} }),
  ];
  const text = block({ verdict: "inconclusive", expectations: many(1) }, events);
  assert.match(
    text,
    /^\n {2}\? the machine had problems\n {4}- .*clock(.*\n)+ {2}\? workload own was abandoned: it went on$/m,
  );
});

test("the verdict shows each metric with its name and unit, and with enough digits to tell the value from a violated limit", () => {
  const shown = (id: string, value: number, kind: string) => {
    const { name, text } = showMetric(id, value, { kind, figures: {} });
    return `${name}: ${text}`;
  };
  assert.equal(shown("inclusionP999Ms", 12_965, "transaction-inclusion"), "p99.9 latency: 13s");
  assert.equal(shown("includedPercent", 99.99, "data-availability"), "blobs included: 99.99 %");
  assert.equal(shown("p99(reads.readMs) <", 200, "thresholds"), "p99 read of reads <: 200ms");
  assert.equal(shown("openFiles", 12_345, "own"), "open files: 12345");
  const broken = (kind: string, figures: JudgedExpectation["figures"], limits: JudgedExpectation["limits"]) =>
    brokenLimits(judged(kind, { outcome: "failed", figures, limits })).map(limitSentence);
  assert.deepEqual(
    broken(
      "transaction-inclusion",
      { includedPercent: 100, inclusionP95Ms: 6_001 },
      { minIncludedPercent: 100, p95Ms: 6_000 },
    ),
    ["p95 latency was 6.001s, limit 6s"],
  );
  assert.deepEqual(broken("thresholds", { "max(up)": 1 }, { "max(up) <": 1 }), ["max(up) was 1, limit 1"]);
  assert.deepEqual(broken("thresholds", { "max(up)": 1 }, { "max(up) <=": 1 }), []);
});

test("a run that leaves its nodes up shows their addresses, as many as fit", (t) => {
  const folder = scratch(t);
  for (const count of [3, 1_000]) {
    const nodes = Array.from({ length: count }, (_, i) => {
      const ports = { apiPort: 2_000 + i, testingPort: 1 };
      return {
        name: `validator-${i}`,
        host: "10.0.0.1",
        peerPort: 1,
        ...ports,
        reach: { host: "127.0.0.1", ...ports },
      };
    });
    writeFileSync(join(folder, "binding.json"), JSON.stringify({ runId: "run-1", chainStartMs: 0, nodes }));
    const text = verdictBlock({ ...report, kept: true }, { ...header, folder }, [], paper());
    assert.ok(rowsOf(text) <= 32, text);
    assert.match(text, /nomos-run down run-1\n +validator-0 http:\/\/127\.0\.0\.1:2000 +validator-1 http/);
    assert.match(text, count === 3 ? /validator-2 http:\S+:2002$/m : /… \d+ more in the run folder's binding\.json$/m);
  }
});

test("the verdict shortens hashes, but not numbers or parts of paths", () => {
  assert.equal(shortIds(`0x${HASH}, (${HASH})`), "ab12ab12ab, (ab12ab12ab)");
  for (const text of [`/cache/${HASH}/node`, "18446744073709551615 tokens"]) assert.equal(shortIds(text), text);
});
