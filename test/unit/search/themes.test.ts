import assert from "node:assert/strict";
import { test } from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { epochSlots } from "../../../lib/model/node/chain-definition.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { Scenarios } from "../../../lib/search/compare/scenarios.ts";
import { calmNetwork } from "../../../lib/search/explore/subject.ts";
import { actionsOf } from "../../../lib/search/generate/actions.ts";
import { chaosOf, documentOf, faultsOf } from "../../../lib/search/generate/document.ts";
import { drawScenario } from "../../../lib/search/generate/draw.ts";
import { endOf, RECONNECT_MS } from "../../../lib/search/generate/episodes.ts";
import type { Planner } from "../../../lib/search/generate/planner.ts";
import { possibleFaults, type Space, spaceOf } from "../../../lib/search/generate/space.ts";
import { transfers } from "../../../lib/search/generate/themes/basic.ts";
import { carriedThemes } from "../../../lib/search/generate/themes/carried.ts";
import { FIRST_ROUND, LONG_THEMES, OPENING } from "../../../lib/search/generate/themes/opening.ts";
import { smallestSpace } from "../../../lib/search/generate/themes/smallest.ts";
import { THEMES } from "../../../lib/search/generate/themes/themes.ts";
import { chaosIn } from "../../../lib/workloads/faults/foresee.ts";
import { FAULT_KINDS } from "../../../lib/workloads/faults/kinds.ts";
import { FLAWS } from "../../../lib/workloads/traffic/operations/flaws.ts";
import { OPERATION_KINDS } from "../../../lib/workloads/traffic/operations/kinds.ts";
import { SLOW } from "../../support/marks.ts";
import { plannerOf, registry } from "./support.ts";

const ERAS = ["short-epochs", "transfers", "eras"];

const { written } = calmNetwork({ drawnSeed: "1" }, registry);
const planner = plannerOf(written);
const calm = planner.resolve(written.document);
const space = spaceOf(documentOf(calm.plan, undefined, registry), calm, {}, true);
const draw = (...mix: string[]) => drawScenario(space, { family: "1", trial: "1" }, planner, mix).document;

test("every kind of fault has a search theme, and themes refer only to existing themes, dependencies first", () => {
  // The theme for Blend providers schedules the faults `declare` and `withdraw` itself, so it doesn't list them.
  const drawn: readonly string[] = [...THEMES.flatMap(({ faults = [] }) => faults), "declare", "withdraw"];
  assert.deepEqual(
    Object.keys(FAULT_KINDS).filter((kind) => !drawn.includes(kind)),
    [],
  );
  const names = THEMES.map(({ name }) => name);
  assert.equal(new Set(names).size, names.length);
  for (const [i, { name, buildsOn = [], excludes = [] }] of THEMES.entries()) {
    assert.ok(
      buildsOn.every((other) => names.slice(0, i).includes(other)) && excludes.every((other) => names.includes(other)),
      name,
    );
  }
});

test("each search theme is either marked as long, or appears once in the first round", () => {
  assert.deepEqual([...FIRST_ROUND, ...LONG_THEMES].flat().sort(), THEMES.map(({ name }) => name).sort());
});

test("none of a search's first trials has two themes that exclude each other", () => {
  for (const { name, excludes = [] } of THEMES) {
    assert.ok(!OPENING.some((trial) => trial.includes(name) && excludes.some((other) => trial.includes(other))), name);
  }
});

test("a trial has only the traffic and the faults of its themes, and one theme doesn't change another's random choices", () => {
  const alone = draw("transfers");
  assert.deepEqual([alone.workloads.map(({ kind }) => kind), faultsOf(alone)], [["transactions"], []]);
  const mixed = draw("transfers", "messages", "bad-time");
  assert.deepEqual(mixed.workloads[0], alone.workloads[0]);
  assert.deepEqual(new Set(faultsOf(mixed).map(({ kind }) => kind)), new Set(["pause", "clock-offset"]));
});

test("a search skips a theme that the nodes don't support and themes that depend on it, and says why", () => {
  const narrow = { name: "narrow", about: "", needs: ["link.bandwidth" as const] };
  const { themes, leftOut } = carriedThemes(space, planner, [
    transfers,
    narrow,
    { name: "top", about: "", buildsOn: ["narrow"] },
  ]);
  const why = "these nodes on the backend sim lack link.bandwidth";
  assert.deepEqual([themes, leftOut], [[transfers], { narrow: why, top: why }]);
});

const drawsOf = (length: number, ...mix: string[]) =>
  Array.from({ length }, (_, i) => drawScenario(space, { family: `${i}`, trial: `${i}` }, planner, mix));

