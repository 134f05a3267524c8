/**
 * Measures the control API: the time that a call adds to what it does, and how quickly three nodes with a block every
 * 30 s skip an hour. Prints one JSON object.
 *
 * usage: node bench/control.ts [--calls 50] [--node-bin FILE]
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
const NETWORK = `import { scenario } from "nomos-run";
export default scenario("bench")
  .topologyWith((t) => t.networkFull().validators(3).slotDuration("1s").activeSlotCoeff(0.0333).securityParam(30))
  .build();
`;

const { values } = parseArgs({ options: { calls: { type: "string", default: "50" }, "node-bin": { type: "string" } } });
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

writeFileSync(join(cwd, "net.scenario.ts"), NETWORK);
const program = values["node-bin"] === undefined ? [] : ["--node-bin", resolve(values["node-bin"])];
const { run, folder } = JSON.parse(nomosRun("up", "net.scenario.ts", "--clock", "fast", "--json", "-q", ...program));
try {
  const url = must(controlUrlOf(folder), "the control URL");
  const height = async () => (await callControl(url, "status")).nodes[0]?.height ?? 0;
  const added = await addedMs(url, folder);
  const before = await height();
  const skipMs = await timed(() => callControl(url, "skip", { body: { duration: "1h" } }));
  const hour = { seconds: Math.round(skipMs / 100) / 10, blocks: (await height()) - before };
  console.log(JSON.stringify({ addedMs: added, hour }, null, 2));
} finally {
  nomosRun("down", run);
  rmSync(cwd, { recursive: true, force: true });
}
