import { access, constants, stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { CodedError, must, systemCode } from "../../core/errors.ts";
import { ifExists } from "../../host/files/paths.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import { boundNode } from "../../model/backend/binding.ts";
import type { Executable, FoundProgram, RenderedFile } from "../../model/node/node-program.ts";
import type { Json, PlannedNode, Role } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { merge } from "../merge.ts";
import { type AskProgram, askProgram, type NodeImage, type Variables } from "../real/ask-program.ts";
import { sampleNetwork } from "../real/network.ts";
import { type PatchTrial, patchValidationErrors, SAMPLE_METRICS_URL } from "../real/patches.ts";
import { buildOf, refusalOf } from "../real/program.ts";
import type { Tracing } from "../real/tracing.ts";
import { machineConfig } from "./config.ts";
import { CONFIG_FILE, filesOf } from "./files.ts";
import { NO_PROOF } from "./genesis.ts";
import { networkOf } from "./network.ts";
import { IN_IMAGES, KZG_FILE } from "./places.ts";
import { PROVER, PROVING_KEY, WITNESS } from "./proof.ts";

/** The user's settings for where to find the programs and their data. */
export interface NomosSettings {
  readonly validator: string | undefined;
  readonly executor: string | undefined;
  readonly circuits: string | undefined;
  /** The KZG parameter file, or the folder that contains it. */
  readonly kzgFile: string | undefined;
  /** A bundle that provides everything whose path isn't set explicitly. */
  readonly bundle: string | undefined;
  /** The node revision that the bundle must have. */
  readonly revision: string | undefined;
  /** An image whose programs are used instead of the local ones. */
  readonly image: NodeImage | undefined;
}

/** Absolute paths of the node programs, and of the local files needed to sign transactions and verify blobs. */
export interface Installation {
  /** The program of each role in the plan. */
  readonly programs: ReadonlyMap<Role, Executable>;
  /** The program of the plan's first node. */
  readonly found: FoundProgram;
  readonly circuits: string;
  readonly kzgFile: string;
}

const PROGRAMS = {
  validator: { name: "nomos-node", variable: "NOMOS_NODE_BIN" },
  executor: { name: "nomos-executor", variable: "NOMOS_EXECUTOR_BIN" },
} as const;

/** The folder where the task build-bundle installs the programs. */
const BUNDLE = ".nomos-run/bundle";

const SAMPLE = sampleNetwork(
  { "validator-0": "validator", "executor-0": "executor" },
  { slotMs: 2_000, f: 0.9, chainStartMs: 1_765_000_000_000 },
);

/**
 * Finds the programs for these roles, the circuits and the KZG parameters. Each program must accept a sample
 * configuration.
 * @throws CodedError NR-NODE-MISSING, NR-NODE-CIRCUITS, NR-NODE-PROGRAM, NR-NODE-VERSION
 */
export async function findInstallation(
  settings: NomosSettings,
  env: Variables,
  roles: ReadonlySet<Role>,
): Promise<Installation> {
  const { image, revision, validator } = settings;
  const bundle = settings.bundle === undefined ? undefined : await unpacked(settings.bundle, revision);
  const paths = [...roles].map((role) => {
    const { name } = PROGRAMS[role];
    if (image) return [role, `${IN_IMAGES.programs}/${name}`] as const;
    const beside = validator === undefined ? null : findTool(resolve(dirname(validator), name), env);
    return [role, findNode(role, settings[role] ?? beside ?? (bundle && join(bundle, name)), env)] as const;
  });
  const circuits = await findCircuits(settings.circuits ?? (await circuitsIn(bundle)), env);
  const kzgFile = await findKzgFile(settings.kzgFile ?? circuits);
  const checked: FoundProgram[] = [];
  for (const [role, path] of paths) {
    checked.push({ program: image?.name ?? path, version: await checkProgram(role, path, image, env) });
  }
  const found = must(checked[0], "the program of the first node");
  const source = image
    ? { image: image.name }
    : { extras: { [IN_IMAGES.circuits]: circuits, [IN_IMAGES.kzgFile]: kzgFile } };
  return { programs: new Map(paths.map(([role, path]) => [role, { path, ...source }])), found, circuits, kzgFile };
}

/** Returns the tasks that would install whichever circuits and programs this machine lacks. */
export async function missingTasks(settings: NomosSettings, env: Variables): Promise<string[]> {
  const { bundle, circuits, image, revision, validator } = settings;
  const isNamed = (validator ?? bundle ?? image) !== undefined;
  const builds = !isNamed && Boolean(env["NOMOS_NODE_PATH"]);
  const { name } = PROGRAMS.validator;
  // Suggest no task if there is neither a program nor a checkout to build one from. The circuits would then be
  // downloaded for nothing.
  if (!isNamed && !builds && !findTool(name, env) && !findTool(join(BUNDLE, name), env)) return [];
  // Ignore a broken bundle here. The later check of the program reports it.
  const folder = bundle === undefined ? undefined : await unpacked(bundle, revision).catch(() => null);
  if (folder === null) return [];
  const folders = circuitFolders(circuits ?? (await circuitsIn(folder)), env);
  const isInstalled = (await Promise.all(folders.map(hasCircuits))).includes(true);
  return [...(isInstalled ? [] : ["setup-circuits"]), ...(builds ? ["build-bundle"] : [])];
}

/** Imports the archive code lazily, because most runs don't need it. */
async function unpacked(tar: string, revision: string | undefined): Promise<string> {
  const { unpackBundle } = await import("./bundle.ts");
  return unpackBundle(tar, revision);
}

function findNode(role: Role, given: string | undefined, env: Variables): string {
  const { name, variable } = PROGRAMS[role];
  const path = given === undefined ? (findTool(name, env) ?? findTool(join(BUNDLE, name), env)) : findTool(given, env);
  if (path !== null) return resolve(path);
  const what =
    given === undefined ? `${name} is neither in the PATH nor in ${BUNDLE}` : `${given} is not an executable file`;
  throw new CodedError("NR-NODE-MISSING", what, {
    hint: `Set its path with ${variable}, or restore a bundle: nomos-run task build-bundle tar=FILE`,
  });
}

function circuitFolders(given: string | undefined, env: Variables): string[] {
  return given === undefined ? [join(env["HOME"] ?? "", ".nomos-circuits"), join(BUNDLE, "circuits")] : [given];
}

async function findCircuits(given: string | undefined, env: Variables): Promise<string> {
  const folders = circuitFolders(given, env);
  for (const folder of folders) if (await hasCircuits(folder)) return resolve(folder);
  throw new CodedError("NR-NODE-CIRCUITS", `no circuits found in ${folders.join(" or ")}`, {
    hint: `Download them with nomos-run task setup-circuits, or set NOMOS_CIRCUITS to a folder with ${PROVER} and ${WITNESS}.`,
  });
}

/** Returns the circuits folder of a bundle; undefined if it doesn't contain one. */
async function circuitsIn(bundle: string | undefined): Promise<string | undefined> {
  const folder = bundle && join(bundle, "circuits");
  return folder && (await hasCircuits(folder)) ? folder : undefined;
}

async function hasCircuits(folder: string): Promise<boolean> {
  try {
    for (const program of [PROVER, WITNESS]) await access(join(folder, program), constants.X_OK);
    await access(join(folder, PROVING_KEY), constants.R_OK);
    return true;
  } catch (error) {
    if (systemCode(error) === undefined) throw error;
    return false;
  }
}

async function findKzgFile(place: string): Promise<string> {
  const stats = await ifExists(stat(place));
  const path = stats?.isDirectory() ? join(place, KZG_FILE) : place;
  if ((await ifExists(stat(path)))?.isFile()) return resolve(path);
  throw new CodedError("NR-NODE-CIRCUITS", `can't find the KZG parameters at ${path}`, {
    hint: "Download them with nomos-run task setup-circuits, or set NOMOS_KZGRS_PARAMS_PATH.",
  });
}

/** Runs a program to check a sample configuration, and returns the program's version. */
async function checkProgram(role: Role, path: string, image: NodeImage | undefined, env: Variables): Promise<string> {
  const { name, variable } = PROGRAMS[role];
  const ask = askProgram(path, image, env);
  const givePath = image
    ? `Set NOMOS_TESTNET_IMAGE to an image with ${name}.`
    : `Set the path to ${name} with ${variable}.`;
  const { version } = await buildOf(path, ask, { name, givePath });
  const refusal = await refusalOf(ask, [CONFIG_FILE], sampleConfig(role));
  if (refusal === null) return version;
  if (/Unrecognized fields.*"testing_http/.test(refusal)) {
    throw new CodedError("NR-NODE-PROGRAM", `${path} was built without the Cargo feature "testing"`, {
      hint: "Build it with nomos-run task build-bundle path=CHECKOUT, which enables the feature.",
    });
  }
  throw new CodedError("NR-NODE-VERSION", `${path} (${version}) rejects the generated configuration: ${refusal}`, {
    hint: "Use a build from December 2025. Newer builds are called logos-blockchain-node.",
  });
}

const PATCH_HINT = `Correct the key or its value. A run without the patch leaves a whole example in nodes/NAME/${CONFIG_FILE}.`;

/** Asks `nomos-node` and `nomos-executor` whether they accept the patches of these nodes. */
export function nomosPatchValidationErrors(
  nodes: readonly PlannedNode[],
  tracing: Tracing,
  executableOf: (node: PlannedNode) => Executable,
  askAt: (path: string) => AskProgram,
): Promise<readonly ValidationError[]> {
  const trialOf = (node: PlannedNode): PatchTrial => {
    const bound = boundNode(SAMPLE.binding, `${node.role}-0`);
    const machine = machineConfig(bound, null, { ...tracing, metricsUrl: SAMPLE_METRICS_URL });
    const files = (patch: Json) => sampleConfig(node.role, merge(machine, patch));
    const { path } = executableOf(node);
    return { program: basename(path), ask: askAt(path), args: [CONFIG_FILE], files };
  };
  return patchValidationErrors(nodes, trialOf, PATCH_HINT);
}

/** Renders the configuration file of a node of the sample network. */
function sampleConfig(role: Role, patch: Json = {}): readonly RenderedFile[] {
  const { plan, binding } = SAMPLE;
  const proofs = networkOf(plan, binding).genesis.declarants.map(() => NO_PROOF);
  const files = filesOf(plan, binding, { name: `${role}-0`, kzgFile: IN_IMAGES.kzgFile, proofs, patch });
  return files.filter(({ path }) => path === CONFIG_FILE);
}