test(
  'the search theme "long-absence" stops any node or a majority, briefly or past finality, alone or during another fault',
  SLOW,
  () => {
    const all = drawsOf(20, "long-absence");
    assert.ok(all.every(({ refused }) => !refused.includes("NR-PLAN-QUORUM")));
    const stories = all.map(({ document }) => faultsOf(document));
    const absences = stories.flatMap((faults) => faults.slice(-1));
    const lengths = absences.map((fault) => ("forMs" in fault ? fault.forMs : 0) / calm.forecast.blockIntervalMs);
    assert.ok(Math.min(...lengths) < 3 && Math.max(...lengths) > calm.plan.consensus.k, lengths.join());
    assert.ok(absences.some(({ targets }) => Array.isArray(targets) && targets.join() === "validator-0"));
    assert.ok(all.some(({ document }) => chaosOf(document).allowsQuorumLoss));
    assert.deepEqual(new Set(stories.map(({ length }) => length)), new Set([1, 2]));
  },
);

test('the search theme "crowd" adds nodes that all join at once', () => {
  const { plan } = planner.resolve(draw("crowd"));
  const late = plan.topology.nodes.filter(({ joinsLate }) => joinsLate).map(({ name }) => name);
  assert.ok(late.length >= 3);
  assert.deepEqual(
    chaosOf(plan).faults.map(({ kind, targets }) => [kind, targets]),
    [["join", late]],
  );
});

test('the search theme "blackout" hits all nodes at once', () => {
  const document = draw("blackout");
  const [outage, ...more] = faultsOf(document);
  const names = planner.resolve(document).plan.topology.nodes.map(({ name }) => name);
  assert.deepEqual([outage?.targets, more], [names, []]);
});

test('the search theme "blackout" cuts the power only if no blobs would lose all their shares', () => {
  const cutsPower = (...mix: string[]) =>
    Array.from({ length: 12 }, (_, i) => drawScenario(space, { family: "1", trial: `${i}` }, planner, mix).document)
      .flatMap(faultsOf)
      .some(({ kind }) => kind === "power-cut");
  assert.deepEqual([cutsPower("blackout"), cutsPower("blobs", "blackout")], [true, false]);
});

test("in a search trial, a node joins or is wiped only once the chain has many long messages to download", () => {
  const [arrival] = faultsOf(draw("large-messages"));
  assert.match(String(arrival?.kind), /^(join|wipe)$/);
  assert.ok(Number(arrival?.atMs) >= 20 * calm.forecast.blockIntervalMs);
});

test("a search simulates embedded nodes only if it runs no other executable, and its refusals point to no source line of nomos-run", () => {
  const kindOfFile = () => "reference";
  const own = { drawnSeed: "1", nodeBinary: "/bin/nomos-run", nodeBinaryKind: kindOfFile(), kindOfFile };
  const networks = [
    calmNetwork({ drawnSeed: "1" }, registry),
    calmNetwork({ drawnSeed: "1" }, registry, true),
    calmNetwork(own, registry),
  ];
  assert.deepEqual(
    networks.map((one) => resolve(one.written, one.settings, registry).plan.deployer),
    ["sim", "local", "local"],
  );
  assert.throws(
    () => calmNetwork({ ...own, deployer: "sim" }, registry),
    ({ message }: Error) => message.includes("NR-PLAN-PROGRAM") && !message.includes("subject.ts"),
  );
});

function forRealNodes() {
  const { written: real, settings } = calmNetwork({ drawnSeed: "1", nodeKind: "logos" }, registry);
  const first = resolve(real, settings, registry);
  const logos: Planner = {
    resolve: (document, options) =>
      resolve({ ...real, document }, { drawnSeed: "1", nodeKind: "logos", ...options }, registry),
    kindOf: () => must(registry.nodeKinds.get("logos"), "the node kind"),
  };
  const build = { refusedSettings: [], lacks: [] };
  const inRealTime = { ...spaceOf(documentOf(first.plan, undefined, registry), first, {}, false), build };
  return { first, logos, inRealTime };
}

