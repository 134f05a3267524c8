import * as v from "valibot";
import { must } from "../../core/errors.ts";
import { counted } from "../../model/evidence/text.ts";
import { type PeerRules, TEST_PEER } from "../../model/peer.ts";
import type { RunContext } from "../../model/run-context.ts";
import { isWorkloadThat, kindName } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { WorkloadKind } from "../../model/workload.ts";
import { checkList, checkTimes, describeList, inOrder, nodeOf, Outcomes } from "../traffic/actions.ts";
import { onlyOwnNodes } from "../traffic/own-wallets.ts";
import { sourcesFor } from "./bridge.ts";
import { CASE_KINDS } from "./cases.ts";
import {
  actionsOf,
  type PeerAction,
  peerActionInWords,
  type TestPeerOptions,
  TestPeerOptionsSchema,
  wayOf,
} from "./options.ts";
import { Session } from "./session.ts";
import { whyNoPeer } from "./support.ts";

/** Offers invalid blocks and faulty downloads to the run's own nodes. */
export const testPeer: WorkloadKind<TestPeerOptions> = {
  kind: TEST_PEER,
  options: TestPeerOptionsSchema,
  reads: ["workloads.test-peer", "topology"],
  needs: () => ["link.partition"],
  usesChain: () => [{ path: "", message: "the workload test-peer needs" }],

  checkWritten({ actions }, network) {
    if (network.nodes.length > 1) return checkList(actions, {}, network);
    const message = "the test peer takes its true blocks from a second node, but the network has only one";
    return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint: "Use at least two validators." }];
  },

  check({ actions = [] }, plan, nodeKind) {
    const lack = whyNoPeer(plan, nodeKind);
    if (lack) return [{ ...lack, path: "" }];
    if (plan.workloads.some(isWorkloadThat("injectsFaults"))) {
      const message = "the test peer cuts links itself, and can't tell a refusal from a fault of chaosWith";
      return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint: "Put the faults into a scenario of their own." }];
    }
    const sources = [{}, ...actions].map((action) => sourcesFor(plan, nodeOf(action, plan))[0]);
    if (plan.topology.sharedStake && sources.includes(undefined)) {
      const message =
        "the test peer takes its true blocks from another node with a stake of its own, but there is none";
      return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint: "Add a validator, or remove sharedStake()." }];
    }
    const inner = plan.topology.layout === "chain" && sources.find((source) => source && source.neighbours.length > 1);
    if (inner) {
      const message = `the test peer must cut off ${inner.name} to take its true blocks, which would split the network`;
      const hint = "Offer the blocks to another node, or use networkFull().";
      return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint }];
    }
    const rules = must(nodeKind.chain?.peer?.(plan), "the rules of the test peer");
    return [
      ...actions.flatMap((action, i): ValidationError[] => {
        const misfit = whyUnfit(action, rules, plan.nodeKind);
        return misfit ? [{ code: "NR-PLAN-NODE-KIND", path: `options.actions.${i}`, ...misfit }] : [];
      }),
      ...checkTimes(actions, plan),
    ];
  },

  attach: () => onlyOwnNodes(TEST_PEER),

  describe(options, plan, _forecast, { chain }) {
    if (options.bySteps) return ["steps offer invalid blocks"];
    if (options.actions) return describeList(options.actions, peerActionInWords);
    const all = actionsOf(options, must(chain?.peer?.(plan), "the rules of the test peer"));
    return [`${counted(all.length, "offer")} of invalid blocks and faulty downloads to ${nodeOf({}, plan)}`];
  },

  expectations: () => [{ kind: TEST_PEER, name: TEST_PEER, options: {} }],

  create({ name, options }) {
    const outcomes = new Outcomes(name);
    return {
      name,
      start: (ctx) => runCases(ctx, v.parse(TestPeerOptionsSchema, options), outcomes),
      abandon: (ctx) => outcomes.cut(ctx),
    };
  },
};

/** Returns why nodes of this kind can't receive a case by this way of delivery, or null if they can. */
export function whyUnfit({ case: name, by }: PeerAction, rules: PeerRules, kind: string) {
  if (wayOf(rules, name, by)) return null;
  const [other] = CASE_KINDS[name].ways(rules);
  return other
    ? { message: `${kindName(kind)} nodes can't get the case ${name} by ${by}`, hint: `Offer it by ${other}.` }
    : { message: `the case ${name} doesn't apply to ${kindName(kind)} nodes`, hint: "Leave it out." };
}

async function runCases(ctx: RunContext, options: TestPeerOptions, outcomes: Outcomes): Promise<void> {
  const { nodeKind, plan } = ctx;
  const rules = must(nodeKind.peer?.(plan), "the rules of the test peer");
  const actions = actionsOf(options, rules);
  const random = ctx.random("forgeries");
  for (const [n, action] of actions.entries()) outcomes.expect(n, action);
  let session: Session | undefined;
  const perform = async (action: PeerAction, n: number) => {
    const node = nodeOf(action, plan);
    outcomes.begin(n, action);
    session ??= new Session(ctx, node, random);
    const { outcome, said } = await session.run(action.case, must(wayOf(rules, action.case, action.by), "a way"), n);
    outcomes.end(ctx, n, outcome === "untested" ? "unknown" : "done", outcome === "untested" ? said : undefined);
    // Keep the session only if the next case follows at once and tests the same node. No blocks are relayed between
    // cases, so the isolated node would otherwise fork while the peer waits.
    const next = actions[n + 1];
    if (next && nodeOf(next, plan) === node && next.atMs === undefined) return;
    await session.conclude();
    await session.end();
    session = undefined;
  };
  try {
    await inOrder(ctx, actions, () => TEST_PEER, perform);
  } finally {
    await session?.end();
    outcomes.cut(ctx);
  }
}
