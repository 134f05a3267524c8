import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { buffer } from "node:stream/consumers";
import test from "node:test";
import { homeArchive, setOwner } from "../../../../lib/host/docker/images/home-archive.ts";

test("the archive of a node's folder can be given another owner without changing anything else", async () => {
  const files = [700, 0, 512].map((size) => ({ path: `${"deep/".repeat(22)}${size}`, content: "x".repeat(size) }));
  const input = await buffer(homeArchive(files, 1_000));
  const list = () => execFileSync("tar", ["-tvf", "-", "--numeric-owner"], { input, encoding: "utf8" });
  const before = list();
  setOwner(input, 2_000);
  assert.notEqual(list(), before);
  assert.equal(list(), before.replaceAll(/^(.*?) 1000/gm, "$1 2000"));
});
