import assert from "node:assert/strict";
import test from "node:test";
import { problemLine } from "../../../lib/plan/problem.ts";

test("nomos-run formats a warning as complete sentences on a single line", () => {
  const problem = { code: "NR-PLAN-WINDOW", message: "the run may be too short", hint: "Use a run of 44s." } as const;
  assert.equal(problemLine(problem), "the run may be too short. Use a run of 44s. (NR-PLAN-WINDOW)");
  assert.equal(
    problemLine({ ...problem, at: "--duration" }),
    "--duration: the run may be too short. Use a run of 44s. (NR-PLAN-WINDOW)",
  );
});
