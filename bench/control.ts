/**
 * Measures the control API on a fast clock. Prints one JSON object with these parts:
 * - `app`: the real time until a payment is in a block, and of a reorganisation, on three nodes with slots of 2 s.
 * - `skip`: the time that a call adds to what it does, and how quickly three nodes with a block every 30 s skip an hour.
 *
 * usage: node bench/control.ts [--only app|skip] [--rounds 10] [--calls 50] [--node-bin FILE]
 * Without --node-bin, the nodes are those of LOGOS_BLOCKCHAIN_NODE_BIN, or else embedded ones.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { must } from "../lib/core/errors.ts";
import { callControl, controlUrlOf } from "../lib/host/control-client.ts";
import { aggregate } from "../lib/model/evidence/folds/samples.ts";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");
const network = (consensus: string) => `import { scenario } from "nomos-run";
export default scenario("bench")
  .topologyWith((t) => t.networkFull().validators(3).${consensus})
  .wallet("alice", { notes: [100_000] })
  .wallet("bob")
  .build();
`;

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    rounds: { type: "string", default: "10" },
    calls: { type: "string", default: "50" },
    "node-bin": { type: "string" },
  },
});
const cwd = mkdtempSync(join(tmpdir(), "nomos-run-bench-"));
const nomosRun = (...words: string[]) =>
  execFileSync(EXECUTABLE, words, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

async function timed(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

/** Returns the round-trip time of each call, minus the time that the run recorded for the call's work. */
async function addedMs(url: string, folder: string) {
  const trips: number[] = [];
  for (let i = 0; i < 2 * Math.ceil(Number(values.calls) / 2); i++) {
    trips.push(await timed(() => callControl(url, i % 2 === 0 ? "pause" : "resume", { name: "validator-1" })));
  }
  const lines = readFileSync(join(folder, "events.ndjson"), "utf8").split("\n");
  const works = lines.filter((line) => line.includes('"step.ended"')).map((line) => JSON.parse(line).ms as number);
  const added = trips.map((ms, i) => Math.round(10 * (ms - must(works[i], "a recorded call"))) / 10);
  return { median: aggregate("p50", added), longest: aggregate("max", added) };
}

async function onNetwork<T>(consensus: string, measure: (url: string, folder: string) => Promise<T>): Promise<T> {
  writeFileSync(join(cwd, "net.scenario.ts"), network(consensus));
  const program = values["node-bin"] === undefined ? [] : ["--node-bin", resolve(values["node-bin"])];
  const { run, folder } = JSON.parse(nomosRun("up", "net.scenario.ts", "--clock", "fast", "--json", "-q", ...program));
  try {
    return await measure(must(controlUrlOf(folder), "the control URL"), folder);
  } finally {
    nomosRun("down", run);
  }
}

async function app(url: string) {
  const pay = async (more = {}) =>
    (await callControl(url, "pay", { body: { from: "alice", to: "bob", amount: 10, ...more } })).transaction;
  const times = { paymentInBlock: [] as number[], reversiblePayment: [] as number[], reorg: [] as number[] };
  for (let round = 0; round < Number(values.rounds); round++) {
    let transaction = "";
    times.paymentInBlock.push(
      await timed(async () => callControl(url, "wait", { body: { transaction: await pay() } })),
    );
    times.reversiblePayment.push(await timed(async () => (transaction = await pay({ reversible: true }))));
    times.reorg.push(await timed(() => callControl(url, "reorg", { body: { transaction } })));
  }
  const seconds = (how: "p50" | "max", ms: readonly number[]) =>
    Math.round(must(aggregate(how, ms), "a round") / 10) / 100;
  const rows = Object.entries(times).map(([name, ms]) => [
    name,
    { medianS: seconds("p50", ms), longestS: seconds("max", ms) },
  ]);
  return Object.fromEntries(rows);
}

async function skip(url: string, folder: string) {
  const height = async () => (await callControl(url, "status")).nodes[0]?.height ?? 0;
  const added = await addedMs(url, folder);
  const before = await height();
  const skipMs = await timed(() => callControl(url, "skip", { body: { duration: "1h" } }));
  return { addedMs: added, hour: { seconds: Math.round(skipMs / 100) / 10, blocks: (await height()) - before } };
}

try {
  const results = {
    ...(values.only !== "skip" && {
      app: await onNetwork('slotDuration("2s").activeSlotCoeff(0.4).securityParam(15)', app),
    }),
    ...(values.only !== "app" && {
      skip: await onNetwork('slotDuration("1s").activeSlotCoeff(0.0333).securityParam(30)', skip),
    }),
  };
  console.log(JSON.stringify(results, null, 2));
} finally {
  rmSync(cwd, { recursive: true, force: true });
}
