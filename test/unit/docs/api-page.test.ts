import assert from "node:assert/strict";
import test from "node:test";
import { apiPage, isMethod, itemsOf, optionTypesOf } from "../../../scripts/generate/api-page.ts";
import {
  EXPLAINED,
  LISTED_TYPES,
  PARTS,
  UNLISTED_MEMBERS,
  UNLISTED_TYPES,
} from "../../../scripts/generate/api-places.ts";
import { entryOf, listOf } from "../../../scripts/generate/api-text.ts";
import { readPage } from "../../../scripts/generate/marked-tables.ts";
import { publicDeclarations } from "../../../scripts/generate/public-api.ts";

const all = publicDeclarations();
const options = optionTypesOf(PARTS.flatMap(itemsOf)).map(({ name }) => name);

test("every public function, and every type with methods, is on the page of the API or is left out on purpose", () => {
  const placed = [...PARTS.flatMap(({ names }) => names.match(/\w+(?= |$)/g) ?? []), ...options, ...UNLISTED_TYPES];
  const missing = all.filter((one) => !placed.includes(one.name) && [one, ...one.members].some(isMethod));
  assert.deepEqual(
    missing.map(({ name }) => name),
    [],
  );
});

test("each entry of the API reference has its own anchor, and a method without an example is refused", () => {
  const anchors = (apiPage()[1].match(/^#+ .*/gm) ?? []).map((line) => line.replaceAll(/^#+ |\./g, "").toLowerCase());
  assert.ok(anchors.includes("withrunduration") && anchors.includes("nodestart"));
  assert.deepEqual(
    anchors.filter((anchor, i) => anchors.indexOf(anchor) < i),
    [],
  );
  assert.throws(
    () => entryOf({ name: "stop", signatures: ["stop()"], comment: "Stops." }, "node"),
    /needs an @example/,
  );
});

test("an option that its guide doesn't mention is listed on the page of the API", () => {
  assert.doesNotMatch(apiPage()[1], /^- `warmUp\?/m);
  assert.match(
    apiPage((page) => readPage(page).replaceAll("warmUp", ""))[1],
    /^- `warmUp\?: Duration`: The warm-up time/m,
  );
});

test("every type and member that the API reference leaves out on purpose exists", () => {
  const known = all.flatMap(({ name, members }) => [name, ...members.map((member) => `${name}.${member.name}`)]);
  const members = Object.entries(UNLISTED_MEMBERS).flatMap(([type, names]) => names.map((name) => `${type}.${name}`));
  const explained = Object.values(EXPLAINED).flatMap((names) => names.split(" "));
  assert.deepEqual(
    [...LISTED_TYPES, ...UNLISTED_TYPES, ...members, ...explained].filter((name) => !known.includes(name)),
    [],
  );
});

test("a shortened signature still shows which arguments are optional", () => {
  const shown = (signature: string) => listOf([{ name: "", signatures: [signature], comment: "Text." }]);
  assert.equal(
    shown("paidTo(to: { key: string } | string, options: { on?: NodeRef } = {}): Promise<number>"),
    "- `paidTo(to: { key: string } | string, options?: { on?: StepNode }): Promise<number>`: Text.",
  );
});

test("an entry of the API reference shows the names of a method's arguments, but not their types or the method's errors", () => {
  const signatures = [
    "pay<T extends { a: 1 }>(to: Map<string, number>, check: (a: T, b: T) => void, options: { on?: NodeRef } = {}): T",
    "pay(to: T extends A ? A : T, check: null, options?: Via): void",
    "pay(...all: readonly Payment[]): void",
  ];
  const comment = "Pays.\n@throws CodedError NR-STEP-USE\n@example pay(bob)";
  assert.equal(
    entryOf({ name: "pay", signatures, comment }, undefined),
    "### pay\n\n`pay(to, check, options?)`, `pay(...all)`: Pays.\n\n    pay(bob)",
  );
});
