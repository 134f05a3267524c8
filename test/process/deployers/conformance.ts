import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import { CodedError, must } from "../../../lib/core/errors.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { Cluster, NodeEnd, RunningNode } from "../../../lib/model/backend/cluster.ts";
import { takesLessThan, timed } from "../../support/takes-less-than.ts";
import type { BackendUnderTest } from "./backend-under-test.ts";
import { takesCalls } from "./controlled.ts";
import { copiesStates } from "./saved-states.ts";
import { standInPlan } from "./stand-in/kind.ts";

/** Waits until the node answers, and returns the number of starts that its API reports. */
async function startsSaid(cluster: Cluster, name: string): Promise<number> {
  return waitFor({
    clock: systemClock,
    what: `${name} to answer`,
    timeoutMs: 20_000,
    intervalMs: 20,
    look: async () => {
      const node = cluster.node(name);
      if (node.state === "stopped") return { done: false, seen: `stopped: ${node.why}` };
      try {
        const { pendingItems } = await node.client.mempool({ timeoutMs: 1_000 });
        return { done: true, value: pendingItems };
      } catch (error) {
        return { done: false, seen: String(error) };
      }
    },
  });
}

async function nextEnd(ends: readonly NodeEnd[], count: number): Promise<NodeEnd> {
  return waitFor({
    clock: systemClock,
    what: `${count} ends of nodes`,
    timeoutMs: 20_000,
    intervalMs: 10,
    look: () => {
      const end = ends[count - 1];
      return end ? { done: true, value: end } : { done: false, seen: JSON.stringify(ends) };
    },
  });
}

function coded(code: string, text: RegExp) {
  return (error: unknown) => {
    assert.ok(error instanceof CodedError, String(error));
    assert.equal(error.code, code);
    assert.match(error.message, text);
    return true;
  };
}

/** Tests the contract of a backend: node control, addresses, logs, exits, clean-up and concurrent runs. */
export function conformance(backend: BackendUnderTest): void {
  describe(backend.name, { concurrency: 4 }, () => contract(backend));
}

