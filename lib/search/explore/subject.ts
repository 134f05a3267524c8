/** The network that a search without a file begins with. */

import { statSync } from "node:fs";
import { must } from "../../core/errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import { nodeKindHas, runsIn } from "../../model/traits.ts";
import { atSite } from "../../plan/call-site.ts";
import type { Settings } from "../../plan/inputs.ts";
import { type ResolvedPlan, resolve } from "../../plan/resolve.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { prepareEarly } from "../../runner/node-program.ts";
import type { Parts } from "../../runner/start.ts";
import { scenario } from "../../scenario/builder/scenario.ts";
import { type BuildLimits, UNSEEN } from "../generate/space.ts";

interface CalmNetwork {
  readonly written: WrittenPlan;
  readonly settings: Settings;
}

/**
 * Returns a scenario without traffic or faults. Nodes in real time get the profile `fast`, unless the user names one.
 * @param isCompared true if the search also runs an old build
 */
export function calmNetwork(given: Settings, registry: Registry, isCompared = false): CalmNetwork {
  // The user didn't write this scenario, so a refusal must not point to its lines.
  return atSite(undefined, () => networkFor(given, registry, isCompared));
}

function networkFor(given: Settings, registry: Registry, isCompared: boolean): CalmNetwork {
  const saved = given.snapshot === undefined ? null : attempt(() => registry.readSnapshot?.(given.snapshot ?? ""));
  const ofSize = (size: number) =>
    scenario("nodes")
      .topologyWith((t) => {
        const nodes = saved?.manifest.network.nodes;
        const executors = nodes?.filter(({ name }) => name.startsWith("executor")).length ?? 0;
        t.validators((nodes?.length ?? size) - executors).executors(executors);
        for (const [i, { stake }] of nodes?.entries() ?? []) t.stake(i, stake);
      })
      .expectConsensusLiveness();
  const { plan, sources } = resolve(ofSize(4).build(), given, registry);
  const isEmbedded = nodeKindHas(plan.nodeKind, "isEmbedded");
  // The simulation can't run another executable, such as an old build.
  const isAlone = !isCompared && !plan.programs;
  const isSimulated = isEmbedded && (sources.overrideOf("deployer") ? runsIn(plan.deployer, "virtual time") : isAlone);
  if (isSimulated) {
    const written = ofSize(5).expectConvergence().expect("promptness").build();
    return { written, settings: { ...given, deployer: "sim" } };
  }
  // Don't apply the profile `fast` to a snapshot, because the snapshot's chain already has its own block rate.
  const profile = sources.overrideOf("profile") || saved ? given.profile : "fast";
  return { written: ofSize(4).build(), settings: { ...given, profile } };
}

/** Returns a text that changes whenever the nodes' program does. Builds from source all report the same version. */
export async function buildMark(
  resolved: ResolvedPlan,
  { registry, deployers }: Pick<Parts, "registry" | "deployers">,
) {
  const { plan } = resolved;
  const nodeKind = must(registry.nodeKinds.get(plan.nodeKind), `node kind ${plan.nodeKind}`);
  const deployer = must(deployers.get(plan.deployer), `backend ${plan.deployer}`);
  const { prepared, program } = await prepareEarly(resolved, nodeKind, deployer, new AbortController().signal);
  // This throws if the node's program can't run, so that the search stops before its first trial.
  await prepared;
  if (nodeKindHas(plan.nodeKind, "isEmbedded")) return BUILD;
  // The image hasn't been inspected yet, so its name identifies the build.
  if (!program) return [BUILD, JSON.stringify(nodeKind.program.source?.(plan))].join(" ");
  const file = attempt(() => statSync(program.program));
  return [program.version, file?.size, file?.mtimeMs].join(" ");
}

/** @param old the build that a search compares with. A trial may use only the parts that both builds have. */
export async function limitsOfBuild(nodeKind: NodeKind, plan: Plan, old: Plan | null): Promise<BuildLimits> {
  const { program } = nodeKind;
  const lacksOf = async (one: Plan) =>
    program.source?.(one).type === "image"
      ? UNSEEN.lacks
      : ((await program.prepare({ plan: one, runId: "" })).lacks ?? []);
  // The old build may still have to be downloaded or built. Its first run reports any problem with that.
  const ofOld = old ? await lacksOf(old).catch(() => UNSEEN.lacks) : [];
  const mayHaveEras = nodeKind.chain && nodeKind.chainSettings?.includes("eras") && !plan.nodeFiles;
  const lacks = [...(await lacksOf(plan)), ...ofOld, ...(mayHaveEras ? [] : UNSEEN.lacks)];
  return { refusedSettings: await settingsRefusedBy(nodeKind, plan), lacks };
}

/** Returns the settings that a search would vary, but that this build of the node refuses. */
async function settingsRefusedBy(nodeKind: NodeKind, plan: Plan): Promise<string[]> {
  const varied = Object.entries((nodeKind.chain && nodeKind.variedSettings) ?? {});
  const refuses = async (some: typeof varied) => {
    const settings = Object.fromEntries(some.map(([name, [value]]) => [name, value]));
    const { validationErrors = [] } = await nodeKind.program.prepare({
      plan: { ...plan, chain: { ...plan.chain, settings } },
      runId: "",
    });
    return validationErrors.some(({ path }) => path === "chain.settings");
  };
  if (!(await refuses(varied))) return [];
  const refused: string[] = [];
  for (const one of varied) if (await refuses([one])) refused.push(one[0]);
  return refused;
}
