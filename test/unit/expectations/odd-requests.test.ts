import assert from "node:assert/strict";
import test from "node:test";
import { oddRequests } from "../../../lib/expectations/odd-requests.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import { epochSlots } from "../../../lib/model/node/chain-definition.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { planOf, Recording } from "../../support/recording.ts";

const PLAIN = {
  node: "validator-0",
  route: "GET /cryptarchia/blocks",
  field: "",
  oddity: "as it is",
  request: "GET /cryptarchia/blocks",
  sentAt: 20_000,
  status: 200,
  said: "",
  isUpAfter: true,
};

/**
 * Judges one answer to an odd request.
 * @param fault the kind of a fault that hits the node during the request
 */
function judge(answer: Partial<EventData<"request.answered">>, fault?: string) {
  const recording = new Recording(planOf({ validators: 1, executors: 0 }))
    .boot()
    .at(1_000, "requests.planned", { routes: 1, requests: 1 });
  if (fault)
    recording.at(15_000, "fault.started", { fault: "fault-1", kind: fault, target: PLAIN.node, targets: [PLAIN.node] });
  recording.at(40_000, "request.answered", { ...PLAIN, ...answer });
  const judged = oddRequests.judge({ ...recording.evidence(), knownFaults: LOGOS_KNOWN_FAULTS }, {});
  const { violations = [], known = [], summary } = judged;
  return { summary, found: [...violations.map(({ kind }) => kind), ...known.map(({ id }) => id)] };
}

test("the odd-requests check fails a node that keeps running but stops answering after a request", () => {
  for (const answer of [{ status: null, timedOut: true }, { status: null }, { status: 408 }] as const) {
    assert.deepEqual(judge({ ...answer, isUpAfter: false }).found, ["silent-after-request"]);
  }
});

test("the odd-requests check counts a response that is too long to read, and judges its status", () => {
  const { summary, found } = judge({ isTooLong: true });
  assert.deepEqual(found, []);
  assert.match(summary, /1 answer judged only by the status/);
  assert.deepEqual(judge({ isTooLong: true, isMalformed: true }).found, ["malformed-accepted"]);
});

test("the known bug in transaction lookups is recognised by its request and status, whatever the error text", () => {
  const lookup = { route: "GET /cryptarchia/transaction/{id}", status: 500, said: "The request could not be served" };
  assert.deepEqual(judge(lookup).found, ["transaction-lookup"]);
  assert.deepEqual(judge({ ...lookup, field: "id", oddity: "unknown" }).found, ["status-5xx"]);
  assert.deepEqual(judge({ ...lookup, status: 503 }).found, ["status-5xx"]);
});

test("the known bug in POST /network/dial_peer doesn't excuse a timeout for a request without a valid address", () => {
  const dial = { route: "POST /network/dial_peer", status: 408 };
  assert.deepEqual(judge(dial).found, ["dial-nobody"]);
  assert.deepEqual(judge({ ...dial, field: "addr", oddity: "long" }).found, ["no-answer"]);
});

test("no fault excuses a node that accepts a malformed request", () => {
  for (const fault of ["delay", "restart"])
    assert.deepEqual(judge({ isMalformed: true }, fault).found, ["malformed-accepted"]);
});

test("a process or disk fault excuses a failed request, but a link or clock fault doesn't", () => {
  const found = (fault: string) => judge({ status: 500, said: "oops" }, fault).found;
  for (const fault of ["restart", "pause", "disk-full"]) assert.deepEqual(found(fault), [], fault);
  for (const fault of ["partition", "delay", "clock-offset"]) assert.deepEqual(found(fault), ["status-5xx"], fault);
});

test("status 500 counts as the known bug only for the routes and requests that can cause that bug", () => {
  const found = (route: string, field = "", more = {}) =>
    judge({ route, field, oddity: field ? "unknown" : "as it is", said: "other words", status: 500, ...more }).found[0];
  for (const [route, field] of [
    ["GET /cryptarchia/headers", "from"],
    ["GET /wallet/{pk}/balance", "tip"],
    ["POST /wallet/fund", ""],
    ["POST /wallet/sign/zk", "pks.0"],
    ["POST /sdp/withdrawal", ""],
    ["POST /mempool/add/tx", "mantle_tx.fork_digest"],
  ] as const) {
    assert.equal(found(route, field), "refusals-are-500", route);
    assert.equal(found(route, field, { isMalformed: true }), "status-5xx", route);
  }
  for (const [route, field] of [
    ["GET /cryptarchia/headers", ""],
    ["GET /cryptarchia/info", ""],
    ["GET /wallet/{pk}/balance", "pk"],
    ["POST /wallet/sign/zk", "tx_hash"],
    ["POST /mempool/add/tx", "mantle_tx.ops"],
  ] as const) {
    assert.equal(found(route, field), "status-5xx", route);
  }
});

