import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Clock } from "../../core/clock.ts";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { Binding } from "../../model/binding.ts";
import type { Json } from "../../model/plan.ts";
import { inImage, type NodeImage, onThisMachine } from "../real/ask-program.ts";
import { refusalOf, versionOf } from "../real/program.ts";
import { metricsConfig } from "./config.ts";
import { type Dialect, dialectsOf, VERSIONS } from "./dialect.ts";
import { filesOf, START } from "./files.ts";
import type { LogosPlan } from "./wallets.ts";

export const PROGRAM = "logos-blockchain-node";
const GIVE_PATH = `Give the path of ${PROGRAM} with --node-bin or LOGOS_BLOCKCHAIN_NODE_BIN.`;

/** Where to find the node's program, and what to take it for. */
export interface ProgramSettings {
  /** Path of the program; searched for in PATH if it isn't given. */
  readonly path: string | undefined;
  /** Image with the program, for backends that need one. By default they make it from this machine's program. */
  readonly image: NodeImage | undefined;
  /** Release whose rules apply, for programs that don't name one that is known. */
  readonly version: string | undefined;
}

/** A program that was found, with the dialect that it reads. */
export interface LogosProgram {
  readonly path: string;
  /** The image that `path` is in; absent if it is on this machine. */
  readonly image?: string;
  readonly version: string;
  readonly dialect: Dialect;
  /** False if its release has another setting for metrics than the known one. It can still run without them. */
  readonly acceptsMetrics: boolean;
}

/** Place of the program in images that its makers publish. */
const PATH_IN_IMAGES = `/usr/bin/${PROGRAM}`;

/**
 * Finds the node's program and the dialect that it reads. Its own check of a sample has the last word.
 * @throws CodedError NR-NODE-MISSING, NR-NODE-PROGRAM, NR-NODE-VERSION
 */
export async function findProgram(
  settings: ProgramSettings,
  env: Environment,
  clock: Clock = systemClock,
): Promise<LogosProgram> {
  const { image } = settings;
  const path = image === undefined ? locate(settings.path, env) : PATH_IN_IMAGES;
  const ask = image === undefined ? onThisMachine(path, clock) : inImage(image, path, env);
  const version = await versionOf(path, ask, { name: PROGRAM, givePath: GIVE_PATH });
  const dialects = dialectsOf(settings.version ?? version);
  if (!dialects) throw unknownVersion(path, settings.version, version);
  const refusals: string[] = [];
  for (const dialect of dialects) {
    const check = (patch?: Json) =>
      refusalOf(ask, START, filesOf(SAMPLE, SAMPLE_BINDING, dialect, "validator-0", patch));
    const refusal = await check();
    if (refusal === null) {
      const acceptsMetrics = (await check({ tracing: metricsConfig("http://127.0.0.1:1", "validator-0") })) === null;
      return { path, version, dialect, acceptsMetrics, ...(image && { image: image.name }) };
    }
    refusals.push(refusal);
  }
  throw new CodedError("NR-NODE-VERSION", `${path} (${version}) refuses its configuration: ${refusals.at(-1)}`, {
    hint: `Releases that can run: ${releases()}. This one may have changed its files.`,
  });
}

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the absolute path of the program: each node starts in a folder of its own. If none is given, it is the one in
 * the PATH, or that of the task `setup-node`.
 */
function locate(given: string | undefined, env: Environment): string {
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
    if (code === "ENOENT" || code === "ENOTDIR") return refuse(`there is no file ${name}`, GIVE_PATH);
    return refuse(`${name} can't be read: ${errorText(error)}`, GIVE_PATH);
  }
  return refuse(`${name} is not executable`, `Run chmod +x ${quoteWord(name)}.`);
}

function unknownVersion(path: string, given: string | undefined, version: string): CodedError {
  const what = given === undefined ? `${path} is version ${version}` : `LOGOS_BLOCKCHAIN_NODE_VERSION is ${given}`;
  return new CodedError("NR-NODE-VERSION", `${what}, but only ${releases()} can run`, {
    hint: "Use one of these releases, or set LOGOS_BLOCKCHAIN_NODE_VERSION to the one that your program resembles.",
  });
}

function releases(): string {
  const known = [...VERSIONS.keys()].filter((version) => version !== "0.0.0");
  return `${known[0]} to ${known.at(-1)}`;
}

const SAMPLE_NODES = ["validator-0", "validator-1"];

/** A network that is never started. */
const SAMPLE: LogosPlan = {
  seed: "sample",
  consensus: { slotMs: 1_000, k: 10, f: 0.2, tieBreak: "first-seen" },
  topology: {
    layout: "full",
    nodes: SAMPLE_NODES.map((name, index) => ({ name, role: "validator", index, stake: 1_000, neighbours: [] })),
  },
  wallets: { count: 1, totalFunds: 100 },
};
const SAMPLE_BINDING: Binding = {
  runId: "sample",
  chainStartMs: 1_800_000_000_000,
  nodes: SAMPLE_NODES.map((name, index) => ({
    name,
    host: `127.0.0.${index + 1}`,
    apiPort: 18_080,
    testingPort: 18_081,
    peerPort: 18_082,
  })),
};
