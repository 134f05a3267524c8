/**
 * Measures this program's overhead with real nodes: hashing their keys and notes, compared with a naive implementation,
 * and detecting that they are ready, compared with a client that only polls. Prints one JSON object.
 *
 * usage: LOGOS_BLOCKCHAIN_NODE_BIN=FILE node bench/real-nodes.ts [--rounds 3]
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Binding } from "../lib/model/backend/binding.ts";
import { constants, FIELD, permute } from "../lib/nodes/real/poseidon2.ts";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");
const SCENARIO = `import { scenario } from "nomos-run";
export default scenario("ready").topologyWith((t) => t.networkFull().validators(3)).withRunDuration("60s").build();
`;
const { values } = parseArgs({ options: { rounds: { type: "string", default: "3" } } });
const ROUNDS = Number(values.rounds);

type State = readonly bigint[];
const sum = (state: State) => state.reduce((total, element) => (total + element) % FIELD, 0n);
const power5 = (x: bigint) => {
  const square = (x * x) % FIELD;
  return (((square * square) % FIELD) * x) % FIELD;
};
const mix = (state: State) => state.map((element) => (element + sum(state)) % FIELD);

/** A naive Poseidon2 that follows the specification literally. */
function plainPermute(state: State): State {
  const { first, partial, last } = constants();
  const full = (before: State, row: State) =>
    mix(before.map((element, i) => power5((element + (row[i] as bigint)) % FIELD)));
  let [a, b, c] = first.reduce<State>(full, mix(state)) as [bigint, bigint, bigint];
  for (const constant of partial) {
    a = power5((a + constant) % FIELD);
    const total = sum([a, b, c]);
    [a, b, c] = [(a + total) % FIELD, (b + total) % FIELD, (2n * c + total) % FIELD];
  }
  return last.reduce<State>(full, [a, b, c]);
}

function perSecond(hash: (n: bigint) => unknown): number {
  const until = performance.now() + 500;
  let count = 0;
  while (performance.now() < until) hash(BigInt(++count));
  return count * 2;
}

const median = (list: readonly number[]) => list.toSorted((a, b) => a - b)[Math.floor(list.length / 2)] ?? Number.NaN;

function hashing() {
  const ours = (n: bigint) => permute([n, n, n]);
  const plain = (n: bigint) => plainPermute([n, n, n]);
  if (String(ours(7n)) !== String(plain(7n))) throw new Error("the optimised and naive Poseidon2 hashes differ");
  const pairs = Array.from({ length: 2 * ROUNDS + 1 }, () => ({ ours: perSecond(ours), plain: perSecond(plain) }));
  return {
    hashesPerSecond: median(pairs.map((pair) => pair.ours)),
    timesPlain: median(pairs.map((pair) => pair.ours / pair.plain)),
  };
}

/** Returns the time in ms from the first response of the slowest node until the run knows that all are ready. */
async function noticing(): Promise<number> {
  const cwd = mkdtempSync(join(tmpdir(), "nomos-run-bench-"));
  writeFileSync(join(cwd, "ready.scenario.ts"), SCENARIO);
  const run = spawn(EXECUTABLE, ["ready.scenario.ts"], { cwd, stdio: "ignore" });
  const ended = once(run, "exit");
  const latest = (file: string) => join(cwd, ".nomos-run/latest", file);
  try {
    while (!existsSync(latest("binding.json"))) await sleep(1);
    const { nodes } = JSON.parse(readFileSync(latest("binding.json"), "utf8")) as Binding;
    const answers = await Promise.all(
      nodes.map(async ({ host, apiPort }) => {
        const ask = () => fetch(`http://${host}:${apiPort}/cryptarchia/info`).catch(() => null);
        while (!(await ask())?.ok) await sleep(1);
        return performance.now();
      }),
    );
    const isKnown = () => /"stage.ended"[^\n]*"ready"/.test(readFileSync(latest("events.ndjson"), "utf8"));
    while (!isKnown()) await sleep(1);
    return performance.now() - Math.max(...answers);
  } finally {
    run.kill("SIGINT");
    await ended;
    rmSync(cwd, { recursive: true, force: true });
  }
}

const noticed: number[] = [];
if (process.env["LOGOS_BLOCKCHAIN_NODE_BIN"] !== undefined) {
  for (let round = 0; round < ROUNDS; round++) noticed.push(await noticing());
}
console.log(JSON.stringify({ poseidon2: hashing(), readyAfterFirstAnswerMs: noticed.map(Math.round) }, null, 1));
