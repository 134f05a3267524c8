import assert from "node:assert/strict";
import test from "node:test";
import { dataAvailability } from "../../../lib/expectations/data-availability.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import { foldBlobs } from "../../../lib/model/evidence/folds/blobs.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 2, executors: 1 });
const judge = (recording: Recording) => dataAvailability.judge(recording.evidence(), optionsOf(dataAvailability));

const GOOD: EventData<"blob.read">["holders"] = [
  { node: "validator-0", share: 0, outcome: "good" },
  { node: "validator-1", share: 1, outcome: "good" },
];

/**
 * Records one channel with an inscription, and `blobs` blobs in block 2 except those in `without`. `read` gives the
 * result of reading each one back.
 */
function run(
  blobs: number,
  options: {
    without?: readonly number[];
    inscribed?: boolean;
    /** Time of the first blob, in ms. */
    from?: number;
    /** True if each blob is dispersed again with other bytes. The retries reach at most an abandoned block. */
    retried?: boolean;
    meanwhile?: (recording: Recording) => void;
    read?: (n: number) => Partial<EventData<"blob.read">> | null;
  } = {},
): Recording {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  recording.at(3_600, "inscription.submitted", {
    workload: "data-availability",
    channel: "c",
    message: "m",
    tx: "t",
    node: "validator-0",
    intended: 3_600,
  });
  recording.at(3_605, "inscription.accepted", { channel: "c", message: "m" });
  const messages = options.inscribed === false ? [] : [{ channel: "c", id: "m", blob: null as string | null }];
  for (let n = 0; n < blobs; n++) {
    const intended = (options.from ?? 3_610) + n;
    recording.at(intended, "blob.planned", { workload: "data-availability", n, channel: "c", intended, size: 248 });
    recording.at(intended, "blob.submitted", {
      workload: "data-availability",
      n,
      channel: "c",
      node: "executor-0",
      intended,
    });
    recording.at(intended + 9, "blob.dispersed", {
      workload: "data-availability",
      n,
      blob: `blob${n}`,
      message: `m${n}`,
      node: "executor-0",
      data: `digest${n}`,
    });
    if (options.retried) {
      const retry = { workload: "data-availability", n, blob: `retry${n}`, message: null, node: "executor-0" };
      recording.at(intended + 9, "blob.dispersed", { ...retry, data: `other${n}` });
    }
    if (!options.without?.includes(n)) messages.push({ channel: "c", id: `m${n}`, blob: `blob${n}` });
  }
  const retry = { channel: "c", id: "again", blob: "retry0" };
  if (options.retried) recording.block(2, { branch: "side", parent: "b1", on: ["validator-1"], messages: [retry] });
  recording.block(2, { messages });
  for (let height = 3; height <= 30; height++) recording.block(height);
  for (let n = 0; n < blobs; n++) {
    const read = options.read ? options.read(n) : {};
    if (options.without?.includes(n) || read === null) continue;
    recording.at(61_000, "blob.read", {
      blob: `blob${n}`,
      ok: true,
      why: "",
      data: `digest${n}`,
      holders: GOOD,
      ...read,
    });
  }
  options.meanwhile?.(recording);
  return recording.closed(30, 30);
}

test("the data-availability check passes when inscriptions and blobs are included and recovered", () => {
  const judgement = judge(run(100, { without: [7, 8, 9, 10, 11] }));
  assert.equal(judgement.outcome, "passed", judgement.summary);
  assert.equal(judgement.figures.included, 95);
  assert.equal(judgement.figures.readBack, 95);
});

test("the data-availability check fails when fewer than 95 % of the blobs are included, and names the missing ones", () => {
  const judgement = judge(run(100, { without: [7, 8, 9, 10, 11, 12] }));
  assert.equal(judgement.outcome, "failed");
  assert.match(
    judgement.findings[0] ?? "",
    /blob data-availability 7 on channel c was dispersed by executor-0 at 3.6s as blob7 but is in no canonical block/,
  );
});

