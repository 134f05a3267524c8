import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import { cleanRun } from "../../lib/host/processes/runs.ts";
import type { NetworkStatus } from "../../lib/model/control-calls.ts";
import { ask } from "./ask.ts";
import { EXECUTABLE, latestRun, nomosRun, scratch, start } from "./program.ts";

export const network = (more = "", nodes = 2) => `import { scenario } from "nomos-run";
export default scenario("net")
  .topologyWith((t) => t.networkFull().validators(${nodes}).slotDuration("500ms").activeSlotCoeff(0.5).securityParam(100))
  .wallet("alice", { notes: [100_000] })
  .wallet("bob")${more}
  .build();
`;

/** Starts a network that stays up, and returns helpers that call its control API. */
export async function held(t: TestContext, scenario = network(), ...flags: string[]) {
  let run = "";
  t.after(() => cleanRun({ runId: run, clock: systemClock, graceMs: 0 }));
  const cwd = scratch(t);
  writeFileSync(join(cwd, "net.scenario.ts"), scenario);
  const up = await nomosRun(t, ["up", "net.scenario.ts", "--json", ...flags], { cwd });
  assert.equal(up.code, 0, up.stderr);
  run = JSON.parse(up.stdout).run;
  const ctl = (line: string) => ask(["ctl", ...line.split(" "), "--run", run], { cwd });
  const url = (await ctl("url")).stdout.trim();
  const post = async (path: string, body: string | object = "", signal: AbortSignal | null = null) => {
    const answer = await fetch(url + path, {
      method: "POST",
      body: typeof body === "string" ? body : JSON.stringify(body),
      signal,
    });
    return {
      status: answer.status,
      ...((await answer.json()) as NetworkStatus & { error?: { code: string; hint?: string } }),
    };
  };
  const status = async () => JSON.parse((await ctl("status --json")).stdout) as NetworkStatus;
  return { cwd, run, folder: latestRun(cwd), up, url, ctl, post, status };
}

export function withCommand(t: TestContext, cwd: string, line: string, scenario = network(), ...flags: string[]) {
  writeFileSync(join(cwd, "net.scenario.ts"), scenario);
  const script = `set -e; ctl() { "${EXECUTABLE}" ctl "$@"; }; ${line}`;
  return start(t, ["up", "net.scenario.ts", ...flags, "--", "sh", "-c", script], { cwd, env: { MARK: cwd } });
}
