import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import { boundNode } from "../../model/backend/binding.ts";
import type { Json } from "../../model/json.ts";
import { providersOf } from "../../model/node/chain-definition.ts";
import { merge } from "../merge.ts";
import { type AskProgram, askProgram, type NodeImage, type Variables } from "../real/ask-program.ts";
import { sampleNetwork } from "../real/network.ts";
import { buildOf, refusalOf } from "../real/program.ts";
import { declarationOf } from "./declarations.ts";
import { type Dialect, METRICS_FORMS, type MetricsForm } from "./dialect.ts";
import { metricsConfig, type ProgramForms } from "./files/config.ts";
import type { ChainFiles, ChainSource, Definition } from "./files/definition.ts";
import { ownDefinition, START } from "./files/files.ts";
import {
  bareVersion,
  dialectsNear,
  dialectsOf,
  FROM_SOURCE,
  KNOWN_RELEASES,
  RELEASES,
  releaseAhead,
} from "./generations/releases.ts";
import { nodeKeys } from "./keys.ts";
import { findNewFields, type NewField, withNewFields } from "./unknown/new-fields.ts";

export const PROGRAM = "logos-blockchain-node";
const GIVE_PATH = `Set the path to ${PROGRAM} with --node-bin or LOGOS_BLOCKCHAIN_NODE_BIN.`;
const OTHER_BUILDS = "For another build, name its checkout with --node-source, or its files with --node-files.";

export interface ProgramSettings {
  /** Defaults to a search of the PATH. */
  readonly path: string | undefined;
  /** An image that contains the program. By default, container backends build one from the local program. */
  readonly image: NodeImage | undefined;
  /** Treats the program as this release, whatever version it reports. */
  readonly version: string | undefined;
  /**
   * If true, `version` is ignored for a program that reports a known release. Set for runs with several programs,
   * because one environment variable can't give the version of each.
   */
  readonly keepsKnown?: boolean;
  /** Defines the chain. By default, nomos-run writes the files that the version needs. */
  readonly source?: ChainSource | undefined;
  /** The only format to try, in place of those that the version suggests. */
  readonly dialect?: Dialect;
}

export interface LogosProgram extends Definition, Pick<ProgramForms, "metricsForm"> {
  readonly path: string;
  readonly version: string;
  /** The version with the commit, if the program names one. All builds from source have the same version. */
  readonly fullVersion: string;
  /** The release whose files the program accepts, if its own version is unknown. */
  readonly treatedAs?: string;
  /** For a build from source with a known format: the release that its code leads to. */
  readonly leadsTo?: string;
  /** The fields that the program needs beyond the files of that release. */
  readonly newFields?: readonly NewField[];
  readonly ask: AskProgram;
  /** The files of {@link SAMPLE}, which the program accepts. */
  readonly sample: ChainFiles;
}

/** The program's path in the official images. */
const PATH_IN_IMAGES = `/usr/bin/${PROGRAM}`;

export const SAMPLE = sampleNetwork(
  { "validator-0": "validator", "validator-1": "validator" },
  { slotMs: 1_000, f: 0.2, chainStartMs: 1_800_000_000_000 },
);

/**
 * Finds the node's program, and detects its configuration format by having it check sample configurations.
 * @throws CodedError NR-NODE-MISSING, NR-NODE-PROGRAM, NR-NODE-VERSION
 */
