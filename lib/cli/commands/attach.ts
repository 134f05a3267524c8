import { resolve as resolvePath } from "node:path";
import { must } from "../../core/errors.ts";
import { attachError, optionError } from "../../core/refusals.ts";
import { ATTACHED, createAttachedDeployer } from "../../deployers/attached/attached.ts";
import { remoteControlOf } from "../../deployers/attached/cluster.ts";
import { readKeys } from "../../deployers/attached/keys.ts";
import { checkTargets, readTargets, type Targets } from "../../deployers/attached/targets.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { genesisOf } from "../../model/node/node-kind.ts";
import { kindName, runsIn } from "../../model/traits.ts";
import { createUndiciTransport } from "../../nodes/client/undici-transport.ts";
import { attachValidationErrors } from "../../plan/checks/expectations.ts";
import type { SetField, Settings } from "../../plan/inputs.ts";
import type { Problem } from "../../plan/problem.ts";
import { resolve } from "../../plan/resolve.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { walletsOf } from "../../runner/wallets.ts";
import { sourcesOf } from "../../scenario/loader/kept-sources.ts";
import { checkSameNetwork, readUpRun, type UpRun } from "../../suites/recorded/up-run.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, without } from "../command.ts";
import type { CliContext } from "../context.ts";
import { ownSecrets } from "../own-secrets.ts";
import { loadPlan } from "../planning/load-plans.ts";
import { checkNoFinality, suggestNoFinality, withoutFinality } from "../planning/no-finality.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { findNetworkFolder } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { decidingWords } from "../running/again.ts";
import { runAll } from "../running/run-all.ts";
import { RUN_OPTIONS, type RunSettings, runSettings } from "../running/run-flags.ts";

/** Runs a scenario's workloads and expectations against nodes that it didn't start. */
export const attachCommand: CommandDetail = {
  options: [
    { flags: "--node <name=url>", summary: "URL of a node's API, http or https; once for each node", repeatable: true },
    {
      flags: "--testing <name=port>",
      summary: "Port of a node's testing API, which is needed to send blobs",
      repeatable: true,
    },
    { flags: "--run <run>", summary: "Attach to a network that up or --keep left running on this machine" },
    {
      flags: "--no-finality",
      formerName: "watch",
      summary: "Don't wait at the end for the run's blocks to become final; only for scenarios without workloads",
    },
    { flags: "--allow-writes", summary: "Let workloads send transactions and blobs; otherwise the run only reads" },
    {
      flags: "--keys <file>",
      summary: "JSON file with the wallets to send from; their secrets are never shown or recorded",
    },
    ...without(
      PLAN_OPTIONS,
      "backend",
      "clock",
      "proofs",
      "node-bin",
      "node-image",
      "node-release",
      "node-source",
      "node-template",
      "node-files",
      "node-env",
      "snapshot",
    ),
    ...without(RUN_OPTIONS, "keep"),
  ],
  fromProject: () => [],
  examples: [
    ["attach watch.scenario.ts --run latest", "judge the newest network left up, without sending anything"],
    ["attach load.scenario.ts --run latest --allow-writes", "send the scenario's traffic to it"],
    ["attach watch.scenario.ts --node validator-0=http://10.0.0.5:8080", "attach to a node on another machine"],
  ],
  async run(args, context) {
    const settings = planSettings(args, context);
    const how = runSettings(args, context);
    const { up, targets } = await networkOf(args, how, context);
    const keysFile = args.value("keys");
    const keys = keysFile === undefined ? [] : readKeys(resolvePath(context.folder, keysFile));
    const parts = builtIn();
    const allowWrites = args.has("allow-writes");
    const hasProcesses = runsIn(up?.lock.plan.deployer, "processes");
    const control = up ? await remoteControlOf(up.folder) : undefined;

    const deployerFor = (wallets: typeof keys) =>
      createAttachedDeployer({
        nodes: targets.nodes,
        own: up && { runId: up.runId, folder: up.folder, hasProcesses, control, chainStartMs: up.binding.chainStartMs },
        allowWrites,
        wallets,
        openTransport: (node) => createUndiciTransport(node, systemClock),
      });
    const deployers = new Map([[ATTACHED, deployerFor(keys)]]);
    const skipsFinality = args.has("no-finality");
    const expectations = skipsFinality ? withoutFinality(parts.registry.expectations) : parts.registry.expectations;
    const registry = { ...parts.registry, deployers, expectations };
    const loaded = await loadPlan(args.positionals[0] ?? "", context);
    const { scenario, plan: written, digest } = loaded;
    const sets = [...fittedChain(up, written), ...(settings.sets ?? [])];
    const resolved = resolve(written, { ...settings, ...givenBy(up), sets, deployer: ATTACHED }, registry);
    const { plan, forecast } = resolved;
    if (resolved.customs.nodeKind) {
      throw attachError(
        `${plan.nodeKind} nodes have no blockchain to follow`,
        "Use nomos-run run, which starts a network for the scenario.",
      );
    }
    if (skipsFinality) checkNoFinality(plan);
    checkTargets(targets.nodes, plan);
    if (up) checkSameNetwork(plan, up);
    const nodeKind = must(registry.nodeKinds.get(plan.nodeKind), `node kind ${plan.nodeKind}`);
    const kept = nodeKind.chain?.keptWallets?.(plan);
    if (kept && keysFile !== undefined) {
      throw optionError(
        `${kindName(plan.nodeKind)} nodes can't use the wallets of --keys`,
        "They pay from their built-in wallets. Leave out --keys.",
      );
    }
    const wallets = up && !kept ? walletsOf(plan, genesisOf(nodeKind, plan)) : keys;
    const { withoutTesting } = targets;
    const usable = kept?.keys.length ?? wallets.length;
    const means = { allowWrites, wallets: usable, isOwnRun: up !== null, hasProcesses, withoutTesting };
    const problems = attachValidationErrors(plan, forecast, means, registry).map((validationError) =>
      resolved.sources.locate(validationError),
    );
    if (problems.length > 0) throw new RefusedPlan(`the plan ${JSON.stringify(plan.name)}`, problems);
    deployers.set(ATTACHED, deployerFor(wallets));
    suggestNoFinality(plan, forecast);

    const secrets = keys.map(({ secret }) => secret);
    const again = ["attach", ...args.positionals, ...decidingWords(args, attachCommand.options, plan.seed)];
    const run = {
      resolved: { ...resolved, warnings: [...resolved.warnings, ...proofWarnings(up)] },
      scenarioDigest: digest,
      scenario,
      secrets,
      again,
      sources: sourcesOf(loaded, ownSecrets(context.env), secrets),
    };
    return runAll([run], how, { ...parts, registry, deployers }, context);
  },
};

