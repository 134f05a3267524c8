import assert from "node:assert/strict";
import { appendFileSync, existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { scenario } from "../../../../lib/index.ts";
import { scenarioOf } from "../../../../lib/search/runs/measure.ts";
import { migratedEntries } from "../../../../lib/search/runs/migration.ts";
import { Table } from "../../../../lib/search/runs/table.ts";
import { TABLE_FILE, TableFile } from "../../../../lib/search/runs/table-file.ts";
import type { Trial } from "../../../../lib/search/trial.ts";
import { scratch } from "../../../support/program.ts";

const { document } = scenario("three")
  .topologyWith((t) => t.validators(3))
  .build();
const SEARCH = { subject: "nodes", settings: "usual" };
const LEAD = {
  lead: { id: "odd", kind: "error", text: "", count: 1 },
  trial: 1,
  file: "a.ts",
  folder: null,
  hasHarm: false,
} as const;

function open(folder: string, search = SEARCH, isLazy = false): Table {
  return new Table(search, new TableFile(folder, (value) => value, isLazy));
}

function addTrial(table: Table, signals: readonly string[] = [], digest = "one"): void {
  const run = { document, coverage: { themes: [], faults: [] }, programs: [{ name: "node", digest }] };
  const trial = { verdict: "passed", why: "", failures: [], signals, run } as unknown as Trial;
  const job = { type: "document", document } as const;
  table.add({ purpose: "trial", side: "new", scenario: scenarioOf(job, 1), job, trial, atSeconds: 1, seconds: 1 });
}

test("a search reads the run history of all earlier searches of the same target with the same settings, even if they ran concurrently", (t) => {
  const folder = scratch(t);
  for (const table of [open(folder), open(folder)]) addTrial(table);
  const others = [
    { ...SEARCH, subject: "other" },
    { ...SEARCH, settings: "other" },
  ];
  assert.deepEqual(
    [SEARCH, ...others].map((search) => open(folder, search).earlierRows.length),
    [2, 0, 0],
  );
});

test("a row of the search history stores only the coverage that is new for its node program", (t) => {
  const folder = scratch(t);
  addTrial(open(folder), ["a"]);
  const [same, rebuilt] = [open(folder), open(folder)];
  addTrial(same, ["a", "b"]);
  addTrial(rebuilt, ["a", "b"], "two");
  assert.deepEqual([same.rows[0]?.signals, rebuilt.rows[0]?.signals], [["b"], ["a", "b"]]);
});

test("a search of a scenario file writes its history only once it has something for later searches", (t) => {
  const folder = join(scratch(t), "a.failures");
  const table = open(folder, SEARCH, true);
  addTrial(table, ["a"]);
  assert.equal(existsSync(folder), false);
  table.addLead({ ...LEAD, state: "open", why: "" }, document);
  table.addLead({ ...LEAD, state: "explained", why: "" }, document);
  const next = open(folder);
  assert.deepEqual([next.earlierRows.length, next.earlierLeads.map(({ state }) => state)], [1, ["explained"]]);
});

test("a damaged or foreign search history file is refused with its line, and is left as it is", (t) => {
  const folder = scratch(t);
  const path = join(folder, TABLE_FILE);
  addTrial(open(folder));
  const whole = readFileSync(path, "utf8");
  const damaged = { 1: '{"mine":true}\n', 2: whole.replace('"passed"', '"fine"'), 3: `${whole}<<<<<<< ours\n` };
  for (const [line, text] of Object.entries(damaged)) {
    writeFileSync(path, text);
    assert.throws(() => open(folder), { code: "NR-HOST-WRITE", message: new RegExp(`^line ${line} of `) });
    assert.equal(readFileSync(path, "utf8"), text);
  }
});

test("a search history file opens with Windows line ends, a byte order mark, or a last line that a full disk cut short", (t) => {
  const folder = scratch(t);
  const path = join(folder, TABLE_FILE);
  addTrial(open(folder));
  writeFileSync(path, `\uFEFF${readFileSync(path, "utf8").replaceAll("\n", "\r\n")}`);
  appendFileSync(path, '{"type":"run","sea');
  addTrial(open(folder));
  assert.equal(open(folder).earlierRows.length, 2);
});

test("a partial write to the search history loses only its own row, even if another search appends after it", (t) => {
  const folder = scratch(t);
  const path = join(folder, TABLE_FILE);
  const going = open(folder);
  addTrial(going);
  const whole = readFileSync(path, "utf8");
  for (let length = 1; length < whole.length; length++) {
    writeFileSync(path, whole.slice(0, length));
    assert.doesNotThrow(() => open(folder));
    addTrial(going);
    appendFileSync(path, '{"ty{"type":"run","sea');
    addTrial(going);
    assert.equal(open(folder).earlierRows.length, 2, `cut after ${length}`);
  }
});

test("a long search history drops unused rows, but keeps its anomalies and the trials that later searches build on", (t) => {
  const folder = scratch(t);
  const path = join(folder, TABLE_FILE);
  const first = open(folder);
  addTrial(first, ["a"]);
  first.addLead({ ...LEAD, state: "open", why: "" }, document);
  appendFileSync(
    path,
    `${JSON.stringify({ ...first.rows[0], signals: undefined, seen: ["x".repeat(2 ** 20)] })}\n`.repeat(9),
  );
  addTrial(open(folder));
  const last = open(folder);
  assert.ok(statSync(path).size < 10_000);
  const [row, lead] = [last.earlierRows[0], last.earlierLeads[0]];
  assert.deepEqual(
    [row, lead].map((one) => last.documentOf(one?.scenario ?? "")?.name),
    ["three", "three"],
  );
});

test("a search reuses a trial from an earlier version's corpus.json only if the trial has the same node variables and chain settings", (t) => {
  const folder = scratch(t);
  const forms = [{}, { nodeEnv: { FAST_SYNC: "1" } }, { consensus: { k: 12 } }];
  const trials = forms.map((form, i) => ({
    document: { ...document, ...form },
    themes: [`${i}`],
    signals: [],
    varied: 0,
  }));
  writeFileSync(
    join(folder, "corpus.json"),
    JSON.stringify({ "nomos-run": "corpus 1", subjects: { nodes: { trials } } }),
  );
  const table = new Table(SEARCH, undefined, migratedEntries(folder, SEARCH, document));
  assert.deepEqual(
    table.earlierRows.flatMap(({ themes }) => themes),
    ["0"],
  );
  writeFileSync(join(folder, "corpus.json"), "<<<<<<< ours");
  assert.throws(() => migratedEntries(folder, SEARCH, document), { code: "NR-HOST-WRITE" });
});
