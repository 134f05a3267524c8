import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { type Difference, differenceIn } from "../../lib/nodes/logos/assumptions/answers.ts";
import type { Trial } from "../../lib/nodes/logos/assumptions/try-all.ts";
import { writeStandIn } from "./planted-builds.ts";
import { nomosRun, scratch } from "./program.ts";

/** Runs `doctor --node-bin` on a program, by default on the stand-in with these variables. */
export async function doctor(t: TestContext, env: Readonly<Record<string, string>>, program?: string) {
  const cwd = scratch(t);
  const args = ["doctor", "--node-bin", program ?? writeStandIn(join(cwd, "node"), env), "--json"];
  const { code, stdout, stderr } = await nomosRun(t, args, { cwd });
  assert.ok(stdout.startsWith("{"), stdout + stderr);
  const saved = readFileSync(JSON.parse(stdout).file, "utf8");
  const { assumptions }: Trial = JSON.parse(saved);
  return { code, saved, differing: assumptions.filter((one) => one.outcome === "differs") };
}

/** Checks a saved trial's responses with the current code, and returns the first difference for each route. */
export function replay(saved: string): Difference[] {
  const { exchanges }: Trial = JSON.parse(saved);
  const found = exchanges.flatMap((exchange) => differenceIn(exchange) ?? []);
  return found.filter(({ route }, i) => found.findIndex((one) => one.route === route) === i);
}
