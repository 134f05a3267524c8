import assert from "node:assert/strict";
import test from "node:test";
import type { RouteSample } from "../../../../lib/model/odd-requests.ts";
import { LOGOS_SAMPLES } from "../../../../lib/nodes/logos/api/samples.ts";
import { chainOfBuild } from "../../../../lib/nodes/logos/chain.ts";
import type { NodeDialect } from "../../../../lib/nodes/logos/dialect.ts";
import { V0_4 } from "../../../../lib/nodes/logos/generations/v0.4/dialects.ts";
import { MASTER } from "../../../../lib/nodes/logos/generations/v0.5/dialects.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import type { Answer } from "../../../../lib/search/compare/answers.ts";
import { joinFacts, shapeOf } from "../../../../lib/search/compare/answers.ts";
import { compareRequests, Pairing } from "../../../../lib/search/compare/pairing.ts";
import { programsFor } from "../../../../lib/search/compare/places.ts";
import type { Usage } from "../../../../lib/search/compare/resources.ts";
import { costlierIn } from "../../../../lib/search/compare/resources.ts";
import { mismatchesOf } from "../../../../lib/search/compare/same-chain.ts";
import { PROBE_WALLET } from "../../../../lib/search/compare/sampler.ts";
import { disagreementTitle } from "../../../../lib/search/compare/titles.ts";
import { fixedFault, withFaults } from "../../../../lib/search/generate/document.ts";
import { planOf, Recording } from "../../../support/recording.ts";

const answer = (body: unknown, status = 200): Answer => ({
  route: "GET /x",
  variant: "",
  status,
  text: typeof body === "string" ? body : JSON.stringify(body),
});

function mismatches(old: Answer, mine: Answer, route: Partial<RouteSample> = {}): string[] {
  return mismatchesOf({ method: "GET", path: "/x", ...route }, old, mine).map(
    ({ fails, topic, subject, values }) => `${fails ? "fails" : "differs"} ${topic} ${subject}: ${values.join(" | ")}`,
  );
}

test("the title of a differing list counts its items, and quotes no JSON", () => {
  const titleOf = (old: unknown, mine: unknown) =>
    mismatchesOf({ method: "GET", path: "/x" }, answer(old), answer(mine)).map((one) =>
      disagreementTitle({ ...one, isNoise: false, nodes: ["a", "b"] }),
    );
  const block = (n: number) => Object.fromEntries("abcdefgh".split("").map((field) => [field, n]));
  assert.deepEqual(titleOf([block(1), block(2)], [block(2)]), ["GET /x gives 1 item instead of 2"]);
  assert.deepEqual(titleOf({ all: [block(1)] }, { all: [block(2)] }), ["GET /x gives all.* with other content"]);
  assert.deepEqual(titleOf([block(1)], [block(2)]), ["GET /x gives other items"]);
});

test("two nodes may list their young private notes in any order, but must agree on the balance", () => {
  const route = LOGOS_SAMPLES.find(({ path }) => path === "/wallet/{pk}/balance");
  const wallet = (balance: number, ...pending_notes: string[]) => answer({ balance, pending_notes });
  assert.deepEqual(mismatches(wallet(5, "aa", "bb"), wallet(5, "bb", "aa"), route), []);
  assert.equal(mismatches(wallet(5), wallet(6), route).length, 1);
});

test("with private notes, a node that was down may lack notes, but must answer about the same key", () => {
  const routeOf = (dialect: NodeDialect) =>
    chainOfBuild(() => dialect)
      .routes?.(planOf({ validators: 2, executors: 0 }))
      .find(({ path }) => path === "/wallet/{pk}/balance");
  const whole = answer({ address: "aa", balance: 11, notes: { 1: 5, 2: 6 } });
  const partial = (address: string) => answer({ address, balance: 5, notes: { 1: 5 } });
  assert.deepEqual(mismatches(whole, partial("aa"), routeOf(MASTER)), []);
  assert.deepEqual(mismatches(whole, answer("not found", 404), routeOf(MASTER)), []);
  assert.equal(mismatches(whole, partial("bb"), routeOf(MASTER)).length, 1);
  assert.equal(mismatches(whole, partial("aa"), routeOf(V0_4)).length, 2);
});

