import { all, leaders, majority, minority, one, share } from "../faults/targets.ts";
import { defineConfig } from "../loader/project/config.ts";
import { nodeKind } from "../plan/custom-node-kind.ts";
import { task } from "../plan/task.ts";
import { scenarioOfFile } from "../scenario/scenario.ts";
import { deploy, run } from "./library.ts";

/** The values that scenario files import from "nomos-run", the same as `lib/index.ts` exports. */
export const SCENARIO_API = {
  scenario: scenarioOfFile,
  defineConfig,
  task,
  nodeKind,
  all,
  leaders,
  majority,
  minority,
  one,
  share,
  deploy,
  run,
};
