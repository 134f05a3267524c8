/** Each known bug of the real node has twins: the bug itself is excused, and a bug that only looks like it isn't. */

import assert from "node:assert/strict";
import test from "node:test";
import { cleanStop } from "../../../lib/expectations/clean-stop.ts";
import { judgeViolations } from "../../../lib/expectations/judging/violations.ts";
import { oddRequests } from "../../../lib/expectations/odd-requests.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import type { Evidence } from "../../../lib/model/expectation.ts";
import type { BuildFault } from "../../../lib/model/node/known-fault.ts";
import type { Judgement, Violation } from "../../../lib/model/verdict.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { planOf, Recording } from "../../support/recording.ts";

const node = "validator-0";
type Judge = (recording: Recording, evidence: () => Evidence, fault: BuildFault) => Judgement;

/** Returns the judges of a bug and of its look-alikes, each of which differs from the bug only in the given facts. */
const twinsOf =
  <Facts>(judge: (facts: Facts) => Judge) =>
  (bug: Facts, ...changes: Partial<Facts>[]) => ({
    bug: judge(bug),
    lookAlikes: changes.map((change) => ({ change, judge: judge({ ...bug, ...change }) })),
  });

type Request = Partial<EventData<"request.answered">> & { readonly route: string; readonly endsWith?: string };
const request = twinsOf<Request>(({ endsWith, ...answer }) => (recording, evidence) => {
  const plain = { node, field: "", oddity: "as it is", request: "", sentAt: 20_000, status: 500, said: "" };
  recording.at(1_000, "requests.planned", { routes: 1, requests: 1 });
  recording.at(21_000, "request.answered", { ...plain, isUpAfter: endsWith === undefined, ...answer });
  if (endsWith) recording.at(21_000, "node.ended", { node, start: 1, expected: false, why: endsWith });
  return oddRequests.judge(evidence(), {});
});

const stop = twinsOf<Partial<EventData<"node.stopped">> & { readonly proofMs?: number }>(
  ({ proofMs = 10, ...stopped }) =>
    (recording, evidence) => {
      const clean = { node, start: 1, asked: "SIGINT", ms: 80, outcome: "clean", code: 1, signal: null } as const;
      recording.at(2_000, "proof.timed", { ms: proofMs }).at(60_000, "node.stopped", { ...clean, ...stopped });
      return cleanStop.judge(evidence(), { withinMs: null });
    },
);

/** For the checks that need a long recording. Their own tests show how they derive these fields from events. */
const violation = twinsOf<Violation["fields"]>(
  (fields) =>
    (_, evidence, { kind }) =>
      judgeViolations(evidence(), { facts: "", figures: {}, violations: [{ kind, text: "it broke", node, fields }] }),
);

const PAY = "POST /wallet/transactions/transfer-funds";
const AT_EXIT = { message: "Cannot drop a runtime in a context where blocking is not allowed." };
const IN_API = { location: "services/chain/src/api.rs:135:14", message: "Relay is missing.: Dead(RecvError(()))" };
const SLOW = { downMs: 16_000 };

