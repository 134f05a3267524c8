import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import test from "node:test";
import { nomosRun, scratch } from "../../../support/program.ts";
import { examplesOf, outputsOf, taskPages } from "../extract.ts";

/** A page that runs the folder `tests` tells its reader to save the file under this name. */
const IN_FOLDER = "tests/sync.scenario.ts";

/** Metrics, ids and line breaks may change with any detail of the nodes, so only the words are compared. */
function wordsOf(text: string): string {
  return text.replace(/[\w.]*\d[\w.]*/g, "#").replace(/\s+/g, " ");
}

/** A verdict joins the checks that passed into one line if it has many, and gives only their names there. */
function isShown(line: string, output: string): boolean {
  const [, check] = /^ {2}\+ ([a-z-]+) /.exec(line) ?? [];
  const isJoined = check !== undefined && new RegExp(`more passed .*\\b${check}\\b`).test(output);
  return isJoined || wordsOf(output).includes(wordsOf(line).trim());
}

/** These pages show the output of a long search, or of a network in real time. */
const NOT_COMPARED = ["docs/find-bugs.md", "docs/own-tests.md"];

test("every output that a page shows is compared with that of its commands", () => {
  const incomplete = taskPages().filter((page) => examplesOf(page).length < outputsOf(page).length);
  assert.deepEqual(incomplete, NOT_COMPARED);
});

for (const page of ["README.md", ...taskPages()].filter((page) => examplesOf(page).length > 0)) {
  test(`the commands of ${page} print what it shows`, async (t) => {
    const cwd = scratch(t);
    for (const { file, commands, output } of examplesOf(page)) {
      if (file) {
        const path = join(cwd, /\S+\.(?:scenario\.ts|feature)/.exec(commands.join(" "))?.[0] ?? IN_FOLDER);
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, file.text);
      }
      let printed = "";
      for (const command of commands) {
        const args = command.replace(/ +#.*/, "").split(" ").slice(1);
        const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
        printed += stdout + stderr;
        const fails = command === commands.at(-1) && /^(?:FAILED|REGRESSED) /m.test(output.text);
        if (args[0] !== "why") assert.equal(code, fails ? 1 : 0, printed);
      }
      const missing = output.text.split("\n").filter((line) => !isShown(line, printed));
      assert.deepEqual(missing, [], `${output.at} shows lines that are not in this output:\n${printed}`);
    }
  });
}
