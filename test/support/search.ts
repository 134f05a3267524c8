import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Writes a scenario whose nodes all have a planted bug. @param calls builder calls, as source text */
export function writeBuggy(folder: string, misbehave: object, nodes: number, calls = ""): string {
  const source = `import { scenario } from "nomos-run";
export default scenario("bug")
  .topologyWith((t) => {
    t.networkFull().validators(${nodes});
    for (let i = 0; i < ${nodes}; i++) t.nodeConfigPatch(i, ${JSON.stringify({ misbehave })});
  })
  .enableNodeControl()${calls}
  .build();
`;
  writeFileSync(join(folder, "bug.scenario.ts"), source);
  return "bug.scenario.ts";
}

/** Returns the processor time of all child processes that have ended, in seconds. Needs Linux. */
export function childSeconds(): number {
  const fields = readFileSync("/proc/self/stat", "utf8").replace(/.*\) /s, "").split(" ");
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

/**
 * Writes a scenario whose workload never yields to the event loop. It writes the id of its process into the file
 * `stuck` first.
 */
export function writeStuck(folder: string): string {
  const source = `import { writeFileSync } from "node:fs";
import { scenario } from "nomos-run";
export default scenario("stuck").topologyWith((t) => t.validators(3)).exploreWith({ faultCount: 0 })
  .withWorkload({ name: "loop", async start() { writeFileSync("stuck", String(process.pid)); for (;;); } }).build();
`;
  writeFileSync(join(folder, "stuck.scenario.ts"), source);
  return "stuck.scenario.ts";
}