export async function findProgram(
  settings: ProgramSettings,
  env: Variables,
  clock: Clock = systemClock,
): Promise<LogosProgram> {
  const { image, source } = settings;
  const path = image === undefined ? locate(settings.path, env) : PATH_IN_IMAGES;
  const ask = askProgram(path, image, env, clock);
  const { version, commit } = await buildOf(path, ask, { name: PROGRAM, givePath: GIVE_PATH });
  const fullVersion = commit === undefined ? version : `${version}+${commit}`;
  const refusals = new Set<string>();
  const given = settings.dialect ? [ownDefinition(settings.dialect)] : source?.definitions;
  const guesses: readonly Guess[] = given?.map((definition) => ({ definition })) ?? guessesFor(version, settings);
  const tryFiles = async (definition: Definition) => {
    const sample = await definition.define(SAMPLE.plan, SAMPLE.binding);
    const check = (patch?: Json) => refusalOf(ask, START, sample.filesOf("validator-0", patch));
    const found = async () => {
      const leadsTo = releaseAhead(version, definition.dialect);
      const facts = { path, version, fullVersion, ask, sample, metricsForm: await metricsFormOf(check) };
      return { ...withProviders(definition, check), ...(leadsTo && { leadsTo }), ...facts };
    };
    return { definition, sample, refusal: await check(), found };
  };
  const refused = [];
  for (const { definition: guessed, ...untried } of guesses) {
    const tried = await tryFiles(guessed.dialect.namesVersion ? await withVersion(guessed, version, ask) : guessed);
    const { refusal } = tried;
    if (refusal === null) return { ...(await tried.found()), ...untried };
    refused.push(tried);
    // Report only the program's errors for the files of the most likely release. It is no surprise if it refuses the
    // files of other releases.
    if (untried.treatedAs === guesses[0]?.treatedAs) refusals.add(refusal);
  }
  const amended = [];
  // The files of a checkout or a folder are the build's own, and the executable of an image can't be read.
  for (const { definition, sample, refusal } of source || image ? [] : refused) {
    const newFields = await findNewFields(path, sample.deployment, async (fields) =>
      fields.length === 0 ? refusal : (await tryFiles(withNewFields(definition, fields))).refusal,
    );
    if (newFields) amended.push({ definition, newFields });
  }
  const [closest] = amended.sort((a, b) => a.newFields.length - b.newFields.length);
  if (closest) {
    const { definition, newFields } = closest;
    const treatedAs = [...dialectsNear(version)].find(([dialect]) => dialect === definition.dialect)?.[1];
    const found = await (await tryFiles(withNewFields(definition, newFields))).found();
    return { ...found, ...(treatedAs && { treatedAs }), newFields };
  }
  const nearest = settings.version === undefined && guesses[0]?.treatedAs;
  const files =
    source?.label ??
    (nearest ? `the files of all known releases, and says of those of ${nearest}` : "the generated configuration");
  const message = `${path} (${fullVersion}) rejects ${files}: ${[...refusals].join("; in another form: ")}`;
  throw new CodedError("NR-NODE-VERSION", message, {
    hint: source
      ? "Use files that were made for this build. A named program can have its own --node-source NAME=FOLDER."
      : `nomos-run knows the configuration files of ${KNOWN_RELEASES}. ${OTHER_BUILDS}`,
  });
}

interface Guess extends Pick<LogosProgram, "treatedAs"> {
  readonly definition: Definition;
}

function guessesFor(reported: string, { version, keepsKnown }: ProgramSettings): Guess[] {
  const own = dialectsOf(reported);
  if (version === undefined || (own && keepsKnown && reported !== FROM_SOURCE)) {
    // The reported version is only a first guess, so also try the file formats of other releases. A build that needs
    // one of those is marked as untried.
    const others = [...dialectsNear(reported)].filter(([dialect]) => !own?.includes(dialect));
    return [
      ...(own ?? []).map((dialect) => ({ definition: ownDefinition(dialect) })),
      ...others.map(([dialect, treatedAs]) => ({ definition: ownDefinition(dialect), treatedAs })),
    ];
  }
  const named = dialectsOf(version);
  if (named)
    return named.map((dialect) => ({
      definition: ownDefinition(dialect),
      ...(!own?.includes(dialect) && { treatedAs: version }),
    }));
  const message = `LOGOS_BLOCKCHAIN_NODE_VERSION is ${version}, which is not a release that nomos-run knows`;
  const hint = `Unset it, so that the nearest release is tried, or use one of ${[...RELEASES.keys()].join(", ")}.`;
  throw new CodedError("NR-NODE-VERSION", message, { hint });
}

