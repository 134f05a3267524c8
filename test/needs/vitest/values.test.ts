import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { it } from "node:test";
import { pathToFileURL } from "node:url";
import { inspect } from "node:util";
import { CodedError } from "../../../lib/core/errors.ts";
import { valueAssertions } from "../../../lib/workloads/steps/values.ts";

type Checks = Record<string, (expected: unknown) => void>;
const inExample = createRequire(resolve(import.meta.dirname, "../../../examples/vitest/package.json"));
const entry = resolve(inExample.resolve("vitest/package.json"), "../dist/index.js");
const vitest = (await import(pathToFileURL(entry).href)) as { expect(value: unknown): Checks & { not: Checks } };

/** A matcher's result. `neither` means that the matcher fails both with and without `.not`. */
type Answer = "yes" | "no" | "neither";
type Row = readonly [value: unknown, check: string, expected?: unknown];

function answerOf(check: (isWanted: boolean) => void, isProper: (thrown: unknown) => boolean): Answer {
  const [plain, negated] = [true, false].map((isWanted) => {
    try {
      check(isWanted);
      return true;
    } catch (thrown) {
      if (isProper(thrown)) return false;
      throw thrown;
    }
  });
  assert.ok(!plain || !negated);
  return plain ? "yes" : negated ? "no" : "neither";
}

const ours = ([value, check, expected]: Row) =>
  answerOf(
    (isWanted) => {
      const checks = valueAssertions({ instant: (_, work) => work() }, value, "the value", isWanted);
      (checks as unknown as Checks)[check]!(expected);
    },
    (thrown) => thrown instanceof CodedError,
  );
const theirs = ([value, check, expected]: Row) =>
  answerOf(
    (isWanted) => (isWanted ? vitest.expect(value) : vitest.expect(value).not)[check]!(expected),
    () => true,
  );

class Point {
  readonly x = 1;
}
class Secret {
  readonly #value: number;
  constructor(value: number) {
    this.#value = value;
  }
  get value(): number {
    return this.#value;
  }
}
const KEY = Symbol("key");
const coded = (message: string, code: number) => Object.assign(new Error(message), { code });
function cycle(n: number): object {
  const self = { n, self: {} };
  return Object.assign(self, { self });
}

const primitives = () => [undefined, null, true, false, 0, -0, 1, 1.5, Number.NaN, 2 ** 53, 7n, "", "1", "a", KEY];
// biome-ignore format: one line for each sort of object
const objects = (): readonly object[] => [
  {}, { x: 1 }, { x: "1" }, { x: 1, y: 2 }, { y: 2, x: 1 }, { x: 1, y: undefined }, { x: 1, y: null }, { length: 0 },
  new Point(), Object.assign(Object.create(null), { x: 1 }), JSON.parse('{"__proto__":1}'), cycle(1), cycle(2),
  [], [1], [1, 2], [2, 1], [undefined], Array.from({ length: 2 }), new Array(2), [[1]], [{ x: 1 }], [{ x: 1, y: 2 }],
  new Set(), new Set([1, 2]), new Set([2, 1]), new Set([1, 3]), new Set([{ x: 1 }]), new Set([{ x: 1, y: 2 }]),
  new Map(), new Map([[1, 2], [3, 4]]), new Map([[3, 4], [1, 2]]), new Map([[1, 4], [3, 2]]), new Map([[1, { x: 1 }]]),
  new Date(0), new Date(1), new Date(Number.NaN), /a/, /a/g, /b/,
  new Error("a"), new Error("b"), new TypeError("a"), coded("a", 1), coded("b", 1), coded("a", 2),
  new Error("c", { cause: 1 }), new Error("c", { cause: 2 }), new AggregateError([1], "a"), new AggregateError([2], "a"),
  Uint8Array.of(1, 2), Uint8Array.of(1, 3), Uint16Array.of(1, 2), Buffer.of(1, 2),
];
// biome-ignore format: one line for each sort of object
const others = () => [
  new URL("http://a.test/a"), new URL("http://a.test/b"), new URLSearchParams("a=1"), new URLSearchParams("a=2"),
  new Headers({ a: "1" }), new Headers({ a: "2" }), Object(1), Object(2), Object("a"), { [KEY]: 1 }, { [KEY]: 2 },
];
const everything = () => [...primitives(), ...objects(), ...others()];

const pairs = (values: readonly unknown[], check: string, expected: readonly unknown[]): Row[] =>
  values.flatMap((value) => expected.map((one): Row => [value, check, one]));
