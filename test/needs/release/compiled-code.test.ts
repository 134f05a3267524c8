import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import test from "node:test";

interface Program {
  readonly texts: ReadonlyMap<string, string>;
}
const script = (name: string) => import(new URL(`../../../scripts/build/${name}`, import.meta.url).href);
const { bundle } = (await script("bundle.mjs")) as {
  bundle(options: { root: string; stamp: { commit: string | null; inputs: string } }): Promise<Program>;
};
const { compileTexts } = (await script("executable.mjs")) as {
  compileTexts(folder: string, program: Program, scenario: string): void;
};

const REPOSITORY = resolve(import.meta.dirname, "../../..");
const TIMES = 12;

test(`V8 produces identical code caches in ${TIMES} builds of the same program`, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "nomos-run-compiled-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  // On the first build, the builder's cache doesn't contain a compiled scenario yet.
  process.env["XDG_CACHE_HOME"] = join(folder, "home-cache");
  const program = await bundle({ root: REPOSITORY, stamp: { commit: null, inputs: "" } });
  const compiled = () => {
    compileTexts(folder, program, join(REPOSITORY, "scenarios/smoke.scenario.ts"));
    return [...program.texts.keys()].map((name) => readFileSync(join(folder, `${name}.cache`)));
  };
  const first = compiled();
  for (let time = 1; time < TIMES; time++) {
    const names = [...program.texts.keys()];
    const again = compiled();
    assert.deepEqual(
      names.filter((_, index) => !again[index]?.equals(first[index] ?? Buffer.alloc(0))),
      [],
    );
  }
});