test(
  "a search's first round covers every short theme and every kind of fault, operation and invalid transaction, except huge bursts",
  SLOW,
  () => {
    const { first, logos, inRealTime } = forRealNodes();
    const documents = FIRST_ROUND.filter((row) => !row.includes("blobs")).map((row) => {
      const mix = row.includes("eras") ? ERAS : row;
      const { themes, document, lastProblem } = drawScenario(
        smallestSpace(inRealTime, first),
        { family: "1", trial: "1" },
        logos,
        mix,
      );
      assert.deepEqual(themes.toSorted(), mix.toSorted(), `${mix}: ${lastProblem}`);
      return document;
    });
    for (const document of documents.filter(({ chain }) => chain?.epoch)) {
      const { plan } = logos.resolve(document);
      const epochs = plan.durationMs / (epochSlots(plan) * plan.consensus.slotMs);
      assert.ok(epochs > 3, `the planner has raised k to ${plan.consensus.k}, which leaves ${epochs} epochs`);
    }
    const offering = documents.find(({ workloads }) => workloads.some(({ kind }) => kind === "test-peer"));
    assert.equal(offering?.chain?.settings?.uncleWindow, 12);
    assert.match(JSON.stringify(offering?.workloads), /copy-before-download/);
    const sent = documents.flatMap(actionsOf).flatMap(({ action }) => [action["kind"], action["flaw"]]);
    const had = new Set([...sent, ...documents.flatMap(faultsOf).map(({ kind }) => kind)]);
    const all = [...OPERATION_KINDS, ...FLAWS, ...possibleFaults(first), "declare", "withdraw"];
    assert.deepEqual(
      all.filter((name) => !had.has(name)),
      ["count-burst"],
    );
    assert.ok(documents.every(({ expectations }) => expectations.every(({ kind }) => kind !== "liveness")));
  },
);

test("the first round gives blocks room for more transactions only if the build is known to have eras", () => {
  const { logos, inRealTime } = forRealNodes();
  const settingsFor = (more: object) =>
    smallestSpace({ ...inRealTime, ...more }, logos.resolve(inRealTime.base)).base.chain?.settings?.blockTransactions;
  const builds = [{ build: { refusedSettings: [], lacks: [] } }, { build: { refusedSettings: [], lacks: ["eras"] } }];
  assert.deepEqual([...builds, { build: undefined }].map(settingsFor), [2_048, undefined, undefined]);
});

test("a mixed network of logos nodes lasts four epochs, also if the planner raises k", () => {
  const { logos, inRealTime } = forRealNodes();
  const builds = { old: { name: "old", nodes: [] }, new: { name: "new", nodes: [], mayBeTwin: true } } as const;
  const job = new Scenarios(inRealTime, builds, logos).acrossEpochs()?.jobFor("mixed", 1);
  assert.equal(job?.type, "document");
  const { plan } = logos.resolve({ ...job.document, programs: [builds.old, builds.new] });
  const epochs = plan.durationMs / (epochSlots(plan) * plan.consensus.slotMs);
  assert.ok(epochs >= 4, `k is ${plan.consensus.k}, which leaves ${epochs} epochs`);
});

test("an upgrade within a trial on logos nodes leaves time for its rollback", () => {
  const { logos, inRealTime } = forRealNodes();
  const builds = { old: { name: "old", nodes: [] }, new: { name: "new", nodes: [], mayBeTwin: true } } as const;
  const { document } = drawScenario(inRealTime, { family: "1", trial: "1" }, logos, ["payments"]);
  const short = { ...document, durationMs: 30_000 };
  const job = new Scenarios(inRealTime, builds, logos).upgradeWithin(short)?.jobFor("mixed", 1);
  assert.equal(job?.type, "document");
  const { plan } = logos.resolve({ ...job.document, programs: [builds.old, builds.new] });
  // The run's duration was computed for the scenario's own pause between upgrades, so planning must not lengthen that
  // pause: the rollback would come too late.
  assert.deepEqual(chaosOf(plan).faults, chaosOf(job.document).faults);
});