/**
 * Makes each node's file name the build's version, so that the build doesn't take it for an old file and rewrite it. A
 * build from source calls itself `master`, unless its commit has the tag of a release.
 */
async function withVersion({ dialect, define }: Definition, reported: string, ask: AskProgram): Promise<Definition> {
  const tag = reported === FROM_SOURCE && /\(tag (\d+\.\d+\.\d+)/.exec((await ask(["--version"]))?.stdout ?? "")?.[1];
  const version = tag || (reported === FROM_SOURCE ? "master" : bareVersion(reported).replace(/-.*/, ""));
  return {
    dialect,
    async define(plan, binding) {
      const chain = await define(plan, binding);
      return { ...chain, filesOf: (name, patch) => chain.filesOf(name, merge({ version }, patch)) };
    },
  };
}

/** @param check returns the program's refusal of a patch, or null */
async function metricsFormOf(check: (patch: Json) => Promise<string | null>): Promise<MetricsForm | null> {
  for (const form of METRICS_FORMS) {
    if ((await check({ tracing: metricsConfig(form, "http://127.0.0.1:1", "validator-0") })) === null) return form;
  }
  return null;
}

/**
 * Returns the program's path, which must be absolute because each node runs in its own folder. By default, it searches
 * the PATH and then the folder where the task `setup-node` installs it.
 */
export function locate(given: string | undefined, env: Variables): string {
  const installed = () => findTool(join(env["HOME"] ?? "/", `.${PROGRAM}`, PROGRAM), env);
  const path = findTool(given ?? PROGRAM, env) ?? (given === undefined ? installed() : null);
  if (path === null) throw missing(given);
  return resolve(path);
}

function missing(given: string | undefined): CodedError {
  const refuse = (what: string, hint: string) => new CodedError("NR-NODE-MISSING", what, { hint });
  const name = given ?? PROGRAM;
  if (!name.includes("/")) return refuse(`${name} is not in the PATH`, GIVE_PATH);
  try {
    if (statSync(name).isDirectory()) return refuse(`${name} is a folder, not a program`, GIVE_PATH);
  } catch (error) {
    const code = systemCode(error);
    if (code === "ENOENT" || code === "ENOTDIR") return refuse(`${name} doesn't exist`, GIVE_PATH);
    return refuse(`${name} can't be read: ${errorText(error)}`, GIVE_PATH);
  }
  return refuse(`${name} is not executable`, `Run chmod +x ${quoteWord(name)}.`);
}

/**
 * Adds each Blend provider's declaration to its file. The program is probed for the setting only if providers exist.
 * @param check returns the program's refusal of a patch, or null
 */
function withProviders({ dialect, define }: Definition, check: (patch: Json) => Promise<string | null>): Definition {
  let takesId: Promise<boolean> | undefined;
  return {
    dialect,
    async define(plan, binding) {
      const chain = await define(plan, binding);
      const providers = providersOf(plan);
      const [first] = providers;
      if (first === undefined) return chain;
      // A node needs its own declaration to prove its activity. An id is a guess, which the run corrects later.
      const configOf = (name: string, isId: boolean): Json => {
        const node = { bound: boundNode(binding, name), keys: nodeKeys(plan.seed, name, dialect.notes.keyRule) };
        const id = isId && dialect.declarationId?.(node);
        return { sdp: id ? { declaration_id: id } : { declaration: declarationOf(node) } };
      };
      const isId =
        dialect.declarationId !== undefined && (await (takesId ??= check(configOf(first, false)).then(Boolean)));
      return {
        ...chain,
        ...(isId && { namesDeclarationIds: true }),
        filesOf: (name, patch) =>
          chain.filesOf(name, providers.includes(name) ? merge(configOf(name, isId), patch) : patch),
      };
    },
  };
}
