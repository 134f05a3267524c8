import { existsSync, readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { invalidFlag, valueError } from "../../core/refusals.ts";
import { attempt } from "../../host/files/attempt.ts";
import { orWriteError, writeError } from "../../host/files/disk-errors.ts";
import { foldersAbove, makeFolder } from "../../host/files/paths.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { INPUTS } from "../../nodes/logos/unknown/checkout.ts";
import { DECLARATIONS_FOLDER, writeDeclarations } from "../../scenario/loader/declarations.ts";
import { denoFilesAbove } from "../../scenario/loader/deno-imports.ts";
import { folderContent } from "../../scenario/loader/folder.ts";
import { PROJECT_FILE } from "../../scenario/loader/project/config.ts";
import { missingCommand, PIPELINES, type Pipeline, pipelineText } from "../../scenario/loader/project/pipelines.ts";
import {
  COMPILER_OPTIONS,
  DENO_JSON,
  PROJECT,
  STARTER,
  STARTER_NAME,
  TSCONFIG,
} from "../../scenario/loader/project/starter.ts";
import { missingEntries } from "../../scenario/loader/project/tsconfig.ts";
import type { CommandDetail } from "../command.ts";

/** Prepares a folder for writing scenarios. */
export const initCommand: CommandDetail = {
  options: [{ flags: "--ci <service>", summary: "Also write a pipeline that runs the scenarios: github or gitlab" }],
  examples: [
    ["init", "create a first scenario, a project file and type declarations in this folder"],
    ["init tests/network", "do the same in another folder, creating it if necessary"],
    ["init --ci github", "also write a workflow for GitHub Actions"],
  ],
  async run(args, { output, folder }) {
    const written = args.positionals[0] ?? ".";
    const target = resolve(folder, written);
    const service = args.value("ci");
    const pipeline = PIPELINES.get(service ?? "");
    if (service !== undefined && !pipeline) {
      throw invalidFlag("--ci", service, `Use ${[...PIPELINES.keys()].join(" or ")}.`);
    }
    if (pipeline && /\p{Cc}|[\u2028\u2029]/u.test(target)) {
      throw valueError("a pipeline can't name a folder with control characters", "Choose another folder.");
    }
    await makeFolder(target).catch((error: unknown) => {
      if (systemCode(error) !== "EEXIST" && systemCode(error) !== "ENOTDIR") throw writeError(target, error, "file");
      throw valueError(`${written} is a file`, "Name a new or existing folder.");
    });
    const shown = (name: string) => relative(folder, join(target, name));
    // Look for a Deno project above this folder, because a new settings file here would override its settings.
    const [denoFile] = denoFilesAbove(join(target, PROJECT_FILE));
    // Skip the example if there are scenarios already, because the pipeline would run it with them.
    const starter = pipeline && folderContent(target).files.length > 0 ? [] : [[STARTER_NAME, STARTER] as const];
    for (const [name, content] of [
      ...starter,
      [PROJECT_FILE, PROJECT] as const,
      ["tsconfig.json", TSCONFIG] as const,
      ...(denoFile ? [] : [["deno.json", DENO_JSON] as const]),
    ]) {
      const made = await writeNew(join(target, name), content);
      output.write(made ? `wrote ${shown(name)}\n` : `kept  ${shown(name)}, which already existed\n`);
      if (!made && name === "tsconfig.json") output.write(tsconfigAdvice(join(target, name)));
    }
    if (denoFile) output.write(denoAdvice(denoFile, target, folder));
    const count = await writeDeclarations(target);
    output.write(`wrote ${shown(DECLARATIONS_FOLDER)}: ${count} files of type declarations\n`);
    if (pipeline) return output.write(await writePipeline(pipeline, target, folder));
    output.write(nextSteps(quoteWord(shown(STARTER_NAME))));
  },
};

/** Names the entry that Deno's existing settings lack. */
function denoAdvice(denoFile: string, target: string, folder: string): string {
  if (attempt(() => readFileSync(denoFile, "utf8"))?.includes(DECLARATIONS_FOLDER)) return "";
  const paths = Object.entries(COMPILER_OPTIONS.paths).map(
    ([name, [path = ""]]) => `"${name}": [${JSON.stringify(`./${relative(dirname(denoFile), join(target, path))}`)}]`,
  );
  return `kept  ${relative(folder, denoFile)}, which already existed
      for deno check to find nomos-run, add to its compilerOptions:
        "paths": { ${paths.join(", ")} }
`;
}

function nextSteps(file: string): string {
  return `
Next: nomos-run plan ${file}           # shows what a run would do
      nomos-run ${file} --backend sim  # simulates the nodes, within seconds
      nomos-run ${file}                # runs each node as a process, for about two minutes
`;
}

const PIPELINE_ADVICE = `Next: give the pipeline a way to get nomos-run, and commit the files.
      Either add nomos-run to the root's package.json, or set the CI variable NOMOS_RUN_URL to the address of its executable.
      For a nightly search for bugs, also set NOMOS_NODE_URL to the address of your node's executable.
      End each address with #sha256= and the file's checksum.

`;
const LOG_ADVICE =
  "The log of the job compare can show how to stop nodes. If your logs are public, run it in a private mirror.";
const BUILD_ADVICE = `      To compare each pull request with its base, set NOMOS_NODE_BUILD to a command that builds the node
      and prints its path from the repository's root.
      ${LOG_ADVICE}
`;
const NODE_ADVICE = `      This is the node's repository, so the pipeline builds each pull request and compares it with its base.
      It runs no scenario files, because embedded nodes say nothing about a change here.
      ${LOG_ADVICE}
      Pull requests from forks get no CI variables, so they fail with "nomos-run is missing".
      To test them too, write the address of NOMOS_RUN_URL into the pipeline itself.
`;

/**
 * Writes a pipeline at the root of the repository, where CI services look for it. Never replaces a file.
 * @returns the lines that say what it did, and what to do next
 */
async function writePipeline({ file, template, beside }: Pipeline, scenarios: string, folder: string): Promise<string> {
  const places = [scenarios, ...foldersAbove(scenarios)];
  const root =
    places.find((place) => existsSync(join(place, ".git"))) ?? (places.includes(folder) ? folder : scenarios);
  const repository = { scenarios: relative(root, scenarios) || ".", isNode: existsSync(join(root, INPUTS)) };
  const next = `\n${PIPELINE_ADVICE}${repository.isNode ? NODE_ADVICE : BUILD_ADVICE}`;
  const write = async (name: string) => {
    const path = join(root, name);
    const content = pipelineText(template, { ...repository, isIncluded: name !== file });
    await orWriteError(makeFolder(dirname(path)), path, "file");
    const shown = relative(folder, path);
    return (await writeNew(path, content)) ? `wrote ${shown}\n` : `kept  ${shown}, which already existed\n`;
  };
  const textOf = (name: string) => attempt(() => readFileSync(join(root, name), "utf8"));
  // An existing pipeline file is kept, but it may run only another folder of scenarios.
  const gap = () => {
    const command = missingCommand([file, beside?.file ?? file].map(textOf).join("\n"), repository);
    return command ? `      it doesn't name this folder; if it doesn't run these scenarios yet, add: ${command}\n` : "";
  };
  const present = textOf(file);
  if (!beside || present === null || present.includes("nomos-run")) return `${await write(file)}${gap()}${next}`;
  return `${await write(file)}${await write(beside.file)}${gap()}      ${beside.advice(repository.isNode)}\n${next}`;
}

/** Names the entries that an existing tsconfig.json lacks. */
function tsconfigAdvice(path: string): string {
  const missing = missingEntries(path).map((entry) => `        ${entry}\n`);
  return missing.length === 0
    ? ""
    : `      for editors to find nomos-run, add to its compilerOptions:\n${missing.join("")}`;
}

/** Writes a file unless it exists. Resolves with true if the file was written. */
async function writeNew(path: string, content: string): Promise<boolean> {
  try {
    await writeFile(path, content, { flag: "wx" });
    return true;
  } catch (error) {
    if (systemCode(error) === "EEXIST") return false;
    throw writeError(path, error, "file");
  }
}
