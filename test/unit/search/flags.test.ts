import assert from "node:assert/strict";
import { test } from "node:test";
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
