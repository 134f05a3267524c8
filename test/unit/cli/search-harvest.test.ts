import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fetchLayout } from "../../../lib/cli/search/cluster/harvest.ts";
import { LAYOUT_FILE } from "../../../lib/cli/search/cluster/job-folder.ts";
import { scratch } from "../../support/program.ts";

test("the file layout downloaded from a Kubernetes Job can't set the local working directory", async (t) => {
  const folder = scratch(t);
  const layout = { folder: "files", saved: "found", out: "out" };
  const inJob = JSON.stringify({ ...layout, cwd: join(folder, "elsewhere") });
  await fetchLayout({ copy: (_from, to) => writeFile(to, inJob) }, folder, t.signal);
  assert.deepEqual(JSON.parse(readFileSync(join(folder, LAYOUT_FILE), "utf8")), layout);
});
