import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import test from "node:test";
import { type Node, parseSync, Visitor } from "oxc-parser";
import { builtIn } from "../../lib/cli/registry.ts";
import { ATTACHED } from "../../lib/deployers/attached/attached.ts";
import { EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import { BUILT_IN_WORKLOADS } from "../../lib/scenario/builder/workloads.ts";
import { FAULT_KINDS } from "../../lib/workloads/faults/kinds.ts";

const { deployers, nodeKinds } = builtIn().registry;
const NAMES: ReadonlySet<unknown> = new Set([
  ...Object.keys({ ...EXPECTATIONS, ...FAULT_KINDS }),
  ...[BUILT_IN_WORKLOADS, deployers, nodeKinds].flatMap((parts) => [...parts.keys()]),
  ATTACHED,
]);
/**
 * Words such as `stop` also name other things. So a comparison counts only if its other operand matches this pattern.
 */
const SUBJECT = /(kind|deployer|backend|workload|expectation|piece|fault)(\??\.?name)?$/i;

const sources = new Map(
  globSync("lib/**/*.ts").map((file) => [file.replaceAll("\\", "/"), readFileSync(file, "utf8")]),
);
const constants = new Map(
  [...sources.values()].flatMap((source) =>
    [...source.matchAll(/const ([A-Z_]+) = "([\w-]+)";/g)].map(([, constant, value]) => [constant, value] as const),
  ),
);

/** Lists the places where a file compares the name of a part, unless the file or its folder has that name. */
function comparisonsIn(file: string, source: string): string[] {
  const found: string[] = [];
  const check = (subject: Node | undefined, other: Node | null) => {
    const name = other?.type === "Identifier" ? constants.get(other.name) : other?.type === "Literal" && other.value;
    if (!subject || !NAMES.has(name) || !SUBJECT.test(source.slice(subject.start, subject.end))) return;
    if (file.split(/[/.]/).includes(String(name))) return;
    found.push(`${file}:${source.slice(0, subject.start).split("\n").length} compares "${String(name)}"`);
  };
  new Visitor({
    BinaryExpression({ operator, left, right }) {
      if (!/^[=!]==?$/.test(operator)) return;
      check(left, right);
      check(right, left);
    },
    SwitchStatement({ discriminant, cases }) {
      for (const { test: label } of cases) check(discriminant, label);
    },
    CallExpression({ callee, arguments: [subject] }) {
      if (callee.type !== "MemberExpression" || callee.object.type !== "ArrayExpression") return;
      for (const element of callee.object.elements) check(subject, element);
    },
  }).visit(parseSync(file, source).program);
  return found;
}

test("no code branches on a component's name outside that component's own file", () => {
  assert.ok(sources.size > 50, "found the sources");
  const found = [...sources].flatMap(([file, source]) => comparisonsIn(file, source));
  assert.deepEqual(found, [], `Ask lib/model/traits.ts or hasTrait for a property instead:\n${found.join("\n")}`);
});

test("the source scan for comparisons with component names finds every way to write one", () => {
  const comparing = [
    'piece.kind === "chaos"',
    '"sim" !== deployer?.name',
    "kind === STEPS",
    '["logos"].includes(plan.nodeKind)',
    'switch (fault.kind) { case "wipe": }',
  ];
  for (const source of comparing) assert.equal(comparisonsIn("lib/report/a.ts", source).length, 1, source);
  assert.deepEqual(comparisonsIn("lib/report/a.ts", 'verb === "restart"'), []);
  assert.deepEqual(comparisonsIn("lib/workloads/faults/chaos.ts", 'kind === "chaos"'), []);
});
