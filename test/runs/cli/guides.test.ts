import test from "node:test";
import { followGuide } from "../../support/guides/follow.ts";
import { GUIDES, runsInRealTime } from "../../support/guides/read.ts";
import { undisturbed } from "../../support/undisturbed.ts";

for (const page of GUIDES.filter(runsInRealTime)) {
  test(`the commands of ${page} work as printed`, (t) =>
    undisturbed(t, async (cwd) => void (await followGuide(t, page, { cwd }))));
}
