import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { carrying, placeCarried } from "../../../../lib/host/docker/containers/carried-files.ts";
import { nomosRun, scratch } from "../../../support/program.ts";

test("a node process writes the files that were passed to it if they are missing, and never overwrites newer ones", (t) => {
  const folder = scratch(t);
  const carried = carrying([
    { path: "node.json", content: '{"ä":"\\n"}' },
    { path: "b.txt", content: "" },
  ]);
  placeCarried({ ...carried }, folder);
  assert.deepEqual(readdirSync(folder).toSorted(), ["b.txt", "node.json"]);
  assert.equal(readFileSync(join(folder, "node.json"), "utf8"), '{"ä":"\\n"}');
  writeFileSync(join(folder, "node.json"), "newer");
  placeCarried({ ...carried }, folder);
  assert.equal(readFileSync(join(folder, "node.json"), "utf8"), "newer");
  placeCarried({}, folder);
});

test("only small top-level text files can be passed to a process, up to the size limit", async (t) => {
  assert.equal(carrying([{ path: "a", content: "x".repeat(128 * 1024) }]), null);
  assert.equal(carrying([{ path: "a", content: new Uint8Array(3) }]), null);
  assert.equal(carrying([{ path: "below/a", content: "" }]), null);
  let most = 128 * 1024;
  while (carrying([{ path: "node.json", content: "x".repeat(most) }]) === null) most--;
  const env = carrying([{ path: "node.json", content: "x".repeat(most) }]) ?? assert.fail();
  const cwd = scratch(t);
  // The node receives the complete file, then rejects it as an invalid configuration.
  const { code, stderr } = await nomosRun(t, ["node", "--config", "node.json"], { cwd, env });
  assert.equal(code, 64, stderr);
  assert.equal(readFileSync(join(cwd, "node.json"), "utf8").length, most);
});

test("a node that can't write its files exits with 70, not with the code for a port in use", async (t) => {
  const env = carrying([{ path: "no such folder\0", content: "" }]) ?? assert.fail();
  const { code, stderr } = await nomosRun(t, ["node", "--config", "node.json"], { cwd: scratch(t), env });
  assert.equal(code, 70, stderr);
});
