import type { Duration } from "../../../core/duration.ts";
import type { MiningState } from "../../../model/node/node-services.ts";
import { type Check, checkKeys, type WaitOptions } from "../check.ts";
import { timeForBlocks } from "../deadline.ts";
import { wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { amountOf, type Quantity, readQuantity } from "../wallets/arguments.ts";
import { KnownTransaction } from "../wallets/transaction.ts";
import { type Recipient, recipientOf } from "../wallets/wallet.ts";
import { onceAble, readWithin, servicesFor } from "./service-calls.ts";
import { askEach } from "./state-waits.ts";
import { nodesText } from "./views.ts";

/** Lets a `logos` node mine rewards by proofs of work. It needs `chainWith({ mining })`. */
export interface Miner {
  /**
   * Makes the node search for proofs of work.
   * @example await node.startMining();
   */
  startMining(): Promise<void>;
  /**
   * Stops mining. The node keeps the rewards that it has mined.
   * @example await node.stopMining();
   */
  stopMining(): Promise<void>;
  /**
   * Returns the state of the node's miner. You can poll the state inside `expect(() => ...)`.
   * @example const miner = await node.mining();
   */
  mining(): Promise<MiningState>;
  /**
   * Waits until the node has mined a reward, and claims as many rewards as fit into one transaction.
   * @example const claim = await node.claimMined(bob);
   */
  claimMined(to: Recipient, options?: { readonly within?: Duration }): Promise<KnownTransaction>;
}

export interface MinerWaits {
  /**
   * Waits until each node has this many mined rewards that it can claim.
   * @example await expect(node).toHaveMined({ atLeast: 1 });
   */
  toHaveMined(rewards: Quantity, options?: WaitOptions): Promise<void>;
}

/** The time that a node gets to find a proof of work, on top of the wait for a block to mine on. */
const SEARCH_MS = 120_000;

export function miner(tools: StepTools, name: string): Miner {
  const turn = (word: "start" | "stop") => () => {
    const at = minersFor(tools, `${word}Mining`);
    const verb = `${word} mining`;
    return tools.step({ title: `let ${name} ${verb}`, nodes: [name] }, async () => {
      await onceAble(tools, { node: name, verb, withinMs: 0 }, () => at(name).switchMining(word));
    });
  };
  return {
    startMining: turn("start"),
    stopMining: turn("stop"),
    mining: async () => await minersFor(tools, "mining")(name).mining(),

    claimMined(to, options = {}) {
      const at = minersFor(tools, "claimMined");
      checkKeys("claimMined", options, ["within"]);
      const recipient = recipientOf(to);
      const withinMs = readWithin(options.within) ?? timeForBlocks(tools, [name], 1) + SEARCH_MS;
      const verb = `claim its mined rewards for ${recipient.name}`;
      return tools.step({ title: `let ${name} ${verb}`, nodes: [name], withinMs }, async () => {
        const hash = await onceAble(tools, { node: name, verb, withinMs }, () => at(name).claimMined(recipient.key));
        return new KnownTransaction(tools, hash, `${name}'s claim of mined rewards`);
      });
    },
  };
}

export function minerWaits(tools: StepTools, nodes: readonly string[], check: Check): MinerWaits {
  return {
    toHaveMined(wanted, options) {
      const at = minersFor(tools, "toHaveMined");
      const { text, has } = readQuantity("toHaveMined", wanted, "reward");
      const look = () =>
        askEach(tools, nodes, async ({ planned: { name } }) => {
          const { rewards, isMining } = await at(name).mining();
          const seen = `${name} can claim ${amountOf(rewards, "reward")}, and ${isMining ? "is" : "is not"} mining`;
          return { holds: has(rewards), seen, needs: rewards === 0 && !isMining ? "step" : undefined };
        });
      const verb = `have mined ${text}`;
      return check({ subject: nodesText(nodes), verb, nodes, blocks: 1, extraMs: SEARCH_MS, options, look });
    },
  };
}

function minersFor(tools: StepTools, call: string) {
  const at = servicesFor(tools, call);
  if (tools.ctx.plan.chain?.mining) return at;
  throw wrongUse(`${call} needs a chain that rewards mining`, "Add .chainWith({ mining: {} }).");
}
