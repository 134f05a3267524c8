/** The shipped scenarios and the manual's examples must pass with any seed. `scripts/soak examples` runs this. */
import assert from "node:assert/strict";
import { globSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { type TestContext, test } from "node:test";
import { actionsOf, commandsOf, GUIDES } from "../support/guides/read.ts";
import { nomosRun, scratch } from "../support/program.ts";

const SEEDS = process.env["NOMOS_RUN_TEST_SEEDS"] ?? "20";
const ROOT = join(import.meta.dirname, "../..");
const REFUSED = 64;

async function expectPasses(t: TestContext, file: string, cwd: string): Promise<void> {
  const flags = ["--backend", "sim", "--seed", "1", "--repeat", SEEDS, "--no-report", "--out", scratch(t)];
  const { code, stdout, stderr } = await nomosRun(t, ["run", file, ...flags], { cwd });
  if (code === REFUSED) return t.skip(`the simulation can't run it: ${stderr.split("\n", 3).join(" ")}`);
  assert.equal(code, 0, stdout.slice(-2_000));
}

for (const file of globSync(join(ROOT, "scenarios/**/*.scenario.ts")).toSorted())
  test(relative(ROOT, file), (t) => expectPasses(t, file, scratch(t)));

for (const page of GUIDES) {
  const saved = actionsOf(page).flatMap((action) => (action.kind === "save" ? action : []));
  const commands = commandsOf(page);
  for (const { file } of saved.filter((one) => /\.(scenario\.ts|feature)$/.test(one.file))) {
    // Some examples show what a failure looks like.
    if (commands.find(({ line }) => line.includes(file))?.exitCodes.includes(0) === false) continue;
    test(`${file} of ${page}`, (t) => {
      const cwd = scratch(t);
      for (const one of saved) {
        mkdirSync(dirname(join(cwd, one.file)), { recursive: true });
        writeFileSync(join(cwd, one.file), one.text);
      }
      return expectPasses(t, file, cwd);
    });
  }
}
