import test from "node:test";
import { followGuide } from "../../support/guides/follow.ts";
import { GUIDES, runsInRealTime } from "../../support/guides/read.ts";
import { scratch } from "../../support/program.ts";

// The remaining pages are tested by tutorial.test.ts and test/runs/cli/guides.test.ts.
for (const page of GUIDES.filter((page) => page !== "docs/tutorial.md" && !runsInRealTime(page))) {
  test(`the commands of ${page} work as printed`, async (t) => {
    await followGuide(t, page, { cwd: scratch(t) });
  });
}
