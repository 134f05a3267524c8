import assert from "node:assert/strict";
import test from "node:test";
import { phasesOf } from "../../../scripts/lib/phases.ts";
import { FOLDERS, testFile } from "../../../scripts/lib/test-folders.ts";

test("the schedule has each test file once, whatever its folder and component", () => {
  const roots = ["test", ...["k8s", "compose", "browser"].map((component) => `test/needs/${component}`)];
  const paths = roots.flatMap((root) => Object.keys(FOLDERS).map((folder) => `${root}/${folder}/a.test.ts`));
  paths.push("test/needs/k8s/b.test.ts", "test/needs/site/b.test.ts", "test/needs/etcd/deep/b.test.ts");
  const { inCluster, paced, longSlots, computed, fillers, waiting, busy } = phasesOf(paths.map(testFile), 2, true);
  const phases = [inCluster?.busy ?? [], ...(inCluster?.paced ?? []), paced, longSlots, waiting, ...busy];
  const groups = [...computed, ...fillers, ...phases.flat().flatMap((lane) => lane.groups)];
  const scheduled = groups.flat().map(({ path }) => path);
  assert.deepEqual(scheduled.toSorted(), paths.toSorted());
});

test("a test file outside the known folders is refused, so that it can't be left out unnoticed", () => {
  assert.throws(() => testFile("test/support/a.test.ts"), /must be in test\/needs or in one of these folders: unit, /);
});

test("a test file of an unknown component is refused, because no run would choose it", () => {
  for (const path of ["test/needs/podman/a.test.ts", "test/needs/a.test.ts"]) {
    assert.throws(() => testFile(path), /must be in the folder of one of these components: compose, k8s, /);
  }
});
