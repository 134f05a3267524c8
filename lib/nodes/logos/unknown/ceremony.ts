/** Lets a checkout's genesis tool make the genesis and the deployment file. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { digestOf } from "../../../core/canonical-json.ts";
import { CodedError, must } from "../../../core/errors.ts";
import { programDigest } from "../../../host/programs/running-program.ts";
import type { Binding } from "../../../model/backend/binding.ts";
import { plainLine } from "../../../model/logs/log-text.ts";
import { providersOf } from "../../../model/node/chain-definition.ts";
import type { RenderedFile } from "../../../model/node/node-program.ts";
import type { Json } from "../../../model/plan.ts";
import { merge } from "../../merge.ts";
import { ANSWER_MS, askProgram } from "../../real/ask-program.ts";
import type { NetworkPlan } from "../../real/network.ts";
import { declarationOf } from "../declarations.ts";
import type { NodeDialect } from "../dialect.ts";
import type { ChainFiles, ChainSource } from "../files/definition.ts";
import { keyedNodes, nodeFiles, notesOf } from "../files/files.ts";
import { NODE_DIALECTS } from "../generations/releases.ts";
import { type KeyedNode, type KeyRule, nodeKeys } from "../keys.ts";
import { type Checkout, keyRuleOf, TOOL } from "./checkout.ts";
import { parseYaml, patched, readText, writeYaml } from "./document.ts";
import { fillTemplate } from "./template.ts";

const TEMPLATE = "deployment-template.yaml";
/** The checkout's input file for each flag of the tool. For any other flag, the file is named after the flag. */
const FILES: Readonly<Record<string, string>> = {
  "inscription-params": "inscribe.yaml",
  "stake-holders": "stakeholders.yaml",
  template: TEMPLATE,
  deployment: TEMPLATE,
};
/**
 * The genesis tool's flags for faucets. Each adds a note that doesn't count as stake. Newer tools have the second flag
 * instead of the first.
 */
const FAUCET_FLAGS = ["faucet", "consensus-excluded-keys"];
const fileOf = (flag: string) => FILES[flag] ?? `${flag}.yaml`;

/** The content of the tool's input files, by their flags. */
type Inputs = Readonly<Record<string, Json>>;

/**
 * @param ownTemplate the user's template, which replaces the checkout's
 * @throws CodedError NR-NODE-VERSION, NR-NODE-MISSING, NR-NODE-CONFIG
 */
export async function ceremonyOf(checkout: Checkout, ownTemplate?: string): Promise<ChainSource> {
  const template = ownTemplate ?? inputPath(checkout, "template");
  const keyRule = await keyRuleOf(checkout);
  const samples = await readSamples(checkout, template);
  const define = async (plan: NetworkPlan, binding: Binding, dialect: NodeDialect): Promise<ChainFiles> => {
    const nodes = keyedNodes(plan, binding, keyRule);
    const flag = "template" in samples ? "template" : "deployment";
    const inputs = Object.entries<Json>({
      ...samples,
      ...distribution(samples, plan, nodes, keyRule),
      "inscription-params": merge(samples["inscription-params"] ?? null, identityOf(binding)),
      [flag]: fillTemplate(samples[flag] ?? null, plan, template),
    });
    const args = inputs.flatMap(([name]) => [`--${name}`, fileOf(name)]);
    const files = inputs.map(([name, content]) => ({ path: fileOf(name), content: writeYaml(content) }));
    const deployment = patched(await runCeremony(checkout, args, files), plan.chain?.deploymentPatch);
    const filesOf = (name: string, patch?: Json) => nodeFiles(plan, { nodes, deployment }, dialect, name, patch);
    return { genesisId: null, deployment, filesOf };
  };
  const dialects = NODE_DIALECTS.filter(({ notes }) => notes.keyRule === keyRule);
  return {
    label: `the files from the checkout ${checkout.folder}${ownTemplate ? ` and the template ${ownTemplate}` : ""}`,
    digest: digestOf([await programDigest(checkout.tool), writeYaml(samples)]),
    definitions: dialects.map((dialect) => ({ dialect, define: (plan, binding) => define(plan, binding, dialect) })),
  };
}

