import { formatDuration } from "../../core/duration.ts";
import { counted } from "../../model/evidence/text.ts";
import { type ChainDefinition, epochSlots, providersOf } from "../../model/node/chain-definition.ts";
import { optionOf } from "../../model/node/node-settings.ts";
import { hasSteps } from "../../model/steps.ts";
import { kindName, runsIn } from "../../model/traits.ts";
import type { Fit, ValidationError } from "../../model/validation-error.ts";
import { longerDrive } from "../fit.ts";
import type { CapabilityRow } from "./capabilities.ts";
import type { CheckContext } from "./context.ts";

type Feature = Exclude<keyof ChainDefinition, "settings">;

/** For each chain feature: how an error message says that nodes lack it, and the name of the option that enables it. */
const LACKS: Readonly<Record<Feature, readonly [lack: string, option: string]>> = {
  publicNetwork: ["have no public network", "publicNetwork"],
  blend: ["can't use Blend", "blend"],
  epoch: ["have no epochs", "epoch"],
  mining: ["can't mine", "mining"],
  eras: ["have no eras", "eras"],
  genesisInMs: ["have no genesis", "genesisIn"],
  genesisAgoMs: ["have no genesis", "genesisAgo"],
  deploymentPatch: ["have no deployment file", "deploymentPatch"],
};

/**
 * The adjustment that turns off the Blend mix network for nodes that lack it. Feature files enable Blend by default, as
 * the node's own tests do.
 */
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

/** Rejects the settings of `chainWith` that the plan's nodes don't support. */
export function checkChain(context: CheckContext): ValidationError[] {
  return [checkFeatures, checkSettings, checkGenesis, checkSharedStake, checkErasBegin].flatMap((check) =>
    check(context),
  );
}

/** A run that ends before its last era would pass without having tested it. Steps decide themselves when a run ends. */
function checkErasBegin({ plan, nodeKind, wrong }: CheckContext): ValidationError[] {
  const { eras, genesisInMs = 0, genesisAgoMs = 0 } = plan.chain ?? {};
  const last = eras?.at(-1);
  const isJudged = wrong.sound("nodeKind") && nodeKind.chain && nodeKind.chainSettings?.includes("eras");
  if (!last || !isJudged || hasSteps(plan) || plan.snapshot) return [];
  const epochMs = epochSlots(plan) * plan.consensus.slotMs;
  const beginsMs = last.epoch * epochMs + genesisInMs - genesisAgoMs;
  if (plan.durationMs > beginsMs) return [];
  const enoughMs = beginsMs + epochMs / 2;
  const message = `the last era begins after ${formatDuration(beginsMs)}, but the drive lasts only ${formatDuration(plan.durationMs)}`;
  const hint = `Use --duration ${formatDuration(enoughMs)} or more, or shorten the epochs.`;
  return [{ code: "NR-PLAN-WINDOW", path: "durationMs", message, hint, fits: [longerDrive(enoughMs)] }];
}

function checkSharedStake({ plan, nodeKind, wrong }: CheckContext): ValidationError[] {
  if (!plan.topology.sharedStake || !wrong.sound("nodeKind")) return [];
  if (nodeKind.chain?.sharesStake && plan.nodeFiles === undefined) return [];
  const message = `nomos-run can't give these ${kindName(nodeKind.name)} nodes a shared stake`;
  const hint = "Use embedded nodes, or logos nodes whose files the run writes.";
  return [{ code: "NR-PLAN-NODE-KIND", path: "topology.sharedStake", message, hint }];
}

function checkSettings({ plan, nodeKind, wrong }: CheckContext): ValidationError[] {
  if (!wrong.sound("nodeKind")) return [];
  const taken = (nodeKind.chain && nodeKind.variedSettings) ?? {};
  // Don't report the settings that `publicNetwork` implies. The user didn't write them, and that option is already
  // rejected.
  if (plan.chain?.publicNetwork && Object.keys(taken).length === 0) return [];
  const lacking = Object.keys(plan.chain?.settings ?? {}).filter((setting) => !(setting in taken));
  return lacking.map((setting) => ({
    code: "NR-PLAN-NODE-KIND",
    path: `chain.settings.${setting}`,
    message: `chainWith sets ${optionOf(setting)}, but ${kindName(nodeKind.name)} nodes have no such setting`,
    hint: `Remove ${optionOf(setting)}, or run logos-blockchain-node with --node-bin.`,
  }));
}

