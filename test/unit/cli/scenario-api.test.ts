import assert from "node:assert/strict";
import test from "node:test";
import { SCENARIO_API } from "../../../lib/cli/scenario-api.ts";
import * as index from "../../../lib/index.ts";

test("scenario files can import every value that lib/index.ts exports", () => {
  // Scenario files get a variant of `scenario` that reports an invalid plan only when that plan is selected.
  const { scenario, ...others } = SCENARIO_API;
  assert.notEqual(scenario, index.scenario);
  assert.deepEqual({ ...index, scenario }, { ...others, scenario });
});
