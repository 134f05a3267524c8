import assert from "node:assert/strict";
import test from "node:test";
import type { Json } from "../../../lib/model/plan.ts";
import { merge } from "../../../lib/nodes/merge.ts";
import { toYaml } from "../../../lib/nodes/real/yaml.ts";

const BASE = { logger: { "!File": { directory: "logs", prefix: "a" } } };
const patched = (patch: Json) => toYaml(merge(BASE, patch) as object);

test("a patched value keeps its YAML tag", () => {
  const expected = '"logger": !File\n  "directory": "logs"\n  "prefix": "b"\n';
  assert.equal(patched({ logger: { "!File": { prefix: "b" } } }), expected);
});

test("a patch can select a different enum variant", () => {
  assert.equal(patched({ logger: { "!Gelf": { addr: "here" } } }), '"logger": !Gelf\n  "addr": "here"\n');
  assert.equal(patched({ logger: "Stdout" }), '"logger": "Stdout"\n');
});
