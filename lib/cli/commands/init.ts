import { writeFile } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { DECLARATIONS_FOLDER, writeDeclarations } from "../../host/scenario-files/declarations.ts";
import type { CommandDetail } from "../command.ts";
import { valueError } from "../refusals.ts";

/** Prepares a folder for writing scenarios. */
export const initCommand: CommandDetail = {
  options: [],
  examples: [
    ["init", "create a first scenario and type declarations in this folder"],
    ["init tests/network", "do the same in another folder, creating it if necessary"],
  ],
  async run(args, { output, folder }) {
    const written = args.positionals[0] ?? ".";
    const target = resolve(folder, written);
    await makeFolder(target).catch((error: unknown) => {
      if (systemCode(error) !== "EEXIST" && systemCode(error) !== "ENOTDIR") throw writeError(target, error, "file");
      throw valueError(`${written} is a file`, "Name a new or existing folder.");
    });
    const shown = (name: string) => relative(folder, join(target, name));
    for (const [name, content] of [
      [STARTER_NAME, STARTER],
      ["tsconfig.json", TSCONFIG],
    ] as const) {
      const made = await writeNew(join(target, name), content);
      output.write(made ? `wrote ${shown(name)}\n` : `kept  ${shown(name)}, which already existed\n`);
      if (!made && name === "tsconfig.json") output.write(TSCONFIG_ADVICE);
    }
    const count = await writeDeclarations(target);
    output.write(`wrote ${shown(DECLARATIONS_FOLDER)}: ${count} files of type declarations\n\n`);
    output.write(`Next: nomos-run plan ${shown(STARTER_NAME)}\n      nomos-run ${shown(STARTER_NAME)}\n`);
  },
};

const TSCONFIG_ADVICE = `      for editors to find nomos-run, add to its compilerOptions:
        "paths": { "nomos-run": ["./${DECLARATIONS_FOLDER}/nomos-run/lib/index.d.ts"] }
        "typeRoots": ["./${DECLARATIONS_FOLDER}/@types"]
`;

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

const STARTER_NAME = "first.scenario.ts";

const STARTER = `import { scenario } from "nomos-run";

/**
 * Three validators make blocks while ten wallets together send one transaction per block and nodes are restarted. The
 * expectations are judged at the end; \`nomos-run plan ${STARTER_NAME}\` lists them.
 */
export default scenario("first")
  .topologyWith((t) => t.networkStar().validators(3))
  .wallets(10)
  .transactionsWith((txs) => txs.rate(1).users(10))
  .enableNodeControl()
  .chaosWith((chaos) => chaos.restart({ minDelay: "20s", maxDelay: "40s", targetCooldown: "30s" }))
  .expectConsensusLiveness()
  .withRunDuration("90s")
  .build();
`;

/**
 * Compiler options for scenario files: they are modules, run without a build, and find the types of `nomos-run` and
 * Node beside them. `check` uses these options if there is no tsconfig.json.
 */
export const COMPILER_OPTIONS = {
  target: "ES2024",
  lib: ["ES2024", "ESNext.Disposable"],
  module: "ESNext",
  moduleResolution: "Bundler",
  moduleDetection: "force",
  strict: true,
  noEmit: true,
  skipLibCheck: true,
  allowImportingTsExtensions: true,
  resolveJsonModule: true,
  typeRoots: [`./${DECLARATIONS_FOLDER}/@types`],
  types: ["node"],
  paths: { "nomos-run": [`./${DECLARATIONS_FOLDER}/nomos-run/lib/index.d.ts`] },
};

const TSCONFIG = `${JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["**/*.ts"] }, null, 2)}\n`;
