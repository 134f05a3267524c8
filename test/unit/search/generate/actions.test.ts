import assert from "node:assert/strict";
import { test } from "node:test";
import { type OddRequestsBuilder, type OperationsBuilder, scenario, type WrittenPlan } from "../../../../lib/index.ts";
import type { Action } from "../../../../lib/model/actions.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import type { WrittenDocument } from "../../../../lib/plan/written.ts";
import { actionsOf } from "../../../../lib/search/generate/actions.ts";
import { guesses } from "../../../../lib/search/shrink/guesses.ts";
import { repeated } from "../../../../lib/search/shrink/repeated.ts";
import { Shrinker } from "../../../../lib/search/shrink/shrink.ts";
import type { Failure } from "../../../../lib/search/triage/failure.ts";
import { stepsInWords } from "../../../../lib/search/triage/steps-in-words.ts";
import { caused } from "../../../support/failures.ts";
import { SLOW } from "../../../support/marks.ts";
import { shrinkingWith } from "../../../support/scripted-queue.ts";
import { plannerOf, registry } from "../support.ts";

const failure = { expectation: "operations", finding: "valid-refused", summary: "" };
const listIn = (document: WrittenDocument) => actionsOf(document).map(({ action }) => action);

/** A scenario with forty actions, including one join and one split. */
const forty = scenario("forty")
  .topologyWith((t) => t.networkFull().validators(5))
  .operationsWith((ops) => {
    for (let i = 0; i < 40; i++) {
      const common = { at: 10_123 + 2_007 * i, node: `validator-${i % 5}`, wallet: i % 8, seed: i };
      if (i === 11) ops.send("join", { count: 77, ...common });
      else if (i === 28) ops.send("split", { count: 251, ...common });
      else ops.send("payment", { amount: 9_999, ...common });
    }
  })
  .withRunDuration("3m")
  .build();

async function shrunk(fails: (actions: readonly Action[]) => boolean, wanted: Failure = failure) {
  let best = forty.document;
  const tried: Action[][] = [];
  const shrinker = new Shrinker(
    best,
    shrinkingWith({
      failure: wanted,
      isExact: true,
      jobs: 1,
      planner: plannerOf(forty),
      signal: new AbortController().signal,
      async run(document) {
        tried.push(listIn(document));
        const failures = fails(listIn(document)) ? [failure] : [];
        return { verdict: failures.length > 0 ? "failed" : "passed", why: "", failures };
      },
      onSmaller(smaller) {
        best = smaller;
      },
    }),
  );
  await shrinker.shrink();
  return { best, tried };
}

const needsBoth = (actions: readonly Action[]) =>
  actions.some(({ kind }) => kind === "join") &&
  actions.some(({ kind, count }) => kind === "split" && Number(count) >= 100);

test(
  "shrinking keeps only the needed actions, removes their times, and lowers a size to near its threshold",
  SLOW,
  async () => {
    const { best } = await shrunk(needsBoth);
    const [join, split, ...others] = listIn(best);
    assert.deepEqual([join, Object.keys(split ?? {}), others], [{ kind: "join" }, ["kind", "count"], []]);
    assert.ok(Number(split?.["count"]) <= 110, JSON.stringify(split));
    assert.equal(best.topology.validators, 1);
  },
);

test(
  "shrinking first tries the blamed action alone, and then the list without the actions that never started",
  SLOW,
  async () => {
    const all = actionsOf(forty.document);
    const { tried } = await shrunk(needsBoth, { ...failure, actions: { named: all[28], unstarted: all.slice(30) } });
    assert.deepEqual(tried.slice(0, 2), [[all[28]?.action], listIn(forty.document).slice(0, 30)]);
  },
);

function guessed(written: WrittenPlan, wanted: Failure, nodeKind?: string) {
  const accept = (document: WrittenDocument) => {
    try {
      return resolve({ ...written, document }, { drawnSeed: "1", nodeKind }, registry);
    } catch {
      return null;
    }
  };
  return guesses(written.document, wanted, accept).map(([, document]) => document);
}

