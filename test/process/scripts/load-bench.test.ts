import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import test from "node:test";
import { promisify } from "node:util";

const PROGRAMS = join(import.meta.dirname, "../../../bench/load-programs.ts");

// The benchmark gives the workload only a part of a run's context, so the type checker can't see what it lacks.
test("the load benchmark can drive the transaction workload", async (t) => {
  const sink = spawn(process.execPath, [PROGRAMS, "sink"], { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => sink.kill());
  const [port] = await once(sink.stdout, "data", { signal: t.signal });

  const flags = ["--port", String(port).trim(), "--seconds", "2", "--rate", "10"];
  const { stdout } = await promisify(execFile)(process.execPath, [PROGRAMS, "open", ...flags], { signal: t.signal });
  const { planned, sent, missed } = JSON.parse(stdout.slice(stdout.indexOf("{")));
  assert.ok(sent > 0);
  assert.equal(sent + missed, planned);
});
