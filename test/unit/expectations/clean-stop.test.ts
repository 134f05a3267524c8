import assert from "node:assert/strict";
import { appendFileSync, mkdirSync } from "node:fs";
import { dirname } from "node:path";
import test from "node:test";
import { ManagedCluster } from "../../../lib/deployers/managed/cluster.ts";
import type { NodeExit } from "../../../lib/deployers/managed/driver.ts";
import { nodeLog } from "../../../lib/deployers/managed/node-files.ts";
import { NodeLife } from "../../../lib/deployers/managed/node-life.ts";
import { cleanStop } from "../../../lib/expectations/clean-stop.ts";
import { CLEAR_CONDITIONS } from "../../../lib/model/conditions.ts";
import type { EventData } from "../../../lib/model/events/events.ts";
import { Excuses } from "../../../lib/model/evidence/judgement/excuses.ts";
import { panicsIn } from "../../../lib/model/logs/log-text.ts";
import { DEFAULT_BLEND } from "../../../lib/model/node/chain-definition.ts";
import { recognises } from "../../../lib/model/node/known-fault.ts";
import type { NodeClient } from "../../../lib/model/node/node-client.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { scratch } from "../../support/program.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const CLEAN = {
  node: "validator-1",
  start: 1,
  asked: "SIGINT",
  ms: 80,
  outcome: "clean",
  code: 1,
  signal: null,
} as const;
const KILLED = { outcome: "killed", ms: 5_000, code: null, signal: "SIGKILL" } as const;

function judge(stop: Partial<EventData<"node.stopped">>, stalledAt?: number) {
  const recording = new Recording(planOf({ validators: 2, executors: 0 })).boot().opened(1, 0);
  if (stalledAt !== undefined) recording.at(stalledAt, "machine.stalled", { ms: 4_000, asleep: false });
  recording.at(60_000, "node.stopped", { ...CLEAN, ...stop }).closed(40, 30);
  return new Excuses(recording.events).weigh(cleanStop.judge(recording.evidence(), optionsOf(cleanStop)), false);
}

test("the clean-stop check has a separate kind of finding for each kind of bad shutdown", () => {
  const kindOf = (stop: Parameters<typeof judge>[0]) => judge(stop).violations?.[0]?.kind;
  assert.equal(judge({}).summary, "1 clean stop, none at the end; the slowest took 80ms");
  assert.equal(kindOf(KILLED), "no-stop");
  assert.equal(kindOf({ outcome: "crashed", code: null, signal: "SIGSEGV" }), "crash-at-stop");
  assert.equal(kindOf({ panic: { message: "closed" } }), "panic-at-stop");
});

test("a known panic hides neither another panic of the same stop, nor a hang, a crash or a slow stop", () => {
  const panic = { message: "Cannot drop a runtime in a context where blocking is not allowed." };
  const findNew = (stop: Partial<EventData<"node.stopped">>, withinMs: number | null = null) => {
    const recording = new Recording(planOf({ validators: 2, executors: 0 })).boot().opened(1, 0);
    recording.at(60_000, "node.stopped", { ...CLEAN, panic, ...stop }).closed(40, 30);
    const { violations = [] } = cleanStop.judge(recording.evidence(), { withinMs });
    return violations
      .filter((one) => !LOGOS_KNOWN_FAULTS.some((fault) => recognises(fault, one)))
      .map((one) => one.kind);
  };
  const location = "services/chain/chain-service/src/api.rs:135:14";
  assert.deepEqual(findNew({ laterPanics: [{ location, message: "Relay is missing.: Dead(RecvError(()))" }] }), []);
  assert.deepEqual(findNew({ laterPanics: [{ location, message: "index out of bounds" }] }), ["panic-at-stop"]);
  assert.deepEqual(findNew(KILLED), ["no-stop"]);
  assert.deepEqual(findNew({ outcome: "crashed", code: null, signal: "SIGSEGV" }), ["crash-at-stop"]);
  assert.deepEqual(findNew({}, 50), ["slow-stop"]);
});

test("a SIGSEGV after the last panic counts as the known abort only in a container, where an abort looks like that", () => {
  const panic = { message: "Cannot drop a runtime in a context where blocking is not allowed." };
  const isKnown = (deployer: string) => {
    const recording = new Recording({ ...planOf({ validators: 2, executors: 0 }), deployer }).boot().opened(1, 0);
    recording.at(60_000, "node.stopped", { ...CLEAN, panic, outcome: "crashed", code: null, signal: "SIGSEGV" });
    const { violations = [] } = cleanStop.judge(recording.closed(40, 30).evidence(), optionsOf(cleanStop));
    return violations.every((one) => LOGOS_KNOWN_FAULTS.some((fault) => recognises(fault, one)));
  };
  assert.deepEqual(["local", "compose", "k8s"].map(isKnown), [false, true, true]);
});

