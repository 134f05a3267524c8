import type { Declaration } from "../../../model/node/node-client.ts";
import { kindName } from "../../../model/traits.ts";
import { wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { runningNode } from "./views.ts";

/** Reads what a node knows about the providers of services, such as Blend. */
export interface ServiceReads {
  /**
   * Returns the declarations in the ledger at the node's tip, ordered by their ids.
   * @example const providers = await node.declarations();
   */
  declarations(): Promise<readonly Declaration[]>;
  /**
   * Returns the balance of the node's Blend key, in the chain's smallest units. The rewards of a provider go to that
   * key.
   * @example const rewards = await node.blendBalance();
   */
  blendBalance(): Promise<bigint>;
}

export function serviceReads(tools: StepTools, name: string): ServiceReads {
  const { bound, ctx } = tools;
  const { signal, nodeKind } = ctx;
  const lacking = (call: string) =>
    wrongUse(
      `${call} needs Blend, but ${kindName(nodeKind.name)} nodes can't use it`,
      "Run logos-blockchain-node with --node-bin.",
    );
  return {
    async declarations() {
      const { client } = runningNode(tools, name);
      if (!client.declarations) throw lacking("declarations");
      return await client.declarations({ signal });
    },
    async blendBalance() {
      const { client } = runningNode(tools, name);
      const key = bound.identityOf?.(name).keys.blend;
      if (!key || !client.declarations) throw lacking("blendBalance");
      // A node gives the same answer for a key without notes as for an unknown key.
      return (await client.balance(key, { signal })) ?? 0n;
    },
  };
}
