import type { Consensus, NodeKind } from "../model/node-kind.ts";
import type { Plan } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import { type Environment, NO_ENVIRONMENT } from "./environment.ts";
import { didYouMean } from "./nearest.ts";
import type { Finding } from "./problem.ts";
import { shown } from "./shown.ts";
import type { Sources } from "./sources.ts";

/** One `--set path=value`. */
export interface SetField {
  /** Dotted path of a field, as `plan --json` shows it. */
  readonly path: string;
  /** The new value as text. The type of the current value determines how it is read. */
  readonly value: string;
  /** The flag as written, for messages: `--set wallets.count=5`. */
  readonly at: string;
}

/** Settings from outside the scenario file. Flags override the environment, which overrides the file. */
export interface Settings {
  /** `--seed` */
  readonly seed?: string | undefined;
  /** A random seed from the caller, for when no other is given. */
  readonly drawnSeed: string;
  /** `--profile`: `default` or `fast`. */
  readonly profile?: string | undefined;
  /** `--deployer`: the backend; `local` by default. */
  readonly deployer?: string | undefined;
  /** `--node-kind`; `logos` if there is a program for it, else `reference`. */
  readonly nodeKind?: string | undefined;
  /** `--node-bin`: path of a real node's program. */
  readonly nodeBinary?: string | undefined;
  /** `--duration`, in ms; not scaled by the profile. */
  readonly durationMs?: number | undefined;
  readonly sets?: readonly SetField[];
  readonly environment?: Environment;
}

/** A backend, as far as planning needs it. */
export type Backend = Registry["deployers"] extends ReadonlyMap<string, infer B> ? B : never;

/** The backend, node kind, profile and seed of a plan. */
export interface Choice {
  readonly deployer: Backend;
  readonly nodeKind: NodeKind;
  readonly profile: Plan["profile"];
  readonly seed: string;
}

export const DEFAULT_DEPLOYER = "local";
export const DEFAULT_NODE_KIND = "reference";
const PROFILES: readonly Plan["profile"][] = ["default", "fast"];

/**
 * Chooses by flag, else by the environment, else by the scenario, else by default. Reports unknown names and replaces them
 * with known ones; returns undefined if the registry is empty.
 */
export function choose(
  settings: Settings,
  registry: Registry,
  written: { readonly seed: string | null; readonly nodeKind: string | undefined },
  sources: Sources,
  find: (findings: readonly Finding[]) => void,
): Choice | undefined {
  const { values, from } = settings.environment ?? NO_ENVIRONMENT;
  const pick = (path: "seed" | "profile" | "deployer", flag: string | undefined): string | undefined => {
    if (flag !== undefined) sources.override(path, `--${path}`);
    else if (values[path] !== undefined) sources.override(path, from[path] ?? "the environment");
    return flag ?? values[path];
  };
  if (settings.nodeKind !== undefined) sources.override("nodeKind", "--node-kind");
  /** A program given by flag must run. One in the environment gives way to a backend that has nodes of its own. */
  const kindOfProgram = (): string | undefined => {
    if (settings.nodeBinary !== undefined) {
      sources.override("nodeKind", "--node-bin");
      return /(^|\/)nomos-node[^/]*$/.test(settings.nodeBinary) ? "nomos" : "logos";
    }
    const logos = deployerName === DEFAULT_DEPLOYER ? from.nodeBinary : (from.nodeImage ?? from.nodeBinary);
    const given = logos ?? from.validatorBinary;
    if (given === undefined || deployer?.nodeKinds) return undefined;
    sources.override("nodeKind", given);
    return logos === undefined ? "nomos" : "logos";
  };

  const seed = pick("seed", settings.seed) ?? written.seed ?? settings.drawnSeed;
  if (seed === "") {
    find([
      {
        code: "NR-PLAN-VALUE",
        path: "seed",
        message: "the seed is empty",
        hint: "Write --seed TEXT, or leave it out for a random seed.",
      },
    ]);
  }
  const profileName = pick("profile", settings.profile) ?? "default";
  const profile = PROFILES.find((name) => name === profileName);
  if (!profile) find([unknown("NR-PLAN-PROFILE", "profile", "profile", profileName, PROFILES)]);
  const deployerName = pick("deployer", settings.deployer) ?? DEFAULT_DEPLOYER;
  const deployer = registry.deployers.get(deployerName);
  if (!deployer)
    find([unknown("NR-PLAN-UNKNOWN", "deployer", "backend", deployerName, [...registry.deployers.keys()])]);
  const kindName = settings.nodeKind ?? written.nodeKind ?? kindOfProgram() ?? DEFAULT_NODE_KIND;
  const nodeKind = registry.nodeKinds.get(kindName);
  if (!nodeKind) find([unknown("NR-PLAN-UNKNOWN", "nodeKind", "node kind", kindName, [...registry.nodeKinds.keys()])]);
  if (deployer?.nodeKinds && nodeKind && !deployer.nodeKinds.includes(nodeKind.name)) {
    find([
      {
        code: "NR-SIM-NODE-KIND",
        path: "deployer",
        message: `nodes of the kind ${nodeKind.name} can't run on the backend ${deployer.name}, whose nodes are part of this program`,
        hint: `It runs ${deployer.nodeKinds.join(", ")} nodes only; use --deployer ${DEFAULT_DEPLOYER}.`,
      },
    ]);
  }
  // Use any backend and node kind as a stand-in, so the remaining checks can still run.
  const [someDeployer] = registry.deployers.values();
  const [someKind] = registry.nodeKinds.values();
  const place = { deployer: deployer ?? someDeployer, nodeKind: nodeKind ?? someKind };
  if (!place.deployer || !place.nodeKind) return undefined;
  return { deployer: place.deployer, nodeKind: place.nodeKind, profile: profile ?? "default", seed };
}