test("two panics whose plain and timed reports interleave count once each", () => {
  const plain = (message: string) => `A panic occurred: ${message} at src/a.rs:1:2`;
  const timed = (message: string) =>
    `2027-01-08T14:47:51.934039Z ERROR node: A panic occurred panic_payload="${message}" panic_location="src/a.rs:1:2"`;
  const log = [plain("first"), plain("second"), timed("first"), timed("second"), plain("first"), timed("first")];
  assert.deepEqual(
    [...panicsIn(log)].map(({ message }) => message),
    ["first", "second", "first"],
  );
});

test("another thread's log line inside the plain report of a panic doesn't become a panic of its own", () => {
  const other = "2027-01-09T18:09:37.242673Z ERROR node: task 5 was cancelled";
  const timed =
    '2027-01-09T18:09:37.244105Z ERROR node: A panic occurred panic_payload="no key" panic_location="a.rs:1:2"';
  const plain = ["A panic occurred: ", "no key", " at ", "a.rs", ":1", ":2"];
  for (let torn = 1; torn <= plain.length; torn++) {
    const log = [plain.slice(0, torn).join("") + other, plain.slice(torn).join(""), timed];
    const found = new Set([...panicsIn(log)].map(({ location, message }) => `${location} ${message}`));
    assert.deepEqual([...found], ["a.rs:1:2 no key"], log[0]);
  }
});

test("the clean-stop check ignores a node that was stopped before it first answered", () => {
  assert.equal(judge({ ...KILLED, start: 2 }).notJudged, true);
});

test("a stall of the host excuses a node's slow shutdown only if the two overlap", () => {
  assert.equal(judge(KILLED, 59_000).outcome, "inconclusive");
  assert.equal(judge(KILLED, 20_000).outcome, "failed");
  assert.equal(judge({ outcome: "crashed", code: 70 }, 59_000).outcome, "failed");
});

test("a node that hangs at shutdown counts as the prover's known bug only if proofs are slow and some other shutdown succeeded", () => {
  type Stop = Partial<EventData<"node.stopped">>;
  const isKnown = (proofMs: number, other: Stop = {}, own: Stop = {}) => {
    const recording = new Recording(planOf({ validators: 2, executors: 0 })).boot().opened(1, 0);
    recording.at(2_000, "proof.timed", { ms: proofMs });
    recording.at(59_000, "node.stopped", { ...CLEAN, node: "validator-0", ...other });
    recording.at(60_000, "node.stopped", { ...CLEAN, ...KILLED, ...own }).closed(40, 30);
    const { violations = [] } = cleanStop.judge(recording.evidence(), optionsOf(cleanStop));
    return violations.some((violation) => LOGOS_KNOWN_FAULTS.some((fault) => recognises(fault, violation)));
  };
  assert.deepEqual([isKnown(400), isKnown(10), isKnown(400, KILLED)], [true, false, false]);
  const panic = { message: "closed" };
  assert.equal(isKnown(400, {}, { wasServing: true }), false, "the node has ignored the signal");
  assert.equal(isKnown(400, { panic }), false, "the node hasn't got as far as the other");
  assert.equal(isKnown(400, { panic }, { panic }), true);
  assert.equal(isKnown(400, { ...KILLED, panic }, { panic }), true, "two hangs in the exit may be chance");
});

test("with Blend, a hang counts as the prover's known bug even with quick proofs, but only after the node began its exit", () => {
  const isKnown = (stop: Partial<EventData<"node.stopped">>) => {
    const plan = { ...planOf({ validators: 2, executors: 0 }), chain: { blend: DEFAULT_BLEND } };
    const recording = new Recording(plan)
      .boot()
      .opened(1, 0)
      .at(59_000, "node.stopped", { ...CLEAN, node: "validator-0" });
    recording.at(60_000, "node.stopped", { ...CLEAN, ...KILLED, ...stop }).closed(40, 30);
    const hang = cleanStop.judge(recording.evidence(), optionsOf(cleanStop)).violations?.at(-1) ?? assert.fail();
    return LOGOS_KNOWN_FAULTS.some((fault) => recognises(fault, hang));
  };
  assert.deepEqual([isKnown({ panic: { message: "closed" } }), isKnown({})], [true, false]);
});

