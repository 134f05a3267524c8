import assert from "node:assert/strict";
import { test } from "node:test";
import { PROBED_BUGS } from "../../../lib/cli/node-doctor/probe-cache.ts";
import { builtIn } from "../../../lib/cli/registry.ts";
import { notJudged } from "../../../lib/expectations/judging/judgements.ts";
import { isLikelyIn, knownFaultsFor, withAbsentFaults } from "../../../lib/expectations/judging/known-faults.ts";
import { judgeViolations, merged } from "../../../lib/expectations/judging/violations.ts";
import { type KnownFault, type Probes, recognises } from "../../../lib/model/node/known-fault.ts";
import type { Plan } from "../../../lib/model/plan.ts";
import type { Violation } from "../../../lib/model/verdict.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { logosProtocol } from "../../../lib/nodes/logos/protocol.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import type { KnownBugOptions } from "../../../lib/scenario/builder/known-faults.ts";
import { planOf, Recording } from "../../support/recording.ts";
import { mesh } from "../../support/steps.ts";

const FAULT: KnownFault = {
  id: "short-fall",
  title: "the height falls a little at a restart",
  expectation: "chain-rules",
  kind: "height-fell",
  where: { after: "restart", blocks: { atLeast: 1, atMost: 3 }, said: { pattern: "^uncle" } },
  upstream: "acme/node#1",
};
const { id, title, upstream } = FAULT;

function fall(fields: Violation["fields"] = {}, rest: Partial<Violation> = {}): Violation {
  const usual = { after: "restart", blocks: 2, said: "uncle refused" };
  return { kind: "height-fell", text: "it fell", node: "validator-0", fields: { ...usual, ...fields }, ...rest };
}

function recorded(changes: Partial<Plan> = {}): Recording {
  return new Recording(planOf({ validators: 2, executors: 0 }, changes));
}

function judged(violations: readonly Violation[], fault = FAULT, recording = recorded(), warnings: Violation[] = []) {
  const evidence = { ...recording.evidence(), knownFaults: [fault] };
  return judgeViolations(evidence, { facts: "all was read", figures: {}, violations, warnings });
}

test("findings of a known bug are counted, and neither fail nor warn", () => {
  const judgement = judged([fall(), fall()], FAULT, recorded(), [fall({}, { count: 5 })]);
  assert.equal(judgement.outcome, "passed");
  assert.deepEqual(judgement.known, [{ id, title, upstream, count: 7 }]);
  assert.equal(judgement.warnings, undefined);
});

test("a finding that misses one condition of a known bug is new, however many known findings precede it", () => {
  const others = [
    fall({ after: "pause" }),
    fall({ blocks: 4 }),
    fall({ blocks: 0 }),
    fall({ blocks: "2" }),
    fall({ said: "no uncle" }),
    fall({}, { kind: "final-block-fell" }),
    fall({}, { fields: { after: "restart", blocks: 2 } }),
  ];
  for (const other of others) {
    const judgement = judged([...Array.from({ length: 30 }, () => fall()), other]);
    assert.deepEqual([judgement.outcome, judgement.violations, judgement.known?.[0]?.count], ["failed", [other], 30]);
  }
});

test("a plan can choose to fail on known bugs, and the summary then lists new bugs first", () => {
  const strict = recorded({ failOnKnownFaults: true });
  assert.equal(judged([], FAULT, strict, [fall()]).summary, "known bug short-fall: it fell");
  assert.equal(judged([fall(), fall({ blocks: 9 })], FAULT, strict).summary, "it fell, and 1 more");
});

test("a listed known bug is unconfirmed in other builds, and counts as new from the release that fixes it", () => {
  const fault = { ...FAULT, confirmedIn: ["0.3.1", "abcdef012"], fixedIn: "0.3.4" };
  const on = (version?: string) => {
    const recording = version === undefined ? recorded() : recorded().at(0, "build.found", { version });
    const [known] = judged([fall()], fault, recording).known ?? [];
    return known === undefined ? "new" : known.unconfirmed ? "unconfirmed" : "known";
  };
  for (const version of ["0.3.1", "0.0.0+abcdef0", "0.0.0+abcdef012345"]) assert.equal(on(version), "known", version);
  for (const version of ["0.3.3", "0.3.4-rc.1", "0.0.0", "0.0.0+1234567", undefined]) {
    assert.equal(on(version), "unconfirmed", version);
  }
  for (const version of ["0.3.4", "0.3.10", "1.0.0+abcdef0"]) assert.equal(on(version), "new", version);
});