test(
  "outside the simulation, shrinking first tries a short run with only a simplified version of the blamed operation",
  SLOW,
  () => {
    const written = scenario("flaw")
      .topologyWith((t) => t.validators(4))
      .operationsWith((ops) =>
        ops
          .send("deposit", { count: 9 })
          .send("wrong", { flaw: "note-twice", at: "200s", node: "validator-3", seed: 4 }),
      )
      .withRunDuration("6m")
      .build();
    const [, named] = actionsOf(written.document);
    const cause = caused({ bug: "", node: "validator-3", atMs: 220_000 });
    const [first] = guessed(
      written,
      { ...failure, ...cause, actions: { named: named && { ...named, in: "move" } } },
      "logos",
    );
    assert.deepEqual(first && stepsInWords(first), [
      "Start 3 validators",
      "Open a channel, deposit a note, and send a transfer inside a channel that names the same note twice",
    ]);
    assert.ok(Number(first?.durationMs) < 90_000, String(first?.durationMs));
  },
);

test("outside the simulation, shrinking a crash tries the actions that came just before it", () => {
  const cause = caused({ bug: "", role: "crash", node: "validator-1", atMs: 68_000 });
  const [, , third] = guessed(forty, { ...failure, expectation: "no-unexpected-exit", ...cause });
  const actions = third ? listIn(third) : [];
  assert.deepEqual(
    [actions.length, actions.at(-1)?.["kind"], actions[0]?.atMs && actions[0].atMs < 10_000],
    [12, "split", true],
  );
});

test("outside the simulation, shrinking a crash first tries one action of each type, ending with the most recently active", () => {
  const cause = caused({ bug: "", role: "crash", node: "validator-1", atMs: 68_000 });
  const actions = { busy: actionsOf(forty.document).slice(11, 12) };
  const [first] = guessed(forty, { ...failure, expectation: "no-unexpected-exit", ...cause, actions });
  assert.deepEqual(first && listIn(first).map(({ kind, atMs }) => [kind, atMs]), [
    ["payment", undefined],
    ["split", 1_000],
    ["join", 2_000],
  ]);
  assert.ok(Number(first?.durationMs) < 40_000, String(first?.durationMs));
});

test("outside the simulation, shrinking tries a sequence with one action of each type that the failing node received", () => {
  const cause = caused({ bug: "", role: "crash", node: "validator-1", atMs: 68_000 });
  const [, second] = guessed(forty, { ...failure, expectation: "no-unexpected-exit", ...cause });
  assert.deepEqual(second && listIn(second).map(({ kind, atMs }) => [kind, atMs]), [
    ["payment", undefined],
    ["join", undefined],
  ]);
});

test("a scenario's description gives the genesis time, and sums up a long list of actions in one sentence", () => {
  assert.deepEqual(stepsInWords({ ...forty.document, chain: { genesisInMs: 70_000 } }), [
    "Start 5 validators, all connected to each other, with a genesis that is 70s away",
    "During the first 89s, send the 40 operations that the scenario lists",
  ]);
});

test("a scenario that is lengthened to fail more often repeats its actions in each round", () => {
  const written = scenario("twice")
    .topologyWith((t) => t.validators(2))
    .operationsWith((ops) => ops.send("split").send("join").send("payment", { at: "9s" }))
    .withRunDuration("20s")
    .build();
  const twice = repeated(written.document, plannerOf(written).resolve(written.document).plan, 2);
  const times = twice && listIn(twice).map(({ atMs }) => atMs);
  assert.deepEqual(times, [undefined, undefined, 9_000, 20_000, undefined, 29_000]);
});

