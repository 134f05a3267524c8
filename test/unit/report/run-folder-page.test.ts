import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const page = read("docs/failures.md");
const { oneOf: events } = JSON.parse(read("assets/schemas/event.schema.json")) as {
  oneOf: { required: string[]; properties: { type: { const: string } } }[];
};
const [section = ""] = /^### Events$[^]*?(?=^#)/m.exec(page) ?? [];

test("docs/failures.md lists exactly the fields that all events share", () => {
  const shared = events[0]?.required.filter((field) => events.every(({ required }) => required.includes(field)));
  const listed = [...section.matchAll(/^\| `(\w+)` \|/gm)].map(([, field = ""]) => field);
  assert.deepEqual(listed.toSorted(), shared?.toSorted());
});

test("the event types that docs/failures.md gives as examples exist", () => {
  const types = events.map(({ properties }) => properties.type.const);
  const named = [...section.matchAll(/`((?!events\.)[a-z]+\.[a-z]+)`/g)].map(([, type = ""]) => type);
  assert.ok(named.length > 0);
  assert.deepEqual(
    named.filter((type) => !types.includes(type)),
    [],
  );
});
