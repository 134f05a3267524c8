/** The faults that make nodes declare themselves as Blend providers or withdraw, as an operator would. */

import * as v from "valibot";
import { must } from "../../../core/errors.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import type { Look } from "../../../core/wait.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import { providersOf } from "../../../model/node/chain-definition.ts";
import type { Declaration } from "../../../model/node/node-client.ts";
import type { Reply, ServiceClient } from "../../../model/node/node-services.ts";
import type { NodeIdentity } from "../../../model/node/start-settings.ts";
import type { Plan } from "../../../model/plan.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import type { Act } from "../act.ts";
import { readNames } from "../fields.ts";
import type { FaultKind, FaultTimes, Fields, OptionsOf } from "../kind.ts";
import { CALL_TIMEOUT_MS, doneIf, everyLook, orNotYet } from "../run/processes.ts";
import { nodeName } from "../targets.ts";

export interface ProviderChange extends FaultTimes {
  /** The names of the nodes. */
  readonly targets: string | readonly string[];
}

const fields = {
  targets: { key: "targets", schema: v.pipe(v.array(nodeName), v.minLength(1)), read: readNames },
} as const satisfies Fields<ProviderChange>;
type Options = OptionsOf<typeof fields>;

/** A node that is asked to declare itself as a Blend provider or to withdraw. */
interface Provider {
  readonly node: RunningNode;
  readonly keys: NodeIdentity["keys"];
  readonly services: ServiceClient;
  readonly declared: Declaration | undefined;
  readonly signal: AbortSignal;
}

interface Change {
  readonly verb: string;
  /** The request is sent again if it hasn't taken effect after this many blocks. */
  readonly againAfterBlocks?: number;
  isDone(declared: Declaration | undefined): boolean;
  ask(provider: Provider): Promise<Reply<unknown>>;
}

/** Makes nodes declare themselves as providers. Each locks its stake note, which stays in the leader lottery. */
export const declare = kindOf({
  verb: "declare",
  isDone: (declared) => declared !== undefined,
  async ask({ node, keys, services, signal }) {
    const notes = (await node.client.ledger?.notes(must(keys.stake, "the key of the stake"), signal)) ?? [];
    const largest = notes.toSorted((a, b) => b.value - a.value)[0];
    return largest
      ? await services.declare(node.bound, largest.id)
      : { refusal: "it has no note to lock", isEarly: true };
  },
});

/** Lets providers withdraw their declarations. They leave Blend two epochs later. */
export const withdraw = kindOf({
  verb: "withdraw",
  // Repeat the request if it has no effect. The node's periodic activity report may use the same nonce as the
  // withdrawal, and the node then drops the withdrawal silently.
  againAfterBlocks: 10,
  isDone: (declared) => declared !== undefined && declared.withdrawnEpoch !== null,
  ask: async ({ declared, services }) =>
    declared ? await services.withdraw(declared.id) : { refusal: "it has no declaration", isEarly: true },
});

function kindOf(change: Change): FaultKind<Options> {
  return {
    fields,
    effect: "role",
    traits: ["asksProvider"],
    words: (whom) => `${change.verb} ${whom} as a Blend provider`,
    doing: (whom) => `letting ${whom} ${change.verb} as a Blend provider`,
    needs: [],
    takesDown: false,
    links: null,
    check: (options, plan) => check(change, options, plan),
    // A search never adds this fault at random, because it needs to know which nodes are providers at a given time.
    // Only the scenario generators written for Blend know that.
    draw: () => null,
    act: (_options, targets) => changeAct(change, targets),
  };
}

function check({ verb }: Change, { targets, everyMs, minDelayMs }: Options, plan: Plan): ValidationError[] {
  const refuse = (message: string, hint: string): ValidationError[] => [
    { code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint },
  ];
  if (!plan.chain?.blend) return refuse(`${verb} needs Blend`, "Add chainWith({ blend: {} }), and use logos nodes.");
  if (everyMs !== null || minDelayMs !== null)
    return refuse(`a node can ${verb} only once`, "Give it only the time at.");
  const early = verb === "declare" ? targets.find((name) => providersOf(plan).includes(name)) : undefined;
  if (early === undefined) return [];
  return refuse(`the genesis already declares ${early}`, "Lower blend.providers, or name a later node.");
}

/**
 * Asks the targets to declare or withdraw as providers. A node may refuse until later blocks arrive, so each poll
 * repeats the request until the node accepts it.
 */
function changeAct(change: Change, targets: readonly string[]): Act {
  const answers = new Map<string, Reply<unknown>>();
  /** The requests that the nodes have accepted, by node. */
  const taken = new Map<string, { height: number; at: number; nonce: number | undefined }[]>();
  const lookAt = async (
    { clock, events, cluster, feed, nodeKind, signal }: RunContext,
    target: string,
  ): Promise<Look<string>> => {
    const node = cluster.node(target);
    if (node.state === "stopped") return { done: false, seen: `${target} is stopped` };
    const { keys } = must(nodeKind.identityOf?.(target), `the identity of ${target}`);
    const all = await node.client.declarations?.({ timeoutMs: CALL_TIMEOUT_MS, signal });
    const declared = all?.find(({ providerId }) => providerId === keys.blendSigning);
    const earlier = answers.get(target);
    const requests = getOrMake(taken, target, () => []);
    const { height } = feed.head();
    if (change.isDone(declared)) {
      const lost = requests.length > 1 ? `, but it took ${requests.length} requests` : "";
      const did = earlier ? `its ledger shows that it did${lost}` : "it already had";
      return doneIf(earlier !== undefined, `${target} was to ${change.verb}, and ${did}`);
    }
    const services = must(nodeKind.services, "the services of a provider")(target, node.client.transport, signal);
    const last = requests.at(-1);
    const blocks = height - (last?.height ?? height);
    const isLost = blocks >= (change.againAfterBlocks ?? Number.POSITIVE_INFINITY);
    const isOpen = !earlier || ("refusal" in earlier ? earlier.isEarly : isLost);
    const answer = isOpen ? await change.ask({ node, keys, services, declared, signal }) : earlier;
    answers.set(target, answer);
    if (isOpen && last && earlier && !("refusal" in earlier)) {
      const isNonceTaken = declared?.nonce !== last.nonce;
      events.emit("blend.dropped", { node: target, request: change.verb, since: last.at, blocks, isNonceTaken });
    }
    if (isOpen && !("refusal" in answer)) requests.push({ height, at: clock.now(), nonce: declared?.nonce });
    const seen =
      "refusal" in answer ? `refused: ${answer.refusal}` : "took the request, but its ledger doesn't show it";
    return { done: false, seen: `${target} ${seen}` };
  };
  return {
    begin: async () => undefined,
    look: (ctx) => everyLook(targets, (target) => orNotYet(ctx.signal, () => lookAt(ctx, target))),
    affected: () => targets,
  };
}