test("two nodes may have different totals to claim, but must agree on the reward for one voucher", () => {
  const route = LOGOS_SAMPLES.find(({ path }) => path === "/leader/claim/vouchers");
  const claimable = (count: number, reward: number) =>
    answer({ vouchers: Array(count).fill("00"), reward_amount: reward, total_claimable: count * reward });
  assert.deepEqual(mismatches(claimable(1, 722), claimable(10, 722), route), []);
  assert.deepEqual(mismatches(claimable(1, 722), claimable(1, 700), route), [
    "fails value GET /x reward_amount: 722 | 700",
  ]);
});

test("the wallets of two builds may fund a payment with different notes, but must pay the same fee", () => {
  const route = LOGOS_SAMPLES.find(({ path }) => path === "/wallet/fund");
  const funded = (note: number, fee: number) => {
    const change = { value: Number(PROBE_WALLET.notes[note]) - fee };
    return answer({ funded_tx: { ops: [{ opcode: 0, payload: { inputs: [`note-${note}`], outputs: [change] } }] } });
  };
  assert.deepEqual(mismatches(funded(0, 800), funded(7, 800), route), []);
  assert.equal(mismatches(funded(0, 800), funded(7, 801), route).length, 1);
});

test("a wallet that funds a payment with no note, or with one note twice, counts as a mismatch between builds", () => {
  const route = LOGOS_SAMPLES.find(({ path }) => path === "/wallet/fund");
  const funded = (inputs: unknown) => answer({ funded_tx: { ops: [{ opcode: 0, payload: { inputs } }] } });
  for (const inputs of [[], ["b", "b"], null]) assert.equal(mismatches(funded(["a"]), funded(inputs), route).length, 1);
});

test("a value that differs between two builds' responses fails at any depth, and both values are quoted", () => {
  const id = "a".repeat(64);
  const cases = [
    [{ tip_slot: 7 }, { tip_slot: 3 }, "tip_slot: 7 | 3"],
    [{ slot: 7 }, { slot: null }, "slot: 7 | null"],
    [{ notes: { [id]: { value: 1 } } }, { notes: { [id]: { value: 2 } } }, "notes.*.value: 1 | 2"],
    [{ ids: [1, 2] }, { ids: [2, 1] }, "ids.*: 1 | 2"],
    [{ ids: [1, 2] }, { ids: [1] }, "ids: 2 items, [1,2] | 1 item, [1]"],
    [
      '{"sum":18446744073709551615}',
      '{"sum":18446744073709551614}',
      "sum: 18446744073709551615 | 18446744073709551614",
    ],
  ] as const;
  for (const [old, mine, expected] of cases)
    assert.deepEqual(mismatches(answer(old), answer(mine)), [`fails value GET /x ${expected}`]);
});

test("a list with different items in two builds' responses counts as one mismatch, not one for each field", () => {
  const block = (n: number) => ({ header: { id: `i${n}`, parent: `p${n}`, slot: n }, txs: [n] });
  const [found, ...others] = mismatches(
    answer({ blocks: [block(1), block(2)] }),
    answer({ blocks: [block(2), block(3)] }),
  );
  assert.deepEqual(others, []);
  assert.match(found ?? "", /^fails value GET \/x blocks\.\*: /);
});

test("comparing two builds' responses ignores the order of an object's fields", () => {
  assert.deepEqual(mismatches(answer({ a: 1, ids: [1, 2] }), answer({ ids: [1, 2], a: 1 })), []);
});

