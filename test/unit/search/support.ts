import { builtIn } from "../../../lib/cli/registry.ts";
import { referenceKind } from "../../../lib/nodes/embedded/kind.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import type { WrittenPlan } from "../../../lib/plan/written.ts";
import type { Planner } from "../../../lib/search/generate/planner.ts";

export const { registry } = builtIn();

export function plannerOf(written: WrittenPlan, deployer = "sim"): Planner {
  return {
    resolve: (document, options) =>
      resolve({ ...written, document }, { drawnSeed: "1", deployer, ...options }, registry),
    kindOf: () => referenceKind,
  };
}
