import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import test from "node:test";
import { denoAlone, UNDER_DENO } from "../../../support/deno.ts";
import { engineAnswers } from "../../../support/docker-engine.ts";
import { latestRun, nomosRun, readReport, scenario } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";

test(
  "a scenario runs in containers under Deno and leaves nothing behind",
  {
    skip: !engineAnswers() && "there is no Docker Engine",
  },
  (t) =>
    undisturbed(t, async (cwd) => {
      const args = [scenario("smoke"), "--deployer", "compose", "--profile", "fast", "--duration", "2s"];
      const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env: denoAlone(cwd), program: UNDER_DENO });
      assert.equal(code, 0, `${stdout}\n${stderr}`);
      const { runId } = readReport(latestRun(cwd));
      const left = execFileSync("docker", ["ps", "--all", "--quiet", "--filter", `label=nomos-run.run=${runId}`]);
      assert.equal(left.toString(), "");
    }),
);
