import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fetchFindings, fetchLayout } from "../../../lib/cli/search/cluster/harvest.ts";
import { LAYOUT_FILE } from "../../../lib/cli/search/cluster/job-folder.ts";
import { scratch } from "../../support/program.ts";

test("the file layout downloaded from a Kubernetes Job can't set the local working directory", async (t) => {
  const folder = scratch(t);
  const layout = { folder: "files", saved: "found", out: "out" };
  const inJob = JSON.stringify({ ...layout, cwd: join(folder, "elsewhere") });
  await fetchLayout({ copy: (_from, to) => writeFile(to, inJob) }, folder, t.signal);
  assert.deepEqual(JSON.parse(readFileSync(join(folder, LAYOUT_FILE), "utf8")), layout);
});

test("the reports of a build comparison are downloaded from its Kubernetes Job together with its findings", async (t) => {
  const folder = scratch(t);
  const names = ["a.md", "leads/a.md", "differences/a.md", "differences/a.ts", "differences/.half", "other/a.md"];
  const files = {
    list: async () => names,
    copy: (from: string, to: string) => writeFile(to, from),
    copyRun: () => assert.fail("no run is needed"),
  };
  const [layout, saved] = [{ folder: "files", saved: "found", out: "out" }, join(folder, "found")];
  await fetchFindings({ files, layout, folder, saved, out: folder, warn: assert.fail }, t.signal);
  assert.deepEqual(
    names.filter((name) => existsSync(join(saved, name))),
    names.slice(0, 4),
  );
});
