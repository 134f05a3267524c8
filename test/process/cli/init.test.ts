import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { makeFolderSync } from "../../../lib/host/files/paths.ts";
import { createRunFolder } from "../../../lib/host/run-folder/run-folder.ts";
import { ask } from "../../support/ask.ts";
import { scratch } from "../../support/program.ts";

test("git sees none of the folders that init and runs generate, unless such a folder existed before", async (t) => {
  const cwd = scratch(t);
  const git = (...words: string[]) => execFileSync("git", words, { cwd, encoding: "utf8" });
  git("init", "--quiet");
  await ask(["init", "--ci", "github"], { cwd });
  mkdirSync(join(cwd, "older/.nomos-run"), { recursive: true });
  makeFolderSync(join(cwd, "search/.nomos-run/runs"));
  for (const root of [".nomos-run", "search/.nomos-run", "older/.nomos-run", "baseline"])
    await createRunFolder({ root: join(cwd, root), nextId: () => "sim-1" });
  assert.deepEqual(git("ls-files", "--others", "--exclude-standard").trim().split("\n"), [
    ".github/workflows/nomos-run.yml",
    "baseline/latest",
    "deno.json",
    "first.scenario.ts",
    "nomos.config.ts",
    "older/.nomos-run/latest",
    "tsconfig.json",
  ]);
});

test("init says so if the existing CI pipeline was written for another folder", async (t) => {
  const cwd = scratch(t);
  const init = async (folder: string) => (await ask(["init", folder, "--ci", "github"], { cwd })).stdout;
  assert.doesNotMatch(await init("network"), /doesn't name/);
  assert.match(await init("net"), /doesn't name this folder.*: nomos-run run net --config net\/nomos\.config\.ts$/m);
  assert.doesNotMatch(await init("network"), /doesn't name/);
});
