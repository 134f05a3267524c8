import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { setTimeout } from "node:timers/promises";
import { foldSteps } from "../../../lib/model/evidence/folds/steps.ts";
import type { Source } from "../../../lib/workloads/steps/tools.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, failureIn, mesh, simulateSteps, wrongUseIn } from "../../support/steps.ts";

function lineAt(source: Source | undefined): string {
  assert.equal(source?.file, import.meta.filename);
  return readFileSync(source.file, "utf8").split("\n")[source.line - 1]?.trim() ?? "";
}

test("a run ends when its steps end, and records each step with its line and duration", async () => {
  const run = await simulateSteps(async ({ nodes: [a], expect, sleep, step }) => {
    await step("warm up", async () => {
      await sleep("3s");
      expect(a.name).toBe("validator-0");
    });
  });
  assertPassed(run);
  const steps = foldSteps(run.events).map(({ title, parent, ended, source }) => [
    title,
    parent,
    ended?.ms,
    lineAt(source),
  ]);
  assert.deepEqual(steps, [
    ["warm up", undefined, 3_000, 'await step("warm up", async () => {'],
    ["sleep for 3s", 1, 3_000, 'await sleep("3s");'],
    ['expect the value to equal "validator-0"', 1, 0, 'expect(a.name).toBe("validator-0");'],
  ]);
  const opened = run.events.find(({ type }) => type === "window.opened");
  assert.ok((run.events.at(-1)?.t ?? 0) - (opened?.t ?? 0) < 3_500);
});

test("a failed wait names its line, the node, what was expected and what was last seen", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b], expect }) => {
    await b.stop();
    await expect([a, b]).toReachHeight(2, { within: "30s" });
  });
  const { source, nodes, expected, seen } = failureIn(run);
  assert.match(lineAt(source), /^await expect\(\[a, b\]\)\.toReachHeight/);
  assert.deepEqual(nodes, ["validator-1"]);
  assert.match(expected, /to reach height 2 within 30s$/);
  assert.match(seen, /^validator-1 has ended: SIGTERM, as asked; no other step is under way/);
  assert.match(run.report.why, /^steps: step 2 \(engine\.test\.ts:\d+\) failed: expected /);
});

test("a failed step fails the run even if the scenario catches it, and no later step runs", async () => {
  const run = await simulateSteps(async ({ nodes: [a], expect }) => {
    await expect(a)
      .toReachHeight(100, { within: "1s" })
      .catch(() => undefined);
    await a.stop();
  });
  assert.equal(failureIn(run).step, 1);
  assert.equal(foldSteps(run.events).length, 1);
});

test("a failed step fails its group, and cancels the steps beside it", async () => {
  const run = await simulateSteps(async ({ nodes: [a, b], expect, step }) => {
    await step("race", () =>
      Promise.all([expect(a).toReachHeight(100), expect(b).toReachHeight(50, { within: "1s" })]),
    );
  });
  assert.equal(failureIn(run).step, 3);
  assert.deepEqual(
    foldSteps(run.events).map(({ ended }) => ended?.outcome),
    ["failed", "cancelled", "failed"],
  );
});

test("an error in the scenario's own code fails the run with its line", async () => {
  const run = await simulateSteps(async ({ sleep, step }) => {
    await step("group", async () => {
      await sleep("1s");
      throw new Error("no good");
    });
  });
  const { source, seen } = failureIn(run);
  assert.equal(lineAt(source), 'throw new Error("no good");');
  assert.equal(seen, "no good");
});

test("a step without await doesn't let the run pass", async () => {
  const run = await simulateSteps(async ({ nodes, expect }) => void expect(nodes).toReachHeight(5));
  const { message, hint } = wrongUseIn(run);
  assert.match(message, /still running: expect .* to reach height 5$/);
  assert.equal(hint, "Put await before it.");
});

test("steps that outlast the run's limit fail, and name the step that was running", async () => {
  const run = await simulateSteps(
    ({ nodes, expect }) => expect(nodes).toReachHeight(500),
    mesh().withRunDuration("20s"),
  );
  const { expected, seen } = failureIn(run);
  assert.match(expected, /^all steps to end within 20s/);
  assert.match(seen, /to reach height 500$/);
});

