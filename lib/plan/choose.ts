import { must } from "../core/errors.ts";
import type { Consensus } from "../model/node/node-chain.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { FastProfile } from "../model/node/node-program.ts";
import { type Plan, PROFILES } from "../model/plan.ts";
import type { Backend } from "../model/registry.ts";
import { kindName, nodeKindHas, runsIn } from "../model/traits.ts";
import type { ValidationError } from "../model/validation-error.ts";
import { DEFAULT_RUN_MS } from "./bounds.ts";
import type { Environment } from "./environment.ts";
import type { Inputs } from "./inputs.ts";
import { available } from "./nearest.ts";
import { shown } from "./shown.ts";
import { kindOfPrograms } from "./topology/programs.ts";

/** The backend, node kind, profile and seed of a plan. */
export interface Choice {
  readonly deployer: Backend;
  readonly nodeKind: NodeKind;
  readonly profile: Plan["profile"];
  readonly seed: string;
}

export const DEFAULT_DEPLOYER = "local";
export const DEFAULT_NODE_KIND = "reference";

/**
 * Takes each choice from a flag, the environment, the scenario or the default, in that order. Reports unknown names and
 * substitutes known ones, so that the remaining checks can still run.
 */
export function choose(inputs: Inputs): Choice & { readonly validationErrors: readonly ValidationError[] } {
  const { document, customs, settings, registry, sources } = inputs;
  const { values, from } = inputs.environment;
  const validationErrors: ValidationError[] = [];
  const pick = (path: "seed" | "profile" | "deployer"): string | undefined => {
    if (settings[path] !== undefined) sources.override(path, `--${NOUNS[path]}`);
    else if (values[path] !== undefined) sources.override(path, from[path] ?? "the environment");
    return settings[path] ?? values[path];
  };
  const lookUp = <T>(path: keyof typeof NOUNS, name: string, known: ReadonlyMap<string, T>): T | undefined => {
    if (known.has(name)) return known.get(name);
    const code = path === "profile" ? "NR-PLAN-PROFILE" : "NR-PLAN-UNKNOWN";
    const message = `there is no ${NOUNS[path]} ${shown(name)}`;
    validationErrors.push({ code, path, message, hint: available(name, [...known.keys()].map(kindName)) });
    return undefined;
  };

  const seed = pick("seed") ?? document.seed ?? settings.drawnSeed;
  if (seed === "") {
    const hint = "Write --seed TEXT, or leave it out for a random seed.";
    validationErrors.push({ code: "NR-PLAN-VALUE", path: "seed", message: "the seed is empty", hint });
  }
  const profile = lookUp("profile", pick("profile") ?? "default", new Map(PROFILES.map((name) => [name, name])));
  const deployerName = pick("deployer") ?? DEFAULT_DEPLOYER;
  const deployer = lookUp("deployer", deployerName, registry.deployers);
  if (settings.nodeKind !== undefined) sources.override("nodeKind", "--node-kind");
  const wantedKind =
    settings.nodeKind ?? customs.nodeKind?.name ?? kindOfPrograms(inputs) ?? kindOfProgram(inputs, deployerName);
  // The embedded node's key in the registry is its former name, because stored plans refer to it by that name.
  const isEmbedded = wantedKind === "embedded" && !registry.nodeKinds.has(wantedKind);
  const nodeKind = lookUp("nodeKind", isEmbedded ? DEFAULT_NODE_KIND : wantedKind, registry.nodeKinds);
  if (deployer?.nodeKinds && nodeKind && !deployer.nodeKinds.includes(nodeKind.name)) {
    const message = `${nodeKind.name} nodes can't run on the backend ${deployer.name}, which only runs embedded nodes`;
    const hint = `Use --backend ${DEFAULT_DEPLOYER}.`;
    validationErrors.push({ code: "NR-SIM-NODE-KIND", path: "deployer", message, hint });
  }
  const isDefault = (settings.nodeKind ?? settings.nodeBinary ?? kindOfPrograms(inputs)) === undefined;
  if (deployer && isDefault && nodeKindHas(wantedKind, "isEmbedded"))
    validationErrors.push(...unusedPrograms(inputs, deployer.name));
  return {
    deployer: deployer ?? must([...registry.deployers.values()][0], "a backend"),
    nodeKind: nodeKind ?? must([...registry.nodeKinds.values()][0], "a node kind"),
    profile: profile ?? "default",
    seed,
    validationErrors,
  };
}

const NOUNS = { seed: "seed", profile: "profile", deployer: "backend", nodeKind: "node kind" } as const;

/**
 * Returns the node kind that a node binary or image implies, or the default kind. `--node-bin` always counts. A variable
 * counts only if the backend can run what it names.
 */
function kindOfProgram({ settings, environment, registry, sources }: Inputs, backendName: string): string {
  if (settings.nodeBinary !== undefined) {
    sources.override("nodeKind", "--node-bin");
    return settings.nodeBinaryKind ?? kindByName(settings.nodeBinary) ?? "logos";
  }
  if (settings.nodeSource !== undefined || settings.nodeFiles !== undefined) {
    sources.override("nodeKind", settings.nodeFiles === undefined ? "--node-source" : "--node-files");
    return "logos";
  }
  if (registry.deployers.get(backendName)?.nodeKinds) return DEFAULT_NODE_KIND;
  const usesImages = !runsIn(backendName, "processes");
  const [kind, variable] = namedPrograms(environment).find(([, , isImage]) => usesImages || !isImage) ?? [];
  if (kind === undefined || variable === undefined) return DEFAULT_NODE_KIND;
  sources.override("nodeKind", variable);
  return kind;
}

