import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { Json } from "../../model/plan.ts";
import { askProgram, type NodeImage, type Variables } from "../real/ask-program.ts";
import { sampleNetwork } from "../real/network.ts";
import { refusalOf, versionOf } from "../real/program.ts";
import { metricsConfig, type ProgramForms } from "./config.ts";
import { dialectsOf, METRICS_FORMS, type MetricsForm, VERSIONS } from "./dialect.ts";
import { filesOf, START } from "./files.ts";

export const PROGRAM = "logos-blockchain-node";
const GIVE_PATH = `Set the path to ${PROGRAM} with --node-bin or LOGOS_BLOCKCHAIN_NODE_BIN.`;

export interface ProgramSettings {
  /** Defaults to a search of the PATH. */
  readonly path: string | undefined;
  /** An image that contains the program. By default, container backends build one from the local program. */
  readonly image: NodeImage | undefined;
  /** Treats the program as this release, whatever version it reports. */
  readonly version: string | undefined;
}

export interface LogosProgram extends ProgramForms {
  readonly path: string;
  /** The image that contains `path`; absent for a local program. */
  readonly image?: string;
  readonly version: string;
}

/** The program's path in the official images. */
const PATH_IN_IMAGES = `/usr/bin/${PROGRAM}`;

const SAMPLE = sampleNetwork(
  { "validator-0": "validator", "validator-1": "validator" },
  { slotMs: 1_000, f: 0.2, chainStartMs: 1_800_000_000_000 },
);

/**
 * Finds the node's program, and detects its dialect by having it check sample configurations.
 * @throws CodedError NR-NODE-MISSING, NR-NODE-PROGRAM, NR-NODE-VERSION
 */
export async function findProgram(
  settings: ProgramSettings,
  env: Variables,
  clock: Clock = systemClock,
): Promise<LogosProgram> {
  const { image } = settings;
  const path = image === undefined ? locate(settings.path, env) : PATH_IN_IMAGES;
  const ask = askProgram(path, image, env, clock);
  const version = await versionOf(path, ask, { name: PROGRAM, givePath: GIVE_PATH });
  const dialects = dialectsOf(settings.version ?? version);
  if (!dialects) throw unknownVersion(path, settings.version, version);
  const refusals = new Set<string>();
  for (const dialect of dialects) {
    const check = (patch?: Json) =>
      refusalOf(ask, START, filesOf(SAMPLE.plan, SAMPLE.binding, dialect, "validator-0", patch));
    const refusal = await check();
    if (refusal === null) {
      return { path, version, dialect, metricsForm: await metricsFormOf(check), ...(image && { image: image.name }) };
    }
    refusals.add(refusal);
  }
  const message = `${path} (${version}) rejects the generated configuration: ${[...refusals].join("; in another form: ")}`;
  throw new CodedError("NR-NODE-VERSION", message, {
    hint: `The supported releases are ${releases()}. This build may use a different configuration format.`,
  });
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
function locate(given: string | undefined, env: Variables): string {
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

function unknownVersion(path: string, given: string | undefined, version: string): CodedError {
  const what = given === undefined ? `${path} is version ${version}` : `LOGOS_BLOCKCHAIN_NODE_VERSION is ${given}`;
  return new CodedError("NR-NODE-VERSION", `${what}, but only ${releases()} are supported`, {
    hint: "Use one of these releases, or set LOGOS_BLOCKCHAIN_NODE_VERSION to the release closest to your build.",
  });
}

function releases(): string {
  const known = [...VERSIONS.keys()].filter((version) => version !== "0.0.0");
  return `${known[0]} to ${known.at(-1)}`;
}