test("a run without any step is inconclusive", async () => {
  const { report } = await simulateSteps(async () => undefined);
  assert.equal(report.verdict, "inconclusive");
});

test("empty step groups don't count as testing anything, and get a warning if there are other steps", async () => {
  const nested = await simulateSteps(({ step }) => step("all", () => step("each", async () => undefined)));
  assert.equal(nested.report.verdict, "inconclusive");
  const beside = await simulateSteps(async ({ expect, step }) => {
    await step("each", async () => undefined);
    expect(1).toBe(1);
  });
  assertPassed(beside);
  assert.match(
    JSON.stringify(beside.report.expectations.flatMap(({ warnings }) => warnings ?? [])),
    /no step ran inside/,
  );
});

test("step groups that run in parallel keep their own steps and failures", async () => {
  const run = await simulateSteps(({ sleep, step }) =>
    Promise.all([
      step("first", async () => {
        await sleep("1s");
        await sleep("2s");
        throw new Error("no good");
      }),
      step("second", () => sleep("5s")),
      sleep("2s").then(() => sleep("4s")),
    ]),
  );
  assert.deepEqual(
    foldSteps(run.events).map(({ title, parent, ended }) => [title, parent, ended?.outcome]),
    [
      ["first", undefined, "failed"],
      ["sleep for 1s", 1, "passed"],
      ["second", undefined, "cancelled"],
      ["sleep for 5s", 3, "cancelled"],
      ["sleep for 2s", undefined, "passed"],
      ["sleep for 2s", 1, "passed"],
      ["sleep for 4s", undefined, "cancelled"],
      ["run the scenario's own code", 1, "failed"],
    ],
  );
});

test("a value of the wrong type fails a matcher and its negation, but a polling matcher keeps waiting", async () => {
  const { seen } = failureIn(await simulateSteps(async ({ expect }) => expect(undefined).not.toMatch(/a/)));
  assert.equal(seen, "undefined, which is not a text");
  const answers = [undefined, 2];
  assertPassed(await simulateSteps(({ expect }) => expect(() => answers.shift()).toBeGreaterThan(1)));
});

test("a real timer in a simulated step is an error", async () => {
  const { report } = await simulateSteps(() => setTimeout(1));
  assert.equal(report.errors[0]?.code, "NR-SIM-OUTSIDE");
});

test("invalid arguments to a step end the run as an error that says what to write", async () => {
  const wrong = (value: unknown) => value as never;
  const cases: [Parameters<typeof simulateSteps>[0], RegExp][] = [
    [({ nodes, expect }) => expect(nodes).toReachHeight(wrong("5")), /toReachHeight/],
    [({ nodes, expect }) => expect(nodes).toReachHeight(5, wrong({ whithin: "5s" })), /no option "whithin".*within/],
    [({ nodes, expect }) => expect(nodes).toReachHeight(5, { within: wrong("soon") }), /soon/],
    [({ nodes: [a, , , d], expect }) => expect([a, d]).toShareTip(), /network too small/],
    [async ({ expect }) => expect(Promise.resolve(1)).toBeTruthy(), /given a promise/],
    [async ({ expect }) => expect(1).not.toBeGreaterThan(wrong(undefined)), /undefined is not a number/],
    [({ nodes, expect }) => expect(nodes.slice(3)).toBeOnline(), /given an empty list/],
  ];
  for (const [steps, text] of cases) {
    const { message, hint } = wrongUseIn(await simulateSteps(steps));
    assert.match(`${message} ${hint}`, text);
  }
});

test("startedBySteps() is refused in a scenario without steps", async () => {
  const plan = mesh()
    .topologyWith((t) => t.startedBySteps())
    .build();
  assert.match(wrongUseIn(await simulate(plan, { seed: "1" })).message, /the scenario has none/);
});

test("the check that judges a scenario's steps can't be disabled", () => {
  const stepped = () => mesh().steps(({ sleep }) => sleep("1s"));
  const judge = () => ({ outcome: "passed", summary: "", figures: {}, limits: {}, findings: [] }) as const;
  assert.throws(() => stepped().without("steps").build(), /can't be switched off/);
  assert.throws(() => stepped().withExpectation({ name: "steps", judge }).build(), /custom expectation named steps/);
});