test("a changed response structure is reported without failing, and doesn't hide a changed value beside it", () => {
  assert.deepEqual(mismatches(answer({ a: 1, b: 1, c: 1 }), answer({ b: "1", c: 2, d: 1 })), [
    "differs fields GET /x: a | d",
    "differs type GET /x b: number | string",
    "fails value GET /x c: 1 | 2",
  ]);
});

test("a response that is empty, truncated or unreadable only in the new build fails a comparison, even on a node-specific route", () => {
  const whole = answer({ peers: [1, 2], id: "a" });
  const broken = ["", " \n", '{"peers":[1,', "<html>", "{}", "[]", '""'].map((text) => answer(text));
  const fails = (found: readonly string[]) => found.some((one) => one.startsWith("fails value GET /x"));
  for (const route of [{}, { ownFields: "all" }] as const) {
    for (const mine of [...broken, answer("", 204)]) assert.ok(fails(mismatches(whole, mine, route)), mine.text);
    for (const old of broken) assert.ok(!fails(mismatches(old, whole, route)), old.text);
    assert.ok(fails(mismatches(answer("version 1"), answer(""), route)));
  }
  assert.ok(fails(mismatches(answer({ info: { slot: 1 } }), answer({ info: {} }))));
  const lines = (text: string) => ({ ...answer(text), hasLines: true });
  for (const kind of ["finite", "endless"] as const)
    assert.ok(fails(mismatches(lines(`{"id":"${"a".repeat(64)}"}`), lines('{"id":"aa'), { lines: kind })), kind);
  assert.deepEqual(mismatches(answer([1]), answer([]), { ownFields: "all" }), [], "a node's own list may be empty");
});

test("a value fails a comparison if it changes along with its type", () => {
  const found = (old: unknown, mine: unknown) => mismatches(answer({ a: old }), answer({ a: mine }));
  assert.deepEqual(found(100, "0"), ["differs type GET /x a: number | string", 'fails value GET /x a: 100 | "0"']);
  assert.equal(found(100, "").length, 2);
  assert.equal(found(0, "").length, 2);
  for (const [old, mine] of [
    [100, "100"],
    ["255", 255],
    [255, "0xff"],
    [true, "true"],
    [1, { value: 1 }],
  ])
    assert.equal(found(old, mine).length, 1, JSON.stringify(mine));
});

test("a run of a single build records which of that build's responses are empty or truncated", () => {
  const state = (body: string) => shapeOf([answer(body)]).find(({ topic }) => topic === "answer")?.value;
  assert.deepEqual(['{"a":1}', "text", "", '{"a":'].map(state), ["whole", "whole", "broken", "broken"]);
});

test("node-specific response fields are compared only by structure, and all other fields by value", () => {
  const [old, mine] = [answer({ peer: { id: 1 }, later: 1 }), answer({ peer: { id: 2, age: 1 }, later: 2 })];
  const shape = "differs fields GET /x peer:  | age";
  assert.deepEqual(mismatches(old, mine, { ownFields: ["peer"] }), [shape, "fails value GET /x later: 1 | 2"]);
  assert.deepEqual(mismatches(old, mine, { ownFields: "all" }), [shape]);
});

test("a request that only one build accepts or a new server error fails a comparison, but another status or a new route doesn't", () => {
  const outcome = (old: Answer, mine: Answer) => mismatches(old, mine)[0]?.split(" ")[0];
  assert.equal(outcome(answer({}), answer("no such block", 404)), "fails");
  assert.equal(outcome(answer("too large", 400), answer({})), "fails");
  assert.equal(outcome(answer("no", 400), answer("no", 500)), "fails");
  assert.equal(outcome(answer("no", 500), answer("no", 400)), "differs");
  assert.equal(outcome(answer("no", 500), answer("other words", 500)), undefined);
  assert.equal(outcome(answer("", 404), answer({})), "differs");
  assert.equal(outcome(answer({}), answer("", 408)), undefined);
});

