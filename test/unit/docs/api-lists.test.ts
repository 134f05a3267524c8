import assert from "node:assert/strict";
import test from "node:test";
import { apiPages, placesOf } from "../../../scripts/generate/api-pages.ts";
import { INTERNAL_MEMBERS, INTERNAL_TYPES } from "../../../scripts/generate/api-places.ts";
import { listOf } from "../../../scripts/generate/api-text.ts";
import { readPage } from "../../../scripts/generate/marked-tables.ts";
import { publicDeclarations } from "../../../scripts/generate/public-api.ts";

const all = publicDeclarations();

test("a page can't list a type that doesn't exist, or that another page lists", () => {
  const page = (names: string) => `# Title\n\n<!-- api: ${names} -->\n<!-- /api -->\n`;
  assert.equal(placesOf(new Map([["a.md", page("node.Lifecycle")]]), all).get("Lifecycle"), "a.md#title");
  assert.throws(() => placesOf(new Map([["a.md", page("Lifecycles")]]), all), /0 public declarations have that name/);
  const twice = new Map(["a.md", "b.md"].map((file) => [file, page("Lifecycle")]));
  assert.throws(() => placesOf(twice, all), /Lifecycle is described twice/);
});

test("a method that its page doesn't mention is listed among the builder's methods", () => {
  const faults = "docs/reference/faults.md";
  const builder = (text: string) => new Map(apiPages(new Map([[faults, text]]))).get("docs/reference/api-builder.md");
  assert.doesNotMatch(builder(readPage(faults)) ?? "", /`powerCut\(/);
  assert.match(builder(readPage(faults).replaceAll("powerCut", "")) ?? "", /`powerCut\(options: PowerCut\)`: Kills/);
});

test("every type and member on the reference's exclusion lists exists", () => {
  const known = all.flatMap(({ name, members }) => [name, ...members.map((member) => `${name}.${member.name}`)]);
  const members = Object.entries(INTERNAL_MEMBERS).flatMap(([type, names]) => names.map((name) => `${type}.${name}`));
  assert.deepEqual(
    [...INTERNAL_TYPES, ...members].filter((name) => !known.includes(name)),
    [],
  );
});

test("a shortened signature still shows which arguments are optional", () => {
  const shown = (signature: string) => listOf([{ name: "", signatures: [signature], comment: "Text." }], "tx");
  assert.equal(
    shown("paidTo(to: { key: string } | string, options: { on?: NodeRef } = {}): Promise<number>"),
    "- `tx.paidTo(to: { key: string } | string, options?: { on?: StepNode }): Promise<number>`: Text.",
  );
});