test("the data-availability check fails when an inscription is not included", () => {
  const judgement = judge(run(10, { inscribed: false }));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.findings[0] ?? "", /channel c: its inscription m was accepted but is in no canonical block/);
});

/** Wipes the disks of these nodes, which return 2 s later. */
function wiped(recording: Recording, fault: string, target: string, t: number): Recording {
  return recording.at(t, "fault.started", { fault, kind: "wipe", target }).at(t + 2_000, "fault.ended", { fault });
}

test("a wipe excuses missing shares only of blobs that were sent before it", () => {
  const holders: EventData<"blob.read">["holders"] = GOOD.map((holder) => ({ ...holder, outcome: "missing" }));
  const lost = () => run(10, { from: 25_000, read: () => ({ holders }) });
  assert.equal(judge(lost()).outcome, "failed");
  assert.equal(judge(wiped(lost(), "f0", "validator-0, validator-1", 40_000)).outcome, "passed");
  assert.equal(judge(wiped(lost(), "f0", "validator-0, validator-1", 10_000)).outcome, "failed");
});

test("the data-availability check counts blobs as sent when no executor was running", () => {
  const recording = run(100);
  const events = recording.events.filter(
    (event) =>
      !(event.type === "blob.submitted" || event.type === "blob.dispersed" || event.type === "blob.read") ||
      ("n" in event ? event.n < 5 : Number(event.blob.slice(4)) < 5),
  );
  recording.events.splice(0, recording.events.length, ...events);
  for (let n = 5; n < 100; n++)
    recording.at(50_000, "blob.failed", { workload: "data-availability", n, why: "no executor is running" });
  const closed = recording.events.findIndex(({ type }) => type === "window.closed");
  recording.events.push(...recording.events.splice(closed, 1));
  recording.events.forEach((event, seq) => Object.assign(event, { seq }));
  const judgement = judge(recording);
  assert.equal(judgement.outcome, "failed", judgement.summary);
  assert.match(judgement.summary, /5 of 100 blobs included/);
});

test("the data-availability check fails when a blob can't be recovered, and names the holders of bad shares", () => {
  const holders: EventData<"blob.read">["holders"] = [
    { node: "validator-0", share: 0, outcome: "missing" },
    { node: "validator-1", share: 1, outcome: "corrupt" },
  ];
  const read = (n: number) => (n === 3 ? { ok: false, why: "2 shares needed, 0 are there", data: null, holders } : {});
  const judgement = judge(run(10, { read }));
  assert.equal(judgement.outcome, "failed");
  assert.match(
    judgement.findings[0] ?? "",
    /blob blob3 could not be recovered: .*; share 0 missing on validator-0; share 1 corrupt on validator-1/,
  );
});

test("the data-availability check attributes a missing share to the disk wipe that deleted it", () => {
  const holders: EventData<"blob.read">["holders"] = [
    { node: "validator-0", share: 0, outcome: "missing" },
    { node: "validator-1", share: 1, outcome: "missing" },
  ];
  const recording = run(10, { read: (n) => (n === 3 ? { ok: false, why: "none is there", data: null, holders } : {}) });
  wiped(recording, "f0", "validator-0", 1_000);
  wiped(recording, "f1", "validator-1", 30_000);
  const judgement = judge(recording);
  assert.match(
    judgement.findings[0] ?? "",
    /; share 0 missing on validator-0; share 1 missing on validator-1, whose disk was wiped at 30s$/,
  );
});

test("the data-availability check fails when a recovered blob differs from the original", () => {
  const judgement = judge(run(10, { read: (n) => (n === 3 ? { data: "other" } : {}) }));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.findings[0] ?? "", /blob blob3 came back as other, but digest3 was sent/);
});