test("a server error for an invalid transaction fails a comparison if the old build refuses it properly", () => {
  const failsWith = (...statuses: number[]) => {
    const run = new Recording(planOf({ validators: 2, executors: 0 }));
    run.at(0, "operation.made", { n: 0, tx: "t", role: "wrong", what: "a message", flaw: "message-too-long" });
    for (const [i, status] of statuses.entries()) {
      const [node, program] = [`validator-${i}`, { name: i === 0 ? "old" : "new", version: "0.0.0" }];
      run.at(0, "node.started", { node, start: 1, handle: "", by: "run", program });
      run.at(0, "operation.offered", { tx: "t", node, answer: status < 500 ? "refused" : "failed", status });
    }
    const pairing = new Pairing();
    compareRequests(pairing, run.events, []);
    return pairing.disagreements.map(({ fails }) => fails);
  };
  assert.deepEqual([failsWith(400, 500), failsWith(500, 400), failsWith(400, 422)], [[true], [false], [false]]);
});

test("the structure inferred from a response doesn't depend on its ids or the length of its lists", () => {
  const shape = (id: string, items: number) => {
    const body = { notes: { [id.repeat(64)]: { value: items } }, peers: Array(items).fill("x"), gone: null };
    return new Map(
      joinFacts(shapeOf([answer(body)])).map(({ topic, subject, value }) => [`${topic} ${subject}`, value]),
    );
  };
  assert.deepEqual(shape("a", 1), shape("b", 3));
  assert.equal(shape("a", 1).get("fields GET /x"), "gone, notes, peers");
  assert.equal(shape("a", 1).get("fields GET /x notes.*"), "value");
});

test("a new build counts as leaking files only if each of its nodes opens many more than each old node", () => {
  const before = { cpuSeconds: 0, residentBytes: 0, privateBytes: 0, openFiles: 30 };
  const leaks = (...files: number[]) =>
    costlierIn(
      files.map((openFiles, i): Usage => ({ node: `n${i}`, isNew: i > 0, before, after: { ...before, openFiles } })),
    )
      .filter(({ fails, isNoise }) => fails && !isNoise)
      .map(({ subject, values }) => [subject, ...values]);
  assert.deepEqual(leaks(33, 70, 72), [["growth of open files", "3", "40"]]);
  assert.deepEqual([leaks(33, 70, 34), leaks(70, 70, 72), leaks(70, 33, 33)], [[], [], []]);
});

test("growth in open files counts as noise if the old build's nodes differ widely among themselves", () => {
  const before = { cpuSeconds: 0, residentBytes: 0, privateBytes: 0, openFiles: 30 };
  const noise = (...files: number[]) =>
    costlierIn(
      files.map((openFiles, i): Usage => ({ node: `n${i}`, isNew: i > 1, before, after: { ...before, openFiles } })),
    ).flatMap(({ isNoise, subject }) => (isNoise ? subject : []));
  assert.deepEqual([...noise(70, 33), ...noise(70, 70, 33)], ["growth of open files", "growth of open files"]);
  assert.deepEqual([noise(70, 72), noise(33, 33, 70)], [[], []]);
});

test("a new build's memory may grow more than the old build's if the excess could be buffers for the data that the nodes stored", () => {
  const before = { cpuSeconds: 0, residentBytes: 0, privateBytes: 0, diskBytes: 0 };
  const costlier = (storedMiB: number, ...grownMiB: number[]) =>
    costlierIn(
      grownMiB.map((grown, i): Usage => {
        const after = { ...before, privateBytes: grown * 2 ** 20, diskBytes: storedMiB * 2 ** 20 };
        return { node: `n${i}`, isNew: i > 0, before, after };
      }),
    ).map(({ subject }) => subject);
  assert.deepEqual(costlier(6, 9, 36, 38), []);
  assert.deepEqual(costlier(1, 9, 36, 38), ["growth of memory"]);
  assert.deepEqual(costlier(6, 9, 90, 92), ["memory", "growth of memory"]);
});

