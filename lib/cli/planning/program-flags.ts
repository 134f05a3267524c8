import { existsSync } from "node:fs";
import { invalidFlag, optionError } from "../../core/refusals.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { FilledProgram } from "../../plan/inputs.ts";
import { SOURCE_FLAGS } from "../../plan/topology/programs.ts";
import type { Arguments } from "../arguments.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";

/** Flags that say which programs the nodes run. */
export const PROGRAM_OPTIONS: readonly OptionSpec[] = [
  {
    flags: "--node-bin <file>",
    summary:
      "Node binary to run: logos-blockchain-node, nomos-node or nomos-run; use name=file for a build that the scenario declares with program()",
    repeatable: true,
  },
  {
    flags: "--node-image <name=image>",
    summary: "Container image for a build that the scenario declares with program()",
    repeatable: true,
  },
  {
    flags: "--node-release <name=version>",
    summary: "Release to install for a build that the scenario declares with program()",
    repeatable: true,
  },
  {
    flags: "--node-source <folder>",
    summary:
      "Run the node and the genesis tool that are built in this checkout; use name=folder for a build that the scenario declares with program()",
    repeatable: true,
  },
  {
    flags: "--node-template <file>",
    summary: "With --node-source, generate the deployment file from this template instead of the checkout's own",
  },
  {
    flags: "--node-files <folder>",
    summary: "Folder with your own configuration files for real nodes: deployment.yaml, node-1.yaml and so on",
  },
];

const NAMED = /^([\w-]+)=(.*)$/s;

/**
 * Returns true if a flag's value is a path and not `NAME=PATH`. An existing file wins, because paths may contain `=`
 * too.
 */
function isPath(written: string): boolean {
  return !NAMED.test(written) || existsSync(written);
}

/** Returns the file of a `--node-bin` without a name. @throws CodedError NR-CLI-OPTION if there are several */
export function nodeBinaryOf(args: Arguments): string | undefined {
  return unnamed(args, "node-bin", "FILE");
}

/** Returns the nodes' binaries that flags and variables name. */
export function namedBinaries(args: Arguments, { env }: CliContext): readonly string[] {
  const { nodeBinary, validatorBinary, executorBinary } = readEnvironment(env).values;
  const named = filledProgramsOf(args).flatMap(({ source }) => (source.type === "file" ? source.name : []));
  const flag = nodeBinaryOf(args);
  return [...(flag ? [flag] : [nodeBinary, validatorBinary]), executorBinary, ...named].filter(
    (path) => path !== undefined,
  );
}

/** Returns the paths of `--node-files` and `--node-template`, and of a `--node-source` without a name. */
export function nodeFoldersOf(args: Arguments) {
  return {
    nodeSource: unnamed(args, "node-source", "FOLDER"),
    nodeFiles: args.value("node-files"),
    nodeTemplate: args.value("node-template"),
  };
}

function unnamed(args: Arguments, flag: string, value: string): string | undefined {
  const [path, second] = args.values(flag).filter(isPath);
  if (second === undefined) return path;
  const hint = `Give it once, or name the scenario's programs: --${flag} old=${value} --${flag} new=${value}.`;
  throw optionError(`--${flag} is given twice`, hint);
}

/** Returns the sources that flags give named programs. @throws CodedError NR-CLI-VALUE, NR-CLI-OPTION */
export function filledProgramsOf(args: Arguments): readonly FilledProgram[] {
  const filled: FilledProgram[] = [];
  for (const type of ["file", "image", "release", "checkout"] as const) {
    const flag = SOURCE_FLAGS[type];
    for (const written of args
      .values(flag)
      .filter((value) => type === "image" || type === "release" || !isPath(value))) {
      const [, name, value] = NAMED.exec(written) ?? [];
      if (!name || !value) throw invalidFlag(`--${flag}`, written, `Write --${flag} NAME=${type.toUpperCase()}.`);
      const at = `--${flag} ${written}`;
      const earlier = filled.find((program) => program.name === name);
      if (earlier) throw optionError(`${earlier.at} and ${at} both set the program ${name}`, "Keep one of them.");
      filled.push({ name, source: { type, name: value }, at });
    }
  }
  return filled;
}
