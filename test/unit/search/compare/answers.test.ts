import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { must } from "../../../../lib/core/errors.ts";
import { randomStream } from "../../../../lib/core/random.ts";
import type { RunContext } from "../../../../lib/model/run-context.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { type WrittenDocument, writtenPlan } from "../../../../lib/plan/written.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import type { KnownIds } from "../../../../lib/search/compare/answer-tables.ts";
import { joinFacts, requestName, type Snapshot, shapeOf } from "../../../../lib/search/compare/answers.ts";
import { ComparisonObserver } from "../../../../lib/search/compare/observer.ts";
import { probeScenarios } from "../../../../lib/search/compare/probes.ts";
import { relationsIn } from "../../../../lib/search/compare/relations.ts";
import { Sampler } from "../../../../lib/search/compare/sampler.ts";
import type { Planner } from "../../../../lib/search/generate/planner.ts";
import type { Fact } from "../../../../lib/search/observed.ts";
import { simulate } from "../../../support/simulate.ts";

const { registry } = builtIn(undefined);

function probesFor(nodes: number, k: number, nodeKind?: "logos") {
  const base = scenario("base")
    .topologyWith((t) => t.validators(nodes).securityParam(k))
    .withRunDuration("1m")
    .build();
  const written = (document: WrittenDocument) => writtenPlan({ document, customs: base.customs, sites: new Map() });
  const settings = { drawnSeed: "1", nodeKind, deployer: nodeKind ? "local" : "sim" };
  const planner: Planner = {
    resolve: (document) => resolve(written(document), settings, registry),
    kindOf: ({ plan }) => must(registry.nodeKinds.get(plan.nodeKind), "the node kind"),
  };
  return probeScenarios({ base: base.document, nodes: [Math.min(3, nodes), nodes] }, planner).map(written);
}

const probe = must(probesFor(2, 6)[0], "a probe scenario");
const byName = (facts: readonly Fact[]) =>
  new Map(facts.map(({ topic, subject, value }) => [`${topic} ${subject}`, value]));

interface Recording {
  readonly snapshots: readonly Snapshot[];
  readonly known: KnownIds;
}

async function record(seed: string): Promise<Recording> {
  let sampler: Sampler | undefined;
  const observe = (ctx: RunContext) => (sampler = new Sampler(ctx)).run();
  await simulate(probe, { seed, observer: { name: "sampler", observe } });
  return must(sampler, "the sampler");
}

let first: Promise<Recording> | undefined;
const recording = () => (first ??= record("1"));

/** Returns the facts about a route. The route's own answers are enough, and are reduced much faster than all. */
function factsOf({ snapshots, known }: Recording, route = ""): Map<string, string> {
  const own = snapshots.map((one) => ({
    ...one,
    answers: one.answers.filter((answer) => answer.route.includes(route)),
  }));
  return byName(joinFacts([...shapeOf(own.flatMap(({ answers }) => answers)), ...relationsIn(own, known)]));
}

function differences(old: ReadonlyMap<string, string>, mine: ReadonlyMap<string, string>): string[] {
  return [...mine].flatMap(([name, value]) => ((old.get(name) ?? value) === value ? [] : `${name}: ${value}`));
}

