import { durationMs } from "../../core/duration.ts";
import { invalidFlag, valueError } from "../../core/refusals.ts";
import { kindOfFile } from "../../host/programs/kind-of-file.ts";
import { CLOCKS, type ClockName, PROOFS, type Proofs } from "../../model/plan.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { SetField, Settings } from "../../plan/inputs.ts";
import type { Arguments } from "../arguments.ts";
import type { OptionSpec } from "../command.ts";
import type { CliContext } from "../context.ts";
import { NODE_ENV_OPTION, nodeEnvOf } from "./node-env-flag.ts";
import { filledProgramsOf, nodeBinaryOf, nodeFoldersOf, PROGRAM_OPTIONS } from "./program-flags.ts";

export const TOLERATE_OPTION: OptionSpec = {
  flags: "--tolerate-bug <name>",
  summary: "Excuse this known bug, or all, in a build for which it isn't confirmed",
  repeatable: true,
};

export const KNOWN_FAULT_OPTIONS: readonly OptionSpec[] = [
  {
    flags: "--fail-on-known-bugs",
    summary: "Let known bugs of the nodes fail the run, like new ones",
    formerName: "fail-on-known-faults",
  },
  {
    flags: "--retire-bug <name>",
    summary: "Let this known bug fail the run if it comes back",
    repeatable: true,
    formerName: "retire-fault",
  },
  TOLERATE_OPTION,
];

export function listedFaults(args: Arguments): Pick<Settings, "retiredFaults" | "toleratedFaults"> {
  return { retiredFaults: args.values("retire-bug"), toleratedFaults: args.values("tolerate-bug") };
}

export const CLOCK_OPTION: OptionSpec = {
  flags: "--clock <name>",
  summary: "Either real or fast; the fast clock skips idle time, and is the default in searches of real nodes",
};

export const PROOFS_OPTION: OptionSpec = {
  flags: "--proofs <kind>",
  summary: "Either real or dev; dev runs a test copy of a real node with quick proofs, and is the default in searches",
};

/** Flags that change the plan. */
export const PLAN_OPTIONS: readonly OptionSpec[] = [
  {
    flags: "--duration <time>",
    summary: "How long traffic and faults last, such as 90s or 2m; --profile doesn't scale this time",
  },
  { flags: "--seed <text>", summary: "Seed of all random choices; if omitted, a random one is used and printed" },
  {
    flags: "--profile <name>",
    summary: "Either default or fast; fast runs a quicker chain, and shortens the scenario's durations to match",
  },
  CLOCK_OPTION,
  PROOFS_OPTION,
  { flags: "--backend <name>", formerName: "deployer", summary: "Backend that the nodes run on; local by default" },
  { flags: "--node-kind <name>", summary: "Kind of node; by default embedded, which is part of this program" },
  ...PROGRAM_OPTIONS,
  NODE_ENV_OPTION,
  { flags: "--snapshot <folder>", summary: "Start the network from a snapshot, with its chain, keys and wallets" },
  {
    flags: "--set <path=value>",
    summary: "Override one setting of the scenario; plan --json shows the paths of all settings",
    repeatable: true,
  },
  { flags: "--strict", summary: "Refuse a scenario that the nodes can't run as written, instead of adapting it" },
  ...KNOWN_FAULT_OPTIONS,
];

export function planSettings(args: Arguments, { env }: Pick<CliContext, "env">): Settings {
  const environment = readEnvironment(env);
  const nodeBinary = nodeBinaryOf(args);
  return {
    seed: args.value("seed"),
    drawnSeed: drawSeed(),
    profile: args.value("profile"),
    clock: readClock(args),
    proofs: readProofs(args),
    deployer: args.value("backend"),
    nodeKind: args.value("node-kind"),
    nodeBinary,
    nodeBinaryKind: nodeBinary === undefined ? undefined : kindOfFile(nodeBinary),
    programs: filledProgramsOf(args),
    kindOfFile,
    ...nodeFoldersOf(args),
    nodeEnv: nodeEnvOf(args),
    snapshot: args.value("snapshot"),
    strict: args.has("strict"),
    failOnKnownFaults: args.has("fail-on-known-bugs"),
    ...listedFaults(args),
    durationMs: readDuration(args.value("duration")),
    sets: args.values("set").map((written) => readSet(written)),
    environment,
  };
}

/** @throws CodedError NR-CLI-VALUE */
export function readClock(args: Arguments): ClockName | undefined {
  const written = args.value("clock");
  const clock = CLOCKS.find((name) => name === written);
  if (written !== undefined && !clock) throw invalidFlag("--clock", written, "It must be real or fast.");
  return clock;
}

/** @throws CodedError NR-CLI-VALUE */
export function readProofs(args: Arguments): Proofs | undefined {
  const written = args.value("proofs");
  const proofs = PROOFS.find((name) => name === written);
  if (written !== undefined && !proofs) throw invalidFlag("--proofs", written, "It must be real or dev.");
  return proofs;
}

/** Returns 12 random hex digits. Seeds aren't secret, and `node:crypto` is slow to load. */
function drawSeed(): string {
  return Math.floor(Math.random() * 2 ** 48)
    .toString(16)
    .padStart(12, "0");
}

function readDuration(written: string | undefined): number | undefined {
  if (written === undefined) return undefined;
  try {
    return durationMs(written);
  } catch (cause) {
    throw invalidFlag("--duration", written, "Write a number with its unit: 90s, 1500ms, 2m, 1h.", cause);
  }
}

/**
 * Parses `path=value`.
 * @param flag the flag's name, for error messages
 * @throws CodedError NR-CLI-VALUE
 */
export function readSet(written: string, flag = "--set"): SetField {
  const equals = written.indexOf("=");
  if (equals < 1) {
    throw valueError(
      `${flag} ${written} has no ${equals < 0 ? "equals sign" : "path"}`,
      `Write ${flag} path=value; plan --json shows the paths.`,
    );
  }
  return { path: written.slice(0, equals), value: written.slice(equals + 1), at: `${flag} ${written}` };
}
