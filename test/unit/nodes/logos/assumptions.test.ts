import assert from "node:assert/strict";
import test from "node:test";
import { CodedError, must } from "../../../../lib/core/errors.ts";
import { boundNode } from "../../../../lib/model/backend/binding.ts";
import type { Transport } from "../../../../lib/model/node/node-client.ts";
import { type Bench, type BenchProcess, FOLLOWER, LEADER } from "../../../../lib/nodes/logos/assumptions/bench.ts";
import { OF_PROCESS } from "../../../../lib/nodes/logos/assumptions/process.ts";
import { tryAll } from "../../../../lib/nodes/logos/assumptions/try-all.ts";
import { ownDefinition } from "../../../../lib/nodes/logos/files/files.ts";
import { dialectsOf } from "../../../../lib/nodes/logos/generations/releases.ts";
import { type LogosProgram, SAMPLE } from "../../../../lib/nodes/logos/program.ts";

/** A node that answers its first request, and then exits as after a panic. */
function crashing(name: string): BenchProcess {
  let hasEnded = false;
  const request: Transport["request"] = async () => {
    if (hasEnded) throw new CodedError("NR-NODE-UNREACHABLE", `${name} refuses connections`);
    hasEnded = true;
    return { status: 400, text: "" };
  };
  const exit = () => (hasEnded ? { pid: 1, code: 1, signal: null } : null);
  return {
    bound: boundNode(SAMPLE.binding, name),
    transport: { request, close: async () => undefined },
    start: async () => undefined,
    stop: async () => exit(),
    pause: async () => undefined,
    exit,
    log: async () => ["out of luck"],
  };
}

async function trialOf(node: (name: string) => BenchProcess, isStrict: boolean, signal = new AbortController().signal) {
  const definition = ownDefinition(must(dialectsOf("0.3.6")?.[0], "a dialect"));
  const chain = await definition.define(SAMPLE.plan, SAMPLE.binding);
  const program: LogosProgram = {
    ...definition,
    path: "node",
    version: "0.3.6",
    fullVersion: "0.3.6",
    metricsForm: "mapping",
    sample: chain,
    async ask(_args, files = []) {
      const isRefused = isStrict && files.some(({ content }) => String(content).includes("no_such_setting"));
      return { code: isRefused ? 1 : 0, stdout: "", stderr: "" };
    },
  };
  let now = 0;
  const clock = { now: () => now, sleep: async (ms: number) => void (now += ms) };
  const nodes = { leader: node(LEADER), follower: node(FOLLOWER), solo: node(LEADER) };
  const site = { program, chain, binding: SAMPLE.binding, blendRefusal: null, timeServer: null, ...nodes };
  const joinPeer = () => Promise.reject(new CodedError("NR-PEER-LINK", "these nodes have no port for peers"));
  const { assumptions } = await tryAll({ ...site, joinPeer, clock, wallNow: clock.now, signal }, () => undefined);
  return assumptions;
}

test("doctor reports a node that exits after starting as one difference, and not as a clean stop", async () => {
  const tried = await trialOf(crashing, true);
  const [name, how] = ["no node ends by itself", "it ended with code 1: out of luck"];
  assert.deepEqual(
    tried.filter(({ outcome }) => outcome === "differs"),
    [{ name, usedBy: "every run", outcome: "differs", how }],
  );
  assert.partialDeepStrictEqual(tried, [{ name: "SIGINT ends a node", outcome: "untried", because: name }]);
});

test("doctor reports a node program whose configuration check accepts any setting", async () => {
  const tried = await trialOf(crashing, false);
  assert.partialDeepStrictEqual(tried, [{ name: "an unknown setting is refused", outcome: "differs" }]);
});

test("an interrupt aborts the node request that doctor is waiting for", async () => {
  const interrupt = new AbortController();
  const aborted: unknown[] = [];
  const request: Transport["request"] = async ({ signal }) => {
    interrupt.abort(new Error("interrupted"));
    aborted.push(signal?.aborted);
    throw interrupt.signal.reason;
  };
  const silent = (name: string) => ({ ...crashing(name), transport: { request, close: async () => undefined } });
  await assert.rejects(trialOf(silent, true, interrupt.signal), /interrupted/);
  assert.deepEqual(aborted, [true]);
});

test("doctor reports it if the log line for a node's own block lacks the number of removed transactions", async () => {
  const { try: check } = must(
    OF_PROCESS.find(({ name }) => name === "the log line for a node's own block"),
    "the assumption",
  );
  const logging = (end: string) =>
    ({ leader: { log: async () => [`proposed block HeaderId(${"a".repeat(64)}) ${end}`] } }) as unknown as Bench;
  await check(logging("with 1 transactions (0 removed)"));
  await assert.rejects(check(logging("with 1 transactions, 0 dropped")), /N removed/);
});
