import assert from "node:assert/strict";
import test from "node:test";
import { XMLParser } from "fast-xml-parser";
import { CodedError } from "../../../lib/core/errors.ts";
import { VirtualClock } from "../../../lib/deployers/simulation/virtual-clock.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import { createReporter } from "../../../lib/report/create.ts";
import { renderError } from "../../../lib/report/error-text.ts";
import { createGithubReporter } from "../../../lib/report/github.ts";
import { junitDocument } from "../../../lib/report/junit.ts";
import { printable, printableJson } from "../../../lib/report/printable.ts";
import { recheckText } from "../../../lib/report/recheck-text.ts";
import { fit, tableText, wrap } from "../../../lib/report/screen.ts";
import { taskProgressInLines } from "../../../lib/report/task-progress.ts";
import { viewOf } from "../../../lib/report/verdict-block.ts";
import type { RunReport } from "../../../lib/runner/record/run-report.ts";
import { event, header, paper, report } from "./fixture.ts";

/** Strings that try to break out of a line, control a terminal or send commands to a build server. */
const NASTY = [
  "a\u001b[31mred\n::error::forged",
  "a\r::error::forged",
  "a\r\n  ::set-output name=x::forged",
  "::warning file=x.ts,line=1::forged",
  "  ::error::forged",
  "##[error]forged",
  "50 % ##vso[task.complete]forged",
  "a\u2028::error::forged",
  "a\u0085::error::forged",
  `${"word ".repeat(40)}::error::forged ${"word ".repeat(40)}`,
  "\u009b31m \u202eforged\u2066 \ud800 \u0007 \ufeff",
  "x]]>forged<!--",
];

/** Returns the commands that GitHub Actions or Azure Pipelines would find in a log. */
function commandsIn(log: string): string[] {
  return log.split(/\r\n|[\n\r\u0085\u2028\u2029]/).filter((line) => {
    const text = line.trimStart();
    return (text.startsWith("::") && text.indexOf("::", 2) > 0) || /##\w*\[/.test(line);
  });
}

function assertHarmless(log: string, what: string): void {
  assert.deepEqual(commandsIn(log), [], what);
  const steering = /(?![\n\t])[\p{Cc}\p{Cs}\u2028\u2029\u202a-\u202e\u2066-\u2069\ufeff]/u.exec(log);
  assert.equal(steering, null, `${what}: ${JSON.stringify(log.slice(steering?.index, (steering?.index ?? 0) + 20))}`);
}

/** Returns a report with this text wherever a scenario or a node can supply one. */
function saying(text: string): RunReport {
  const [judged] = report.expectations;
  assert.ok(judged);
  const own = { ...judged, outcome: "failed" as const, expectation: text, summary: text, findings: [text, text] };
  const errors = ["NR-RUN-STAGE", "NR-HOST-COMMAND"].map((code) => ({
    code,
    message: `${text}:\n    ${text}`,
    ...(code === "NR-HOST-COMMAND" && { quoted: [text] }),
    hint: text,
    stage: "judge",
  }));
  return { ...report, name: text, why: text, expectations: [own], errors } as RunReport;
}

test("text from scenarios and nodes can't inject lines or CI commands into a report", () => {
  for (const text of NASTY) {
    const run = saying(text);
    for (const name of ["plain", "json"] as const) {
      const screen = paper();
      const reporter = createReporter(name, { ...header, folder: `/tmp/${text}` }, screen, new VirtualClock());
      reporter.event(event(1, "node.ended", { node: "validator-0", start: 1, expected: false, why: text }));
      reporter.event(event(2, "task.note", { task: "own", text }));
      reporter.end(run);
      assertHarmless(screen.text(), `${name}: ${JSON.stringify(text)}`);
    }
    const recorded = { verdict: "failed" as const, why: text, build: text };
    const reasons = [{ expectation: text, was: null, is: null, by: "rule" as const, text }];
    assertHarmless(recheckText({ ...run, recorded, reasons, changed: [text] }, [], viewOf(header, paper())), "recheck");
    assertHarmless(tableText([[text, text]]), "table");
    assertHarmless(junitDocument([run]), "junit");
    const refusal = { code: "NR-PLAN-VALUE" as const, at: text, message: text, hint: text };
    for (const error of [
      new CodedError("NR-TASK-FAILED", text, { at: text, hint: text, excerpt: text }),
      new CodedError("NR-HOST-COMMAND", `${text}:\n    ${text}`, { quoted: [text] }),
      new RefusedPlan(text, [refusal]),
      new Error(text),
    ]) {
      assertHarmless(renderError(error, { debug: false }), error.name);
      assertHarmless(renderError(error, { debug: true }), `${error.name} with its stack`);
    }
    const screen = paper();
    const tasks = taskProgressInLines(screen, new VirtualClock(), true);
    for (const type of ["note", "output"] as const) tasks.event({ type, task: "own", text });
    tasks.event({ type: "ended", task: "own", outcome: "done", why: text, ms: 1, outputs: { f: text } });
    tasks.close();
    assertHarmless(screen.text(), "task");
  }
});

test("a GitHub annotation keeps the full text but neutralises any workflow commands in it", () => {
  for (const text of NASTY) {
    let commands = "";
    createGithubReporter((line) => {
      commands += line;
    }, null)
      .open({})
      .end(saying(text));
    assert.equal(commands.split("\n").length, 4, commands);
    for (const line of commands.trimEnd().split("\n")) assert.match(line, /^::error title=[^:,]*::./);
  }
});

test("control characters are escaped for the terminal, but survive a round trip through JSON and XML", () => {
  assert.equal(printable("a\u001b[31mred\n  ::error::forged"), "a\\x1b[31mred ::error::forged");
  assert.equal(printable("\u202eabc\ud800"), "\\u202eabc\\ud800");
  assert.equal(
    printable("tcp://[::1]:80 and ::ffff:127.0.0.1, std::process"),
    "tcp://[::1]:80 and ::ffff:127.0.0.1, std::process",
  );
  assert.equal(printable("::ffff:127.0.0.1 is silent"), "::ffff:127.0.0.1 is silent");
  assert.equal(printable("👩‍🔬 and می‌خواهم"), "👩‍🔬 and می‌خواهم");
  for (const text of NASTY) assert.deepEqual(JSON.parse(printableJson({ [text]: text }, 2)), { [text]: text });
  const parser = new XMLParser({
    ignoreAttributes: false,
    attributeNamePrefix: "",
    trimValues: false,
    htmlEntities: true,
  });
  const text = "std::process ##[error]\u202e\u2028 #1";
  assert.equal(parser.parse(junitDocument([saying(text)])).testsuites.testsuite.name, text);
});

test("very long text in a report is truncated only once, and never in the middle of a character", () => {
  const long = printable("👩".repeat(100_000));
  assert.ok(long.length <= 8_000);
  assert.match(long, /👩… \(\d+ more characters\)$/u);
  assert.equal(printable(long), long);
  assert.equal(fit("👩👩👩👩", 6), "👩👩…");
  assert.equal(fit("節点 is up", 20), "節点 is up");
  assert.equal(wrap(`${"x".repeat(30)} ::error::y`, 30, "").includes("\n"), false);
});