/**
 * Reads the checkout's own input files for all flags that its genesis tool requires. They supply values for the fields
 * that nomos-run doesn't know.
 */
async function readSamples(checkout: Checkout, template: string): Promise<Inputs> {
  const help = await runCeremony(checkout, ["--help"]);
  const required = /^Usage:.*/m.exec(help)?.[0].match(/(?<= --)[\w-]+/g) ?? [];
  const samples: Record<string, Json> = {};
  for (const flag of [...required, help.includes("--template ") ? "template" : "deployment"]) {
    const [path, hint] =
      fileOf(flag) === TEMPLATE
        ? [template, "Name a template of the deployment file with --node-template."]
        : [inputPath(checkout, flag), `Add this file: ${TOOL} needs it for --${flag}.`];
    samples[flag] = parseYaml(await readText(path, hint), path);
  }
  return samples;
}

function inputPath({ inputs }: Checkout, flag: string): string {
  const [named, underscored] = [join(inputs, fileOf(flag)), join(inputs, fileOf(flag).replaceAll("-", "_"))];
  return !existsSync(named) && existsSync(underscored) ? underscored : named;
}

function identityOf({ runId, chainId = runId, chainStartMs }: Binding): Json {
  return { chain_id: chainId, genesis_time: new Date(chainStartMs).toISOString().replace(/\.\d+/, "") };
}

/**
 * Returns the tool's inputs that distribute notes. They list only the plan's notes, because the genesis may have no
 * room for more.
 */
function distribution(samples: Inputs, plan: NetworkPlan, nodes: readonly KeyedNode[], rule: KeyRule): Inputs {
  const declared = nodes.slice(0, providersOf(plan).length);
  // Give a provider's stake to its Blend key, because the tool locks a note that this key owns.
  const holders = notesOf(plan, nodes, rule).map(({ pk, value }, index) => ({
    zk_id: declared[index]?.keys.zkId ?? pk,
    stake: Number(value),
  }));
  const faucets = FAUCET_FLAGS.filter((flag) => flag in samples).map((flag) => {
    const { zk_id, stake } = must(holders.pop(), "a note");
    return [flag, Array.isArray(samples[flag]) ? [{ zk_id, funds: stake }] : { zk_id, funds: stake }] as const;
  });
  const sample: Json = Array.isArray(samples["providers"]) ? samples["providers"][0] : null;
  const providers = declared.length > 0 ? declared : [idleProvider(plan, nodes)];
  return {
    "stake-holders": holders,
    providers: providers.map((node) => merge(sample, declarationOf(node))),
    ...Object.fromEntries(faucets),
  };
}

/**
 * Returns a dummy Blend provider, because the genesis tool refuses a genesis without any. No node can sign for this
 * provider, and a single provider is too few to start Blend.
 */
function idleProvider({ seed }: NetworkPlan, [first]: readonly KeyedNode[]): KeyedNode {
  const { bound, keys } = must(first, "the first node");
  // Give the dummy provider a fixed address. The first node's address won't do, because it is only a placeholder when
  // the node's files are exported.
  const nowhere = { ...bound, host: "127.0.0.1", testingPort: 1, relay: undefined };
  return { bound: nowhere, keys: { ...nodeKeys(seed, "idle provider"), blend: keys.stake, zkId: keys.stake.public } };
}

/** Returns the tool's output. @throws CodedError NR-NODE-VERSION with the tool's complaint */
async function runCeremony({ tool }: Checkout, args: readonly string[], files?: readonly RenderedFile[]) {
  const answer = await askProgram(tool, undefined, {})(["ceremony", ...args], files);
  if (answer?.code === 0) return answer.stdout;
  const lines = answer?.stderr.split("\n").map((line) => plainLine(line).trim()) ?? [];
  const said = lines.filter(Boolean).slice(0, 5).join(" ") || `exit code ${answer?.code}`;
  const reason = answer ? `failed: ${said}` : `didn't end within ${ANSWER_MS / 1_000} s`;
  throw new CodedError("NR-NODE-VERSION", `${tool} ceremony ${reason}`, {
    hint: "Build the tool again if the checkout has changed, or pass finished files with --node-files.",
  });
}