test("the data-availability check fails on corrupt shares even if the blobs can be recovered without them", () => {
  const holders: EventData<"blob.read">["holders"] = [{ node: "validator-1", share: 1, outcome: "corrupt" }];
  const judgement = judge(run(10, { read: () => ({ holders }) }));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /; 10 of 10 shares lost or corrupted by validator-1 \(at most 0 % allowed\)$/);
  assert.deepEqual(judgement.findings, ["validator-1: 10 shares corrupt, starting with blob blob0, share 1"]);
});

test("the data-availability check blames a holder for a missing share only if it was up during dispersal", () => {
  const holders: EventData<"blob.read">["holders"] = [
    { node: "validator-0", share: 0, outcome: "good" },
    { node: "validator-1", share: 1, outcome: "missing" },
  ];
  const there = run(10, { read: () => ({ holders }), from: 25_000 });
  assert.match(judge(there).summary, /lost or corrupted by validator-1/);
  const early = run(10, { read: () => ({ holders }), from: 9_000 });
  assert.match(
    judge(early).summary,
    /lost or corrupted by validator-1/,
    "startup ended seconds ago, so it is no excuse",
  );
  const away = run(10, { read: () => ({ holders }), from: 25_000 });
  const after = away.events.findIndex(({ type }) => type === "node.answered") + 4;
  const pause = {
    v: 1,
    seq: away.events[after]?.seq ?? 0,
    t: 200,
    type: "node.paused",
    node: "validator-1",
    paused: true,
  };
  away.events.splice(after, 0, pause as never);
  assert.equal(judge(away).outcome, "passed", judge(away).summary);
  assert.equal(judge(run(10, { read: () => ({ holders }) })).outcome, "passed", "just after the start");
});

test("the data-availability check is inconclusive when blobs were not read back", () => {
  const judgement = judge(run(10, { read: () => null }));
  assert.equal(judgement.outcome, "inconclusive");
  assert.match(judgement.summary, /^10 included blobs not read back/);
});

test("the data-availability check is inconclusive without channels or blobs", () => {
  const empty = new Recording(plan).boot().block(1).opened(2, 1).block(2).closed(2, 2);
  assert.match(judge(empty).summary, /^no channel was opened/);
  assert.match(judge(run(0)).summary, /^no blob was sent/);
});

test("the data-availability check counts each holder's shares by result", () => {
  const holders = (n: number) => [
    { node: "validator-0", share: 0, outcome: "good" as const },
    { node: "validator-1", share: 1, outcome: n < 3 ? ("corrupt" as const) : ("good" as const) },
    { node: "executor-0", share: 2, outcome: n === 9 ? ("missing" as const) : ("unreachable" as const) },
  ];
  const { figures } = judge(run(10, { read: (n) => ({ holders: holders(n) }) }));
  const { sharesGood, sharesMissing, sharesCorrupt, sharesUnreachable } = figures;
  assert.deepEqual([sharesGood, sharesMissing, sharesCorrupt, sharesUnreachable], [17, 1, 3, 9]);
  assert.equal(figures["shares of validator-0"], "10 good");
  assert.equal(figures["shares of validator-1"], "7 good, 3 corrupt");
  assert.equal(figures["shares of executor-0"], "1 missing, 9 unreachable");
});

/** Judges a healthy run with one sampled blob. */
function sampled(
  holders: EventData<"blob.sampled">["holders"],
  read: Partial<EventData<"blob.sampled">> = {},
  options: Parameters<typeof run>[1] = {},
) {
  const recording = run(10, options);
  recording.at(30_000, "blob.sampled", { blob: "blob3", ok: true, why: "", data: "digest3", holders, ...read });
  return judge(recording);
}

test("the data-availability check fails when surviving holders don't return a sampled blob, and names those that lost shares", () => {
  const lost: EventData<"blob.read">["holders"] = [
    { node: "validator-0", share: 0, outcome: "missing" },
    { node: "validator-1", share: 1, outcome: "corrupt" },
    { node: "executor-0", share: 2, outcome: "unreachable" },
  ];
  const judgement = sampled(lost, { ok: false, why: "2 shares needed, 0 are there", data: null });
  assert.equal(judgement.outcome, "failed");
  assert.match(
    judgement.findings[0] ?? "",
    /blob blob3 at 30s: its surviving holders did not return it: .*; share 0 missing on validator-0/,
  );
  assert.equal(judgement.figures["from validator-0 validator-1"], "0 of 1 whole");
});