/**
 * Finds the network that the flags name.
 * @throws CodedError NR-CLI-OPTION unless they give either addresses or a run
 */
async function networkOf(
  args: Arguments,
  { out }: RunSettings,
  context: CliContext,
): Promise<{ up: UpRun | null; targets: Targets }> {
  const written = args.value("run");
  const nodes = args.values("node");
  if ((written === undefined) === (nodes.length === 0)) {
    const message =
      written === undefined ? "attach needs either --run or --node" : "--run and --node can't be used together";
    throw optionError(
      message,
      "Give --run RUN for a network left up on this machine, or --node NAME=http://HOST:PORT for each node.",
    );
  }
  if (written === undefined) return { up: null, targets: readTargets(nodes, args.values("testing")) };
  const refuse = (message: string) =>
    optionError(message, "The run that deployed the network determines this setting. Omit the flag.");
  const fixed = ["testing", "keys", "node-kind"].find((flag) => args.has(flag));
  if (fixed !== undefined) throw refuse(`--${fixed} and --run can't be used together`);
  const up = await readUpRun(await findNetworkFolder(out, written, context.folder), context.env);
  if (up.lock.plan.clock) {
    const message = `the nodes of run ${up.runId} keep a fast clock, which an attached run can't follow`;
    throw attachError(message, "Start the network without --clock fast.");
  }
  for (const flag of ["seed", "profile"] as const) {
    const own = up.lock.plan[flag];
    if ((args.value(flag) ?? own) !== own) throw refuse(`--${flag} differs from the network's, which is ${own}`);
  }
  return { up, targets: { nodes: up.binding.nodes, withoutTesting: [] } };
}

/** Warns if the attached nodes use dev proofs. Nothing else shows that, because an attached run records no program. */
function proofWarnings(up: UpRun | null): Problem[] {
  if (!up?.hasDevProofs) return [];
  const hint = "For real ones, start the unchanged executable with --proofs real.";
  return [{ code: "NR-NODE-PROOFS", message: `the nodes of run ${up.runId} have dev proofs`, hint }];
}

/** Returns the settings that must match the plan which the network was deployed with. */
function givenBy(up: UpRun | null): Pick<Settings, "seed" | "profile" | "nodeKind"> {
  if (!up) return {};
  const { seed, profile, nodeKind } = up.lock.plan;
  return { seed, profile, nodeKind };
}

/** Reuses the security parameter that the planner chose for the running network, unless the scenario sets its own. */
function fittedChain(up: UpRun | null, { document }: WrittenPlan): SetField[] {
  const fitted = up?.lock.plan.fitted?.find(({ path }) => path === "consensus.k");
  if (!fitted || document.consensus.k !== undefined) return [];
  return [{ path: fitted.path, value: JSON.stringify(fitted.to), at: "--run" }];
}
