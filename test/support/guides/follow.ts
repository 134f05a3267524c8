/** Does what a guide tells its reader to do, in a shell. read.ts says how a page is read. */
import assert from "node:assert/strict";
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { attempt } from "../../../lib/host/files/attempt.ts";
import { EXECUTABLE, type Finished, nomosRun, scratch, start } from "../program.ts";
import { type Action, actionsOf, type Command, type Need, RUN_ELSEWHERE } from "./read.ts";

const ROOT = join(import.meta.dirname, "../../..");

export interface Reader {
  readonly cwd: string;
  /**
   * The requirements that this test can meet. Code blocks that need anything else are skipped, and named in the test's
   * output.
   */
  readonly has?: readonly Need[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Metrics, ids and line breaks may change with any detail of the nodes, so only the words are compared. */
function wordsOf(text: string): string {
  return text.replace(/\d{8}-\d{9}-\w+|[\w.]*\d[\w.]*/g, "#").replace(/\s+/g, " ");
}

/**
 * Returns true if the output shows the line. If many checks passed, the verdict lists only their names, in one line.
 */
function isShown(line: string, output: string): boolean {
  const [, check] = /^ {2}\+ ([a-z-]+) /.exec(line) ?? [];
  const isJoined = check !== undefined && new RegExp(`more passed .*\\b${check}\\b`).test(output);
  return isJoined || wordsOf(output).includes(wordsOf(line).trim());
}

function edit(path: string, { at, text: patch }: Action): void {
  const lines = patch.trimEnd().split("\n");
  const without = (sign: string) => lines.flatMap((line) => (line.startsWith(sign) ? [] : [line.slice(1)])).join("\n");
  const text = readFileSync(path, "utf8");
  assert.ok(text.includes(without("+")), `${at}: the file lacks ${without("+")}`);
  writeFileSync(
    path,
    text.replace(without("+"), () => without("-")),
  );
}

/** Each command has its own shell, so a file carries the variables and the current folder to the next. */
function scriptOf({ line, interruption }: Command): string {
  const prologue = `. "$1"; cd "$PWD"; set -a -o pipefail; trap 'export -p > "$1"' EXIT`;
  return `${prologue}\n${interruption ? "exec " : ""}${line}`;
}

function openShell(t: TestContext, { cwd, has = [], env: given = {} }: Reader) {
  const folder = scratch(t);
  const state = join(folder, "variables");
  writeFileSync(state, "");
  const env = {
    BROWSER: "true",
    // Hide this machine's Docker Engine and cluster from commands that aren't known to need them.
    KUBECONFIG: join(folder, "no-cluster"),
    DOCKER_HOST: has.includes("docker") ? (process.env["DOCKER_HOST"] ?? "") : `unix://${folder}/no-docker`,
    ...given,
    PATH: `${dirname(EXECUTABLE)}:${given["PATH"] ?? process.env["PATH"]}`,
  };
  return {
    async run(command: Command): Promise<Finished> {
      const { child, finished } = start(t, ["-c", scriptOf(command), "guide", state], { cwd, env, program: ["bash"] });
      let printed = "";
      const interruptWhenAsked = (text: string) => {
        printed += text;
        const { interruption } = command;
        if (interruption && !child.killed && printed.includes(interruption.prompt)) child.kill(interruption.signal);
      };
      for (const stream of [child.stdout, child.stderr]) stream?.on("data", interruptWhenAsked);
      return await finished;
    },
    /** A page that fails between `up` and `down` would leave its nodes running. */
    async takeNetworksDown(): Promise<void> {
      for (const file of globSync(".nomos-run/runs/*/control.url", { cwd })) {
        await nomosRun(t, ["down", dirname(file)], { cwd, env });
      }
    },
  };
}

/** Follows a page from top to bottom. Returns the result of each command. */
export async function followGuide(t: TestContext, page: string, reader: Reader): Promise<Finished[]> {
  const { cwd, has = [] } = reader;
  const shell = openShell(t, reader);
  const results: Finished[] = [];

  async function runBlock(at: string, commands: readonly Command[]): Promise<string> {
    let printed = "";
    for (const command of commands.filter(({ line }) => !RUN_ELSEWHERE.has(line))) {
      if (command.line.startsWith("scripts/")) linkCheckout(cwd);
      const result = await shell.run(command);
      results.push(result);
      printed += result.stdout + result.stderr;
      // Nobody sees the exit code in a terminal that was closed.
      if (command.interruption?.signal === "SIGHUP" && printed.includes(command.interruption.prompt)) continue;
      // Compare exit codes with assert.equal, because the helper `undisturbed` recognises an inconclusive run by the
      // assertion's actual value.
      const expected = command.exitCodes.find((code) => code === result.code) ?? command.exitCodes[0];
      assert.equal(result.code, expected, `${at}: exit code ${result.code} from ${command.line}\n${printed}`);
    }
    return printed;
  }

  let lastOutput = "";
  try {
    for (const action of actionsOf(page)) {
      if (action.kind === "save") {
        mkdirSync(dirname(join(cwd, action.file)), { recursive: true });
        writeFileSync(join(cwd, action.file), action.text);
      } else if (action.kind === "edit") {
        edit(join(cwd, action.file), action);
      } else if (action.kind === "run") {
        const lacking = action.needs.filter((need) => !has.includes(need));
        if (lacking.length > 0) t.diagnostic(`left out here: ${action.at} needs ${lacking.join(", ")}`);
        lastOutput = lacking.length > 0 ? "" : await runBlock(action.at, action.commands);
      } else if (action.kind === "compare") {
        const missing = action.text.split("\n").filter((line) => !isShown(line, lastOutput));
        assert.deepEqual(missing, [], `${action.at} shows lines that are not in this output:\n${lastOutput}`);
      }
    }
  } finally {
    await shell.takeNetworksDown();
  }
  return results;
}

/** Lets commands that are meant for a checkout work in another folder. */
function linkCheckout(cwd: string): void {
  for (const name of ["scripts", "scenarios"]) attempt(() => symlinkSync(join(ROOT, name), join(cwd, name)));
}
