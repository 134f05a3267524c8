import { CodedError, must } from "../../core/errors.ts";
import { WAYS, type Way } from "../../model/peer.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import { available } from "../../plan/nearest.ts";
import { asText, shown } from "../../plan/shown.ts";
import { hasBlock } from "../peer/bridge.ts";
import { PEER_CASES, type PeerCase } from "../peer/cases.ts";
import { peerActionInWords, wayOf } from "../peer/options.ts";
import { Session, type Tried } from "../peer/session.ts";
import { whyUnfit } from "../peer/test-peer.ts";
import { type Check, checkKeys, type WaitOptions } from "./check.ts";
import { wrongUse } from "./failure.ts";
import { nodeNames } from "./nodes/known.ts";
import type { StepTools } from "./tools.ts";

/** What the test peer has offered to a node. */
export interface PeerOffer {
  /** The name of the case that the peer ran. */
  readonly case: PeerCase;
  /** The id of the invalid block. Absent if the case has no invalid block, such as a faulty download. */
  readonly id?: string;
}

/** A peer that offers invalid blocks to one node of the run. */
export interface StepPeer {
  /**
   * Runs one test case, and delivers a valid block before and after that case. The valid blocks come from a second
   * node, which is cut off from the network meanwhile.
   * @example const block = await peer.offer("false-leader-proof", { by: "download" });
   */
  offer(name: PeerCase, options?: { readonly by?: "gossip" | "download" }): Promise<PeerOffer>;
}

/** Returns a test peer for a node. The scenario needs `allowTestPeer()`. */
export type TestPeer = (options: { readonly to: { readonly name: string } }) => Promise<StepPeer>;

/** The waits for what the test peer has offered. */
export interface PeerWaits {
  /**
   * Checks that the node doesn't have the invalid block that the test peer offered.
   * @example await expect(node).toRefuse(await peer.offer("false-leader-proof"));
   */
  toRefuse(offer: PeerOffer, options?: WaitOptions): Promise<void>;
}

const OFFERS = new WeakMap<object, Tried>();

const isShift = ({ offsetMs }: { readonly offsetMs: number }) => offsetMs !== 0;

/** Creates the error for an offer during a clock fault. Healthy nodes refuse valid blocks if their clocks differ. */
function clockFault(what: string): CodedError {
  const hint = "Offer blocks before the clock fault, or after it.";
  return wrongUse(`the test peer can't tell a refusal from a clock fault, and ${what}`, hint);
}

export function stepPeer(tools: StepTools): TestPeer {
  const { ctx } = tools;
  const { nodeKind, plan } = ctx;
  let offers = 0;
  let isBusy = false;

  function readWay(name: PeerCase, options: { readonly by?: Way }): Way {
    checkKeys("offer", options, ["by"]);
    const { by } = options;
    if (!PEER_CASES.includes(name))
      throw wrongUse(`there is no case ${shown(name)}`, available(asText(name), PEER_CASES));
    if (by !== undefined && !WAYS.includes(by))
      throw wrongUse(`there is no way ${shown(by)}`, available(asText(by), WAYS));
    const rules = must(nodeKind.peer?.(plan), "the rules of the test peer");
    const misfit = whyUnfit({ case: name, by }, rules, plan.nodeKind);
    if (misfit) throw wrongUse(misfit.message, misfit.hint);
    return must(wayOf(rules, name, by), "a way");
  }

  async function run(node: string, name: PeerCase, by: Way): Promise<Tried> {
    const links = tools.recorded.findLast((event) => event.type === "links.set");
    if (isBusy || links?.conditions.length) {
      const other = isBusy ? "another offer" : "a fault of links";
      throw wrongUse(`the test peer cuts links itself, but ${other} is in force`, "Wait until that has ended.");
    }
    const clocks = () => tools.recorded.filter((event) => event.type === "node.clock");
    const before = clocks();
    const shifted = [...new Map(before.map((event) => [event.node, event])).values()].find(isShift);
    if (shifted) throw clockFault(`the clock of ${shifted.node} is shifted`);
    isBusy = true;
    const session = new Session(ctx, node, ctx.random(`forgeries ${offers++}`));
    try {
      const tried = await session.run(name, by);
      await session.conclude();
      const since = clocks().slice(before.length).find(isShift);
      if (since) throw clockFault(`the clock of ${since.node} was shifted during the offer`);
      return tried;
    } finally {
      await session.end();
      isBusy = false;
    }
  }

  return async (options) => {
    checkKeys("testPeer", options, ["to"]);
    const [node, ...more] = nodeNames("to", options.to);
    if (node === undefined || more.length > 0) throw wrongUse("testPeer needs one node", "Write testPeer({ to: a }).");
    if (!plan.workloads.find(isWorkloadThat("offersBlocks"))?.options["bySteps"]) {
      throw wrongUse("this network isn't prepared for a test peer in steps", "Add .allowTestPeer() to the scenario.");
    }
    return {
      offer(name, given = {}) {
        const by = readWay(name, given);
        return tools.step({ title: peerActionInWords({ case: name, by, node }), nodes: [node] }, async () => {
          const tried = await run(node, name, by);
          const offer = { case: name, ...(tried.block !== undefined && { id: tried.block }) };
          OFFERS.set(offer, tried);
          return offer;
        });
      },
    };
  };
}

export function peerWaits({ ctx }: StepTools, nodes: readonly string[], check: Check): PeerWaits {
  return {
    toRefuse(offer, options) {
      const tried = OFFERS.get(offer);
      if (!tried)
        throw wrongUse(`toRefuse: ${shown(offer)} is no offer`, "Pass the awaited result of peer.offer(...).");
      const { block, isCopy, outcome, said } = tried;
      if (outcome === "untested" || outcome === "inapplicable") {
        const hint = "See docs/test-peer.md.";
        throw new CodedError("NR-PEER-UNTESTED", `the case ${offer.case} was not tested: ${said}`, { hint });
      }
      if (block === undefined) {
        throw wrongUse(`the case ${offer.case} has no invalid block`, "Leave it to the expectation test-peer.");
      }
      const sightOf = async (node: string) => {
        // A corrupted copy has the same id as the valid original, which the node gets afterwards. So only the check
        // that the test peer made between the two offers shows whether the node accepted the copy.
        const wasTaken = outcome === "invalid-block-taken" && node === tried.node;
        const isTaken = wasTaken || (!isCopy && (await hasBlock(ctx, node, block)));
        const seen = `${node} ${isTaken ? "took" : "doesn't have"} the invalid block ${block}`;
        return { holds: !isTaken, seen, nodes: [node], isFinal: isTaken };
      };
      const look = () => Promise.all(nodes.map(sightOf));
      return check({ subject: nodes.join(", "), verb: `refuse ${offer.case}`, nodes, blocks: 0, options, look });
    },
  };
}
