import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { DASHBOARDS } from "../../../lib/tasks/observability/graphs.ts";
import { nomosRun, scratch } from "../../support/program.ts";

test("write-dashboards writes files that let the user choose a Prometheus, and is skipped the second time", async (t) => {
  const cwd = scratch(t);
  const write = () => nomosRun(t, ["task", "write-dashboards", "dir=boards"], { cwd });
  const first = await write();
  assert.equal(first.code, 0, first.stderr);
  const files = readdirSync(join(cwd, "boards"));
  assert.deepEqual(
    files.toSorted(),
    Object.keys(DASHBOARDS)
      .map((name) => `${name}.json`)
      .toSorted(),
  );
  for (const file of files) {
    const { panels, templating } = JSON.parse(readFileSync(join(cwd, "boards", file), "utf8"));
    const [{ name, type }] = templating.list;
    assert.equal(type, "datasource");
    assert.ok(panels.length > 0);
    for (const panel of panels) assert.equal(panel.datasource.uid, `$${name}`);
  }
  assert.match((await write()).stdout, /skipped/);
});
