import { existsSync, readdirSync, statSync } from "node:fs";
import { resolve as resolvePath } from "node:path";
import { must } from "../../core/errors.ts";
import { optionError, valueError } from "../../core/refusals.ts";
import { hiddenVariables, Secrets } from "../../core/secrets.ts";
import { COMPOSE_FILE } from "../../deployers/compose/compose-file.ts";
import { composeFiles } from "../../deployers/compose/export.ts";
import { chartFiles, manifestFiles } from "../../deployers/kubernetes/export.ts";
import { writeNodeFiles } from "../../deployers/managed/node-files.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { providersOf } from "../../model/chain-definition.ts";
import { genesisOf } from "../../model/node-kind.ts";
import { runsIn } from "../../model/traits.ts";
import { withCustomNodeKind } from "../../plan/custom-node-kind.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { kubernetesSettings } from "../../plan/kubernetes.ts";
import { resolve } from "../../plan/resolve.ts";
import { readPlannedRun } from "../../recorded/recorded-run.ts";
import { printable } from "../../report/printable.ts";
import { networkOnly } from "../../run/network-only.ts";
import type { Arguments } from "../arguments.ts";
import { notes } from "../notes.ts";
import { revealedPlan } from "../recorded/revealed-plan.ts";
import { findRunFolder, namesScenario } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import type { World } from "../world.ts";
import { loadPlanFor } from "./load-plans.ts";
import { planSettings } from "./plan-flags.ts";
import { nodeBinaryOf } from "./program-flags.ts";

/** The formats of an exported network, each with its backend and the command that starts it. */
const FORMATS = {
  helm: { deployer: "k8s", files: chartFiles, command: (folder: string) => `helm install NAME ${folder} --wait` },
  k8s: {
    deployer: "k8s",
    files: manifestFiles,
    command: (folder: string) => `kubectl apply --server-side -f ${folder}`,
  },
  compose: {
    deployer: "compose",
    files: composeFiles,
    command: (folder: string) => `docker compose -f ${folder}/${COMPOSE_FILE} up`,
  },
} as const;

/** Writes the network of a scenario or a recorded run as files for another tool. */
export async function exportNetwork(format: keyof typeof FORMATS, args: Arguments, world: World): Promise<void> {
  const { deployer, files, command } = FORMATS[format];
  const { env } = world;
  const folder = resolvePath(world.folder, args.value(format) ?? "");
  if (existsSync(folder) && (!statSync(folder).isDirectory() || readdirSync(folder).length > 0)) {
    throw valueError(
      `${folder} already exists, and is not an empty folder`,
      "Delete it, or choose a different folder.",
    );
  }
  const { plan, registry } = await plannedNetwork(deployer, args, world);
  if (plan.services) throw optionError("a network with services can't be exported", "Use nomos-run up.");
  if (plan.snapshot) {
    throw optionError("a network that starts from a snapshot can't be exported", "Use nomos-run up.");
  }
  const nodeKind = must(registry.nodeKinds.get(plan.nodeKind), `node kind ${plan.nodeKind}`);
  if (runsIn(deployer, "pods") && (nodeKind.program.genesisHasAddresses || providersOf(plan).length > 0)) {
    throw optionError(
      `${nodeKind.name} nodes can't be exported for Kubernetes: their genesis needs their addresses`,
      "Use nomos-run up with --backend k8s.",
    );
  }
  const prepared = await nodeKind.program.prepare({ plan, runId: `export-${process.pid}` });
  const contents = await files({
    plan,
    nodeKind,
    prepared,
    genesis: genesisOf(nodeKind, plan),
    clock: systemClock,
    env,
  });
  // Containers run as another user, who must be able to read the files.
  await writeNodeFiles(folder, contents, 0o644);
  // The nodes can't start without the secrets of their patches, so these files must have them.
  const secrets = hiddenVariables(new Secrets(env).hide(plan.topology));
  if (secrets.length > 0)
    notes.warn(`the exported files have the secrets of ${secrets.join(", ")}: don't publish them`);
  const done = `exported ${plan.name} with seed ${plan.seed}; start it with: ${command(quoteWord(folder))}`;
  world.output.write(`${printable(done)}\n`);
}

async function plannedNetwork(deployer: string, args: Arguments, world: World) {
  const [written = ""] = args.positionals;
  const { registry } = builtIn(nodeBinaryOf(args));
  const environment = readEnvironment(world.env);
  if (namesScenario(written)) {
    const settings = { ...planSettings(args, world), deployer };
    const loaded = await loadPlanFor(written, settings, registry, world);
    const { plan, customs } = networkOnly(resolve(loaded.plan, settings, registry));
    return { plan, registry: withCustomNodeKind(registry, customs) };
  }
  const { plan } = readPlannedRun(findRunFolder(written, args, world)).lock;
  const flag = ["seed", "profile", "node-kind", "set"].find(args.has);
  const hint = "Export the scenario file instead.";
  if (flag) throw optionError(`--${flag} can't change a recorded run`, hint);
  if (plan.customNodeKind) throw optionError(`the node kind ${plan.nodeKind} exists only in its scenario file`, hint);
  const kubernetes = kubernetesSettings(plan.kubernetes, environment);
  return { plan: revealedPlan(networkOnly({ plan: { ...plan, deployer, kubernetes } }), world), registry };
}