/** Stops a fake program that ends with `exit` when it gets the signal `endsOn`. Returns the outcome of the stop. */
async function outcomeOf(exit: NodeExit, endsOn = "SIGINT") {
  const { promise: exited, resolve } = Promise.withResolvers<NodeExit>();
  const signal = async (sent: string) => {
    if (sent === endsOn) resolve(exit);
    return true;
  };
  const life = new NodeLife({
    name: "validator-0",
    start: 1,
    started: { handle: "pid 1", exited, signal, look: async () => ({ paused: false }) },
    client: { info: () => Promise.reject(new Error("refused")) } as unknown as NodeClient,
    conditions: CLEAR_CONDITIONS,
    stopping: { signal: "SIGINT", graceMs: 30_000, code: 1 },
    clock: { now: () => 0, sleep: () => new Promise((done) => setImmediate(done)) },
    onExit: async () => undefined,
  });
  await life.stop();
  return life.stopOf(exit, 0)?.outcome;
}

test("a backend distinguishes clean stops, crashes and kills, and reports no outcome if unsure", async () => {
  for (const code of [0, 1, 130]) assert.equal(await outcomeOf({ code, signal: null }), "clean");
  assert.equal(await outcomeOf({ code: null, signal: "SIGINT" }), "clean");
  assert.equal(await outcomeOf({ code: 101, signal: null }), "crashed");
  assert.equal(await outcomeOf({ code: null, signal: "SIGABRT" }), "crashed");
  assert.equal(await outcomeOf({ code: null, signal: "SIGKILL" }, "SIGKILL"), "killed");
  assert.equal(await outcomeOf({ code: 137, signal: null }), undefined);
  assert.equal(await outcomeOf({ code: null, signal: null, why: "the engine is gone" }), undefined);
});

test("a panic counts as part of a shutdown only if it follows the stop request, however much the node logs", async (t) => {
  const PANIC = "thread 'a' panicked at a.rs:1:2:\nboom\n";
  const chatter = (lines: number) => "2026-01-01T00:00:00Z  INFO chain: größer\n".repeat(lines);
  const panicOfStop = async (before: string, after: string) => {
    const [plan, folder] = [planOf({ validators: 1, executors: 0 }), scratch(t)];
    const log = nodeLog(folder, "validator-0");
    mkdirSync(dirname(log), { recursive: true });
    appendFileSync(log, before);
    const { promise: exited, resolve } = Promise.withResolvers<NodeExit>();
    const signal = async () => {
      appendFileSync(log, after);
      resolve({ code: 1, signal: null });
      return true;
    };
    const driver = { start: async () => ({ handle: "pid 1", exited, signal, look: async () => ({ paused: false }) }) };
    const run = new Recording(plan);
    const clock = { now: () => 0, sleep: () => new Promise((done) => setImmediate(done)) };
    const cluster = new ManagedCluster(
      { plan, folder, clock, events: { emit: run.at.bind(run, 0) }, nodeKind: { program: {} } } as never,
      {
        nodes: [{ planned: plan.topology.nodes[0], driver, rendered: {} }],
        access: { connect: () => ({ close: async () => undefined }) },
        openTransport: () => undefined,
      } as never,
    );
    await cluster.startAll(t.signal);
    await cluster.control.stop("validator-0");
    return (run.events.find((event) => event.type === "node.stopped") ?? assert.fail("no stop")).panic?.message;
  };
  for (const lines of [0, 3, 500]) {
    assert.equal(await panicOfStop(PANIC + chatter(lines), chatter(1)), undefined, `${lines} lines`);
    assert.equal(await panicOfStop(chatter(lines), PANIC + chatter(lines)), "boom", `${lines} lines`);
  }
});

test("three nodes that all hang in their exit aren't excused as the prover's known bug", () => {
  const recording = new Recording(planOf({ validators: 3, executors: 0 })).boot().opened(1, 0);
  recording.at(2_000, "proof.timed", { ms: 400 });
  for (const node of ["validator-0", "validator-1", "validator-2"])
    recording.at(60_000, "node.stopped", { ...CLEAN, ...KILLED, node, panic: { message: "closed" } });
  const { violations = [] } = cleanStop.judge(recording.closed(40, 30).evidence(), optionsOf(cleanStop));
  const hangs = violations.filter(({ kind }) => kind === "no-stop");
  assert.deepEqual(
    hangs.map((hang) => LOGOS_KNOWN_FAULTS.some((fault) => recognises(fault, hang))),
    [false, false, false],
  );
});