const inside = (values: readonly unknown[]) => values.map((value) => ({ in: [value] }));
const NUMBERS = [-1, 0, 1, 1.5, 1n, 2n ** 64n, Number.POSITIVE_INFINITY];
const NO_NUMBERS = [undefined, null, "1", true, [1], new Date(1)];
/** Vitest lets every value match an object without members. */
const hasMembers = (value: object) =>
  Object.keys(value).length > 0 || Object.getPrototypeOf(value) !== Object.prototype;
/** Vitest's `toMatchObject` treats regular expressions and byte arrays as plain objects. */
const shapes = () => objects().filter((value) => !(value instanceof RegExp) && !ArrayBuffer.isView(value));

const TABLES: Readonly<Record<string, readonly Row[]>> = {
  toEqual: pairs(everything(), "toEqual", everything()),
  "toEqual inside of objects": pairs(inside(everything()), "toEqual", inside(everything())),
  toBe: pairs(primitives(), "toBe", primitives()),
  toMatchObject: [
    ...pairs(objects(), "toMatchObject", shapes()),
    ...pairs(inside([...primitives(), ...objects()]), "toMatchObject", inside(shapes().filter(hasMembers))),
    [new Secret(1), "toMatchObject", { value: 1 }],
    [new URL("http://a.test/a"), "toMatchObject", { pathname: "/b" }],
  ],
  toBeTruthy: pairs(everything(), "toBeTruthy", [undefined]),
  "the comparisons of numbers": ["GreaterThan", "GreaterThanOrEqual", "LessThan", "LessThanOrEqual"].flatMap((name) =>
    pairs([...NUMBERS, ...NO_NUMBERS], `toBe${name}`, [...NUMBERS, ...NO_NUMBERS]),
  ),
  toHaveLength: pairs(everything(), "toHaveLength", [0, 1, 2]),
  toContain: [
    ...pairs([[], [0, "a"], [null], [undefined], new Set([1]), Uint8Array.of(1)], "toContain", [
      0,
      -0,
      1,
      "1",
      "a",
      null,
    ]),
    ...pairs(["", "abc", "a1", "a.c", undefined, null], "toContain", ["", "b", "ac", ".", 1]),
  ],
  toMatch: pairs(["", "0.315", "0.3.5", "A(", undefined, null, 5, ["a"]], "toMatch", [
    "0.3.5",
    "(",
    "",
    /^\w+$/,
    /a/i,
    /5/g,
  ]),
};

for (const [name, rows] of Object.entries(TABLES)) {
  it(`${name} gives Vitest's answer for ${rows.length} pairs of values`, () => {
    const different = rows.filter((row) => ours(row) !== theirs(row));
    assert.deepEqual(
      different.map((row) => `${inspect(row, { depth: 4, breakLength: Number.POSITIVE_INFINITY })}: ${ours(row)}`),
      [],
    );
  });
}

/** The intended differences from Vitest. docs/step-by-step.md lists the main ones. */
const DIFFERENCES: readonly (readonly [Row, ours: Answer, theirs: Answer])[] = [
  [[{ a: new Set([5n]) }, "toEqual", { a: new Set([5]) }], "yes", "no"],
  [[{ a: 1 }, "toBe", { a: 1 }], "yes", "no"],
  [[[{ a: 1 }], "toContain", { a: 1 }], "yes", "no"],
  [[undefined, "toMatchObject", { a: 1 }], "neither", "no"],
  [[{ a: undefined }, "toMatchObject", { a: {} }], "no", "yes"],
  [[{ a: "x" }, "toMatchObject", { a: /y/ }], "no", "yes"],
  [[Number.NaN, "toBeLessThan", 1], "neither", "no"],
  [[5, "toContain", 5], "neither", "no"],
  [["a", "toContain", undefined], "neither", "no"],
  [["a", "toMatch", undefined], "neither", "yes"],
  [[[1], "toHaveLength", undefined], "neither", "no"],
  [[Uint8Array.of(1).buffer, "toEqual", Uint8Array.of(2).buffer], "no", "yes"],
  [[new Error("a", { cause: 1 }), "toEqual", new Error("a")], "no", "yes"],
  [[new Secret(1), "toEqual", new Secret(2)], "neither", "yes"],
  [[[new WeakSet([Point])], "toEqual", [new WeakSet()]], "neither", "yes"],
];

it("the value matchers differ from Vitest's in the documented ways", () => {
  for (const [row, ...answers] of DIFFERENCES) assert.deepEqual([ours(row), theirs(row)], answers, inspect(row));
});