test("status 500 for a wallet's balance is a known bug if the node's tip moved during the request, whatever the error text", () => {
  const balance = { route: "GET /wallet/{pk}/balance", status: 500, said: "the wallet has no such state" };
  assert.deepEqual(judge({ ...balance, asTipMoved: true }).found, ["refusals-are-500"]);
  assert.deepEqual(judge(balance).found, ["status-5xx"]);
  assert.deepEqual(judge({ ...balance, route: "GET /cryptarchia/info", asTipMoved: true }).found, ["status-5xx"]);
});

test("status 500 for a payment is the known bug only if the payment deserved a refusal", () => {
  const found = (route: string, field: string, oddity: string, more = {}) =>
    judge({ route, field, oddity, status: 500, said: "database is corrupt", hasFreeNote: true, ...more }).found[0];
  for (const route of ["POST /wallet/transactions/transfer-funds", "POST /wallet/fund"]) {
    assert.equal(found(route, "", "as it is"), "status-5xx");
    assert.equal(found(route, "tip", "missing"), "status-5xx");
    assert.equal(found(route, "change_public_key", "unknown"), "status-5xx");
    assert.equal(found(route, "tip", "unknown"), "refusals-are-500");
    assert.equal(found(route, "funding_public_keys", "empty"), "refusals-are-500");
    assert.equal(found(route, "", "as it is", { hasFreeNote: undefined }), "refusals-are-500");
    assert.equal(found(route, "", "as it is", { asTipMoved: true }), "refusals-are-500");
  }
  const paying = (amount: string) => found("POST /wallet/transactions/transfer-funds", "amount", amount);
  assert.deepEqual(["256", "4294967295"].map(paying), ["status-5xx", "refusals-are-500"]);
});

test("status 500 for a request that leaves out an optional block is no known bug", () => {
  for (const [route, field] of [
    ["GET /wallet/{pk}/balance", "tip"],
    ["GET /cryptarchia/headers", "from"],
  ] as const)
    assert.deepEqual(judge({ route, field, oddity: "missing", status: 500 }).found, ["status-5xx"], route);
});

test("status 500 for a claim is the known bug only if the node may have no reward to claim", () => {
  const claim = {
    ...PLAIN,
    route: "POST /leader/claim",
    isClaim: true,
    status: 500,
    said: "database is corrupt",
  } as const;
  const found = (leader: string, isNextEpoch: boolean, ...answers: Partial<EventData<"request.answered">>[]) => {
    const plan = planOf({ validators: 2, executors: 0 });
    const slot = epochSlots(plan) - Number(!isNextEpoch);
    const recording = new Recording(plan).boot().at(1_000, "requests.planned", { routes: 1, requests: 1 });
    recording.block(1, { leader }).block(2, { slot });
    for (const [i, answer] of answers.entries()) {
      const sentAt = slot * plan.consensus.slotMs + 1_000 + i;
      recording.at(sentAt, "request.answered", { ...claim, sentAt, ...answer });
    }
    const { violations, known } = oddRequests.judge({ ...recording.evidence(), knownFaults: LOGOS_KNOWN_FAULTS }, {});
    return violations?.[0]?.kind ?? known?.[0]?.id;
  };
  assert.equal(found(PLAIN.node, true, {}), "status-5xx");
  for (const excused of [
    found("validator-1", true, {}),
    found(PLAIN.node, false, {}),
    found(PLAIN.node, true, { status: 200 }, {}),
    found(PLAIN.node, true, { asTipMoved: true }),
    // Runs of earlier versions don't mark their claims.
    found(PLAIN.node, true, { isClaim: undefined }),
  ])
    assert.equal(excused, "refusals-are-500");
});
