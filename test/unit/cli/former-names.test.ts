import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { loadCommand } from "../../../lib/cli/command.ts";
import { COMMANDS } from "../../../lib/cli/commands.ts";
import { readArguments } from "../../../lib/cli/read-arguments.ts";
import { must } from "../../../lib/core/errors.ts";
import { readEnvironment } from "../../../lib/plan/environment.ts";
import { ask } from "../../support/ask.ts";

for (const [name, line, flag] of [
  ["run", "--deployer x", "backend"],
  ["selftest", "--deployer=x", "backend"],
  ["explore", "a.ts --deployer x", "backend"],
  ["explore", "a.ts --save x", "to"],
  ["shrink", "latest --save x", "to"],
  ["demo", "--run-seconds x", "duration"],
] as const) {
  test(`${name} ${line} still sets --${flag}`, async () => {
    const listed = COMMANDS.find((command) => command.name === name);
    const command = await loadCommand(must(listed, name));
    assert.equal(readArguments(command, line.split(" ")).value(flag), "x");
    assert.throws(() => readArguments(command, [...line.split(" "), `--${flag}`, "y"]), /is given twice/);
  });
}

test("the node kinds embedded and reference give the same plan", async () => {
  const cwd = join(import.meta.dirname, "../../../scenarios");
  const plan = (kind: string) => ask(["plan", "smoke.scenario.ts", "--seed=1", "--json", "--node-kind", kind], { cwd });
  const embedded = await plan("embedded");
  assert.equal(embedded.code, 0, embedded.stderr);
  assert.equal(embedded.stdout, (await plan("reference")).stdout);
});

test("NOMOS_RUN_DEPLOYER still names the backend, unless NOMOS_RUN_BACKEND names another", () => {
  for (const name of ["NOMOS_RUN_BACKEND", "NOMOS_RUN_DEPLOYER", "LOGOS_BLOCKCHAIN_RUN_DEPLOYER"]) {
    assert.deepEqual(readEnvironment({ [name]: "sim" }), { values: { deployer: "sim" }, from: { deployer: name } });
  }
  const env = { NOMOS_RUN_BACKEND: "sim", LOGOS_BLOCKCHAIN_RUN_BACKEND: "sim", NOMOS_RUN_DEPLOYER: "local" };
  assert.throws(() => readEnvironment(env), /but NOMOS_RUN_DEPLOYER, which means the same, is "local"/);
});
