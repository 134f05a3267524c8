import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import { planCommand } from "../../../lib/cli/commands/plan.ts";
import { planSettings } from "../../../lib/cli/planning/plan-flags.ts";
import { readArguments } from "../../../lib/cli/read-arguments.ts";
import { builtIn } from "../../../lib/cli/registry.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import type { ProgramOptions } from "../../../lib/scenario/builder/programs.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import type { Upgrade } from "../../../lib/workloads/faults/kinds/upgrade.ts";
import { ChaosOptionsSchema } from "../../../lib/workloads/faults/options.ts";
import { faultSchedule } from "../../../lib/workloads/faults/schedule.ts";
import { leaders, one } from "../../../lib/workloads/faults/targets.ts";

const { registry } = builtIn(undefined, {});
const patch = { logLevel: "WARN" };
const network = () =>
  scenario("programs")
    .topologyWith((t) => t.networkFull().validators(3))
    .withRunDuration("10m");
const two = (options: ProgramOptions = { patch }) => network().program("old").program("new", options);
const upgrading = (options: Partial<Upgrade>, written = two()) =>
  written.enableNodeControl().chaosWith((chaos) => chaos.upgrade({ at: "10s", to: "new", ...options }));

function planOf(written: ScenarioBuilder, flags = "") {
  const words = `--seed 1 ${flags}`.trim().split(" ");
  const args = readArguments({ ...planCommand, name: "plan", parameters: "", summary: "" }, words);
  return resolve(written.build(), planSettings(args, { env: {} }), registry).plan;
}

function turnsOf(written: ScenarioBuilder): string[] {
  const plan = planOf(written);
  const schedule = faultSchedule(plan, v.parse(ChaosOptionsSchema, plan.workloads[0]?.options));
  return schedule.map(({ targets, program }) => `${targets.join().replaceAll("validator-", "")} ${program}`);
}

test("nodes start with the scenario's first program, unless another program lists them", () => {
  const { nodes } = planOf(two({ patch, nodes: "validator-1" })).topology;
  assert.deepEqual(
    nodes.map(({ program }) => program),
    ["old", "new", "old"],
  );
});

test("--node-bin overrides a program's file in the scenario, and embeddedPatch then has no effect", () => {
  const { programs, nodeKind } = planOf(two({ file: "a", embeddedPatch: patch }), "--node-bin new=b=c/nomos-run");
  assert.equal(nodeKind, "reference");
  assert.deepEqual(programs, [{ name: "old" }, { name: "new", source: { type: "file", name: "b=c/nomos-run" } }]);
});

test("a repeating upgrade that targets one() upgrades each node once", () => {
  assert.deepEqual(turnsOf(upgrading({ every: "30s", targets: one() })).toSorted(), ["0 new", "1 new", "2 new"]);
});

test("a rollback returns each node to its own earlier program, in whatever order the upgrades are written", () => {
  const written = two()
    .program("next", { patch: { logLevel: "ERROR" } })
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos.upgrade({ at: "2m", to: "next", rollback: true }).upgrade({ at: "10s", to: "new", targets: "validator-1" }),
    );
  assert.deepEqual(turnsOf(written), ["1 new", "0 next", "1 next", "2 next", "2 old", "1 new", "0 old"]);
});

test("the default pause between upgrades grows if the chain is too slow to exchange blocks during it", () => {
  const pauses = (options: Partial<Upgrade>, flags: string) =>
    (planOf(upgrading(options), flags).fitted ?? []).filter(({ path }) => path.endsWith("pauseMs"));
  assert.ok(Number(pauses({}, "--node-kind logos")[0]?.to) > 30_000);
  assert.deepEqual(pauses({ pause: "10s" }, "--node-kind logos"), []);
  assert.deepEqual(pauses({}, ""), []);
});

const REFUSED: readonly (readonly [says: string, written: () => ScenarioBuilder, flags?: string])[] = [
  ["two programs have the name new", () => two().program("new")],
  ["has both file and image", () => two({ file: "a", image: "b" })],
  ["old and new don't differ", () => two({ patch: {} })],
  ["the network has no such node", () => two({ patch, nodes: "validator-3" })],
  ["already starts with new", () => two({ patch, nodes: "validator-1" }).program("c", { nodes: "validator-1" })],
  ["the patch of the program new: http.port", () => two({ patch: { http: { port: 0 } } })],
  ["can't share a chain, because they differ in consensus.f", () => two({ patch: { consensus: { f: 0.5 } } })],
  ["can't share a chain with embedded nodes", two, "--node-bin old=nomos-run --node-bin new=logos-blockchain-node"],
  ["nomos nodes can't run programs by name", two, "--node-bin new=nomos-node"],
  ["the backend sim only runs the node in this executable", two, "--node-bin new=nomos-run --backend sim"],
  ['the scenario has no program "nwe"', two, "--node-bin nwe=nomos-run"],
  ["both set the program new", two, "--node-bin new=a --node-image new=b"],
  ["--node-bin is given twice", two, "--node-bin a --node-bin b"],
  ['the scenario has no program "new"', () => upgrading({}, network())],
  ["validator-0 already runs the program old", () => upgrading({ to: "old" })],
  ["it can't use leaders()", () => upgrading({ targets: leaders() })],
  ["which is no target of the upgrade", () => upgrading({ targets: "validator-0", rollback: "validator-1" })],
  ["doesn't upgrade that node", () => upgrading({ rollback: "validator-1" }, two({ patch, nodes: "validator-1" }))],
  ["but at most 1 may be down", () => upgrading({ atOnce: true })],
  ["compatibility needs at least two programs", () => network().expect("compatibility")],
];

for (const [says, written, flags] of REFUSED) {
  test(`a plan with programs is refused: ${says}`, () => {
    assert.throws(
      () => planOf(written(), flags),
      (error: Error) =>
        (error instanceof RefusedPlan ? error.problems : [error]).some(({ message }) => message.includes(says)),
    );
  });
}