function checkGenesis({ plan: { chain, snapshot } }: CheckContext): ValidationError[] {
  if (chain?.genesisAgoMs === undefined || (chain.genesisInMs === undefined && !snapshot)) return [];
  const message = `genesisAgo sets the time of slot 0, but so does ${snapshot ? "the snapshot" : "genesisIn"}`;
  return [{ code: "NR-PLAN-VALUE", path: "chain.genesisAgoMs", message, hint: "Remove one of them." }];
}

/** Warns of values with which even healthy nodes of this kind fail. */
export function outsideSafeRanges({ plan, nodeKind }: CheckContext): ValidationError[] {
  const ranges = (nodeKind.chain && nodeKind.safeRanges?.(plan)) ?? [];
  return ranges.flatMap(({ path, option, value, least = -Infinity, most = Infinity, risk }): ValidationError[] => {
    if (value === undefined || (least <= value && value <= most)) return [];
    const text = path.endsWith("Ms") ? formatDuration : String;
    const limit = value < least ? `at least ${text(least)}` : `at most ${text(most)}`;
    const message = `${option} is ${text(value)}, but ${limit} is safe for ${kindName(nodeKind.name)} nodes: ${risk}`;
    return [{ code: "NR-PLAN-NODE-KIND", path, message, hint: `Use ${limit}, unless you test that very case.` }];
  });
}

function checkFeatures({ plan, nodeKind, wrong }: CheckContext): ValidationError[] {
  if (!plan.chain || !wrong.sound("nodeKind")) return [];
  const taken = nodeKind.chain ? ["genesisInMs", "genesisAgoMs", ...(nodeKind.chainSettings ?? [])] : [];
  const lacking = (Object.keys(LACKS) as Feature[])
    .filter((key) => plan.chain?.[key] !== undefined && !taken.includes(key))
    .map((key): ValidationError => {
      const [lack, option] = LACKS[key];
      return {
        code: "NR-PLAN-NODE-KIND",
        path: `chain.${key}`,
        message: `chainWith sets ${option}, but ${kindName(nodeKind.name)} nodes ${lack}`,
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

/**
 * Warns if the Blend mix network has too few providers. A scenario with none presumably declares them later, and gets
 * no warning.
 */
export function blendWithoutEffect({ plan }: CheckContext): ValidationError[] {
  const { length } = providersOf(plan);
  const least = plan.chain?.blend?.minProviders ?? 0;
  if (length === 0 || length >= least) return [];
  const message = `Blend needs ${least} providers, but the genesis declares ${length}, so blocks spread by plain gossip`;
  return [{ code: "NR-PLAN-COUNT", path: "chain.blend", message, hint: `Use ${least} providers or more.` }];
}

/**
 * Warns if Blend traffic bypasses the plan's link faults. Nodes dial a Blend provider at its address in the ledger, and
 * on Kubernetes no fault-injecting proxy listens there.
 */
export function blendAroundRelays({ plan, deployer }: CheckContext, rows: readonly CapabilityRow[]): ValidationError[] {
  const isRelayed = ({ capability, neededBy }: CapabilityRow) =>
    neededBy.length > 0 && capability.startsWith("link.") && deployer.relayed?.includes(capability);
  if (!plan.chain?.blend || !rows.some(isRelayed)) return [];
  if (deployer.lacksProc) {
    const message =
      "this system has no /proc, so link faults can't identify the packets of Blend's edge nodes, and blocks from those nodes can bypass a partition or delay";
    const hint = "Remove blend from chainWith, use --backend compose, or run on Linux.";
    return [{ code: "NR-PLAN-CAPABILITY", path: "chain.blend", message, hint }];
  }
  if (!runsIn(plan.deployer, "pods")) return [];
  const message = `on ${plan.deployer}, relays make this plan's faults of links, but Blend's connections go around them, so blocks can cross a cut or slow link`;
  const hint = "Remove blend from chainWith, or use --backend local or compose.";
  return [{ code: "NR-PLAN-CAPABILITY", path: "chain.blend", message, hint }];
}
