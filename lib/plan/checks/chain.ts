import { counted } from "../../evidence/text.ts";
import { type ChainDefinition, providersOf } from "../../model/chain-definition.ts";
import type { Fit, Objection } from "../../model/workload.ts";
import type { CapabilityRow } from "./capabilities.ts";
import type { CheckContext } from "./context.ts";

/** The feature that nodes lack if they can't take a setting, the setting's option, and the nodes that can. */
const LACKS: Readonly<Record<keyof ChainDefinition, readonly [lack: string, option: string]>> = {
  blend: ["can't use Blend", "blend"],
  epoch: ["have no epochs", "epoch"],
  mining: ["can't mine", "mining"],
  genesisInMs: ["have no genesis", "genesisIn"],
  deploymentPatch: ["have no deployment file", "deploymentPatch"],
};

/** A feature file has Blend by default, as the node's own tests do. Nodes that lack it use plain gossip. */
const WITHOUT_BLEND: Fit = {
  path: "chain.blend",
  to: "off",
  onlyImplied: true,
  reason: "features have Blend by default, but these nodes can't use it",
  rewrite: {
    from: "on",
    apply({ chain: written, ...plan }) {
      const chain = { ...written };
      delete chain.blend;
      return Object.keys(chain).length > 0 ? { ...plan, chain } : plan;
    },
  },
};

/** Refuses the settings of `chainWith` that the nodes can't take. */
export function checkChain({ plan, nodeKind, wrong }: CheckContext): Objection[] {
  if (!plan.chain || !wrong.sound("nodeKind")) return [];
  const taken = nodeKind.chain ? ["genesisInMs", ...(nodeKind.chainSettings ?? [])] : [];
  const lacking = (Object.keys(LACKS) as (keyof ChainDefinition)[])
    .filter((key) => plan.chain?.[key] !== undefined && !taken.includes(key))
    .map((key): Objection => {
      const [lack, option] = LACKS[key];
      return {
        code: "NR-PLAN-NODE-KIND",
        path: `chain.${key}`,
        message: `chainWith sets ${option}, but ${nodeKind.name} nodes ${lack}`,
        hint: `Remove ${option}, or run logos-blockchain-node with --node-bin.`,
        ...(key === "blend" && { fits: [WITHOUT_BLEND] }),
      };
    });
  const { length } = plan.topology.nodes;
  const providers = plan.chain.blend?.providers ?? 0;
  if (providers <= length || !wrong.sound("topology", "chain")) return lacking;
  const message = `Blend is to have ${counted(providers, "provider")}, but the network has ${counted(length, "node")}`;
  const hint = `Use at most ${counted(length, "provider")}, or more nodes.`;
  return [...lacking, { code: "NR-PLAN-COUNT", path: "chain.blend.providers", message, hint }];
}

/** Warns of providers that are too few for Blend. Without any, the scenario evidently means to declare them later. */
export function blendWithoutEffect({ plan }: CheckContext): Objection[] {
  const { length } = providersOf(plan);
  const least = plan.chain?.blend?.minProviders ?? 0;
  if (length === 0 || length >= least) return [];
  const message = `Blend needs ${least} providers, but the genesis declares ${length}, so blocks spread by plain gossip`;
  return [{ code: "NR-PLAN-COUNT", path: "chain.blend", message, hint: `Use ${least} providers or more.` }];
}

/** Warns of faults that Blend evades. Nodes dial a provider at the address in the ledger, where no relay stands. */
export function blendAroundRelays({ plan, deployer }: CheckContext, rows: readonly CapabilityRow[]): Objection[] {
  const isRelayed = ({ capability, neededBy }: CapabilityRow) =>
    neededBy.length > 0 && capability.startsWith("link.") && deployer.relayed?.includes(capability);
  if (!plan.chain?.blend || !rows.some(isRelayed)) return [];
  const message = `on ${plan.deployer}, relays make this plan's faults of links, but Blend's connections go around them, so blocks can cross a cut or slow link`;
  const hint = "Remove blend from chainWith, or use --backend compose without a delay.";
  return [{ code: "NR-PLAN-CAPABILITY", path: "chain.blend", message, hint }];
}
