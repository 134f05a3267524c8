import test from "node:test";
import { followGuide } from "../../../support/guides/follow.ts";
import { GUIDES, needsOf } from "../../../support/guides/read.ts";
import { undisturbed } from "../../../support/undisturbed.ts";

for (const page of GUIDES.filter((page) => needsOf(page).includes("docker"))) {
  test(`the commands of ${page} work as printed, with Docker`, (t) =>
    undisturbed(t, async (cwd) => void (await followGuide(t, page, { cwd, has: ["docker"] }))));
}
