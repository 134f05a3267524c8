import assert from "node:assert/strict";
import { test } from "node:test";
import { exploreCommand } from "../../../lib/cli/commands/explore.ts";
import { shrinkCommand } from "../../../lib/cli/commands/shrink.ts";
import { readArguments } from "../../../lib/cli/read-arguments.ts";
import { flagsFor } from "../../../lib/cli/search/setting.ts";
import { scenario } from "../../../lib/index.ts";
import { plannerOf } from "./support.ts";

test("a shrunk scenario uses the folders and programs of the original run, unless a flag names others", () => {
  const written = scenario("real")
    .topologyWith((t) => t.validators(3))
    .build();
  const programs = [{ name: "new", source: { type: "file", name: "/new" } } as const];
  const plan = {
    ...plannerOf(written, "local").resolve(written.document).plan,
    nodeKind: "logos",
    nodeSource: "/source",
    nodeTemplate: "/mine.yaml",
    nodeFiles: "/files",
    programs,
  };
  const args = readArguments({ ...shrinkCommand, name: "shrink", parameters: "", summary: "" }, [
    "--node-files",
    "/copy",
  ]);
  assert.equal(
    flagsFor(plan, args, { env: {} }).join(" "),
    "--node-kind logos --node-source /source --node-template /mine.yaml --node-files /copy --node-bin new=/new",
  );
});

test("the runs of a comparison tolerate every known race, and those of a plain search only the listed ones", () => {
  const written = scenario("real")
    .topologyWith((t) => t.validators(3))
    .build();
  const { plan } = plannerOf(written, "local").resolve(written.document);
  const flags = (...words: string[]) => {
    const args = readArguments({ ...exploreCommand, name: "explore", parameters: "", summary: "" }, words);
    return flagsFor({ ...plan, nodeKind: "logos", toleratedFaults: ["wallet-behind"] }, args, { env: {} }).join(" ");
  };
  assert.equal(flags(), "--node-kind logos --tolerate-bug wallet-behind");
  assert.equal(flags("--against", "0.4.4"), "--node-kind logos --tolerate-bug all --tolerate-bug wallet-behind");
});
