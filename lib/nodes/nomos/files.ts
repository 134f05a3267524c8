import { must } from "../../core/errors.ts";
import type { Binding } from "../../model/backend/binding.ts";
import type { RenderedFile } from "../../model/node/node-program.ts";
import type { Json } from "../../model/plan.ts";
import { merge } from "../merge.ts";
import type { NetworkPlan } from "../real/network.ts";
import { toYaml } from "../real/yaml.ts";
import { nodeConfig } from "./config.ts";
import { genesisDocument } from "./genesis.ts";
import { networkOf } from "./network.ts";
import type { ZkSignature } from "./proof.ts";

export const CONFIG_FILE = "config.yaml";

/** The inputs of a node's configuration files, other than the plan and the nodes' addresses. */
interface FileOptions {
  readonly name: string;
  /** The path of the KZG parameter file. */
  readonly kzgFile: string;
  /** One proof for each declaration in the genesis, in order. */
  readonly proofs: readonly ZkSignature[];
  /** A patch to merge into the configuration. */
  readonly patch?: Json;
  /** True if the other nodes already have a chain. */
  readonly isLate?: boolean;
}

export function filesOf(plan: NetworkPlan, binding: Binding, options: FileOptions): readonly RenderedFile[] {
  const { name, kzgFile, proofs, patch, isLate = false } = options;
  const { nodes, genesis } = networkOf(plan, binding);
  const node = must(nodes.get(name), `the keys of ${name}`);
  const peers = node.neighbours.map((peer) => must(nodes.get(peer), `the keys of ${peer}`));
  const genesisTx = genesisDocument(genesis, proofs);
  const chain = {
    consensus: plan.consensus,
    epoch: plan.chain?.epoch,
    startMs: binding.chainStartMs,
    genesisTx,
    kzgFile,
  };
  const config = merge(nodeConfig(node, peers, chain, isLate) as Json, patch) as object;
  return [
    { path: CONFIG_FILE, content: toYaml(config) },
    // The node writes to this folder, but doesn't create it.
    { path: "recovery/.keep", content: "" },
  ];
}
