import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Children } from "../../../lib/runner/guardian/children.ts";
import { eventually } from "../../support/eventually.ts";
import { scratch } from "../../support/program.ts";

test("SIGINT reaches a node that its wrapper has put into another process group", async (t) => {
  const cwd = scratch(t);
  const children = new Children({ runId: "wrapped", role: "guardian" }, () => undefined);
  const node = 'trap ": >stopped; exit" INT; : >started; while sleep 0.1; do :; done';
  const args = ["-c", `timeout 20 sh -c '${node}'; exit $?`];
  const env = { PATH: process.env["PATH"] ?? "" };
  await children.spawn({ name: "node", command: "bash", args, cwd, env, logFile: join(cwd, "log") }, () => undefined);
  await eventually("the node to start", () => assert.ok(existsSync(join(cwd, "started"))));
  children.signal(Number(children.living()[0]?.pid), "SIGINT");
  await children.reaped();
  assert.ok(existsSync(join(cwd, "stopped")));
});