test("after an upgrade, a finding belongs to the build that its node ran at that time", () => {
  const recording = recorded().at(0, "build.found", { version: "0.3.1" });
  for (const [i, version] of ["0.3.1", "0.3.4"].entries()) {
    const program = { name: version, version };
    recording.at(i * 9_000, "node.started", { node: "validator-0", start: i + 1, handle: "", by: "run", program });
  }
  const fault = { ...FAULT, confirmedIn: ["0.3.1"], fixedIn: "0.3.4" };
  const outcome = (atMs?: number) => judged([fall({}, { atMs })], fault, recording).outcome;
  assert.deepEqual([outcome(5_000), outcome(10_000), outcome()], ["passed", "failed", "failed"]);
});

test("a scenario's known bug applies only to its own check, which warns if it ran and the bug didn't occur", () => {
  const evidence = recorded({ knownFaults: [FAULT] }).evidence();
  assert.deepEqual([knownFaultsFor(evidence, "chain-rules"), knownFaultsFor(evidence, "ledger")], [[FAULT], []]);
  const warned = (judgement = judged([]), name = "chain-rules") => withAbsentFaults(judgement, evidence, name).warnings;
  assert.match(warned()?.[0]?.text ?? "", /^the known bug short-fall didn't occur/);
  assert.equal(warned(judged([fall()])), undefined);
  assert.equal(warned(notJudged("no evidence")), undefined);
  assert.equal(warned(judged([]), "ledger"), undefined);
});

const WRITTEN: KnownBugOptions = {
  title,
  expectation: "chain-rules",
  kind: "height-fell",
  where: { said: /^uncle/gi },
};

test("a plan has fields for known bugs only if the scenario or a flag sets them", () => {
  const planned = (builder = mesh(), failOnKnownFaults = false) =>
    resolve(builder.build(), { drawnSeed: "1", failOnKnownFaults }, builtIn().registry).plan;
  assert.deepEqual(
    Object.keys(planned()).filter((key) => /known/i.test(key)),
    [],
  );
  assert.deepEqual(planned(mesh().knownBug(id, WRITTEN)).knownFaults, [
    { ...WRITTEN, id, where: { said: { pattern: "^uncle", flags: "i" } } },
  ]);
  assert.equal(planned(mesh().failOnKnownBugs()).failOnKnownFaults, true);
  assert.deepEqual(
    planned(mesh().knownFault(id, WRITTEN).failOnKnownFaults()),
    planned(mesh().knownBug(id, WRITTEN).failOnKnownBugs()),
    "the former names give the same plan",
  );
  assert.equal(planned(mesh(), true).failOnKnownFaults, true);
});

test("a known bug that is malformed, or could cover any finding of its kind, is refused", () => {
  const wrong: [object, RegExp][] = [
    [{ where: {} }, /where has no condition/],
    [{ where: undefined }, /not an object with conditions/],
    [{ where: { said: /.*/ } }, /matches nearly any text/],
    [{ where: { blocks: {} } }, /where\.blocks.* is not a condition/],
    [{ where: { blocks: { atLeast: 3, atMost: 1 } } }, /no number is at least 3 and at most 1/],
    [{ expectation: "chain-rule" }, /Did you mean.*chain-rules/],
    [{ expectation: "steps" }, /a failed step ends the steps/],
    [{ title: "two\nlines" }, /not one line of text/],
    [{ kinds: "x" }, /has no option "kinds"/],
  ];
  for (const [change, message] of wrong) {
    assert.throws(
      () =>
        mesh()
          .knownBug(id, { ...WRITTEN, ...change })
          .build(),
      message,
    );
  }
  assert.throws(() => mesh().knownBug(id, WRITTEN).knownBug(id, WRITTEN).build(), /has the same name/);
});

test("each known bug of a node kind has a condition, a build and an expectation that exists", () => {
  const { nodeKinds, expectations } = builtIn().registry;
  const rows = [...nodeKinds.values()].flatMap(({ knownFaults = [] }) => knownFaults);
  assert.ok(rows.length > 0);
  for (const { id, where, anyOf = [{}], confirmedIn, expectation } of rows) {
    const hasCondition = anyOf.every((more) => Object.keys({ ...where, ...more }).length > 0);
    assert.ok(hasCondition && confirmedIn.length > 0 && expectations.has(expectation), id);
  }
});

test("a known bug that is fixed in a release candidate also counts as fixed in the final release", () => {
  const fault = { ...FAULT, fixedIn: "0.4.0-rc.2" };
  const on = (version: string) => judged([fall()], fault, recorded().at(0, "build.found", { version })).outcome;
  for (const version of ["0.3.6", "0.4.0-rc.1"]) assert.equal(on(version), "passed", version);
  for (const version of ["0.4.0-rc.2", "0.4.0-rc.10", "0.4.0", "0.4.1"]) assert.equal(on(version), "failed", version);
});

test("--retire-bug makes that bug fail on every build, even if it is only a warning, and affects no others", () => {
  for (const version of ["0.0.0", "0.3.4"]) {
    const retired = recorded({ retiredFaults: [id] }).at(0, "build.found", { version });
    const { outcome, summary, known } = judged([], { ...FAULT, fixedIn: "0.3.4" }, retired, [fall()]);
    assert.deepEqual([outcome, summary, known], ["failed", "retired bug short-fall is back: it fell", undefined]);
  }
  assert.equal(judged([fall()], FAULT, recorded({ retiredFaults: ["other"] })).outcome, "passed");
});

test("retiring a known bug of real nodes doesn't change the plans of embedded nodes", () => {
  const on = (nodeKind: string) =>
    resolve(mesh().build(), { drawnSeed: "1", nodeKind, retiredFaults: ["rival-blocks"] }, builtIn().registry).plan;
  assert.deepEqual([on("logos").retiredFaults, on("embedded").retiredFaults], [["rival-blocks"], undefined]);
});

test("a known bug of old releases counts as new in a build from source", () => {
  const fault = { ...FAULT, fixedIn: "0.3.0-rc.1", onlyInReleases: true } as const;
  const on = (version: string) => judged([fall()], fault, recorded().at(0, "build.found", { version })).outcome;
  assert.deepEqual(["0.2.2+abcdef0", "0.0.0+abcdef0", "0.3.0"].map(on), ["passed", "failed", "failed"]);
});

test("a known bug fails the run if the build is treated as a release that has fixed the bug", () => {
  const on = (treatedAs: string) => {
    const recording = recorded().at(0, "build.found", { version: "0.0.0+1234567", treatedAs });
    return judged([fall()], { ...FAULT, fixedIn: "0.4.0-rc.2" }, recording).outcome;
  };
  assert.deepEqual(["August 2026", "0.3.6", "0.4.0-rc.2"].map(on), ["passed", "passed", "failed"]);
});

test("a known bug of real nodes is recognised whatever the node's error text, unless a known text points to another cause", () => {
  const known = (kind: string, fields: Violation["fields"]) =>
    LOGOS_KNOWN_FAULTS.find((one) => recognises(one, { kind, text: "", fields }))?.id;
  const fell = (fields: Violation["fields"]) => known("height-fell-over-restart", fields);
  assert.equal(fell({ refusedFor: null, lostAtUncle: true }), "uncle-after-restart");
  assert.equal(fell({ refusedFor: null }), undefined);
  const line = logosProtocol.readLine?.(
    "ERROR chain: Error processing block: Invalid uncle 0x01: parent not on the chain",
  );
  const refusedFor = line?.type === "refused" ? line.reason : null;
  assert.deepEqual([fell({ refusedFor, lostAtUncle: true }), fell({ refusedFor })], ["uncle-after-restart", undefined]);
  assert.equal(fell({ refusedFor: "InvalidProof", lostAtUncle: true }), undefined);
  const unheard = (usualError: string | null) => known("unheard", { downMs: 500, heardBefore: 0, usualError });
  assert.deepEqual([null, "failed dial"].map(unheard), ["unheard-after-restart", undefined]);
  const refused = (flaw: string, status = 500) => known("status-5xx", { flaw, status, said: "other words" });
  assert.equal(refused("larger-than-block"), "too-large-is-500");
  assert.equal(refused("message-too-long"), "too-large-is-500");
  assert.deepEqual([refused("no-inputs"), refused("larger-than-block", 503)], [undefined, undefined]);
});

const LISTED = { ...FAULT, confirmedIn: ["0.3.1", "abcdef012"], fixedIn: "0.3.4" };
const PULL_REQUEST = "0.0.0+1234567";

function onBuild(version: string, probes: Probes, changes: Partial<Plan> = {}) {
  return judged([fall()], LISTED, recorded(changes).at(0, "build.found", { version, probes }));
}

test("a probe decides whether a build has a known bug, and only a clean probe makes the bug fail", () => {
  assert.deepEqual(onBuild(PULL_REQUEST, { [id]: "present" }).known, [{ id, title, upstream, count: 1 }]);
  assert.equal(onBuild(PULL_REQUEST, { [id]: "undecided" }).known?.[0]?.unconfirmed, true);
  for (const version of [PULL_REQUEST, "0.3.1"]) {
    const { outcome, summary } = onBuild(version, { [id]: "absent" }, { toleratedFaults: ["all"] });
    assert.deepEqual(
      [outcome, summary],
      [
        "failed",
        'looks like known bug short-fall, but this build passed its probe (if it has a part of the bug, add tolerateBug: ["short-fall"] to the project file): it fell',
      ],
    );
  }
});

test("a bug that is tolerated by its name is excused despite a clean probe", () => {
  assert.equal(onBuild(PULL_REQUEST, { [id]: "absent" }, { toleratedFaults: [id] }).outcome, "passed");
});

test("a build that brings a fixed bug back fails, although its probe finds the bug", () => {
  assert.equal(onBuild("0.3.5", { [id]: "present" }).outcome, "failed");
});

test("a race is excused only where it is confirmed or tolerated, and the failure gives the line to add", () => {
  assert.equal(onBuild("0.0.0+abcdef0", {}).outcome, "passed");
  assert.match(
    onBuild(PULL_REQUEST, {}).summary,
    /^looks like known bug short-fall .*tolerateBug: \["short-fall"\].*: it fell$/,
  );
  const tolerating = (name: string, version = PULL_REQUEST) =>
    onBuild(version, {}, { toleratedFaults: [name] }).outcome;
  assert.deepEqual([tolerating(id), tolerating("all"), tolerating("other")], ["passed", "passed", "failed"]);
  assert.equal(tolerating(id, "0.3.4"), "failed", "that release has the fix");
  assert.equal(onBuild(PULL_REQUEST, {}, { toleratedFaults: [id], retiredFaults: [id] }).outcome, "failed");
});

test("a warning that looks like an unconfirmed race stays a warning", () => {
  const recording = recorded().at(0, "build.found", { version: PULL_REQUEST, probes: {} });
  const { outcome, warnings, known } = judged([], LISTED, recording, [fall()]);
  assert.deepEqual([outcome, known], ["passed", undefined]);
  assert.match(warnings?.[0]?.text ?? "", /^looks like known bug short-fall/);
});

test("a plan that fails on known bugs also fails on a warning that looks like one", () => {
  const recording = recorded({ failOnKnownFaults: true }).at(0, "build.found", { version: PULL_REQUEST, probes: {} });
  assert.equal(judged([], LISTED, recording, [fall()]).outcome, "failed");
});

test("a race is presumed in a release that is older than one which has it, but not in a later release", () => {
  const { fixedIn: _, ...unfixed } = LISTED;
  const on = (version: string, fault: KnownFault) =>
    judged([fall()], fault, recorded().at(0, "build.found", { version, probes: {} })).outcome;
  assert.deepEqual([on("0.3.0", unfixed), on("0.3.2", unfixed), on("0.3.2", LISTED)], ["passed", "failed", "passed"]);
});

test("in a network of two builds, a known bug is excused only on the nodes whose build has it", () => {
  const recording = recorded();
  for (const [i, probe] of (["present", "absent"] as const).entries()) {
    const program = { name: probe, version: PULL_REQUEST, probes: { [id]: probe } };
    recording.at(0, "node.started", { node: `validator-${i}`, start: 1, handle: "", by: "run", program });
  }
  const on = (node: string) => judged([fall({}, { node })], LISTED, recording).outcome;
  assert.deepEqual(["validator-0", "validator-1"].map(on), ["passed", "failed"]);

  const both = ["validator-0", "validator-1"].map((node) => fall({}, { node }));
  for (const findings of [both, both.toReversed()]) {
    const kept = merged({ ...recording.evidence(), knownFaults: [LISTED] }, findings, () => "one cause");
    assert.equal(judged(kept, LISTED, recording).outcome, "failed", "the excused finding stands for no other");
  }
});

test("a comparison presumes that an old build from source has a known bug, unless its probe is clean", () => {
  const likely = (version: string, probes: Probes) => isLikelyIn(LISTED, { version, probes });
  assert.deepEqual([likely(PULL_REQUEST, {}), likely(PULL_REQUEST, { [id]: "absent" })], [true, false]);
  assert.deepEqual([likely("0.3.2", {}), likely("0.3.2", { [id]: "present" })], [false, true]);
});

test("--tolerate-bug changes only the plans of real nodes, and refuses an unknown name", () => {
  const on = (nodeKind: string, ...toleratedFaults: string[]) =>
    resolve(mesh().build(), { drawnSeed: "1", nodeKind, toleratedFaults }, builtIn().registry).plan.toleratedFaults;
  assert.deepEqual([on("logos", "wallet-behind"), on("logos", "all")], [["wallet-behind"], ["all"]]);
  assert.equal(on("embedded", "wallet-behind", "all"), undefined);
  assert.throws(() => on("logos", "walet-behind"), /no known bug "walet-behind" to tolerate/);
});

test("each probe belongs to a known bug", () => {
  for (const name of PROBED_BUGS)
    assert.ok(
      LOGOS_KNOWN_FAULTS.some((fault) => fault.id === name),
      name,
    );
});
