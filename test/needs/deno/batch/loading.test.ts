import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { denoAlone, UNDER_DENO } from "../../../support/deno.ts";
import { LOADING_CASES, testLoading } from "../../../support/loading-cases.ts";
import { variants } from "../../../support/repeats.ts";

const lab = mkdtempSync(join(tmpdir(), "nomos-run-test-"));
after(() => rmSync(lab, { recursive: true }));
const env = denoAlone(lab);
const [deno] = UNDER_DENO;
/** The built package starts within a fraction of the time that the sources need. */
const underDeno = ["run", "-A", join(import.meta.dirname, "../../../../dist/npm/package/cli.js")];

/** Deno's type stripper doesn't say what is wrong or where, so these messages come from esbuild. */
const WORDS = {
  "a syntax error": 'Unexpected "="',
  "a syntax error in a file that it imports": "Top-level return cannot be used inside an ECMAScript module",
  "a syntax error after characters of more than one byte, compiled by esbuild": 'Unexpected "="',
};

/** One case for each part of loading that depends on the runtime. The executable's tests have all cases. */
const USUAL = [
  "a package.json with the type commonjs, as npm init writes it",
  "top-level await and a dynamic import",
  "JSON and a node: module",
  "ESM and CommonJS packages that import nomos-run",
  "a decorator",
  "imports of files whose names contain URL characters",
  "a syntax error",
  "a name declared twice, which only V8 refuses",
  "an import of a missing file",
  "an import of a package that isn't installed",
  "invalid JSON",
  "an import of a name that a file doesn't have",
  "a JSON import without its type",
  "code that throws",
  "code that throws after an enum, which moves lines",
];

testLoading(
  "the package under Deno",
  (folder, written) =>
    spawnSync(deno, [...underDeno, "plan", written, "--json"], {
      cwd: folder,
      env,
      encoding: "utf8",
      timeout: 60_000,
    }),
  WORDS,
  variants({ usual: USUAL, thorough: LOADING_CASES.filter((name) => !USUAL.includes(name)) }),
);
