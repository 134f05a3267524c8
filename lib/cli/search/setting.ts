import { must } from "../../core/errors.ts";
import { hiddenVariables } from "../../core/secrets.ts";
import { ALL_BUGS } from "../../model/node/known-fault.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { kindName, nodeKindHas } from "../../model/traits.ts";
import { DEFAULT_DEPLOYER } from "../../plan/choose.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { Settings } from "../../plan/inputs.ts";
import { resolve } from "../../plan/resolve.ts";
import { withCustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import { SOURCE_FLAGS } from "../../plan/topology/programs.ts";
import { type Customs, type WrittenDocument, type WrittenProgram, writtenPlan } from "../../plan/written.ts";
import type { Planner } from "../../search/generate/planner.ts";
import type { Setting } from "../../search/workers/protocol.ts";
import type { Arguments } from "../arguments.ts";
import type { CliContext } from "../context.ts";
import { ownSecrets } from "../own-secrets.ts";
import { variablesOf } from "../planning/file-variables.ts";
import { loadPlan, loadTarget } from "../planning/load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { filledProgramsOf, nodeBinaryOf, nodeFoldersOf } from "../planning/program-flags.ts";
import { loadingContext, PROJECT_OPTIONS } from "../project/find.ts";
import { readArguments } from "../read-arguments.ts";
import { builtIn } from "../registry.ts";
import { flagWords } from "../running/again.ts";

export const NO_CUSTOMS: Customs = { workloads: new Map(), expectations: new Map(), tasks: new Map() };
const FLAGS_ONLY = {
  name: "run",
  parameters: "",
  summary: "",
  options: [...PROJECT_OPTIONS, ...PLAN_OPTIONS],
  examples: [],
  run: async () => 0,
};

/** A generated scenario imports these parts of the plan from the original, so their `--set` flags must be repeated. */
const BORROWED = [
  "allowed",
  "customNodeKind",
  "knownFaults",
  "kubernetes",
  "observability",
  "programs",
  "services",
  "setup",
];

export type OpenSetting = Awaited<ReturnType<typeof openSetting>>;

/** Loads what the runs of a search need. The search and each of its workers do this once. */
export async function openSetting(setting: Setting, context: CliContext) {
  const args = readArguments(FLAGS_ONLY, setting.flags);
  const load = (file: string) => loadPlan(file, loadingContext(args, context));
  const namedTestsIn = async (file: string) => {
    const tests = await loadTarget(file, true, loadingContext(args, context), () => undefined);
    return tests.map(({ name }) => name).filter((name) => name !== "default");
  };
  // The variables of the searched scenario apply to all its trials, even in workers that don't load the scenario.
  const variables = variablesOf(context);
  variables.share();
  const original = setting.original === null ? null : await load(setting.original);
  variables.share();
  // A finding reads each secret from a variable, even one that the scenario or a flag has spelled out.
  const secrets = ownSecrets(context.env);
  for (const name of hiddenVariables(secrets.hide([original?.plan.document, setting.flags])))
    if (!context.env[name]) Object.assign(context.env, { [name]: secrets.variables[name] });
  const parts = builtIn(nodeBinaryOf(args));
  const settings: Settings = {
    ...planSettings(args, context),
    wantsDevProofs: setting.proofs && setting.proofs !== "real",
  };
  const customs = original?.plan.customs ?? NO_CUSTOMS;
  const planner = plannerOf(customs, settings, parts.registry);
  const isSimulated = ({ deployer }: Plan) => parts.deployers.get(deployer)?.simulate !== undefined;
  return { flags: setting.flags, load, namedTestsIn, original, parts, settings, planner, isSimulated };
}

function plannerOf(customs: Customs, settings: Settings, registry: Registry, own?: Partial<WrittenDocument>): Planner {
  const { nodeKinds } = withCustomNodeKind(registry, customs);
  return {
    resolve: (document, options) =>
      resolve(
        writtenPlan({ document: { ...document, ...own }, customs, sites: new Map() }),
        { ...settings, ...options, seed: document.seed ?? undefined },
        registry,
      ),
    kindOf: ({ plan }) => must(nodeKinds.get(plan.nodeKind), `node kind ${plan.nodeKind}`),
  };
}

/** Returns a setting whose scenarios run these programs. */
export function withPrograms(setting: OpenSetting, programs: readonly WrittenProgram[]): OpenSetting {
  // If every program has its own source, drop `--node-source`, so that no build uses another build's checkout.
  const settings = { ...setting.settings, ...(programs.every(({ source }) => source) && { nodeSource: undefined }) };
  const load = async (file: string) => {
    const loaded = await setting.load(file);
    return { ...loaded, plan: writtenPlan({ ...loaded.plan, document: { ...loaded.plan.document, programs } }) };
  };
  const planner = plannerOf(setting.original?.plan.customs ?? NO_CUSTOMS, settings, setting.parts.registry, {
    programs,
  });
  return { ...setting, settings, load, planner };
}

/** Returns the flags with which a written scenario runs where this plan did. */
export function flagsFor(
  plan: Plan,
  args: Arguments,
  { env }: Pick<CliContext, "env">,
  nodeBinary = nodeBinaryOf(args),
): string[] {
  const { values } = readEnvironment(env);
  const namesRealNodes = values.nodeBinary ?? values.validatorBinary ?? values.nodeImage ?? values.binariesTar;
  const {
    nodeSource = plan.nodeSource,
    nodeFiles = plan.nodeFiles,
    nodeTemplate = plan.nodeTemplate,
  } = nodeFoldersOf(args);
  const paths = Object.entries({
    "node-bin": nodeBinary,
    "node-source": nodeSource,
    "node-template": nodeTemplate,
    "node-files": nodeFiles,
  });
  const isKindClear = plan.customNodeKind || (nodeKindHas(plan.nodeKind, "isEmbedded") && !namesRealNodes);
  const sets = args.values("set").filter((set) => BORROWED.includes(set.replace(/^plan\./, "").split(".")[0] ?? ""));
  const { projectKeys = [] } = args;
  // A comparison needs no list of races, because it runs the old build to see whether that has them too.
  const isCompared = args.has("against") && !nodeKindHas(plan.nodeKind, "isEmbedded");
  const tolerated = [...new Set([...(isCompared ? [ALL_BUGS] : []), ...(plan.toleratedFaults ?? [])])];
  return [
    ...["preset", "config", "no-config"].flatMap((flag) =>
      args.values(flag).flatMap((value) => flagWords(flag, value)),
    ),
    ...(plan.deployer === (values.deployer ?? DEFAULT_DEPLOYER) && !projectKeys.includes("backend")
      ? []
      : ["--backend", plan.deployer]),
    // The generated scenario's durations are already scaled, so no profile may scale them again.
    ...(values.profile === undefined && !projectKeys.includes("profile") ? [] : ["--profile", "default"]),
    ...(isKindClear ? [] : ["--node-kind", kindName(plan.nodeKind)]),
    ...paths.flatMap(([flag, path]) => (path === undefined ? [] : flagWords(flag, path))),
    ...programFlags(plan, args),
    ...(args.value("proofs") === "real" ? ["--proofs", "real"] : []),
    // Repeat these flags, because a scenario saved by an earlier search may lack their values.
    ...args.values("node-env").flatMap((variable) => flagWords("node-env", variable)),
    ...(plan.retiredFaults ?? []).flatMap((name) => flagWords("retire-bug", name)),
    ...tolerated.flatMap((name) => flagWords("tolerate-bug", name)),
    ...sets.flatMap((set) => flagWords("set", set)),
  ];
}

function programFlags(plan: Plan, args: Arguments): readonly string[] {
  const programs = [...(isUnnamed(plan) ? [] : (plan.programs ?? [])), ...filledProgramsOf(args)];
  const sources = new Map(programs.map(({ name, source }) => [name, source]));
  return [...sources].flatMap(([name, source]) =>
    source ? [`--${SOURCE_FLAGS[source.type]}`, `${name}=${source.name}`] : [],
  );
}

/** Returns true if a plan's only program comes from a plain `--node-bin`, which names another nomos-run. */
export function isUnnamed({ programs }: Plan): boolean {
  return programs?.length === 1 && programs[0]?.name === "nomos-run";
}

/** Returns true if a plan has parts that only its scenario file can supply. */
export function needsOriginal(plan: Plan): boolean {
  return [...plan.workloads, ...plan.expectations].some(({ custom }) => custom) || BORROWED.some((key) => key in plan);
}
