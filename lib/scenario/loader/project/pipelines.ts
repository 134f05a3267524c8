/**
 * Generates the pipelines of `init --ci` from the templates in `assets/pipelines`. Templates support `#include FILE`
 * (keeps its indentation), `#if NAME` with `#else` and `#end` (no nesting), and `@NAME@` for a value.
 */

import { must } from "../../../core/errors.ts";
import { quoteWord } from "../../../host/programs/command-words.ts";
import { assetText } from "../../../host/runtime/self.ts";
import { CARGO_BUILD, INPUTS } from "../../../nodes/logos/unknown/checkout.ts";
import { PROJECT_FILE } from "./config.ts";

/** A file for a CI service. */
export interface Pipeline {
  /** Its path, relative to the root of the repository. */
  readonly file: string;
  readonly template: string;
  /** The path to use if the repository already has a different `file`, and advice on enabling the pipeline there. */
  readonly beside?: { readonly file: string; advice(isNode: boolean): string };
}

const INCLUDED = "nomos-run.gitlab-ci.yml";
const includeAdvice = (isNode: boolean) => `to run it, add to .gitlab-ci.yml: include: [{ local: ${INCLUDED} }]
      if that file lists its stages, one of them must be test;
      ${isNode ? "" : "before you set NOMOS_NODE_BUILD, "}you must also add the workflow rules from its first lines,
      or GitLab refuses the pipeline of every merge request;
      jobs that run only for branches then no longer block a merge`;

export const PIPELINES: ReadonlyMap<string, Pipeline> = new Map([
  ["github", { file: ".github/workflows/nomos-run.yml", template: "github.yml" }],
  ["gitlab", { file: ".gitlab-ci.yml", template: "gitlab.yml", beside: { file: INCLUDED, advice: includeAdvice } }],
]);

/**
 * The command that builds the node in CI. It turns off link-time optimisation, which would repeat most of the work when
 * a second commit is built.
 */
const NODE_BUILD = `CARGO_PROFILE_RELEASE_LTO=false CARGO_PROFILE_RELEASE_CODEGEN_UNITS=16 ${CARGO_BUILD} && echo target/release/logos-blockchain-node`;

interface Repository {
  /** The folder of the scenarios, relative to the root. */
  readonly scenarios: string;
  /** True for the node's own repository, where scenarios on embedded nodes wouldn't test a change. */
  readonly isNode: boolean;
  /** True if the user's own pipeline includes this one. */
  readonly isIncluded: boolean;
}

export function pipelineText(template: string, { scenarios, isNode, isIncluded }: Repository): string {
  const conditions: Record<string, boolean> = { node: isNode, scenarios: !isNode, included: isIncluded };
  const values: Record<string, string> = {
    TESTS: pathWord(scenarios),
    CONFIG: configFlag(scenarios),
    BUILD: NODE_BUILD,
    INPUTS,
  };
  const choose = (_: string, name: string, yes: string, no = "") => (must(conditions[name], name) ? yes : no);
  return withIncludes(template)
    .replace(/^ *#if (\w+)\n(.*?)(?:^ *#else\n(.*?))?^ *#end\n/gms, choose)
    .replace(/@([A-Z]+)@/g, (_, name: string) => must(values[name], name));
}

/** CI jobs run in the repository's root, so they wouldn't find a project file in another folder without this flag. */
function configFlag(scenarios: string): string {
  return scenarios === "." ? "" : ` --config ${pathWord(`${scenarios}/${PROJECT_FILE}`)}`;
}

/**
 * Returns the command that runs the scenarios. Returns null if the pipeline already has that command, or if this is the
 * node's own repository.
 */
export function missingCommand(pipeline: string, { scenarios, isNode }: Omit<Repository, "isIncluded">): string | null {
  const command = `nomos-run run ${pathWord(scenarios)}`;
  const isNamed = pipeline.split("\n").some((line) => `${line} `.includes(`${command} `));
  return isNode || isNamed ? null : command + configFlag(scenarios);
}

function withIncludes(file: string): string {
  return assetText(`pipelines/${file}`).replace(/^([# ]*)#include (\S+)$/gm, (_, indent: string, part: string) =>
    withIncludes(part).trimEnd().replace(/^/gm, indent),
  );
}

/** Quotes a path for the shell, so that neither the shell nor the CI service reads its name as code. */
function pathWord(path: string): string {
  return quoteWord(path.replace(/^-/, "./-")).replaceAll("${{", () => "$''{{");
}