function contract(backend: BackendUnderTest): void {
  const { commandLine } = backend;
  if (commandLine) it("the backend stops and starts a node for the control API", (t) => takesCalls(t, commandLine));

  it("the backend copies the state of one node to another", () => copiesStates(backend.start));

  it("the backend starts every node at a distinct address and leaves nothing behind", async () => {
    await using run = await backend.start(standInPlan(3));
    const { cluster } = run;
    assert.deepEqual(
      cluster.nodes().map((node) => [node.planned.name, node.state]),
      [0, 1, 2].map((i) => [`validator-${i}`, "running"]),
    );
    for (const { planned } of cluster.nodes()) assert.equal(await startsSaid(cluster, planned.name), 1);
    const places = cluster.running().map(({ bound }) => `${bound.host}:${bound.apiPort}`);
    assert.equal(new Set(places).size, 3);
    assert.ok(run.created() >= 3);

    assert.deepEqual(await run.sweep(), []);
    assert.deepEqual(await run.left(), []);
    assert.deepEqual(cluster.running(), []);
    const ended = run.events.filter((event) => event.type === "node.ended");
    assert.deepEqual(
      ended.map((event) => event.expected),
      [true, true, true],
    );
    assert.deepEqual(await run.sweep(), [], "a second sweep finds nothing");
  });

  it("the backend restarts a node with the same addresses, state and log", async () => {
    await using run = await backend.start(standInPlan(2));
    const { cluster } = run;
    assert.equal(await startsSaid(cluster, "validator-1"), 1);
    const before = cluster.node("validator-1");
    const seenBefore = await cluster.observe("validator-1");
    await cluster.control.restart("validator-1");
    assert.equal(await startsSaid(cluster, "validator-1"), 2);
    const after = cluster.node("validator-1");
    assert.deepEqual(after.bound, before.bound);
    assert.equal(after.state === "running" && after.start, 2);
    const seenAfter = await cluster.observe("validator-1");
    assert.deepEqual([seenBefore.alive, seenAfter.alive], [true, true]);
    assert.notEqual(seenBefore.identity, seenAfter.identity);
    assert.equal(cluster.node("validator-0").state, "running");

    await run.sweep();
    const log = await readFile(join(run.folder, "logs", "validator-1.log"), "utf8");
    assert.match(log, /^start 1\nended in order\nstart 2\n/);
    const starts = run.events.flatMap((event) =>
      event.type === "node.started" ? [`${event.start} ${event.node} by ${event.by}`] : [],
    );
    // The run starts all nodes concurrently, so their order varies.
    assert.deepEqual(starts.sort(), ["1 validator-0 by run", "1 validator-1 by run", "2 validator-1 by fault"]);
    assert.deepEqual(await run.left(), []);
    assert.ok(run.created() >= 3, "each start is a separate item");
  });

  it("the backend applies new files and arguments to all later starts of a node, and keeps the node's state", async () => {
    await using run = await backend.start(standInPlan(1));
    const { cluster } = run;
    const starts = must(cluster.starts, "the choice of starts");
    const ends: NodeEnd[] = [];
    cluster.onEnd((end) => ends.push(end));
    await startsSaid(cluster, "validator-0");
    await cluster.control.stop("validator-0");

    starts.choose("validator-0", { args: ["--unknown"] });
    const forbidExit = starts.allowExit("validator-0");
    await cluster.control.start("validator-0");
    const { expected, code } = await nextEnd(ends, 2);
    assert.deepEqual({ expected, code }, { expected: true, code: 2 });
    forbidExit();

    starts.choose("validator-0", { peers: ["hub"], args: ["two words", "$HOME"] });
    await cluster.control.start("validator-0");
    assert.equal(await startsSaid(cluster, "validator-0"), 2);
    await cluster.control.restart("validator-0");
    assert.equal(await startsSaid(cluster, "validator-0"), 3);

    assert.deepEqual([await run.sweep(), await run.left()], [[], []]);
    const log = await readFile(join(run.folder, "logs", "validator-0.log"), "utf8");
    assert.deepEqual(
      log.split("\n").filter((line) => /^(start|unknown)/.test(line)),
      ["start 1", "unknown argument", "start 2 hub two words $HOME", "start 3 hub two words $HOME"],
    );
  });

  it("the backend stops and restarts a node, and refuses actions that its state doesn't allow", async () => {
    await using run = await backend.start(standInPlan(1));
    const { cluster } = run;
    await startsSaid(cluster, "validator-0");
    await cluster.control.stop("validator-0");
    assert.equal(cluster.node("validator-0").state, "stopped");
    assert.deepEqual(await cluster.observe("validator-0"), { alive: false, paused: false, identity: null });
    for (const act of ["stop", "kill", "restart"] as const) {
      await assert.rejects(cluster.control[act]("validator-0"), coded("NR-NODE-STATE", /it has ended/));
    }
    await cluster.control.start("validator-0");
    await assert.rejects(cluster.control.start("validator-0"), coded("NR-NODE-STATE", /it is running/));
    assert.equal(await startsSaid(cluster, "validator-0"), 2);
  });

  it("the backend kills a node immediately and marks the exit as expected", async () => {
    await using run = await backend.start(standInPlan(2, "validator-0"));
    const { cluster } = run;
    const ends: NodeEnd[] = [];
    cluster.onEnd((end) => ends.push(end));
    await startsSaid(cluster, "validator-0");
    await cluster.control.kill("validator-0");
    assert.equal((await cluster.observe("validator-0")).alive, false);
    // Backends differ in whether a killed program has an exit code.
    assert.deepEqual(
      ends.map(({ code: _code, ...end }) => end),
      [{ node: "validator-0", start: 1, expected: true, why: "SIGKILL, as asked", signal: "SIGKILL" }],
    );
    assert.equal((await cluster.observe("validator-1")).alive, true);
  });

  it("the backend sends SIGKILL after 5 s to a node that ignores SIGTERM", async () => {
    await using run = await backend.start(standInPlan(1, "validator-0"));
    const { cluster } = run;
    await takesLessThan(8_000, async (attempt) => {
      if (attempt > 0) await cluster.control.start("validator-0");
      await startsSaid(cluster, "validator-0");
      const took = await timed(() => cluster.control.stop("validator-0"));
      assert.ok(took >= 5_000, `${took} ms`);
      assert.equal((await cluster.observe("validator-0")).alive, false);
      return took;
    });
    const stop = run.events.find((event) => event.type === "node.stopped");
    assert.deepEqual([stop?.outcome, stop?.wasServing], ["killed", true]);
  });

  it("the backend reports a node's crash as an unexpected exit", async () => {
    await using run = await backend.start(standInPlan(2));
    const { cluster } = run;
    const ends: NodeEnd[] = [];
    const unsubscribe = cluster.onEnd((end) => ends.push(end));
    await startsSaid(cluster, "validator-1");
    const node = cluster.node("validator-1");
    assert.equal(node.state, "running");
    await backend.crash(node as RunningNode);
    const end = await nextEnd(ends, 1);
    assert.deepEqual([end.node, end.start, end.expected], ["validator-1", 1, false]);
    assert.match(end.why, /SIGKILL|137/);
    const after = cluster.node("validator-1");
    assert.equal(after.state === "stopped" && after.why, end.why);
    unsubscribe();
    await cluster.control.start("validator-1");
    assert.equal(await startsSaid(cluster, "validator-1"), 2, "a crashed node can be started again");
    await cluster.control.stop("validator-1");
    assert.equal(ends.length, 1, "an unsubscribed listener isn't called");
  });

  it("the backend runs actions on the same node one after another", async () => {
    await using run = await backend.start(standInPlan(1));
    const { cluster } = run;
    await startsSaid(cluster, "validator-0");
    const { control } = cluster;
    await Promise.all([
      control.restart("validator-0"),
      control.stop("validator-0"),
      control.start("validator-0"),
      control.kill("validator-0"),
      control.start("validator-0"),
    ]);
    assert.equal((await startsSaid(cluster, "validator-0")) >= 2, true);
    const started = run.events.filter((event) => event.type === "node.started").map((event) => event.start);
    assert.deepEqual(started, [1, 2, 3, 4]);
  });

  it("the backend skips a queued node action that is aborted before it starts", async () => {
    await using run = await backend.start(standInPlan(1));
    const { control } = run.cluster;
    const abort = new AbortController();
    const first = control.restart("validator-0");
    const second = control.kill("validator-0", abort.signal);
    abort.abort(new CodedError("NR-CORE-INTERRUPTED", "no longer wanted"));
    await assert.rejects(second, coded("NR-CORE-INTERRUPTED", /no longer wanted/));
    await first;
    assert.equal(run.cluster.node("validator-0").state, "running");
  });

  const { sharedPorts } = backend;
  if (sharedPorts)
    it("the backend reports within 5 s that another program uses a stopped node's port", async () => {
      await using run = await backend.start(standInPlan(2));
      const { cluster } = run;
      await startsSaid(cluster, "validator-1");
      await cluster.control.stop("validator-1");
      const { code, text } = sharedPorts.taken(cluster.node("validator-1"));
      {
        await using _thief = await sharedPorts.take(cluster, "validator-1");
        await takesLessThan(5_000, () =>
          timed(() => assert.rejects(cluster.control.start("validator-1"), coded(code, text))),
        );
        assert.equal(cluster.node("validator-1").state, "stopped");
      }
      await cluster.control.start("validator-1");
      assert.equal(await startsSaid(cluster, "validator-1"), 2);
    });

  it("the backend isolates concurrent runs from each other", async () => {
    await using one = await backend.start(standInPlan(2));
    await using two = await backend.start(standInPlan(2));
    await Promise.all(
      [one, two].flatMap(({ cluster }) => cluster.nodes().map(({ planned }) => startsSaid(cluster, planned.name))),
    );
    await one.sweep();
    assert.deepEqual(await one.left(), []);
    assert.equal(two.cluster.running().length, 2);
    assert.equal(await startsSaid(two.cluster, "validator-0"), 1);
  });

  it("the backend pauses and resumes a node, and stops a paused one", async () => {
    await using run = await backend.start(standInPlan(1));
    const { cluster } = run;
    await startsSaid(cluster, "validator-0");
    const { identity } = await cluster.observe("validator-0");
    await cluster.control.pause("validator-0");
    assert.deepEqual(await cluster.observe("validator-0"), { alive: true, paused: true, identity });
    await assert.rejects((cluster.node("validator-0") as RunningNode).client.mempool({ timeoutMs: 300 }));
    await cluster.control.release();
    assert.deepEqual(await cluster.observe("validator-0"), { alive: true, paused: false, identity });
    assert.equal(await startsSaid(cluster, "validator-0"), 1);
    await cluster.control.pause("validator-0");
    await cluster.control.stop("validator-0");
    assert.equal((await cluster.observe("validator-0")).alive, false);
    const recorded = run.events.flatMap((event) => (event.type === "node.paused" ? [event.paused] : []));
    assert.deepEqual(recorded, [true, false, true, false], "judgements must know when a node was paused");
  });

  it("the backend wipes the state of a node only while it is stopped", async () => {
    await using run = await backend.start(standInPlan(1));
    const { cluster } = run;
    await cluster.control.restart("validator-0");
    assert.equal((await startsSaid(cluster, "validator-0")) >= 1, true);
    await assert.rejects(cluster.control.wipe("validator-0"), coded("NR-NODE-STATE", /it is running/));
    await cluster.control.stop("validator-0");
    await cluster.control.wipe("validator-0");
    await cluster.control.start("validator-0");
    assert.equal(await startsSaid(cluster, "validator-0"), 1, "the count of starts is part of the state");
  });

  it("the backend throws an error for an unknown node name", async () => {
    await using run = await backend.start(standInPlan(1));
    assert.throws(() => run.cluster.node("validator-7"), coded("NR-NODE-UNKNOWN", /"validator-7"/));
  });
}