const TWINS: Readonly<Record<string, ReturnType<typeof violation | typeof stop | typeof request>>> = {
  "rival-blocks": violation(
    { template: "Failed to reconstruct block from proposal: UnresolvedReference", lacksOwnTx: true },
    { lacksOwnTx: false },
  ),
  "final-stream-gap": violation({ onGoingOnline: true }, { onGoingOnline: false }),
  "final-block-served-twice": violation({ defect: "final-repeated" }, { defect: "repeated" }),
  "uncle-after-restart": violation(
    { refusedFor: null, lostAtUncle: true },
    { lostAtUncle: false },
    { refusedFor: "Storage" },
  ),
  "mute-after-restart": violation({ downMs: 500, slotsBefore: 2, lacksRelay: false }, SLOW, { slotsBefore: 50 }),
  "unheard-after-restart": violation(
    { downMs: 500, heardBefore: 0, usualError: "no peers" },
    SLOW,
    { heardBefore: 20 },
    { usualError: "failed dial" },
  ),
  "deaf-after-peers-restart": violation(
    { peersDownMs: 500, receivedPercent: 10 },
    { peersDownMs: null },
    { receivedPercent: 90 },
  ),
  "dead-link-after-restart": violation({ downMs: 500 }, SLOW, { downMs: null }),
  "exit-during-proof": stop(
    { outcome: "killed", code: null, signal: "SIGKILL", proofMs: 400 },
    { proofMs: 10 },
    { wasServing: true },
  ),
  "withdrawal-lost": violation(
    { request: "withdraw", isNonceTaken: true },
    { isNonceTaken: false },
    { request: "declare" },
  ),
  "wallet-behind": violation({ asTipMoved: true }, { asTipMoved: false }),
  "included-but-pending": violation({ after: "fork", wasHeld: true }, { after: "plain-block" }),
  "late-transaction-pending": violation({ after: "fork", wasHeld: false }, { wasHeld: true }, { after: "plain-block" }),
  "panic-at-every-stop": stop({ panic: AT_EXIT }, { panic: { message: "the database is still open" } }),
  "abort-during-exit": stop(
    { outcome: "crashed", code: null, signal: "SIGABRT", panic: AT_EXIT },
    { signal: "SIGSEGV" },
    { panic: undefined },
  ),
  "request-during-stop": stop(
    { panic: IN_API },
    { panic: { ...IN_API, message: "index out of bounds" } },
    { panic: { ...IN_API, location: "services/chain/src/lib.rs:1:1" } },
  ),
  "malformed-claim-accepted": request(
    { route: "POST /pow/claim", isMalformed: true, status: 200 },
    { route: "POST /blend/join" },
    { status: 500 },
  ),
  "zero-transfer": request(
    { route: PAY, field: "amount", oddity: "0", status: null, endsWith: "a panic" },
    { oddity: "1" },
  ),
  "block-range-overflow": request(
    { route: "GET /cryptarchia/blocks", status: null, endsWith: "attempt to subtract with overflow" },
    { endsWith: "index out of bounds" },
    { route: "GET /cryptarchia/blocks_range" },
  ),
  "refusals-are-500": request(
    { route: PAY, field: "amount", oddity: "4294967295", hasFreeNote: true },
    { oddity: "256" },
    { status: 503 },
  ),
  "no-rewards-is-500": request(
    { route: "GET /blend/rewards", said: "this node has no Blend declaration" },
    { said: "database is corrupt" },
  ),
  "too-large-is-500": violation({ flaw: "larger-than-block", status: 500 }, { flaw: "no-inputs" }, { status: 503 }),
  "transaction-lookup": request({ route: "GET /cryptarchia/transaction/{id}" }, { field: "id", oddity: "unknown" }),
  "dial-nobody": request(
    { route: "POST /network/dial_peer", status: 408 },
    { field: "addr", oddity: "long" },
    { isUpAfter: false },
  ),
  "refused-only-by-leaders": violation({ flaw: "no-inputs" }, { flaw: "wrong-proof" }),
  "empty-withdrawal": violation({ flaw: "no-notes", in: "withdraw" }, { in: "move" }, { flaw: "no-inputs" }),
  "channel-transfer-refused": violation(
    { act: "move", said: "Incorrect proof type for ChannelTransfer" },
    { said: "database is corrupt" },
  ),
  "unknown-channel-is-500": request({ route: "GET /channel/{id}" }, { isMalformed: true }, { status: 503 }),
};

for (const fault of LOGOS_KNOWN_FAULTS) {
  test(`the known bug ${fault.id} passes in a build that has it, but neither in another build nor as a look-alike`, () => {
    const judged = (judge: Judge, version: string) => {
      const recording = new Recording(planOf({ validators: 2, executors: 0 }));
      recording.at(0, "build.found", { version, probes: {} }).boot();
      const knownFaults = LOGOS_KNOWN_FAULTS.filter(({ expectation }) => expectation === fault.expectation);
      return judge(recording, () => ({ ...recording.evidence(), knownFaults }), fault);
    };
    const { bug, lookAlikes } = TWINS[fault.id] ?? assert.fail("every known bug needs twins");
    const name = fault.confirmedIn.at(-1) ?? "";
    const confirmed = name.includes(".") ? name : `0.0.0+${name}`;
    const version = fault.confirmedIn.includes("0.4.4") ? "0.4.4" : confirmed;
    const { outcome, known = [] } = judged(bug, version);
    assert.deepEqual([outcome, known.some(({ id, unconfirmed }) => id === fault.id && !unconfirmed)], ["passed", true]);
    assert.equal(judged(bug, "0.0.0+1234567").outcome, "failed");
    assert.ok(lookAlikes.length > 0);
    for (const { change, judge } of lookAlikes)
      assert.equal(judged(judge, version).outcome, "failed", JSON.stringify(change));
  });
}
