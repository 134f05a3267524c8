import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { denoAlone } from "../../../support/deno.ts";
import { nomosRun, scratch } from "../../../support/program.ts";

const WRONG = `import { scenario } from "nomos-run";
import { $ } from "zx";
export const count: number = $\`true\`;
scenario(process.env["NAME"] ?? Deno.cwd()).topologyWith((t) => t.validators("3"));
`;

function check(cwd: string, env: Record<string, string>): string[] {
  const { stderr } = spawnSync("deno", ["check", "--no-remote", "."], { cwd, env, encoding: "utf8" });
  return stderr.match(/^TS\d+/gm) ?? [stderr];
}

test("deno check finds the types that init wrote, and reports only the user's errors", async (t) => {
  const cwd = scratch(t);
  await nomosRun(t, ["init"], { cwd });
  writeFileSync(join(cwd, "wrong.ts"), WRONG);
  assert.deepEqual(check(cwd, denoAlone(scratch(t))), ["TS2322", "TS2345"]);
});

test("init keeps the settings of a Deno project, and prints the entry that deno check needs", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "deno.jsonc"), "{}");
  const { stdout } = await nomosRun(t, ["init", "network"], { cwd });
  assert.ok(!existsSync(join(cwd, "network/deno.json")));
  writeFileSync(join(cwd, "deno.jsonc"), `{ "compilerOptions": { ${/"paths".*/.exec(stdout)?.[0]} } }`);
  writeFileSync(join(cwd, "network/wrong.ts"), WRONG);
  assert.deepEqual(check(cwd, denoAlone(scratch(t))), ["TS2322", "TS2345"]);
});
