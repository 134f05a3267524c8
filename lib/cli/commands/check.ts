import { existsSync } from "node:fs";
import { dirname, relative } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { firstNotPlainUtf8 } from "../../host/files/text-file.ts";
import { allRefused } from "../../plan/written.ts";
import { readTarget } from "../../scenario/loader/loader.ts";
import { COMPILER_OPTIONS } from "../../scenario/loader/project/starter.ts";
import { checkTypes, findCompiler, noCompiler } from "../../scenario/loader/type-check.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { loadPlan } from "../planning/load-plans.ts";

/** TypeScript's errors for UTF-16 without a byte-order mark, which the scenario loader can read. */
const UNREADABLE = /\bTS(1127|1490)\b/;

/** Type-checks a scenario file, as an editor would. */
export const checkCommand: CommandDetail = {
  options: [],
  examples: [["check chaos.scenario.ts", "check its types, and that it exports a plan"]],
  fromProject: () => [],
  async run(args, context) {
    const { output, env, folder } = context;
    const [written = ""] = args.positionals;
    const { path } = readTarget(written, folder);
    const compiler = findCompiler(dirname(path), env);
    // Even without a compiler, errors in the file itself and in what it exports are reported.
    if (compiler === null || !existsSync(path)) await loadPlan(written, context);
    if (compiler === null) throw noCompiler();
    const settings = { path, folder, env, compilerOptions: COMPILER_OPTIONS, pretty: output.color };
    const { passed, text, tsconfig } = await checkTypes(compiler, settings);
    const encoding = UNREADABLE.test(text) ? await otherEncoding(written, context) : undefined;
    if (encoding) throw encoding;
    output.write(text);
    if (!passed) {
      throw new CodedError("NR-CLI-TYPES", `${written} has type errors`, {
        hint: `${compiler} found them${tsconfig === null ? "" : `, with the options of ${relative(folder, tsconfig)}`}.`,
      });
    }
    const { refused } = await loadPlan(written, context);
    if (refused.length > 0) throw allRefused(refused);
    output.write(`${written}: it has no type errors and exports a plan\n`);
  },
};

/** Returns the error for the first file of a scenario that isn't plain UTF-8. */
async function otherEncoding(written: string, context: CliContext): Promise<CodedError | undefined> {
  try {
    const { files } = await loadPlan(written, context);
    return firstNotPlainUtf8(files);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    return error.code === "NR-HOST-ENCODING" ? error : undefined;
  }
}
