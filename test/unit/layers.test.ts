import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import test from "node:test";
import { parseSync } from "oxc-parser";
import { getOrMake } from "../../lib/core/get-or-make.ts";
import { LAYERS } from "./layers.ts";

interface Import {
  readonly file: string;
  readonly line: number;
  readonly specifier: string;
  readonly typeOnly: boolean;
}

const parsed = new Map<string, Import[]>();

function importsOf(file: string): Import[] {
  return getOrMake(parsed, file, () => readImports(file));
}

function readImports(file: string): Import[] {
  const source = readFileSync(file, "utf8");
  const { module } = parseSync(file, source);
  const line = (offset: number) => source.slice(0, offset).split("\n").length;
  const statics = module.staticImports.map((entry) => ({
    file,
    line: line(entry.start),
    specifier: entry.moduleRequest.value,
    typeOnly: entry.entries.length > 0 && entry.entries.every(({ isType }) => isType),
  }));
  const reexports = module.staticExports.flatMap(({ entries }) =>
    entries.flatMap((entry) =>
      entry.moduleRequest
        ? [{ file, line: line(entry.start), specifier: entry.moduleRequest.value, typeOnly: entry.isType }]
        : [],
    ),
  );
  const dynamics = module.dynamicImports.flatMap(({ start, moduleRequest }) => {
    const specifier = /^["'](.*)["']$/.exec(source.slice(moduleRequest.start, moduleRequest.end))?.[1];
    return specifier ? [{ file, line: line(start), specifier, typeOnly: false }] : [];
  });
  return [...statics, ...reexports, ...dynamics];
}

function layerOf(path: string): string {
  return path.split("/")[1] ?? "";
}

function isPure(path: string): boolean {
  const layer = LAYERS.find(({ name }) => name === layerOf(path));
  return layer?.pure !== undefined && !layer.except?.includes(path.split("/")[2] ?? "");
}

function violation({ file, specifier, typeOnly }: Import): string | undefined {
  const layer = LAYERS.find(({ name }) => name === layerOf(file));
  if (!layer) return "is in no layer";
  if (specifier.startsWith("node:")) {
    return isPure(file) && !typeOnly && !layer.pure?.includes(specifier) ? "is outside the pure layers" : undefined;
  }
  if (specifier.startsWith(".")) {
    if (!specifier.endsWith(".ts")) return "has no .ts extension";
    const path = posix.join(posix.dirname(file), specifier);
    const target = layerOf(path);
    if (isPure(file) && !isPure(path) && !typeOnly && [layer.name, "host"].includes(target)) return "does I/O";
    const order = (name: string) => LAYERS.findIndex((candidate) => candidate.name === name);
    return order(target) >= 0 && order(target) <= order(layer.name) ? undefined : "is in a higher layer";
  }
  const name = specifier
    .split("/")
    .slice(0, specifier.startsWith("@") ? 2 : 1)
    .join("/");
  if (layer.packages?.includes(name)) return undefined;
  return "is not among the layer's packages";
}

/** Returns the files of an import cycle, or an empty list if there is none. */
function circleIn(imported: ReadonlyMap<string, readonly string[]>): readonly string[] {
  const checked = new Set<string>();
  const follow = (path: readonly string[], file: string): readonly string[] => {
    if (path.includes(file)) return [...path.slice(path.indexOf(file)), file];
    if (checked.has(file)) return [];
    for (const next of imported.get(file) ?? []) {
      const circle = follow([...path, file], next);
      if (circle.length > 0) return circle;
    }
    checked.add(file);
    return [];
  };
  return [...imported.keys()].map((file) => follow([], file)).find((circle) => circle.length > 0) ?? [];
}

const files = globSync("lib/*/**/*.ts").map((file) => file.split("\\").join("/"));

test("a layer imports only from itself, earlier layers and its own packages", () => {
  assert.ok(files.length > 50, "found the sources");
  const violations = files.flatMap((file) =>
    importsOf(file).flatMap((entry) => {
      const why = violation(entry);
      return why ? [`${entry.file}:${entry.line} imports ${entry.specifier}, which ${why}`] : [];
    }),
  );
  assert.deepEqual(violations, []);
});

/** The only imports that may form a cycle. They may import only types. */
const BACK_REFERENCES = [
  // The public API is recursive: a scenario's builder returns these builders, and their `apply()` returns the
  // scenario's builder.
  { from: /^lib\/scenario\/builder\/(topology|workload-builder)\.ts$/, to: "./scenario.ts" },
];

function isBackReference({ file, specifier, typeOnly }: Import): boolean {
  return typeOnly && BACK_REFERENCES.some(({ from, to }) => from.test(file) && specifier === to);
}

test("there are no circular imports, even of types or through import()", () => {
  // Nothing imports a test file, so none can be part of a cycle.
  const modules = globSync("{lib,test,scripts,bench}/**/*.{ts,mjs}").filter((file) => !file.endsWith(".test.ts"));
  const imported = new Map(
    modules.map((file) => [
      file,
      importsOf(file)
        .filter((entry) => entry.specifier.startsWith(".") && !isBackReference(entry))
        .map(({ specifier }) => posix.join(posix.dirname(file), specifier)),
    ]),
  );
  assert.deepEqual(circleIn(imported), []);
});

test("every package on a layer's allowlist is actually used", () => {
  for (const layer of LAYERS) {
    const used = new Set(
      files
        .filter((file) => layerOf(file) === layer.name)
        .flatMap((file) => importsOf(file).map((entry) => entry.specifier)),
    );
    const unused = (layer.packages ?? []).filter(
      (name) => ![...used].some((s) => s === name || s.startsWith(`${name}/`)),
    );
    assert.deepEqual(unused, [], `layer ${layer.name}`);
  }
});

test("no layer re-exports its files from an index", () => {
  const barrels = files.filter((file) => file.endsWith("/index.ts"));
  assert.deepEqual(barrels, []);
});