/** Returns the node kind that the name of a program's file shows; undefined if it shows none. */
export function kindByName(path: string): string | undefined {
  if (/(^|\/)nomos-node[^/]*$/.test(path)) return "nomos";
  if (/(^|\/)nomos-run[^/]*$/.test(path)) return DEFAULT_NODE_KIND;
  return /(^|\/)logos-blockchain-node[^/]*$/.test(path) ? "logos" : undefined;
}

type NamedProgram = readonly [kind: string, variable: string | undefined, isImage: boolean];

/** Returns the environment variables that name a real node's program or image, in order of precedence. */
function namedPrograms({ from, values }: Environment): readonly NamedProgram[] {
  // Older setups may have put an image of the embedded node into this variable. That doesn't imply real nodes.
  const isOwnImage = /(^|\/)nomos-run(-node)?([:@]|$)/.test(values.testnetImage ?? "");
  const all: readonly NamedProgram[] = [
    ["logos", from.nodeImage, true],
    ["logos", from.nodeBinary, false],
    ["nomos", from.validatorBinary, false],
    ["nomos", from.binariesTar, false],
    ["nomos", isOwnImage ? undefined : from.testnetImage, true],
  ];
  return all.filter(([, variable]) => variable !== undefined);
}

/** Refuses to test the embedded node in place of a real node that a variable names, and that this backend can't run. */
function unusedPrograms({ environment }: Inputs, backendName: string): ValidationError[] {
  const [, variable, isImage] = namedPrograms(environment)[0] ?? [];
  if (variable === undefined) return [];
  const message = `${variable} names ${isImage ? "an image" : "a program"} of real nodes, which the backend ${backendName} can't run`;
  const hint = `Use --backend ${isImage ? "compose" : "local"}, or test the embedded node with --node-kind embedded.`;
  return [{ code: "NR-PLAN-NODE-KIND", path: "nodeKind", message, hint }];
}

/** The real node's parameters, except for the tie-break: only "smaller-id" guarantees that healthy nodes agree. */
const DEFAULT_CONSENSUS: Consensus = { slotMs: 2_000, k: 10, f: 0.9, tieBreak: "smaller-id" };

export function defaultConsensus({ chain }: NodeKind): Consensus {
  return chain?.consensus ?? DEFAULT_CONSENSUS;
}

/**
 * The profile `fast` also raises the security parameter k. With such short slots and k = 10, one stall of the machine
 * could last longer than a block needs to become final.
 */
export const FAST_CONSENSUS = { slotMs: 250, k: 40 } as const;

export interface ResolvedConsensus {
  readonly consensus: Consensus;
  /**
   * The factor by which the profile scales the scenario's durations. On the embedded node, the number of slots stays
   * the same.
   */
  readonly timeScale: number;
  /** Warnings about explicit settings that the profile replaced. */
  readonly warnings: readonly ValidationError[];
}

/** Takes each consensus parameter from the profile, the environment, the scenario or the default, in that order. */
export function resolveConsensus(inputs: Inputs, { nodeKind, profile }: Choice): ResolvedConsensus {
  const { document, sources } = inputs;
  const { values, from } = inputs.environment;
  const consensus = { ...defaultConsensus(nodeKind), ...document.consensus };
  const asked = new Set<string>(Object.keys(document.consensus));
  for (const key of ["slotMs", "k", "f"] as const) {
    const value = values[key];
    if (value === undefined) continue;
    consensus[key] = value;
    asked.add(key);
    sources.override(`consensus.${key}`, from[key] ?? "the environment");
  }
  if (profile === "default") return { consensus, timeScale: 1, warnings: [] };
  const { fast } = nodeKind.program;
  const replaced: FastProfile["consensus"] = fast?.consensus ?? FAST_CONSENSUS;
  const isSet = (key: string) => inputs.settings.sets?.some(({ path }) => path === `consensus.${key}`) === true;
  const warnings = (["slotMs", "k", "f"] as const)
    .filter((key) => asked.has(key) && !isSet(key) && (replaced[key] ?? consensus[key]) !== consensus[key])
    .map((key): ValidationError => {
      const unit = key === "slotMs" ? " ms" : "";
      const message = `the profile fast replaces the ${PARAMETERS[key]} of ${consensus[key]}${unit} with ${replaced[key]}${unit}`;
      const hint = `To change it, use --set consensus.${key}=..., or leave out the profile.`;
      return { code: "NR-PLAN-PROFILE", path: `consensus.${key}`, message, hint };
    });
  const timeScale = fast
    ? Math.min(1, Math.max(fast.leastScale, fast.driveMs / (document.durationMs ?? DEFAULT_RUN_MS)))
    : FAST_CONSENSUS.slotMs / consensus.slotMs;
  return { consensus: { ...consensus, ...replaced }, timeScale, warnings };
}

const PARAMETERS = { slotMs: "slot length", k: "security parameter", f: "active slot coefficient" } as const;
