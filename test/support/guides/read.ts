/**
 * Reads a guide as the things that its reader does, in their order:
 *
 * - A block after the words "Save ... as `NAME`:" is a file.
 * - A `diff` block changes the file that was last named before it.
 * - Any other indented or `sh` block holds commands. A line that is indented further continues its command.
 * - A `console` block shows lines that the commands before it print.
 *
 * A command must exit with 0, unless its comment says "exits with 1" or "exits with 1 if ...". If the comment says
 * "press Ctrl-C" or "close the terminal", the test does so.
 */
import { type Block, blocksOf, taskPages } from "../../unit/docs/extract.ts";

export const GUIDES = ["README.md", ...taskPages()];

/**
 * What a block of commands needs. The gate runs every block that needs nothing or only Docker, so a new command can't be
 * forgotten. `scripts/soak` runs the others.
 */
const NEEDS = {
  docker: /(?:--backend|doctor) compose/,
  cluster: /doctor k8s|(?<!plan \S+) --backend k8s|--in-cluster|task load-image/,
  node: /--node-bin|--node-source|program=|\$NODE_URL/,
  checkout: /\blogos-blockchain(?![-\w])/,
  minutes: /^scripts\/run scenarios\//,
};
export type Need = keyof typeof NEEDS;

/**
 * Commands that other tests already run. Each maps to the file that runs it, and to the text of the call in that file.
 */
export const RUN_ELSEWHERE: ReadonlyMap<string, readonly [file: string, text: string]> = new Map([
  ["scripts/test", [".ci/run", "scripts/test"]],
  [
    "nomos-run up net.scenario.ts --clock fast -- pytest -q",
    [
      "test/needs/pytest/long-slots/example.test.ts",
      '"up", "net.scenario.ts", "--clock", "fast", "--", "pytest", "-q"',
    ],
  ],
]);

/**
 * The ways in which a reader interrupts a command: the words in the command's comment, the output to wait for, and the
 * signal.
 */
const INTERRUPTIONS = [
  { words: "press Ctrl-C", prompt: "Ctrl-C", signal: "SIGINT" },
  { words: "close the terminal", prompt: "nomos-run follow", signal: "SIGHUP" },
] as const;

export interface Command {
  /** As printed, without its comment. */
  readonly line: string;
  readonly exitCodes: readonly number[];
  readonly interruption: (typeof INTERRUPTIONS)[number] | undefined;
}

export type Action = Block &
  (
    | { readonly kind: "save" | "edit"; readonly file: string }
    | { readonly kind: "run"; readonly commands: readonly Command[]; readonly needs: readonly Need[] }
    | { readonly kind: "compare" | "read" }
  );

function readCommand(printed: string): Command {
  const [line = "", comment = ""] = printed.split(/ +# /);
  const [, code = "0", condition] = /exits with (\d+)( if)?/.exec(comment) ?? [];
  const exitCodes = condition ? [0, Number(code)] : [Number(code)];
  return { line, exitCodes, interruption: INTERRUPTIONS.find(({ words }) => comment.includes(words)) };
}

function actionOf(block: Block): Action {
  const { language, text, introduction } = block;
  const [, saved] = /\bsave\b[^.]* as `([^`]+)`:$/i.exec(introduction) ?? [];
  if (saved) return { ...block, kind: "save", file: saved };
  if (language === "diff") {
    const [, file = ""] = /.*`(\S+\.(?:ts|feature|yml))`/.exec(introduction) ?? [];
    return { ...block, kind: "edit", file };
  }
  if (language === "console") return { ...block, kind: "compare" };
  if (language !== "indented" && language !== "sh") return { ...block, kind: "read" };
  const needs = (Object.keys(NEEDS) as Need[]).filter((need) => NEEDS[need].test(text));
  return {
    ...block,
    kind: "run",
    needs,
    commands: text
      .trim()
      .split(/\n+(?=\S)/)
      .map(readCommand),
  };
}

export function actionsOf(page: string): Action[] {
  return blocksOf(page).map(actionOf);
}

export function commandsOf(page: string): (Command & { readonly needs: readonly Need[] })[] {
  return actionsOf(page).flatMap((action) =>
    action.kind === "run" ? action.commands.map((command) => ({ ...command, needs: action.needs })) : [],
  );
}

export function needsOf(page: string): Need[] {
  return [...new Set(commandsOf(page).flatMap(({ needs }) => needs))];
}

/** Returns true if a page's nodes run in real time. Its test then can't run at the low priority of simulations. */
export function runsInRealTime(page: string): boolean {
  return commandsOf(page).some(({ line }) => line.startsWith("nomos-run up "));
}