/** Returns what differs if a build changes its answers to a request. `change` also gets the node's previous answer. */
function regression<Body>(
  healthy: Recording,
  request: string,
  change: (body: Body, before: Body) => unknown,
): string[] {
  const previous = new Map<string, unknown>();
  const snapshots = healthy.snapshots.map((snapshot) => ({
    ...snapshot,
    answers: snapshot.answers.map((answer) => {
      if (requestName(answer) !== request) return answer;
      const before = previous.get(snapshot.node) ?? answer.body;
      previous.set(snapshot.node, answer.body);
      return { ...answer, body: change(answer.body as Body, before as Body) };
    }),
  }));
  const route = request.replace(/ \(.*/, "");
  return differences(factsOf(healthy, route), factsOf({ snapshots, known: healthy.known }, route));
}

test("real nodes get a probe with channels and one with Blend, and a single node gets only the first", () => {
  const outline = (nodes: number, k: number) =>
    probesFor(nodes, k, "logos").map(({ document: { workloads, chain } }) =>
      [...workloads.map(({ kind }) => kind), ...Object.keys(chain ?? {})].join(" "),
    );
  const [channels, blend] = [
    "transactions inscriptions odd-requests operations",
    "transactions operations epoch blend",
  ];
  assert.deepEqual(outline(3, 10), [channels.replace("operations", "chaos operations"), blend]);
  assert.deepEqual(outline(1, 10), [channels]);
  assert.deepEqual(outline(3, 120), [blend]);
});

test("only a probe gives values and relations, and each subject has one value", async () => {
  const observe = async (observer: ComparisonObserver, written = probe) => {
    const { plan, report, events } = await simulate(written, { seed: "1", observer });
    const { facts } = observer.observed(plan, report, events);
    assert.equal(byName(facts).size, facts.length);
    return byName(facts);
  };
  const calm = scenario("calm")
    .topologyWith((t) => t.validators(1).securityParam(2))
    .withRunDuration("30s");
  const plain = await observe(new ComparisonObserver(), calm.build());
  assert.equal(plain.get("fields GET /cryptarchia/info"), "height, lib, mode, slot, tip");
  assert.deepEqual(
    [...plain.keys()].filter((name) => /^(value|relation)/.test(name)),
    [],
  );

  const probed = await observe(new ComparisonObserver(true));
  for (const [name, value] of Object.entries({
    "relation GET /cryptarchia/info height": "equals the tip's height",
    "relation GET /cryptarchia/headers (from an older block) first": "is 2 below the tip",
    "relation GET /cryptarchia/lib-stream last": "equals the last final block",
    "value POST /mantle/status (a pending and two unknown transactions) first": '"Pending"',
  }))
    assert.equal(probed.get(name), value, name);
  assert.deepEqual(differences(factsOf(await recording()), probed), []);
});

test("another chain gives the same relations", async () => {
  const changed = differences(factsOf(await recording()), factsOf(await record("2")));
  // The keys follow from the seed, and a comparison keeps the seed.
  assert.deepEqual(
    changed.filter((one) => !/^value .*…/.test(one)),
    [],
  );
});

test("a shifted, scaled, stale or frozen number changes one fact, which names its route and field", async () => {
  const healthy = await recording();
  const random = randomStream("wrong numbers");
  const fields = [
    ["GET /cryptarchia/info", "height"],
    ["GET /cryptarchia/info", "slot"],
  ] as const;
  for (let round = 0; round < 20; round++) {
    const [route, field] = random.pick(fields);
    const by = random.pick([-1, 1]) * random.int(1, 3);
    const wrong = random.pick<(now: number, before: number) => number>([
      (now) => now + by,
      (now) => now * 1_000,
      (_, before) => before,
      () => by,
    ]);
    type Body = Record<typeof field, number>;
    const changed = regression<Body>(healthy, route, (body, before) => ({
      ...body,
      [field]: wrong(body[field], before[field]),
    }));
    assert.equal(changed.length, 1, `${wrong} in ${field}: ${changed}`);
    assert.ok(changed[0]?.startsWith(`relation ${route} ${field}: `), changed[0]);
  }
});

test("a wrong order, a dropped element and a wrong constant are told in words", async () => {
  const healthy = await recording();
  const headers = "GET /cryptarchia/headers (to an older block)";
  const ofList = (change: (ids: string[]) => unknown) => regression(healthy, headers, change);
  assert.ok(ofList((ids) => ids.toReversed()).includes(`relation ${headers} order: ascending`));
  assert.deepEqual(
    ofList((ids) => ids.slice(0, -1)),
    [`relation ${headers} last: is 2 below the tip`, `value ${headers} length: 3`],
  );
  assert.ok(ofList((ids) => ids.toSpliced(1, 1)).includes(`relation ${headers} order: descending, with gaps`));
  assert.deepEqual(
    regression<object>(healthy, "GET /network/info", (body) => ({ ...body, n_peers: 2 })),
    ["value GET /network/info n_peers: 2"],
  );
});

test("the shape of an answer doesn't depend on its ids or the length of its lists", () => {
  const shape = (id: string, items: number) => {
    const body = { notes: { [id.repeat(64)]: { value: items } }, peers: Array(items).fill("x"), gone: null };
    return byName(joinFacts(shapeOf([{ route: "GET /x", variant: "", status: 200, body }])));
  };
  assert.deepEqual(shape("a", 1), shape("b", 3));
  assert.equal(shape("a", 1).get("fields GET /x"), "gone, notes, peers");
  assert.equal(shape("a", 1).get("fields GET /x notes.*"), "value");
});

test("a field that has become null changes a fact", async () => {
  const changed = regression<object>(await recording(), "GET /cryptarchia/info", (body) => ({ ...body, slot: null }));
  assert.deepEqual(changed, ["relation GET /cryptarchia/info slot: is null"]);
});

test("a probe samples its last node only after a restart, and compares that node's constants with another's", async () => {
  const restarting = must(probesFor(3, 20)[0], "a probe scenario");
  let sampler: Sampler | undefined;
  const observe = (ctx: RunContext) => (sampler = new Sampler(ctx)).run();
  const { events } = await simulate(restarting, { seed: "1", observer: { name: "sampler", observe } });
  const { snapshots, known } = must(sampler, "the sampler");
  const restarted = events.filter((event) => event.type === "node.started").filter(({ start }) => start > 1);
  assert.deepEqual(
    restarted.map(({ node }) => node),
    ["validator-2"],
  );
  const forgetting = snapshots.map((one) => ({
    ...one,
    answers: one.answers.map((answer) =>
      one.node === "validator-2" && answer.route === "GET /cryptarchia/info"
        ? { ...answer, body: { ...(answer.body as object), mode: "Lost" } }
        : answer,
    ),
  }));
  const [healthy, changed] = [snapshots, forgetting].map((all) => factsOf({ snapshots: all, known }, "/info"));
  const subject = "relation GET /cryptarchia/info mode across nodes";
  assert.deepEqual([healthy?.get(subject), changed?.get(subject)], ["is the same", "differs"]);
});
