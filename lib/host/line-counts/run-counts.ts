/** Collects line coverage from the nodes of one run, and leaves one profile for each program in the run folder. */

import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { getOrMake } from "../../core/get-or-make.ts";
import type { RenderedNode } from "../../model/node/node-program.ts";
import type { NodeEnv, Plan } from "../../model/plan.ts";
import { runsIn } from "../../model/traits.ts";
import { attempt } from "../files/attempt.ts";
import { documentIn } from "../run-folder/regular-file.ts";
import { countsLines, NO_PROFILE, PROFILE_VARIABLE } from "./counting-program.ts";
import { runLlvmTool, type ToolPlace } from "./llvm-tools.ts";

export const COUNTS_FOLDER = "counts";
const INDEX = "programs.json";

const CountedSchema = v.union([
  /** `profile` is a file beside the index, in the text format of llvm-profdata. */
  v.object({ program: v.string(), profile: v.string() }),
  v.object({ program: v.string(), problem: v.string() }),
]);
type Counted = v.InferOutput<typeof CountedSchema>;

/**
 * Lists the programs that produced line coverage.
 * @param folder the folder `counts` of a run
 */
export function countedIn(folder: string): readonly Counted[] {
  return documentIn(join(folder, INDEX), v.array(CountedSchema)) ?? [];
}

/** Returns true if line coverage is wanted for the program with this name in the plan. */
export type WantsCounts = (name: string | undefined) => boolean;

export class RunCounts {
  readonly #plan: Plan;
  readonly #folder: string;
  readonly #wants: WantsCounts;
  readonly #countsLines = new Map<string, boolean>();
  readonly #programs: string[] = [];

  constructor(plan: Plan, runFolder: string, wants: WantsCounts) {
    this.#plan = plan;
    this.#folder = join(runFolder, COUNTS_FOLDER);
    this.#wants = wants;
  }

  /** Returns the variables that tell a node where to write its line counts. A path set by the user is left alone. */
  variablesOf(node: string, { program, build, env }: RenderedNode): NodeEnv {
    if (program === "self" || program.image !== undefined) return {};
    if (PROFILE_VARIABLE in { ...env, ...this.#plan.nodeEnv }) return {};
    const { path } = program;
    if (!getOrMake(this.#countsLines, path, () => countsLines(path))) return {};
    if (!this.#wants(build?.name)) return NO_PROFILE;
    if (!this.#programs.includes(path)) this.#programs.push(path);
    if (!this.#isLocal) return NO_PROFILE;
    // %c maps the counters to the file, so a kill loses none. %m makes a restart add to the same file. The path is
    // relative to the node's folder, because an absolute path might contain a %.
    return { [PROFILE_VARIABLE]: `../../${COUNTS_FOLDER}/${this.#programs.indexOf(path)}/${node}-%m%c.profraw` };
  }

  get #isLocal(): boolean {
    return runsIn(this.#plan.deployer, "processes");
  }

  /**
   * Merges the nodes' large raw profiles, and deletes them. A failure is recorded but not thrown, because it doesn't
   * affect the verdict.
   */
  async collect(place: ToolPlace): Promise<void> {
    if (this.#programs.length === 0) return;
    const counted: Counted[] = [];
    for (const [number, program] of this.#programs.entries()) {
      const [raw, profile] = [join(this.#folder, String(number)), `${number}.proftext`];
      const problem = await this.#merge(raw, join(this.#folder, profile), place);
      attempt(() => rmSync(raw, { recursive: true, force: true }));
      counted.push(problem ? { program, problem } : { program, profile });
    }
    attempt(() => {
      mkdirSync(this.#folder, { recursive: true });
      writeFileSync(join(this.#folder, INDEX), JSON.stringify(counted));
    });
  }

  /** Merges one program's raw profiles. Returns the problem, or null on success. */
  async #merge(raw: string, profile: string, place: ToolPlace): Promise<string | null> {
    if (!this.#isLocal) return "only --backend local can read them";
    const all = attempt(() => readdirSync(raw).map((name) => join(raw, name))) ?? [];
    const files = all.filter((path) => attempt(() => statSync(path).size));
    if (files.length === 0)
      return "no node wrote any. If one ran, the build lacks LLVM's option -runtime-counter-relocation";
    // A node that is killed during its start leaves a truncated file, which must not fail the whole merge.
    const options = ["--sparse", "--text", "--failure-mode=all", "--num-threads=1", `--output=${profile}`];
    const merged = await runLlvmTool("llvm-profdata", ["merge", ...options, ...files], place);
    return "problem" in merged ? merged.problem : null;
  }
}
