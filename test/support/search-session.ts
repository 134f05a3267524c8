import { join } from "node:path";
import type { TestContext } from "node:test";
import { exploreCommand } from "../../lib/cli/commands/explore.ts";
import { processContext } from "../../lib/cli/context.ts";
import { readArguments } from "../../lib/cli/read-arguments.ts";
import { Session } from "../../lib/cli/search/session.ts";
import { openSetting } from "../../lib/cli/search/setting.ts";
import type { WrittenPlan } from "../../lib/plan/written.ts";
import { spaceOf } from "../../lib/search/generate/space.ts";
import type { SearchProofs } from "../../lib/search/workers/protocol.ts";
import { scratch } from "./program.ts";

const ownContext = processContext();

/** Opens the parts of a simulated search in a new folder. Its workers start only when a run needs them. */
export async function openSearch(
  t: TestContext,
  { document }: WrittenPlan,
  isCompared = false,
  proofs: SearchProofs = "real",
) {
  // Each worker starts from the sources, which takes seconds without the cache.
  const context = { ...ownContext, folder: scratch(t), env: { NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE } };
  const common = { flags: ["--backend", "sim"], original: null, judgesStart: true, isCompared, proofs };
  const args = readArguments({ ...exploreCommand, name: "explore", parameters: "", summary: "" }, []);
  const session = new Session(common, args, context);
  t.after(() => session[Symbol.asyncDispose]());
  const setting = await openSetting(common, context);
  const space = spaceOf(document, setting.planner.resolve(document), document.explore ?? {}, true);
  return {
    session,
    setting,
    space,
    subject: "nodes",
    jobs: 1,
    saved: join(context.folder, "found"),
    out: context.folder,
  };
}
