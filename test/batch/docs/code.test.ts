import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { loadCommand } from "../../../lib/cli/command.ts";
import { COMMANDS } from "../../../lib/cli/commands.ts";
import { readArguments } from "../../../lib/cli/read-arguments.ts";
import { CodedError } from "../../../lib/core/errors.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import { ask } from "../../support/ask.ts";
import { actionsOf, GUIDES } from "../../support/guides/read.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { nomosRun, readReport, scratch } from "../../support/program.ts";
import { repeats } from "../../support/repeats.ts";
import { typeCheck } from "../../support/type-check.ts";
import { commandLines, fragments, modules, wholeScenarios } from "../../unit/docs/extract.ts";

/** Wraps a fragment in a scenario that defines everything a fragment may refer to. */
const around = (fragment: string) => `import { scenario } from "nomos-run";
export default scenario("fragment")
  .topologyWith((t) => t.networkFull().validators(3).executors(1)).wallets(400).enableNodeControl()
  ${fragment.trim()}
  .withRunDuration("30m").build();
`;

/** Resolves the relative imports in the recipes for a new check and its rules. */
const amongChecks = (code: string) =>
  code.replace(
    /"(\.\/kind|\.\/judging\/violations|\.\.\/model\/rule)\.ts"/g,
    `"${join(import.meta.dirname, "../../../lib/expectations")}/$1.ts"`,
  );

test("all TypeScript in README and docs compiles", MAIN_PATH, async (t) => {
  const folder = scratch(t);
  const places = new Map<string, string>();
  const write = (name: string, at: string, text: string) => {
    writeFileSync(join(folder, name), text);
    places.set(name, at);
  };
  for (const [i, { at, text }] of [...wholeScenarios(), ...modules()].entries()) {
    // The recipe for a check imports the one for its rules.
    const name = text.includes("export const LOW_FINAL_BLOCK_RULES") ? "low-final-block.rules.ts" : `code-${i}.ts`;
    write(name, at, amongChecks(text));
  }
  for (const [i, { at, text }] of fragments().entries()) write(`fragment-${i}.ts`, at, around(text));
  assert.ok(places.size > 10, `only ${places.size} pieces of code were found`);
  const { stdout, status } = await typeCheck(folder);
  const said = stdout.replace(
    /(?:\.\.\/)*[^\s(]*?((?:code|fragment)-\d+\.ts)/g,
    (_, name: string) => places.get(name) ?? name,
  );
  assert.equal(status, 0, said);
});

test("complete scenarios in README and docs can be planned, and simulated where possible", async (t) => {
  const seen = new Set<string>();
  // The tests of the guides already simulate these examples, by running the commands on their pages.
  const examples = GUIDES.flatMap(actionsOf).filter(
    ({ kind }, i, actions) => kind === "save" && actions[i + 1]?.text.includes("--backend sim"),
  );
  for (const { at, text } of wholeScenarios()) {
    await t.test(at, async (t) => {
      const cwd = scratch(t);
      writeFileSync(join(cwd, "shown.scenario.ts"), text);
      const plan = await ask(["plan", "shown.scenario.ts", "--json", "--seed", "docs"], { cwd });
      assert.equal(plan.code, 0, plan.stderr);
      const { digest, plan: planned } = JSON.parse(plan.stdout) as { digest: string; plan: Plan };
      // Skip a scenario that another page has already shown, and one with a user's own programs, which can't be
      // simulated.
      if (seen.has(digest) || /withNodeKind|\.service\(/.test(text)) return;
      seen.add(digest);
      if (examples.some((example) => example.at === at)) return;
      // With the public network's k, a run waits nine virtual hours for finality.
      const { k } = planned.consensus;
      const sets = k < 1_000 ? [] : ["--set", `consensus.k=${repeats({ usual: 10, thorough: k })}`];
      const run = await nomosRun(t, ["shown.scenario.ts", "--deployer", "sim", "--seed", "docs", ...sets], { cwd });
      assert.equal(run.code, 0, run.stdout + run.stderr);
      assert.equal(readReport(join(cwd, ".nomos-run/latest")).verdict, "passed");
    });
  }
});

test("fragments in README and docs can be planned", async (t) => {
  const cwd = scratch(t);
  for (const [i, { at, text }] of fragments().entries()) {
    if (/\bchaos\b|withNodeKind/.test(text)) continue;
    // Each fragment gets its own file name, because a process imports a file only once.
    writeFileSync(join(cwd, `${i}.scenario.ts`), around(text));
    const nodes = text.includes(".chainWith(") ? ["--node-kind", "logos"] : [];
    const backend = text.includes('"promptness"') ? ["--backend", "sim"] : [];
    const { code, stderr } = await ask(["plan", `${i}.scenario.ts`, ...nodes, ...backend], { cwd });
    // A fragment may be incomplete: its expectation may need a workload, for example, which the reader would add.
    const lacks = /NR-PLAN-EXPECTATION|NR-PLAN-VALUE .*there is no/.test(stderr);
    assert.ok(code === 0 || lacks, `${at}: ${stderr}`);
  }
});

test("the program accepts every command line in README and docs", MAIN_PATH, async () => {
  const lines = commandLines();
  assert.ok(lines.length > 25, `only ${lines.length} command lines were found`);
  for (const { at, text } of lines) {
    // Words in capitals, and `...`, stand for what the reader puts there.
    const words = text.replace(/\[[A-Z]+\]/g, "").match(/'[^']*'|"[^"]*"|\S+/g) ?? [];
    const [word = "", ...rest] = words.slice(1);
    if (["--version", "--help", "COMMAND"].includes(word)) continue;
    const isFile = /[./#]|^FILE/.test(word) || word.startsWith("-");
    const listed = COMMANDS.find(({ name }) => name === (isFile ? "run" : word));
    assert.ok(listed, `${at}: there is no command ${word}: ${text}`);
    const command = await loadCommand(listed);
    try {
      readArguments(command, isFile ? [word, ...rest] : rest);
    } catch (error) {
      // Prose may mention a command without its arguments: `nomos-run plan --json`.
      const shortened = at.endsWith(".md") && error instanceof CodedError && error.message.endsWith("is missing");
      if (!shortened) throw new Error(`${at}: ${text}: ${String(error)}`, { cause: error });
    }
  }
});
