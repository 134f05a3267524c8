import { existsSync, readdirSync, statSync } from "node:fs";
import { resolve as resolvePath } from "node:path";
import { optionError, valueError } from "../../core/refusals.ts";
import { hiddenVariables } from "../../core/secrets.ts";
import { FORMATS, writeNetwork } from "../../deployers/export.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { kubernetesSettings } from "../../plan/kubernetes.ts";
import { resolve } from "../../plan/resolve.ts";
import { withCustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import { printable } from "../../report/printable.ts";
import { networkOnly } from "../../runner/network-only.ts";
import { readPlannedRun } from "../../suites/recorded/recorded-run.ts";
import type { Arguments } from "../arguments.ts";
import type { CliContext } from "../context.ts";
import { notes } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { revealedPlan } from "../recorded/revealed-plan.ts";
import { findRunFolder, namesScenario } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { loadPlanFor } from "./load-plans.ts";
import { planSettings } from "./plan-flags.ts";
import { nodeBinaryOf } from "./program-flags.ts";

/** Writes the network of a scenario or a recorded run as files for another tool. */
export async function exportNetwork(format: keyof typeof FORMATS, args: Arguments, context: CliContext): Promise<void> {
  const { deployer, command, supply } = FORMATS[format];
  const { env } = context;
  const folder = resolvePath(context.folder, args.value(format) ?? "");
  if (existsSync(folder) && (!statSync(folder).isDirectory() || readdirSync(folder).length > 0)) {
    throw valueError(
      `${folder} already exists, and is not an empty folder`,
      "Delete it, or choose a different folder.",
    );
  }
  const { plan, registry } = await plannedNetwork(deployer, args, context);
  const { hide } = ownSecrets(env);
  const { topology, programs, chain, kubernetes } = plan;
  const inFiles = hiddenVariables(hide({ topology, programs, chain, kubernetes }));
  if (inFiles.length > 0) {
    throw optionError(
      `the exported files would hold the secrets of ${inFiles.join(", ")}`,
      "Give the nodes their secrets with nodeEnv, or use nomos-run up.",
    );
  }
  // The exported nodes take each of these variables from the place where they are started.
  const shown = hide({ nodeEnv: plan.nodeEnv ?? {} }).nodeEnv;
  const secrets = Object.keys(shown).filter((name) => shown[name] !== plan.nodeEnv?.[name]);
  const nodeEnv = Object.fromEntries(Object.entries(shown).filter(([name]) => !secrets.includes(name)));
  const { found, warnings = [] } = await writeNetwork({ ...plan, nodeEnv }, registry, { format, folder, env, secrets });
  for (const { path, message } of warnings) if (path === "proofs") notes.warn(printable(message));
  if (found?.proofs)
    notes.warn("the exported nodes have dev proofs, which anyone can forge: keep them out of real networks");
  if (secrets.length > 0) notes.info(`the files hold no secrets; before the start, ${supply(secrets)}`);
  const done = `exported ${plan.name} with seed ${plan.seed}; start it with: ${command(quoteWord(folder))}`;
  context.output.write(`${printable(done)}\n`);
}

async function plannedNetwork(deployer: string, args: Arguments, context: CliContext) {
  const [written = ""] = args.positionals;
  const { registry } = builtIn(nodeBinaryOf(args));
  const environment = readEnvironment(context.env);
  if (namesScenario(written)) {
    const settings = { ...planSettings(args, context), deployer };
    const loaded = await loadPlanFor(written, settings, registry, context);
    const { plan, customs } = networkOnly(resolve(loaded.plan, settings, registry));
    return { plan, registry: withCustomNodeKind(registry, customs) };
  }
  const { plan } = readPlannedRun(await findRunFolder(written, args, context)).lock;
  const flag = ["seed", "profile", "node-kind", "node-env", "proofs", "set"].find(args.has);
  const hint = "Export the scenario file instead.";
  if (flag) throw optionError(`--${flag} can't change a recorded run`, hint);
  if (plan.customNodeKind) throw optionError(`the node kind ${plan.nodeKind} exists only in its scenario file`, hint);
  const kubernetes = kubernetesSettings(plan.kubernetes, environment);
  return { plan: revealedPlan(networkOnly({ plan: { ...plan, deployer, kubernetes } }), context), registry };
}