test(
  "all of a search's first trials can be generated for logos nodes, with time to reconnect between faults",
  SLOW,
  () => {
    const { first, logos, inRealTime } = forRealNodes();
    const seeds = { family: "1", trial: "1" };
    for (const names of [...new Set(OPENING)].filter((some) => !some.includes("blobs"))) {
      const mix = THEMES.filter(({ name }) => names.includes(name)).flatMap(({ name, buildsOn = [] }) => [
        ...buildsOn,
        name,
      ]);
      assert.deepEqual(drawScenario({ ...inRealTime, isOnFastClock: true }, seeds, logos, mix).themes, [
        ...new Set(mix),
      ]);
    }
    const windows = Array.from({ length: 12 }, (_, i) => {
      const { document } = drawScenario(inRealTime, { ...seeds, trial: `w${i}` }, logos, [
        "short-epochs",
        "other-settings",
      ]);
      return (document.chain?.settings?.uncleWindow ?? 0) / logos.resolve(document).plan.consensus.k;
    });
    assert.ok(Math.max(...windows) > 0 && Math.max(...windows) <= 0.6, windows.join());
    const calmTrials = ["1", "2", "3", "4", "5", "6"].map((trial) =>
      drawScenario(inRealTime, { ...seeds, trial }, logos, ["public-network"]),
    );
    assert.deepEqual(
      calmTrials.flatMap(({ themes }) => themes),
      [],
      "real time has no room for that theme",
    );
    assert.ok(new Set(calmTrials.map(({ document }) => document.nodeEnv?.["TOKIO_WORKER_THREADS"])).size > 1);
    const feeNotes = (mix: string[]) => drawScenario(inRealTime, seeds, logos, mix).document.wallets.ofNodes?.length;
    assert.deepEqual([feeNotes(["transfers"]), feeNotes(["messages"])], [3, undefined]);
    // The first network of this seed gives one node most of the stake.
    const lopsided = drawScenario(inRealTime, { family: "u1-4", trial: "u1-4" }, logos, ["long-absence"]);
    assert.deepEqual(lopsided.themes, ["long-absence"]);
    // Nodes often time out after a minute, so a node must be alone for less than that in some draws, and more in others.
    const aloneMs = Array.from({ length: 8 }, (_, i) => {
      const { document } = drawScenario(inRealTime, { family: `s${i}`, trial: `s${i}` }, logos, ["lone-start"]);
      assert.equal(document.chain?.settings?.downloadGivesUp, true, "only then does a node's download ever fail");
      const [cutEnds = 0, startsAt = 0] = faultsOf(document).map((fault) => endOf(fault, first.plan));
      return cutEnds - startsAt;
    });
    assert.ok(Math.min(...aloneMs) < 60_000 && aloneMs.filter((ms) => ms > 60_000).length >= 3, aloneMs.join());
    // With short epochs, a blackout can leave whole epochs without a block.
    const downEpochs = Array.from({ length: 6 }, (_, i) => {
      const own = { family: `b${i}`, trial: `b${i}` };
      const { document } = drawScenario(inRealTime, own, logos, ["short-epochs", "blackout"]);
      const plan = {
        ...first.plan,
        consensus: { ...first.plan.consensus, ...document.consensus },
        chain: document.chain,
      };
      const [downMs = 0] = faultsOf(document).map((fault) => endOf(fault, plan) - fault.atMs);
      return downMs / (epochSlots(plan) * plan.consensus.slotMs);
    });
    assert.ok(Math.max(...downEpochs) > 2, downEpochs.join());
    const bursts = Array.from({ length: 20 }, (_, i) =>
      drawScenario(inRealTime, { ...seeds, trial: `${i}` }, logos, ["bursts"]),
    );
    assert.deepEqual(
      new Set(bursts.flatMap(({ document }) => document.workloads[0]?.options["kinds"])),
      new Set(["payment", "byte-burst", "thread-burst", "count-burst"]),
    );
    const { document } = drawScenario({ ...inRealTime, faultCount: [4, 4] }, seeds, logos, ["partitions"]);
    const faults = faultsOf(document);
    assert.equal(faults.length, 4);
    for (const [i, { atMs }] of faults.entries()) {
      assert.ok(faults.slice(0, i).every((one) => endOf(one, first.plan) + RECONNECT_MS <= atMs));
    }
  },
);

test('the search theme "eras" takes a node away at a boundary, and drives for an epoch after the last one', () => {
  const { logos, inRealTime } = forRealNodes();
  for (const seed of ["1", "2", "3", "4"]) {
    const { document } = drawScenario(inRealTime, { family: seed, trial: seed }, logos, ERAS);
    const { plan } = logos.resolve(document);
    const epochMs = epochSlots(plan) * plan.consensus.slotMs;
    const boundaries = must(plan.chain?.eras, "the eras").map(({ epoch }) => epoch * epochMs);
    assert.ok(plan.durationMs >= Math.max(...boundaries) + epochMs, seed);
    const nearest = Math.min(
      ...chaosIn(plan, chaosOf(plan)).foreseen.map(({ at }) => Math.abs(at - Math.min(...boundaries))),
    );
    assert.ok(nearest < epochMs / 2, seed);
  }
});

test('a search leaves out the theme "eras" unless it has seen that the build has eras', () => {
  const { logos, inRealTime } = forRealNodes();
  const { build: _, ...unseen } = inRealTime;
  const offered = THEMES.filter(({ name }) => ERAS.includes(name));
  const leftOut = (one: Space) => Object.keys(carriedThemes(one, logos, offered).leftOut);
  const older = { ...unseen, build: { refusedSettings: [], lacks: ["eras" as const] } };
  assert.deepEqual([inRealTime, unseen, older].map(leftOut), [[], ["eras"], ["eras"]]);
});