test("the data-availability check judges the samples when the run ended before blobs were read back", () => {
  const corrupt = { node: "validator-1", share: 1, outcome: "corrupt" as const };
  const judgement = sampled([...GOOD.slice(0, 1), corrupt], {}, { read: () => null });
  assert.match(judgement.summary, /; 1 of 2 shares lost or corrupted by validator-1 /);
  assert.equal(sampled(GOOD, { data: "other" }).outcome, "failed");
});

test("the data-availability check passes when faults make the holders of a sampled blob unreachable", () => {
  const away: EventData<"blob.read">["holders"] = GOOD.map((holder) => ({ ...holder, outcome: "unreachable" }));
  const judgement = sampled(away, { ok: false, why: "2 shares needed, 0 are there", data: null });
  assert.equal(judgement.outcome, "passed", judgement.summary);
  const { sampled: all, sampledWhole, sampledOutOfReach } = judgement.figures;
  assert.deepEqual([all, sampledWhole, sampledOutOfReach], [1, 0, 1]);
});

test("the data-availability check excuses holders whose disks were wiped before the sample", () => {
  const lost: EventData<"blob.read">["holders"] = GOOD.map((holder) => ({ ...holder, outcome: "missing" }));
  const read = { ok: false, why: "1 share needed, 0 are there", data: null };
  const judged = (t: number) => {
    const recording = wiped(run(10, { from: 12_000 }), "f0", "validator-0, validator-1", t);
    return judge(recording.at(30_000, "blob.sampled", { blob: "blob3", holders: lost, ...read })).outcome;
  };
  assert.equal(judged(20_000), "passed");
  assert.equal(judged(40_000), "failed", "the sample was before the wipe");
});

test("a blob counts as included and read back if an earlier attempt reached the chain", () => {
  const { outcome, figures } = judge(run(3, { retried: true }));
  assert.deepEqual([outcome, figures["included"], figures["readBack"]], ["passed", 3, 3]);
});

test("the data-availability summary says so if no blob was read back", () => {
  assert.match(judge(run(3, { read: () => null })).summary, /3 of 3 blobs included \(.*\), no blob read back/);
});

test("the history of a blob names the abandoned blocks of all its attempts", () => {
  const { blobs } = foldBlobs(run(2, { retried: true }).evidence().events, Number.POSITIVE_INFINITY);
  assert.deepEqual(
    blobs.map(({ orphanedIn }) => orphanedIn),
    [["side2"], []],
  );
});

test("a sample of data that was sent twice is judged by the last dispersal before it", () => {
  const holders = GOOD.map((holder) => ({ ...holder, outcome: "missing" as const }));
  const outOfReach = (againAt: number) => {
    const again = { workload: "data-availability", n: 30, channel: "c", intended: againAt };
    const meanwhile = (recording: Recording) =>
      wiped(recording, "f0", "validator-0, validator-1", 15_000)
        .at(18_000, "fault.healed", { fault: "f0", seen: "" })
        .at(againAt, "blob.planned", { ...again, size: 1 })
        .at(againAt, "blob.submitted", { ...again, node: "executor-0" })
        .at(againAt, "blob.dispersed", { ...again, blob: "blob3", message: "m3", node: "executor-0", data: "digest3" })
        .at(50_000, "blob.sampled", { blob: "blob3", holders, ok: false, why: "no shares were given", data: null });
    return judge(run(30, { from: 12_000, meanwhile })).figures["sampledOutOfReach"];
  };
  assert.deepEqual([outOfReach(45_000), outOfReach(55_000)], [0, 1]);
});
