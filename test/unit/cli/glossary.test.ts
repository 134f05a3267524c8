import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { allEntries, GLOSSARY } from "../../../lib/cli/manual/glossary.ts";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import { EVENT_SCHEMAS } from "../../../lib/model/events/events.ts";
import { MISBEHAVIOURS } from "../../../lib/nodes/embedded/misbehaviour/misbehaviour.ts";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
const read = (path: string) => readFileSync(join(REPOSITORY, path), "utf8");
const namesIn = (source: string, pattern: RegExp) => [...source.matchAll(pattern)].map(([, name = ""]) => name);
const namesOf = (topic: keyof typeof GLOSSARY) => GLOSSARY[topic].entries().map(({ name }) => name);

test("explain describes each check, each rule of the chain and each kind of violation", () => {
  const rules = namesIn(read("lib/expectations/chain-rules/rules.ts"), /^ {2}"([a-z-]+)": /gm);
  const sources = globSync("lib/expectations/**/*.ts", { cwd: REPOSITORY }).filter(
    (path) => !path.includes("diagnosis"),
  );
  const kinds = sources.flatMap((path) =>
    namesIn(read(path), /(?:\bkind: |\b(?:violation|finding|found|on)\(\s*)"([a-z]+(?:-[a-z\d]+)+)"/g),
  );
  assert.ok(rules.length > 15 && kinds.length > 50, "the patterns still find the names");
  const described = new Set(namesOf("checks"));
  assert.deepEqual(
    [...BUILT_IN_EXPECTATIONS.keys(), ...rules, ...kinds].filter((name) => !described.has(name)),
    [],
    "describe a check in lib/cli/manual/check-texts.ts, and anything else in its check's file of rules",
  );
});

test("explain describes each event and each misbehaviour, and no entry has the same name as a topic", () => {
  assert.deepEqual(namesOf("events"), Object.keys(EVENT_SCHEMAS));
  assert.deepEqual(namesOf("misbehaviours"), MISBEHAVIOURS);
  assert.deepEqual(
    allEntries().filter(({ name }) => name in GLOSSARY),
    [],
  );
});

test("explain prints the entries of a name, lists a topic, and suggests the nearest name", async (t) => {
  const cwd = scratch(t);
  for (const [name, text] of [
    ["liveness", /^liveness: a check\n[^]*grows more slowly[^]*gap-too-long[^]*docs checks#liveness\n$/],
    ["slots-rise", /^slots-rise: a rule of the check chain-rules\n[^]*later slot than its parent/],
    ["status-5xx", /of the check operations\n[^]*of the check odd-requests\n/],
    ["slow-stop", /known bug can match these fields: `node`, `atEnd`, `ms`/],
    ["node.started", /^node\.started: an event\n[^]*- `machine` \(optional\): The machine of a cluster/],
    ["withhold-blocks", /sends them to nobody[^]*- `percent` \(optional\): The percentage/],
    ["NOMOS_LOG_LEVEL", /Valid values: error, warn, info/],
    ["RUST_LOG", /Rust framework[^]*Use NOMOS_LOG_LEVEL/],
    ["events", /^run\.started +an event\n(?:\S+ +an event\n)+$/],
  ] as const) {
    assert.match((await ask(["explain", name], { cwd })).stdout, text);
  }
  assert.match((await ask(["explain", "slot-rise"], { cwd })).stderr, /NR-CLI-VALUE[^]*Did you mean slots-rise/);
});
