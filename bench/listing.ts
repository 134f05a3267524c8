/**
 * Measures how long it takes to list and to filter a large suite, beside loading its files. Prints one JSON object.
 *
 * usage: node bench/listing.ts [--files 100] [--tests 10] [--runs 5]
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

const EXECUTABLE = resolve(import.meta.dirname, "../dist/nomos-run");

const { values } = parseArgs({
  options: {
    files: { type: "string", default: "100" },
    tests: { type: "string", default: "10" },
    runs: { type: "string", default: "5" },
  },
});
const upTo = (count: string) => Array.from({ length: Number(count) }, (_, i) => i);

const HEAD = `import { scenario } from "nomos-run";\n`;
const testText = (file: number, i: number) => `export const t${i} = scenario("test ${i} of file ${file}")
  .tag("${i % 2 === 0 ? "@smoke" : "@slow"}")${i % 5 === 0 ? '.needs("real-nodes")' : ""}
  .topologyWith((t) => t.validators(3))
  .steps(({ nodes, expect }) => expect(nodes).toReachHeight(${i + 1}))
  .build();\n`;

const cwd = mkdtempSync(join(tmpdir(), "nomos-run-listing-"));
try {
  for (const file of upTo(values.files)) {
    writeFileSync(
      join(cwd, `f${file}.scenario.ts`),
      HEAD +
        upTo(values.tests)
          .map((i) => testText(file, i))
          .join(""),
    );
  }
  // This file imports all others but has only one test, so listing it measures little more than the loading.
  const imports = upTo(values.files).map((file) => `import "./f${file}.scenario.ts";\n`);
  writeFileSync(join(cwd, "all.ts"), HEAD + imports.join("") + testText(0, 0));
  const commands = {
    loadMs: ["all.ts"],
    listMs: ["."],
    filterMs: [".", "--tag", "@smoke and not @slow", "--grep", "file [1-5]$"],
  };
  const timeOf = (args: readonly string[]) => {
    const begun = performance.now();
    execFileSync(EXECUTABLE, ["run", ...args, "--list"], { cwd, env: { XDG_CACHE_HOME: join(cwd, ".nomos") } });
    return Math.round(performance.now() - begun);
  };
  // Discard the first run, which only fills the compiler's cache.
  timeOf(commands.loadMs);
  const rounds = upTo(values.runs).map(() => Object.values(commands).map(timeOf));
  const median = (i: number) => rounds.map((times) => times[i] ?? 0).sort((a, b) => a - b)[rounds.length >> 1];
  console.log(JSON.stringify(Object.fromEntries(Object.keys(commands).map((name, i) => [name, median(i)]))));
} finally {
  rmSync(cwd, { recursive: true, force: true });
}
