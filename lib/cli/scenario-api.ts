import { task } from "../plan/task.ts";
import { nodeKind } from "../plan/topology/custom-node-kind.ts";
import { scenarioOfFile } from "../scenario/builder/scenario.ts";
import { defineConfig } from "../scenario/loader/project/config.ts";
import { all, leaders, majority, minority, one, share } from "../workloads/faults/targets.ts";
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
