import { digestOf } from "../../core/canonical-json.ts";
import { CodedError } from "../../core/errors.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import type { Plan } from "../../model/plan.ts";
import { forecast } from "../../plan/forecast.ts";
import { withLaterOptions } from "../../plan/later-options.ts";
import { withListedFaults } from "../../plan/listed-faults.ts";
import { withProofsOfRun } from "../../plan/proofs.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import { Sources } from "../../plan/sources.ts";
import { withCustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import { withNodeEnv } from "../../plan/topology/node-env.ts";
import { type Customs, RefusedPlan } from "../../plan/written.ts";
import { recordedMarks } from "../../scenario/suite/outcome.ts";
import { readPlannedRun } from "../../suites/recorded/recorded-run.ts";
import type { CommandDetail } from "../command.ts";
import { notes } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { NODE_ENV_OPTION, nodeEnvOf } from "../planning/node-env-flag.ts";
import { TOLERATE_OPTION } from "../planning/plan-flags.ts";
import { recordedScenario, SCENARIO_OPTION } from "../recorded/recorded-scenario.ts";
import { revealedPlan } from "../recorded/revealed-plan.ts";
import { findRunFolder } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { flagWords } from "../running/again.ts";
import { forgetNamedReports } from "../running/reporting.ts";
import { runAll } from "../running/run-all.ts";
import { RUN_OPTIONS, runSettings } from "../running/run-flags.ts";

/** Runs a recorded plan again. Its seed gives the same schedule of faults on the same nodes. */
export const replayCommand: CommandDetail = {
  options: [
    ...RUN_OPTIONS,
    { flags: "--node-bin <file>", summary: "Executable of the real nodes, if the run had any" },
    NODE_ENV_OPTION,
    TOLERATE_OPTION,
    SCENARIO_OPTION,
  ],
  fromProject: () => [],
  examples: [
    ["replay latest", "repeat the newest run, even if it was cut off"],
    ["replay ./copied/run", "repeat a run that someone else recorded"],
  ],
  onRefused: forgetNamedReports,
  async run(args, context) {
    forgetNamedReports(args, context);
    const settings = runSettings(args, context);
    const folder = await findRunFolder(args.positionals[0] ?? "", args, context);
    const { lock, report } = readPlannedRun(folder);
    const { environment } = lock;
    const parts = builtIn(args.value("node-bin"));
    const { registry, deployers } = parts;
    const subject = customComponents(lock.plan);
    const own = subject
      ? await recordedScenario({ folder, lock, subject, place: args.value("scenario") }, context)
      : null;
    // The scenario file comes first, because it may load variables from a file.
    const stored = withNodeEnv(withLaterOptions(revealedPlan(lock, context), registry), nodeEnvOf(args));
    if (own) ownSecrets(context.env).require(environment.variables ?? [], "the run's scenario file");
    const listed = withListedFaults(stored, { toleratedFaults: args.values("tolerate-bug") }, registry);
    if (listed.problems.length > 0) throw new RefusedPlan("the replay", listed.problems);
    const plan = withProofsOfRun(listed.plan, report?.nodeProgram);
    const customs: Customs = own?.customs ?? { workloads: new Map(), expectations: new Map(), tasks: new Map() };
    const nodeKind = withCustomNodeKind(registry, customs).nodeKinds.get(plan.nodeKind);
    if (!nodeKind || !deployers.has(plan.deployer)) {
      throw new CodedError(
        "NR-PLAN-UNKNOWN",
        `the run used the backend ${plan.deployer} with ${plan.nodeKind} nodes, which this version doesn't have`,
        { at: folder, hint: "Use the version that recorded it." },
      );
    }
    const resolved: ResolvedPlan = {
      plan,
      digest: digestOf(plan),
      forecast: forecast(plan, nodeKind, registry),
      warnings: [],
      customs,
      marks: recordedMarks(report ?? {}),
      capabilities: [],
      writtenMs: new Map(),
      sources: new Sources(new Map()),
    };
    if (environment.build !== BUILD) {
      notes.warn(
        `the run was recorded by version ${environment.build}, but this is version ${BUILD}: the faults are the same, but nodes may behave differently`,
      );
    }
    const { scenarioDigest } = environment;
    const scenario = own?.scenario ?? environment.scenario;
    const again = [
      "replay",
      folder,
      ...["node-bin", "node-env", "tolerate-bug"].flatMap((flag) =>
        args.values(flag).flatMap((one) => flagWords(flag, one)),
      ),
    ];
    const run = { resolved, scenarioDigest, scenario, sources: own?.sources, again };
    return runAll([run], settings, parts, context);
  },
};

/** Lists a plan's custom code for error messages, such as `x, the task y are`; null if the plan has none. */
function customComponents(plan: Plan): string | null {
  const components = [...plan.workloads, ...plan.expectations].filter(({ custom }) => custom).map(({ name }) => name);
  const tasks = (plan.setup ?? []).filter(({ custom }) => custom).map(({ task }) => `the task ${task}`);
  const services = (plan.services ?? []).map(({ name }) => `the service ${name}`);
  const own = [
    ...components,
    ...tasks,
    ...services,
    ...(plan.customNodeKind ? [`the node kind ${plan.nodeKind}`] : []),
  ];
  if (own.length === 0) return null;
  return `${own.join(", ")} ${own.length === 1 ? "is" : "are"}`;
}
