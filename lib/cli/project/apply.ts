/** Turns a project file into default flags and variables, so that the rest of a command needn't know about it. */

import { existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { valueError } from "../../core/refusals.ts";
import { attempt } from "../../host/files/attempt.ts";
import { ENVIRONMENT, type Environment, isOn, isYes, valueInForce } from "../../plan/environment.ts";
import { twinOf } from "../../plan/original-variables.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { shortPath } from "../../report/result-lines.ts";
import { presetsHint } from "../../scenario/loader/project/check.ts";
import type { FormerDefaults, ProjectDefaults } from "../../scenario/loader/project/config.ts";
import type { Arguments } from "../arguments.ts";
import type { ProjectKey } from "../command.ts";
import type { CliContext } from "../context.ts";
import { notesTo } from "../notes.ts";
import { variablesOf } from "../planning/file-variables.ts";
import { IS_CHILD } from "../planning/idle-variables.ts";
import { readReporters } from "../running/run-flags.ts";
import type { Project } from "./load.ts";

type Key = Exclude<keyof ProjectDefaults, keyof FormerDefaults | "tests" | "env"> | "out";

interface Entry {
  /** `plan` options describe a run, `choice` options select a suite's runs, and `command` options control execution. */
  readonly about: "plan" | "choice" | "command";
  readonly isPath?: true;
  /** Other flags and variables that control the same setting, and so override this entry. */
  readonly flags?: readonly string[];
  readonly variables?: readonly (keyof Environment["values"])[];
}

const NODE_VARIABLES = ["nodeBinary", "nodeImage", "validatorBinary", "binariesTar"] as const;

/** The options of the project file. Each corresponds to the flag of the same name, written with dashes. */
const ENTRIES: Readonly<Record<Key, Entry>> = {
  tag: { about: "choice" },
  grep: { about: "choice" },
  grepInvert: { about: "choice" },
  repeat: { about: "choice", flags: ["until-failure"] },
  backend: { about: "plan", variables: ["deployer"] },
  profile: { about: "plan", variables: ["profile"] },
  seed: { about: "plan", variables: ["seed"] },
  duration: { about: "plan" },
  nodeKind: { about: "plan", flags: ["node-bin", "node-source", "node-files"], variables: NODE_VARIABLES },
  nodeBin: { about: "plan", isPath: true },
  nodeSource: { about: "plan", isPath: true },
  nodeTemplate: { about: "plan", isPath: true, flags: ["node-files"] },
  nodeImage: { about: "plan" },
  nodeRelease: { about: "plan" },
  nodeEnv: { about: "plan" },
  proofs: { about: "plan" },
  set: { about: "plan" },
  strict: { about: "plan" },
  failOnKnownBugs: { about: "plan" },
  retireBug: { about: "plan" },
  tolerateBug: { about: "plan" },
  accept: { about: "plan" },
  jobs: { about: "command", flags: ["ui", "metrics-port", "in-cluster", "pause-on-failure"] },
  retries: { about: "command" },
  maxFailures: { about: "command" },
  reporter: { about: "command", isPath: true },
  keepOnFailure: { about: "command", flags: ["keep", "in-cluster", "watch"], variables: ["keep"] },
  inCluster: { about: "plan" },
  out: { about: "command", isPath: true, variables: ["out"] },
};

/** These flags take `name=value`; each name is overridden separately. A value without a name is the nodes' program. */
const PROGRAM_FLAGS = ["node-bin", "node-source", "node-image", "node-release"];
/** A set-up's entries for these options are merged with the defaults, instead of replacing them all. */
const MERGED: readonly Key[] = ["set", "nodeEnv"];
/** Every command that judges a run takes these options. */
const BUG_LISTS: readonly Key[] = ["retireBug", "tolerateBug"];
/** The variables that set a field of the plan. */
const FIELD_VARIABLES = new Map<string | undefined, string>(
  ["slotMs", "k", "f"].map((key) => [`consensus.${key}`, key] as const),
);

/** One value of a flag, and where the project file has it. */
interface Default {
  readonly key: Key;
  readonly flag: string;
  /** The key of the value, if the project file has the option as a map from names to values. */
  readonly name: string | undefined;
  readonly value: string;
  readonly at: string;
}

/**
 * Applies the project file's defaults to a command's arguments.
 * @param flags the long names of the command's flags
 * @param taken the only options that the command takes
 */
export function applyProject(
  project: Project,
  flags: readonly string[],
  args: Arguments,
  context: CliContext,
  taken?: readonly ProjectKey[],
): Configured {
  // `--last-failed` applies the project again for each run, with the preset that the run had.
  const isWhole = flags.includes("config") && !args.has("last-failed");
  const preset = isWhole ? chosenPreset(project, args) : undefined;
  const layers = [
    { values: project.config, keys: [] },
    ...(preset === undefined ? [] : [{ values: project.config.presets?.[preset] ?? {}, keys: ["presets", preset] }]),
  ];
  const near = (path: string) => nearPath(resolve(dirname(project.path), path), context.folder);
  const isSuite = args.positionals.every((path) =>
    attempt(() => statSync(resolve(context.folder, path)))?.isDirectory(),
  );
  const applies = ({ key, flag }: Default) =>
    flags.includes(flag) &&
    (isWhole ||
      key === "out" ||
      (flags.includes("config") ? ENTRIES[key].about === "command" : BUG_LISTS.includes(key))) &&
    // Only suites take the project's reporters, so that `up` doesn't overwrite a suite's results.
    (key !== "reporter" || flags.includes("last-failed")) &&
    // A child process of `--jobs` gets these options from its parent. If the child read them from the project file
    // again, no flag could turn `keepOnFailure` off.
    (context.env[IS_CHILD] === undefined || ENTRIES[key].about !== "command") &&
    (isSuite || ENTRIES[key].about !== "choice");
  const offered = defaultsOf(layers, project, near).filter((one) => applies(one) && !isBeaten(one, args, context.env));
  const isTaken = ({ key, flag, name }: Default) =>
    !taken ||
    key === "out" ||
    BUG_LISTS.includes(key) ||
    taken.includes(name !== undefined && PROGRAM_FLAGS.includes(flag) ? "programs" : key);
  // Apply `nodeTemplate` only together with a source checkout. CI jobs that use executables share the project file, and
  // would refuse that option.
  const hasCheckout = args.has("node-source") || offered.some((one) => one.key === "nodeSource" && isTaken(one));
  const defaults = offered.filter((one) => isTaken(one) && (hasCheckout || one.key !== "nodeTemplate"));
  const left = offered.filter((one) => !isTaken(one) && ENTRIES[one.key].about === "plan").map(({ key }) => key);
  if (taken?.length && left.length > 0)
    notesTo(context.errors).warn(
      `this command ignores these settings of the project file: ${[...new Set(left)].join(", ")}`,
    );
  for (const one of defaults.filter(({ key }) => key === "reporter")) checkReporter(one, context);

  const places = new Map(
    defaults.flatMap(({ flag, value, at }) => [[`--${flag}`, at] as const, [`--${flag} ${value}`, at]]),
  );
  // The parent process of `--watch` sets no variables. Its children would inherit them, and then ignore edits to the
  // project file.
  const variables = (!args.has("watch") || context.round ? layers : [])
    .toReversed()
    .flatMap(({ values, keys }) => Object.entries(values.env ?? {}).map(([name, value]) => ({ name, value, keys })))
    // Always apply NOMOS_RUN_OUT, because all commands must agree on the folder of results.
    .filter(({ name }) => isWhole || taken || name === "NOMOS_RUN_OUT");
  for (const { name, value, keys } of variables) {
    if (value === undefined || isSet(name, context.env)) continue;
    Object.assign(context.env, { [name]: value });
    places.set(name, project.placeOf([...keys, "env", name]));
  }
  const placeOf = (setting: string) => places.get(setting) ?? variablesOf(context).placeOf(setting);
  anchorPaths(dirname(project.path), (name) => placeOf(name) !== undefined, context);

  const own = (flag: string) => defaults.filter((one) => one.flag === flag).map(({ value }) => value);
  // Report the default preset as if it had been given, so that the printed rerun command still works after the default
  // changes.
  const values = (flag: string) =>
    flag === "preset" && preset !== undefined ? [preset] : [...own(flag), ...args.values(flag)];
  const tests = layers.findLast((layer) => layer.values.tests !== undefined);
  const takesTests = isWhole && !taken && args.positionals.length === 0;
  const positionals = takesTests ? [tests?.values.tests ?? "."].flat().map(near) : args.positionals;
  const testsAt = takesTests && tests ? project.placeOf([...tests.keys, "tests"]) : undefined;
  const projectKeys = [project.config, ...Object.values(project.config.presets ?? {})].flatMap(Object.keys);
  return {
    args: {
      ...args,
      projectKeys,
      placeOfVariable: placeOf,
      positionals,
      values,
      value: (flag) => values(flag)[0],
      has: (flag) => values(flag).length > 0,
    },
    placed(thrown) {
      if (thrown instanceof RefusedPlan) {
        const problems = thrown.problems.map((one) => {
          const at = placeOf(one.at ?? "");
          return at === undefined ? one : { ...one, at };
        });
        return new RefusedPlan(thrown.what, problems, thrown.draft);
      }
      if (!(thrown instanceof CodedError) || thrown.code !== "NR-HOST-SCENARIO-FILE" || !testsAt) return thrown;
      return new CodedError(thrown.code, thrown.message, { hint: thrown.hint ?? "", at: testsAt, cause: thrown });
    },
  };
}

/** Makes the relative paths in the project file's variables start at its folder, wherever the command runs. */
function anchorPaths(root: string, isOfProject: (name: string) => boolean, { env, folder }: CliContext): void {
  if (root === folder) return;
  for (const name of ENVIRONMENT.flatMap(({ names, isPath }) => (isPath ? names.filter(isOfProject) : []))) {
    const value = env[name]?.trim() ?? "";
    // Leave a program's name without a slash as it is, because it may refer to a program on the PATH.
    const isProgramName = name.endsWith("_BIN") && !value.includes("/") && !existsSync(resolve(root, value));
    if (isOn(value) && !isProgramName && !value.startsWith("~")) Object.assign(env, { [name]: resolve(root, value) });
  }
}

function chosenPreset({ config: { presets = {}, defaultPreset }, path }: Project, args: Arguments): string | undefined {
  const name = args.value("preset") ?? defaultPreset;
  if (name === undefined || Object.hasOwn(presets, name)) return name;
  throw valueError(`${path} has no preset ${JSON.stringify(name)}`, presetsHint(name, presets));
}

/** Returns the path as a user would type it. A leading dash would be a flag, and an equals sign a program's name. */
function nearPath(path: string, folder: string): string {
  return path === folder ? "." : shortPath(path, folder).replace(/^(?=-|[\w-]+=)/, "./");
}

interface Layer {
  readonly values: ProjectDefaults & { readonly out?: string | undefined };
  readonly keys: readonly string[];
}

function defaultsOf(layers: readonly Layer[], project: Project, near: (path: string) => string): readonly Default[] {
  let all: readonly Default[] = [];
  for (const { values, keys } of layers) {
    for (const key of Object.keys(ENTRIES) as Key[]) {
      const written = values[key];
      if (written === undefined) continue;
      const flag = key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
      const placed = (text: string) =>
        key === "reporter" ? text.replace(/(?<==)(?!-$).+/s, near) : ENTRIES[key].isPath ? near(text) : text;
      const pairs: readonly (readonly [string | undefined, unknown])[] =
        typeof written === "object" && !Array.isArray(written)
          ? Object.entries(written)
          : [written].flat().map((value) => [undefined, value]);
      const own = pairs
        .filter(([name, value]) => value !== undefined && (name !== undefined || value !== false))
        .map(([name, value]): Default => {
          const text = name === undefined && value === true ? "" : placed(String(value));
          const at = project.placeOf([...keys, key, ...(name === undefined ? [] : [name])]);
          return { key, flag, name, value: name === undefined ? text : `${name}=${text}`, at };
        });
      const isReplaced = (one: Default) =>
        one.key === key && (!MERGED.includes(key) || own.some(({ name }) => name === one.name));
      all = [...all.filter((one) => !isReplaced(one)), ...own];
    }
  }
  return all;
}

function isBeaten({ key, flag, name, value }: Default, args: Arguments, env: CliContext["env"]): boolean {
  const isGiven = (variable: string | undefined) =>
    ENVIRONMENT.some((one) => one.key === variable && valueInForce(one, env) !== null);
  const nameOf = (written: string) => /^([^=/]+)=/.exec(written)?.[1];
  // A flag extends these lists instead of replacing them, so that the bugs retired by the project stay retired.
  if (BUG_LISTS.includes(key) || key === "accept") return args.values(flag).includes(value);
  if (key === "proofs") return args.has(flag) || contradicts(env["POL_PROOF_DEV_MODE"], value);
  if (key === "nodeEnv") return args.values(flag).map(nameOf).includes(name);
  if (key === "set") {
    const isDuration = name === "durationMs" && args.has("duration");
    const byFlags = [...args.values("set"), ...args.values("matrix")].map(nameOf);
    return isDuration || byFlags.includes(name) || isGiven(FIELD_VARIABLES.get(name));
  }
  if (PROGRAM_FLAGS.includes(flag)) {
    if (PROGRAM_FLAGS.flatMap(args.values).map(nameOf).includes(name)) return true;
    return name === undefined && (args.has("node-files") || NODE_VARIABLES.some(isGiven));
  }
  const { flags = [], variables = [] } = ENTRIES[key];
  return [flag, ...flags].some(args.has) || variables.some(isGiven);
}

/**
 * Returns true if the variable for dev proofs conflicts with `proofs`. Here `false` asks for real proofs, whereas other
 * variables treat it as unset.
 */
function contradicts(variable: string | undefined, proofs: string): boolean {
  const text = variable?.trim() ?? "";
  return text !== "" && isYes(text) !== (proofs === "dev");
}

/** A variable also counts as set under its alias. */
function isSet(name: string, env: CliContext["env"]): boolean {
  const aliases = ENVIRONMENT.find(({ names }) => names.includes(name))?.names ?? [];
  return [name, twinOf(name) ?? name, ...aliases].some((one) => env[one] !== undefined);
}

function checkReporter({ value, at }: Default, context: CliContext): void {
  try {
    readReporters([value], context);
  } catch (thrown) {
    if (!(thrown instanceof CodedError)) throw thrown;
    const message = `reporter can't be ${JSON.stringify(value)}`;
    throw new RefusedPlan("the project file", [{ code: "NR-CLI-PROJECT", message, hint: thrown.hint ?? "", at }]);
  }
}

/** A command line with the defaults of its project file. */
export interface Configured {
  readonly args: Arguments;
  /** Adds the project file's line to an error about a flag, if the flag came from that file. */
  placed(thrown: unknown): unknown;
}
