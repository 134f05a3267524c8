import assert from "node:assert/strict";
import { appendFileSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { steps } from "../../../lib/expectations/steps.ts";
import { deploy, scenario } from "../../../lib/index.ts";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import { foldSteps } from "../../../lib/model/evidence/folds/steps.ts";
import { scratch } from "../../support/program.ts";

const LINES = [
  "const payment = await alice.prepare.pay(bob, 10);",
  "alise.pay(bob, 10)",
  "alice.pay(bob 10)",
  "a.start()",
  "expect(a).toBeOnlien()",
  "payment.submit({ via: a })",
  "payment.fee + 42",
  "# a remark",
  "end",
  "expect(1).toBe(1)",
  "end",
];

test("the step byHand executes each line that a user appends to a file, survives invalid lines, and resumes where it last stopped", async (t) => {
  const out = scratch(t);
  const file = join(out, "commands.txt");
  const plan = scenario("by-hand")
    .topologyWith((topology) => topology.validators(1).slotDuration("200ms"))
    .wallet("alice", { notes: [100] })
    .wallet("bob")
    .build();
  await using cluster = await deploy(plan, { out });
  await cluster.steps(async ({ nodes: [a], byHand, sleep }) => {
    assert.notDeepEqual(readdirSync(a.folder), []);
    const type = async () => {
      while (!existsSync(file)) await sleep("50ms");
      // The first write ends in the middle of a line.
      const text = `${LINES.join("\n")}\n`;
      appendFileSync(file, text.slice(0, 20));
      await sleep("500ms");
      appendFileSync(file, text.slice(20));
    };
    await Promise.all([byHand(file, { a }), type()]);
  });
  await cluster.steps(({ byHand }) => byHand(file));
  await cluster.close();

  const lines = readFileSync(join(cluster.folder, "events.ndjson"), "utf8").trim().split("\n");
  const events = lines.map((line) => JSON.parse(line) as RunEvent);
  const typed = foldSteps(events).filter(({ source }) => source?.file === file);
  const outcomes = typed.map(({ source, title, ended }) => `${source?.line} ${ended?.outcome}: ${title}`);
  assert.deepEqual(
    outcomes.filter((text) => text.includes(": run ")),
    ["1 passed", "2 cancelled", "3 cancelled", "4 cancelled", "5 cancelled", "6 passed", "7 passed", "10 passed"].map(
      (start) => `${start}: run ${LINES[Number.parseInt(start, 10) - 1]}`,
    ),
  );
  assert.ok(outcomes.includes("6 passed: submit alice's payment of 10 units to bob to validator-0"));
  assert.ok(outcomes.includes("7 passed: show the result: 42"));
  // A busy machine can make the verdict inconclusive, but not the judgement of the steps.
  assert.equal(steps.judge({ events } as never, {}).outcome, "passed");
  const warnings = events.flatMap((event) => (event.type === "warning" ? event.text : []));
  assert.match(warnings.join("\n"), /commands\.txt:2: alise is not defined; the names are alice, bob, nodes/);
});