function unknown(code: Finding["code"], path: string, noun: string, name: string, known: readonly string[]): Finding {
  const hint =
    known.length === 0 ? `No ${noun} is registered.` : `${didYouMean(name, known)}There are ${known.join(", ")}.`;
  return { code, path, message: `there is no ${noun} ${shown(name)}`, hint };
}

/** The real node's parameters, except that the smaller id wins ties: only then can healthy nodes be sure to agree. */
const DEFAULT_CONSENSUS: Consensus = { slotMs: 2_000, k: 10, f: 0.9, tieBreak: "smaller-id" };

/** Returns the parameters of a plan that sets none. */
export function defaultConsensus({ consensus }: Pick<NodeKind, "consensus">): Consensus {
  return consensus ?? DEFAULT_CONSENSUS;
}

/** For tests on the embedded node. With k 10 and such short slots, one stall of the machine could outlast finality. */
export const FAST_CONSENSUS = { slotMs: 250, k: 40 } as const;

export interface ResolvedConsensus {
  readonly consensus: Consensus;
  readonly profile: Plan["profile"];
  /** Factor for the scenario's durations, which keeps the number of slots the same as without the profile. */
  readonly timeScale: number;
  /** Explicit settings that the profile replaced. */
  readonly warnings: readonly Finding[];
}

/** Returns the parameters in force: the profile's, else the environment's, else the scenario's, else the defaults. */
export function resolveConsensus(
  written: Readonly<Partial<Consensus>>,
  { nodeKind, profile }: Pick<Choice, "nodeKind" | "profile">,
  settings: Settings,
  sources: Sources,
): ResolvedConsensus {
  const { values, from }: Environment = settings.environment ?? NO_ENVIRONMENT;
  const consensus = { ...defaultConsensus(nodeKind), ...written };
  const asked = new Set<string>(Object.keys(written));
  for (const key of ["slotMs", "k", "f"] as const) {
    const value = values[key];
    if (value === undefined) continue;
    consensus[key] = value;
    asked.add(key);
    sources.override(`consensus.${key}`, from[key] ?? "the environment");
  }
  if (profile === "default") return { consensus, profile, timeScale: 1, warnings: [] };
  const warnings = (["slotMs", "k"] as const)
    .filter((key) => asked.has(key) && consensus[key] !== FAST_CONSENSUS[key])
    .map((key): Finding => {
      const [what, unit] = key === "k" ? ["security parameter", ""] : ["slot length", " ms"];
      return {
        code: "NR-PLAN-PROFILE",
        path: `consensus.${key}`,
        message: `the profile fast replaces the ${what} of ${consensus[key]}${unit} with ${FAST_CONSENSUS[key]}${unit}`,
        hint: `To change it, use --set consensus.${key}=..., or leave out the profile.`,
      };
    });
  const timeScale = FAST_CONSENSUS.slotMs / consensus.slotMs;
  return { consensus: { ...consensus, ...FAST_CONSENSUS }, profile, timeScale, warnings };
}