test("a scenario's description lists its actions and faults in chronological order", () => {
  const { document } = scenario("words")
    .topologyWith((t) => t.networkFull().validators(4))
    .wallets(20)
    .transactionsWith((txs) => txs.rate(1))
    .operationsWith((ops) =>
      ops
        .send("split", { count: 200 })
        .send("payment", { amount: 5, at: "30s", wallet: 2 })
        .send("wrong", { flaw: "no-inputs" }),
    )
    .oddRequestsWith((requests) =>
      requests.send("POST /storage/block", { oddity: "all ones", at: "50s", node: "validator-1" }),
    )
    .enableNodeControl()
    .chaosWith((chaos) =>
      chaos
        .delay({ at: "40s", for: "5s", delay: "300ms", targets: "validator-2" })
        .restart({ at: "20s", targets: "validator-1" })
        .join({ at: "60s", targets: ["validator-3"] }),
    )
    .withRunDuration("2m")
    .build();
  assert.deepEqual(stepsInWords(document), [
    "Start 3 validators, all connected to each other, with 20 wallets",
    "Keep sending transfers",
    "Send a transfer with 200 outputs",
    "At 20s, restart validator-1",
    "At 30s, pay 5 tokens to another wallet (with wallet 2)",
    "Send a transaction that has no inputs",
    "At 40s, delay the links of validator-2 (300ms) for 5s",
    "At 50s, send POST /storage/block (all ones) to validator-1",
    "At 60s, start validator-3 for the first time",
  ]);
});

test("an invalid list of actions is refused before the run", () => {
  const refused = (add: (written: ReturnType<typeof scenario>) => unknown, message: RegExp) =>
    assert.throws(() => {
      const written = scenario("bad").topologyWith((t) => t.validators(2));
      add(written);
      resolve(written.withRunDuration("1m").build(), { drawnSeed: "1" }, registry);
    }, message);
  const operations: [(ops: OperationsBuilder) => OperationsBuilder, RegExp][] = [
    [(ops) => ops.send("paymen" as never), /send\("paymen"\): there is no "paymen"/],
    [(ops) => ops.send("payment", { amont: 1 } as never), /has no option "amont"/],
    [(ops) => ops.send("payment", { wallet: 8 }), /8 is not a whole number from 0 to 7/],
    [(ops) => ops.send("payment", { count: 2 }), /action 1 has the option count, which payment doesn't take/],
    [(ops) => ops.send("wrong"), /action 1 has the kind "wrong" \(an invalid transaction\), but lacks the option flaw/],
    [(ops) => ops.send("wrong", { flaw: "no-notes", in: "configure" }), /puts the flaw no-notes into configure/],
    [
      (ops) => ops.send("payment").send("split", { count: 999 }),
      /action 2 has count: 999, but split takes from 2 to 255/,
    ],
    [(ops) => ops.send("deposit"), /action 1 has the kind deposit, which this chain of embedded nodes can't carry/],
    [(ops) => ops.send("payment", { node: "validator-2" }), /goes to "validator-2", but there is no such node/],
    [
      (ops) => ops.send("payment", { at: "9s" }).send("join", { at: "5s" }),
      /action 2 is due at 5s, but follows an action that is due at 9s/,
    ],
    [(ops) => ops.send("payment", { at: "2m" }), /is due at 2m, but the run duration is only 60s/],
    [(ops) => ops.rate(2).send("payment"), /the option rate has no effect/],
  ];
  for (const [add, message] of operations) refused((written) => written.operationsWith(add), message);
  const requests: [(requests: OddRequestsBuilder) => OddRequestsBuilder, RegExp][] = [
    [(all) => all.send("GET /nothing"), /have no route "GET \/nothing"/],
    [(all) => all.send("GET /cryptarchia/headers", { field: "form", oddity: "empty" }), /has no field "form"/],
    [
      (all) => all.send("GET /cryptarchia/headers", { field: "from", oddity: "odd" }),
      /the option oddity is "odd", which is not a known way to change the field from of GET/,
    ],
  ];
  for (const [add, message] of requests) refused((written) => written.oddRequestsWith(add), message);
});