test("in a network of both builds, the new build gets most of the stake and the faults, or the old build does if the builds are swapped", () => {
  const builds = { old: { name: "old", nodes: [] }, new: { name: "new", nodes: [] } };
  const newNodes = (firstStake: number, targets: string[], isSwapped = false) => {
    const { document } = scenario("a")
      .topologyWith((t) => t.validators(3).stake(0, firstStake))
      .build();
    const faulty = withFaults(document, [fixedFault({ kind: "kill", targets }, 1_000)]);
    return programsFor(faulty, { builds, isSwapped })[1]?.nodes;
  };
  assert.deepEqual(newNodes(1_000, ["validator-1"]), ["validator-0", "validator-1"]);
  assert.deepEqual(newNodes(1_000, ["validator-1"], true), ["validator-2"]);
  assert.deepEqual(newNodes(50_000, ["validator-1", "validator-2"]), ["validator-0", "validator-2"]);
});

test("in a network of both builds, the old build runs a validator with significant stake, provided that the new build keeps half of the stake", () => {
  const builds = { old: { name: "old", nodes: [] }, new: { name: "new", nodes: [] } };
  const newNodes = (executors: number, ...stakes: number[]) => {
    const { document } = scenario("a")
      .topologyWith((t) => t.validators(stakes.length - executors).executors(executors))
      .build();
    return programsFor(
      { ...document, topology: { ...document.topology, stakes: Object.fromEntries(stakes.entries()) } },
      { builds },
    )[1]?.nodes;
  };
  assert.deepEqual(newNodes(0, 1_000, 1_000, 1), ["validator-0", "validator-2"]);
  assert.deepEqual(newNodes(1, 1_000, 1_000, 900), ["validator-0", "executor-0"]);
  assert.deepEqual(newNodes(0, 1_000, 1, 1), ["validator-0", "validator-2"]);
});

test("in a mixed network, the test peer offers its blocks to a node of the new build, whatever the stakes are", () => {
  const builds = { old: { name: "old", nodes: [] }, new: { name: "new", nodes: [] } };
  const pair = () => scenario("a").topologyWith((t) => t.validators(2).stake(1, 19_000));
  const whole = pair().testPeerWith((peer) => peer);
  assert.deepEqual(programsFor(whole.build().document, { builds })[1]?.nodes, ["validator-0"]);
  const toSecond = scenario("a")
    .topologyWith((t) => t.validators(3))
    .testPeerWith((peer) => peer.send("cut-off", { node: "validator-1" }));
  assert.deepEqual(programsFor(toSecond.build().document, { builds })[1]?.nodes, ["validator-0", "validator-1"]);
});

test("a comparison tolerates different statuses on a route that depends on a node's own state, but not a missing route or a missing response", () => {
  const route = { isOwnDecision: true } as const;
  assert.deepEqual(mismatches(answer({}), answer("no vouchers", 404), route), []);
  assert.deepEqual(mismatches(answer({}), answer("", 404), route), ["differs status GET /x: 200 | 404"]);
  assert.deepEqual(mismatches(answer({}), { ...answer(""), status: null }, route), [
    "fails status GET /x: 200 | no answer",
  ]);
});

test("a server error counts even on a route whose status depends on the node's own state", () => {
  const route = { isOwnDecision: true } as const;
  const [refusal, error] = [answer("unknown", 404), answer("oops", 500)];
  assert.match(mismatches(refusal, error, route).join(), /^fails status GET \/x: 404 .* \| 500/);
  assert.match(mismatches(error, refusal, route).join(), /^differs status/);
  assert.deepEqual(mismatches(refusal, error, { ...route, hasOwnErrors: true }), []);
});

test("for a transaction lookup, a comparison treats one node's 404 and another node's known-bug 500 as the same response", () => {
  const route = LOGOS_SAMPLES.find(({ path }) => path === "/cryptarchia/transaction/{id}");
  assert.deepEqual(mismatches(answer("Not found", 404), answer("Internal server error", 500), route), []);
});
