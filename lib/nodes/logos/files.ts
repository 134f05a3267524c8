import { must } from "../../core/errors.ts";
import type { Binding } from "../../model/binding.ts";
import { providersOf } from "../../model/chain-definition.ts";
import type { RenderedFile } from "../../model/node-program.ts";
import type { Json } from "../../model/plan.ts";
import { merge } from "../merge.ts";
import type { NetworkPlan } from "../real/network.ts";
import { toYaml } from "../real/yaml.ts";
import { userConfig } from "./config.ts";
import { declarationId } from "./declarations.ts";
import type { Dialect } from "./dialect.ts";
import { networkOf } from "./network.ts";
import { walletKeys } from "./wallets.ts";

const USER_FILE = "user.yaml";
const DEPLOYMENT_FILE = "deployment.yaml";
/** The arguments that start a node in its folder. */
export const START = [USER_FILE, "--deployment", DEPLOYMENT_FILE];

/** Renders the files of one node. `patch` is merged into its user configuration. */
export function filesOf(
  plan: NetworkPlan,
  binding: Binding,
  dialect: Dialect,
  name: string,
  patch?: Json,
): readonly RenderedFile[] {
  const { nodes, deployment } = networkOf(plan, binding, dialect);
  const own = must(
    nodes.find(({ bound }) => bound.name === name),
    `the keys of ${name}`,
  );
  const others = nodes.filter((node) => node !== own);
  const declared = providersOf(plan).includes(name) ? { sdp: { declaration_id: declarationId(own) } } : undefined;
  const config = merge(merge(userConfig(dialect, own, others, walletKeys(plan)) as Json, declared), patch) as object;
  return [
    { path: USER_FILE, content: toYaml(config) },
    { path: DEPLOYMENT_FILE, content: deployment },
  ];
}
