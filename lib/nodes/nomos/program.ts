import { access, constants, stat } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { CodedError, systemCode } from "../../core/errors.ts";
import { ifExists } from "../../host/files/paths.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { Binding } from "../../model/binding.ts";
import type { NodeProgram } from "../../model/node-kind.ts";
import type { Role } from "../../model/plan.ts";
import { inImage, type NodeImage, onThisMachine } from "../real/ask-program.ts";
import { refusalOf, versionOf } from "../real/program.ts";
import { CONFIG_FILE, filesOf } from "./files.ts";
import { NO_PROOF } from "./genesis.ts";
import { type NomosPlan, networkOf } from "./network.ts";
import { IN_IMAGES, KZG_FILE } from "./places.ts";
import { PROVER, PROVING_KEY, WITNESS } from "./proof.ts";

/** The places where the user has the nodes. */
export interface NomosSettings {
  readonly validator: string | undefined;
  readonly executor: string | undefined;
  readonly circuits: string | undefined;
  /** The file with KZG parameters, or its folder. */
  readonly kzgFile: string | undefined;
  /** A bundle with everything that isn't given by its own path. */
  readonly bundle: string | undefined;
  /** The node revision that the bundle must have. */
  readonly revision: string | undefined;
  /** An image with the programs, which replaces those of this machine. */
  readonly image: NodeImage | undefined;
}

/** The programs of nodes, and the files on this machine that sign transactions and check blobs, as absolute paths. */
export interface Installation {
  /** The program of each role in the plan. */
  readonly programs: ReadonlyMap<Role, NodeProgram>;
  readonly circuits: string;
  readonly kzgFile: string;
}

const PROGRAMS = {
  validator: { name: "nomos-node", variable: "NOMOS_NODE_BIN" },
  executor: { name: "nomos-executor", variable: "NOMOS_EXECUTOR_BIN" },
} as const;

/** Where the task build-bundle puts programs. */
const BUNDLE = ".nomos-run/bundle";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Finds the programs of these roles, the circuits and the KZG parameters, and lets the programs check a sample.
 * @throws CodedError NR-NODE-MISSING, NR-NODE-CIRCUITS, NR-NODE-PROGRAM, NR-NODE-VERSION
 */
export async function findInstallation(
  settings: NomosSettings,
  env: Environment,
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
  for (const [role, path] of paths) await checkProgram(role, path, image, env);
  const source = image
    ? { image: image.name }
    : { extras: { [IN_IMAGES.circuits]: circuits, [IN_IMAGES.kzgFile]: kzgFile } };
  return { programs: new Map(paths.map(([role, path]) => [role, { path, ...source }])), circuits, kzgFile };
}

/** Loads the code for archives only here, because planning loads this file too. */
async function unpacked(tar: string, revision: string | undefined): Promise<string> {
  const { unpackBundle } = await import("./bundle.ts");
  return unpackBundle(tar, revision);
}

function findNode(role: Role, given: string | undefined, env: Environment): string {
  const { name, variable } = PROGRAMS[role];
  const path = given === undefined ? (findTool(name, env) ?? findTool(join(BUNDLE, name), env)) : findTool(given, env);
  if (path !== null) return resolve(path);
  const what = given === undefined ? `${name} is neither in the PATH nor in ${BUNDLE}` : `${given} is not a program`;
  throw new CodedError("NR-NODE-MISSING", what, {
    hint: `Give its path with ${variable}, or restore a bundle: nomos-run task build-bundle tar=FILE`,
  });
}

async function findCircuits(given: string | undefined, env: Environment): Promise<string> {
  const usual = [join(env["HOME"] ?? "", ".nomos-circuits"), join(BUNDLE, "circuits")];
  const folders = given === undefined ? usual : [given];
  const whole: string[] = [];
  for (const folder of folders) if (await hasCircuits(folder)) whole.push(folder);
  const [first] = whole;
  if (first !== undefined) return resolve(first);
  throw new CodedError("NR-NODE-CIRCUITS", `there are no circuits in ${folders.join(" or ")}`, {
    hint: `Download them with nomos-run task setup-circuits, or set NOMOS_CIRCUITS to a folder with ${PROVER} and ${WITNESS}.`,
  });
}

/** Returns the circuits of a bundle, which may have none. */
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
  const there = await ifExists(stat(place));
  const path = there?.isDirectory() ? join(place, KZG_FILE) : place;
  if ((await ifExists(stat(path)))?.isFile()) return resolve(path);
  throw new CodedError("NR-NODE-CIRCUITS", `there is no file with KZG parameters at ${path}`, {
    hint: "Download it with nomos-run task setup-circuits, or set NOMOS_KZGRS_PARAMS_PATH.",
  });
}

async function checkProgram(role: Role, path: string, image: NodeImage | undefined, env: Environment): Promise<void> {
  const { name, variable } = PROGRAMS[role];
  const ask = image ? inImage(image, path, env) : onThisMachine(path, systemClock);
  const givePath = image
    ? `Set NOMOS_TESTNET_IMAGE to an image with ${name}.`
    : `Give the path of ${name} with ${variable}.`;
  const version = await versionOf(path, ask, { name, givePath });
  const proofs = networkOf(SAMPLE, SAMPLE_BINDING).genesis.declarants.map(() => NO_PROOF);
  const files = filesOf(SAMPLE, SAMPLE_BINDING, { kzgFile: IN_IMAGES.kzgFile, proofs }, { name: SAMPLE_NODES[role] });
  const refusal = await refusalOf(
    ask,
    [CONFIG_FILE],
    files.filter((file) => file.path === CONFIG_FILE),
  );
  if (refusal === null) return;
  if (/Unrecognized fields.*"testing_http/.test(refusal)) {
    throw new CodedError("NR-NODE-PROGRAM", `${path} was built without its feature testing`, {
      hint: "Build it with nomos-run task build-bundle path=CHECKOUT, which adds the feature.",
    });
  }
  throw new CodedError("NR-NODE-VERSION", `${path} (${version}) refuses the configuration: ${refusal}`, {
    hint: "Use a build of December 2025. Newer ones are called logos-blockchain-node.",
  });
}

const SAMPLE_NODES: Readonly<Record<Role, string>> = { validator: "validator-0", executor: "executor-0" };

/** A network that is never started. */
const SAMPLE: NomosPlan = {
  seed: "sample",
  consensus: { slotMs: 2_000, k: 10, f: 0.9, tieBreak: "first-seen" },
  topology: {
    layout: "full",
    nodes: (["validator", "executor"] as const).map((role, index) => ({
      name: SAMPLE_NODES[role],
      role,
      index,
      stake: 1_000,
      neighbours: [],
    })),
  },
  wallets: { count: 1, totalFunds: 100 },
};
const SAMPLE_BINDING: Binding = {
  runId: "sample",
  chainStartMs: 1_765_000_000_000,
  nodes: Object.values(SAMPLE_NODES).map((name, index) => ({
    name,
    host: `127.0.0.${index + 1}`,
    apiPort: 18_080,
    testingPort: 18_081,
    peerPort: 18_082,
  })),
};
