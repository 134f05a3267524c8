import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { errorText } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { attempt } from "../files/attempt.ts";
import { temporaryFolder } from "../files/temporary-folder.ts";
import { programDigest } from "../programs/running-program.ts";
import { changedLines, type OldSources } from "./changed-lines.ts";
import { functionsAt, type Lcov, readLcov, sourceRoot, sumOf } from "./lcov.ts";
import { type LinesReport, lcovIn, lcovPath, removeEarlierLines, storeLines } from "./lines-report.ts";
import { runLlvmTool, type ToolPlace } from "./llvm-tools.ts";
import { Profile, signalStart } from "./profile.ts";
import { countedIn } from "./run-counts.ts";

/** The sources of Cargo's dependencies (whose folders end in a hash), of Rust's standard library, and of the system's headers. */
const FOREIGN = "/(registry/src|git/checkouts)/[^/]+-[0-9a-f]{16}/|^/rustc/|/rustlib/src/|^/usr/(include|lib)/";

interface Total {
  readonly profile: Profile;
  /** The program's digest at its first run; null if it couldn't be read. */
  readonly build: Promise<string | null>;
}

/** The output of llvm-cov, and the line counts parsed from it. */
interface Exported {
  readonly text: string;
  readonly lcov: Lcov;
}

/** The line coverage of all runs of a command. Problems go into its report, and never end the command. */
export class LineCounts {
  /** The line coverage that `store` has written, one entry for each file. */
  stored: readonly Lcov[] = [];
  readonly #totals = new Map<string, Total>();
  readonly #earlier = new Map<string, Lcov | null>();
  /** The digest of each program for which some coverage data was lost. */
  readonly #lost = new Map<string, Promise<string | null>>();
  readonly #problems = new Set<string>();
  readonly #onProblem: (text: string) => void;

  /**
   * Starts with no counts.
   * @param onProblem is called once for each distinct problem
   */
  constructor(onProblem: (text: string) => void = () => undefined) {
    this.#onProblem = onProblem;
  }

  get isEmpty(): boolean {
    return this.#totals.size === 0 && this.#problems.size === 0;
  }

  /**
   * Adds the coverage profiles in a run's `counts` folder. Returns an id for each counter that the run incremented,
   * which the search uses as feedback.
   */
  add(folder: string): readonly string[] {
    return countedIn(folder).flatMap((counted) => {
      const { program } = counted;
      if ("problem" in counted) return this.#lose(program, counted.problem);
      const text = attempt(() => readFileSync(join(folder, counted.profile)));
      if (!text) return this.#lose(program, "the profile of a run can't be read");
      const total = getOrMake(this.#totals, program, () => ({ profile: new Profile(), build: digestOf(program) }));
      return total.profile.add(text);
    });
  }

  /**
   * Maps the counters to lines, which is slow, and writes an lcov file for each program.
   * @param stem the path of the first file, without its extension
   * @param resumes true to add the counts in an existing file of the same build
   */
  async store(stem: string, resumes: boolean, place: ToolPlace): Promise<LinesReport> {
    const builds: Lcov[] = [];
    for (const [program, total] of this.#totals) {
      const exported = await linesOf(program, total, ["--skip-functions"], place).catch(asProblem);
      if ("problem" in exported) this.#lose(program, exported.problem);
      else builds.push(sumOf(exported.lcov, resumes ? this.#before(lcovPath(stem, builds.length)) : null));
    }
    this.stored = builds;
    if (!this.isEmpty) removeEarlierLines(stem, builds.length, resumes ? await Promise.all(this.#lost.values()) : []);
    const report = storeLines(builds, stem);
    return { ...report, problems: [...this.#problems, ...report.problems] };
  }

  /**
   * Returns the coverage that a file had before this command first wrote it, so that a second `store` doesn't count
   * anything twice.
   */
  #before(path: string): Lcov | null {
    if (!this.#earlier.has(path)) this.#earlier.set(path, lcovIn(path));
    return this.#earlier.get(path) ?? null;
  }

  /**
   * Returns the prefix of the coverage ids of each function that differs from the old sources. The new build must have
   * run once.
   */
  async changedFunctions(build: string, old: OldSources, place: ToolPlace): Promise<readonly string[]> {
    for (const [program, total] of this.#totals) {
      const exported = (await total.build) === build && (await linesOf(program, total, [], place).catch(asProblem));
      // Ignore a failure of the LLVM tools: the search works without this information, and `store` reports the problem.
      if (!exported || "problem" in exported) continue;
      const root = sourceRoot(exported.lcov);
      const lines = new Map<string, number[]>();
      for (const { file, counts } of (await changedLines(exported.lcov, old, place)) ?? [])
        for (const [line] of counts) getOrMake(lines, join(root, file), () => []).push(line);
      return [...functionsAt(exported.text, lines)].map(signalStart);
    }
    return [];
  }

  #lose(program: string, why: string): readonly [] {
    const text = `the line counts of ${program} are missing: ${why}`;
    if (!this.#problems.has(text)) this.#onProblem(text);
    this.#problems.add(text);
    void getOrMake(this.#lost, program, () => this.#totals.get(program)?.build ?? digestOf(program));
    return [];
  }
}

function asProblem(thrown: unknown): { readonly problem: string } {
  return { problem: errorText(thrown) };
}

function digestOf(program: string): Promise<string | null> {
  return programDigest(program).catch(() => null);
}

async function linesOf(
  program: string,
  total: Total,
  more: readonly string[],
  place: ToolPlace,
): Promise<Exported | { readonly problem: string }> {
  const build = await total.build;
  if (build === null || build !== (await digestOf(program)))
    return { problem: "the program has changed since its first run" };
  using folder = temporaryFolder("nomos-run-lines-");
  const [text, indexed] = [join(folder.path, "all.proftext"), join(folder.path, "all.profdata")];
  writeFileSync(text, total.profile.text());
  const merged = await runLlvmTool("llvm-profdata", ["merge", `--output=${indexed}`, text], place);
  if ("problem" in merged) return merged;
  const options = ["--format=lcov", ...more, `--ignore-filename-regex=${FOREIGN}`];
  const exported = await runLlvmTool("llvm-cov", ["export", ...options, `--instr-profile=${indexed}`, program], place);
  return "problem" in exported ? exported : { text: exported.output, lcov: readLcov(exported.output, build) };
}
