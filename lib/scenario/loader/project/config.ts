/** The content of the project file, `nomos.config.ts`. */

import type { Phrases } from "../../gherkin/own-phrases.ts";

export const PROJECT_FILE = "nomos.config.ts";

type OneOrMore = string | readonly string[];
type ByName = Readonly<Record<string, string>>;

/** The names that options had in earlier versions, and their names today. */
export const FORMER_KEYS: ReadonlyMap<string, string> = new Map([
  ["failOnKnownFaults", "failOnKnownBugs"],
  ["retireFault", "retireBug"],
  ["setups", "presets"],
  ["defaultSetup", "defaultPreset"],
]);

/** Former names of settings in the project file, which still work. */
export interface FormerDefaults {
  /** A former name of `failOnKnownBugs`. */
  readonly failOnKnownFaults?: boolean | undefined;
  /** A former name of `retireBug`. */
  readonly retireFault?: OneOrMore | undefined;
}

/**
 * The defaults that a project file sets for flags and variables. Flags override environment variables, and both
 * override the project file. Relative paths start at the project file's folder.
 */
export interface ProjectDefaults extends FormerDefaults {
  /** The files and folders that `run` takes if you name none; the project file's folder by default. */
  readonly tests?: OneOrMore | undefined;
  /** Like `--tag`. It doesn't apply if you name a file. */
  readonly tag?: string | undefined;
  /** Like `--grep`. It doesn't apply if you name a file. */
  readonly grep?: OneOrMore | undefined;
  /** Like `--grep-invert`. It doesn't apply if you name a file. */
  readonly grepInvert?: OneOrMore | undefined;
  /** Like `--repeat`. It doesn't apply if you name a file. */
  readonly repeat?: number | undefined;
  /** Like `--backend`. */
  readonly backend?: "local" | "compose" | "k8s" | "sim" | undefined;
  /** Like `--profile`. */
  readonly profile?: "default" | "fast" | undefined;
  /** Like `--seed`. */
  readonly seed?: string | undefined;
  /** Like `--duration`, such as `"90s"`. */
  readonly duration?: string | undefined;
  /** Like `--node-kind`. */
  readonly nodeKind?: "embedded" | "logos" | "nomos" | undefined;
  /** Like `--node-bin`: a file, or a file for each named program. */
  readonly nodeBin?: string | ByName | undefined;
  /** Like `--node-source`: a checkout, or one for each named program. */
  readonly nodeSource?: string | ByName | undefined;
  /** Like `--node-template`. It applies only together with `nodeSource` or `--node-source`. */
  readonly nodeTemplate?: string | undefined;
  /** Like `--node-image`: an image for each named program. */
  readonly nodeImage?: ByName | undefined;
  /** Like `--node-release`: a release for each named program. */
  readonly nodeRelease?: ByName | undefined;
  /** Like `--node-env`: `{ RUST_BACKTRACE: "full" }`. A flag replaces only the variable that it names. */
  readonly nodeEnv?: Readonly<Record<string, string | undefined>> | undefined;
  /** Like `--proofs`. */
  readonly proofs?: "real" | "dev" | undefined;
  /** Like `--set`: `{ "wallets.count": 80 }`. A flag replaces only the value of its own path. */
  readonly set?: Readonly<Record<string, string | number | boolean>> | undefined;
  /** Like `--strict`. */
  readonly strict?: boolean | undefined;
  /** Like `--fail-on-known-bugs`. */
  readonly failOnKnownBugs?: boolean | undefined;
  /** Like `--retire-bug`, which adds to this list. Outside a preset, it applies to every command that has the flag. */
  readonly retireBug?: OneOrMore | undefined;
  /** Like `--tolerate-bug`, which adds to this list. It applies to the same commands as `retireBug`. */
  readonly tolerateBug?: OneOrMore | undefined;
  /** Default values for the flag `--accept` of `explore`. Values on the command line are added to these defaults. */
  readonly accept?: OneOrMore | undefined;
  /** Like `--jobs`. */
  readonly jobs?: number | "auto" | undefined;
  /** Like `--retries`. */
  readonly retries?: number | undefined;
  /** Like `--max-failures`. */
  readonly maxFailures?: number | undefined;
  /** Like `--reporter`: `["list", "junit=results/junit.xml"]`. Any `--reporter` replaces them all. */
  readonly reporter?: OneOrMore | undefined;
  /** Like `--keep-on-failure`. */
  readonly keepOnFailure?: boolean | undefined;
  /** Like `--in-cluster`. */
  readonly inCluster?: boolean | undefined;
  /** Values for the variables that the environment doesn't set. Scenario files see them too. */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
}

/** The default export of `nomos.config.ts`. */
export interface ProjectConfig extends ProjectDefaults {
  /** The output folder of all commands, as with `--out`. */
  readonly out?: string | undefined;
  /**
   * Named groups of defaults, which `--preset` chooses. A preset overrides the file's top-level settings, except that
   * `set`, `env` and `nodeEnv` are merged.
   */
  readonly presets?: Readonly<Record<string, ProjectDefaults>> | undefined;
  /** The preset to use without `--preset`. */
  readonly defaultPreset?: string | undefined;
  /**
   * Your own phrases for the feature files in this folder and below it. If you name the project file with `--config`,
   * its phrases apply to all feature files.
   */
  readonly phrases?: Phrases | undefined;
  /** A former name of `presets`. */
  readonly setups?: Readonly<Record<string, ProjectDefaults>> | undefined;
  /** A former name of `defaultPreset`. */
  readonly defaultSetup?: string | undefined;
}

/** Returns a checked project file in which all options have today's names. */
export function withCurrentKeys(config: ProjectConfig): ProjectConfig {
  const renamed = (values: ProjectConfig): ProjectConfig =>
    Object.fromEntries(
      Object.entries(values).flatMap(([key, value]) =>
        value === undefined ? [] : [[FORMER_KEYS.get(key) ?? key, value]],
      ),
    );
  const { presets = {}, ...rest } = renamed(config);
  return { ...rest, presets: Object.fromEntries(Object.entries(presets).map(([name, one]) => [name, renamed(one)])) };
}

/**
 * Lets your editor check and complete the settings in `nomos.config.ts`. Commands validate them too.
 * @example export default defineConfig({ tests: "scenarios", presets: { sim: { backend: "sim" } } });
 */
export function defineConfig(config: ProjectConfig): ProjectConfig {
  return config;
}
