import { type Duration, formatDuration } from "../../../core/duration.ts";
import { must } from "../../../core/errors.ts";
import { epochSlots } from "../../../model/node/chain-definition.ts";
import type { Declaration } from "../../../model/node/node-client.ts";
import { readFlag } from "../../../plan/read.ts";
import { type Check, checkKeys } from "../check.ts";
import { timeForBlocks } from "../deadline.ts";
import { argument, StepFailure } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { blocksToInclude, NotYet, notesOn, patiently } from "../wallets/reading.ts";
import { type OnOptions, watchedNodes } from "../wallets/transaction-waits.ts";
import { checkBlend, type NodeAction, onceAble, readWithin, servicesFor } from "./service-calls.ts";
import { askEach } from "./state-waits.ts";
import { nodesText, runningNode } from "./views.ts";

/** The options of `node.declare`. */
export interface DeclareOptions {
  /** If true, the node itself chooses the note to lock. Release 0.4 takes a note of its Blend key, and older builds refuse. */
  readonly nodeChoosesNote?: boolean;
  /** The deadline of the call. */
  readonly within?: Duration;
}

/** Makes a `logos` node a Blend provider, and withdraws it. It pays the fees from `node.wallet`. */
export interface Provider {
  /**
   * Declares the node as a Blend provider, and waits until the node's ledger has the declaration. The declaration locks
   * the largest note of the node's Blend key, or the node's stake if that key has no notes.
   * @example await node.declare();
   */
  declare(options?: DeclareOptions): Promise<Declaration>;
  /**
   * Makes the node withdraw its declaration as a Blend provider, and waits until the declaration has a `withdrawnEpoch`
   * in the node's ledger.
   * @example await node.withdraw();
   */
  withdraw(options?: { readonly within?: Duration }): Promise<Declaration>;
}

export interface ProviderWaits {
  /**
   * Waits until the ledgers list each node as a Blend provider. With `not`, waits until each node's declaration is
   * gone.
   * @example await expect(node).toBeDeclared();
   */
  toBeDeclared(options?: OnOptions): Promise<void>;
}

/** A withdrawal takes effect this many epochs after the one that includes it. */
const WITHDRAWAL_EPOCHS = 2;

export function provider(tools: StepTools, name: string): Provider {
  const own = async () => declarationOf(tools, name, await declarationsOn(tools, name));
  const action = (verb: string, within: Duration | undefined): NodeAction => {
    const withinMs = readWithin(within) ?? timeForBlocks(tools, [name], blocksToInclude(tools));
    return { node: name, verb, withinMs };
  };
  const titled = ({ verb, withinMs }: NodeAction) => ({ title: `let ${name} ${verb}`, nodes: [name], withinMs });
  const until = <T>({ verb, withinMs }: NodeAction, look: () => Promise<T | NotYet>) =>
    patiently(tools, { node: name, expected: `${name} to ${verb} within ${formatDuration(withinMs)}`, withinMs }, look);
  const failure = ({ verb }: NodeAction, found: Declaration | undefined) =>
    new StepFailure({ nodes: [name], expected: `${name} to ${verb}`, seen: declarationText(name, name, found) });

  return {
    declare(options = {}) {
      checkBlend(tools, "declare");
      checkKeys("declare", options, ["nodeChoosesNote", "within"]);
      const at = servicesFor(tools, "declare");
      const namesNote = !argument(readFlag("nodeChoosesNote", options.nodeChoosesNote ?? false));
      const task = action("declare itself for Blend", options.within);
      return tools.step(titled(task), async () => {
        // An earlier declaration has the same id, so it would be mistaken for the new one.
        const earlier = await until(task, own);
        if (earlier) throw failure(task, earlier);
        const note = namesNote ? await until(task, () => noteToLock(tools, name)) : undefined;
        const id = await onceAble(tools, task, () => at(name).declare(tools.ctx.cluster.node(name).bound, note));
        return await until<Declaration>(task, async () => {
          const found = (await declarationsOn(tools, name)).find((one) => one.id === id);
          return found ?? new NotYet(`it made the declaration ${id.slice(0, 8)}, but its ledger doesn't have it`);
        });
      });
    },

    withdraw(options = {}) {
      checkBlend(tools, "withdraw");
      checkKeys("withdraw", options, ["within"]);
      const at = servicesFor(tools, "withdraw");
      const task = action("withdraw its declaration", options.within);
      return tools.step(titled(task), async () => {
        const declared = await until(task, own);
        if (declared?.withdrawnEpoch !== null) throw failure(task, declared);
        await onceAble(tools, task, () => at(name).withdraw(declared.id));
        return await until<Declaration>(task, async () => {
          const now = await own();
          if (now && now.withdrawnEpoch !== null) return now;
          return new NotYet(`it took the request, but ${declarationText(name, name, now)}; its log may say why`);
        });
      });
    },
  };
}

/** @param isWanted false for `not` */
export function providerWaits(
  tools: StepTools,
  providers: readonly string[],
  check: Check,
  isWanted: boolean,
): ProviderWaits {
  return {
    toBeDeclared(options) {
      servicesFor(tools, "toBeDeclared");
      const { plan } = tools.ctx;
      const nodes = watchedNodes(tools, options);
      const lookFor = (name: string) =>
        askEach(tools, nodes, async ({ planned }) => {
          const found = declarationOf(tools, name, await declarationsOn(tools, planned.name));
          return { holds: found !== undefined, seen: declarationText(planned.name, name, found) };
        });
      return check({
        subject: nodesText(providers),
        verb: `be declared on ${nodesText(nodes)}`,
        nodes,
        blocks: blocksToInclude(tools),
        extraMs: isWanted ? 0 : WITHDRAWAL_EPOCHS * epochSlots(plan) * plan.consensus.slotMs,
        options,
        ownOptions: ["on"],
        look: async () => (await Promise.all(providers.map(lookFor))).flat(),
      });
    },
  };
}

function keysOf({ bound }: StepTools, name: string) {
  return must(bound.identityOf?.(name), `the identity of ${name}`).keys;
}

async function declarationsOn(tools: StepTools, node: string): Promise<readonly Declaration[]> {
  const { client } = runningNode(tools, node);
  return must(await client.declarations?.({ signal: tools.ctx.signal }), `the declarations of ${node}`);
}

function declarationOf(tools: StepTools, name: string, all: readonly Declaration[]): Declaration | undefined {
  const { blendSigning } = keysOf(tools, name);
  return all.find(({ providerId }) => providerId === blendSigning);
}

function declarationText(node: string, name: string, found: Declaration | undefined): string {
  if (!found) return `the ledger of ${node} has no declaration of ${name}`;
  const state = found.withdrawnEpoch === null ? "is not withdrawn" : `ends in epoch ${found.withdrawnEpoch}`;
  return `the ledger of ${node} has a declaration of ${name} that ${state}`;
}

async function noteToLock(tools: StepTools, name: string): Promise<string | NotYet> {
  const { blend, stake } = keysOf(tools, name);
  for (const key of [blend, stake]) {
    const largest = key === undefined ? undefined : (await notesOn(tools, name, key)).at(-1);
    if (largest) return largest.id;
  }
  return new NotYet("neither its Blend key nor its stake key has a note to lock");
}
