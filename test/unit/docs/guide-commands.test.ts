/** Makes sure that no command of a guide escapes the tests that follow the guides. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { actionsOf, commandsOf, GUIDES, RUN_ELSEWHERE } from "../../support/guides/read.ts";

const read = (file: string) => readFileSync(join(import.meta.dirname, "../../..", file), "utf8");
const PROGRAMS = String.raw`(?:nomos-run|scripts/\w+|dist/nomos-run|npm|npx|node|git|cargo|curl|docker|kubectl|helm)`;
const COMMAND = new RegExp(String.raw`^\s*(?:\$ )?(?:\w+=\S+ )*${PROGRAMS} `);

/** The lines of a page that a test runs: its commands, and the scripts that those start. */
function linesRunIn(page: string): string[] {
  const isStarted = (file: string) => commandsOf(page).some(({ line }) => line.endsWith(`sh ${file}`));
  return actionsOf(page)
    .filter((action) => action.kind === "run" || (action.kind === "save" && isStarted(action.file)))
    .flatMap(({ text }) => text.split("\n").map((line) => line.trim()));
}

test("every command in a guide's code blocks is run by the CI suite or by scripts/soak", () => {
  const missed = GUIDES.flatMap((page) => {
    const run = linesRunIn(page);
    // Find the code blocks with a separate regular expression, so that blocks that the tests' usual reader overlooks
    // are found too.
    const code = read(page).match(/^ *```[^]*?^ *```$|^ {4}.*$/gm) ?? [];
    const commands = code.flatMap((text) => text.split("\n")).filter((line) => COMMAND.test(line));
    return commands.filter((line) => !run.includes(line.trim())).map((line) => `${page}: ${line}`);
  });
  assert.deepEqual(missed, [], "put these into an indented block outside any list");
});

test("a command in a guide's prose has a placeholder, or is the start of a command that runs", () => {
  const run = GUIDES.flatMap(linesRunIn);
  const missed = GUIDES.flatMap((page) =>
    [...read(page).matchAll(/`(nomos-run [^`]+)`/g)]
      .map(([, text = ""]) => text)
      .filter((text) => !/[ =][A-Z]+(?: |$)/.test(text) && !run.some((line) => `${line} `.startsWith(`${text} `)))
      .map((text) => `${page}: ${text}`),
  );
  assert.deepEqual(missed, [], "put these into an indented block, so that they run");
});

test("every output that a guide shows comes from commands that the CI suite runs", () => {
  const uncompared = GUIDES.flatMap(actionsOf).filter(({ kind }, i, actions) => {
    const before = actions[i - 1];
    return kind === "compare" && (before?.kind !== "run" || before.needs.length > 0);
  });
  assert.deepEqual(uncompared, []);
});

test("every command that the regular tests of the guides leave out is run by another test or script", () => {
  const printed = GUIDES.flatMap(commandsOf).map(({ line }) => line);
  for (const [line, [file, text]] of RUN_ELSEWHERE) {
    assert.ok(printed.includes(line), `no guide prints ${line}`);
    assert.ok(read(file).includes(text), `${file} doesn't run ${line}`);
  }
  assert.match(read("scripts/soak"), /^all=".* real-guides [^]*^real-guides\(\) .* test\/soak\/guides\.ts;/m);
});
