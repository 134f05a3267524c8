import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";

const ROOT = join(import.meta.dirname, "../../..");

/** The text of all pages for contributors, with links relative to the repository. */
const page = ["CONTRIBUTING.md", ...globSync("docs/contributing/*.md", { cwd: ROOT })]
  .map((file) => readFileSync(join(ROOT, file), "utf8").replaceAll("](../../", "]("))
  .join("\n");

test("every name in the contributors' pages exists in the file that it links to", () => {
  const names = [...page.matchAll(/\[`(\w+)`\]\(([^)#]+\.ts)\)/g)];
  assert.ok(names.length > 30, `only ${names.length} names were found`);
  const missing = names.filter(([, name, file = ""]) => {
    const definition = new RegExp(`\\b(?:class|const|function|interface|type) ${name}\\b`);
    return !definition.test(readFileSync(join(ROOT, file), "utf8"));
  });
  assert.deepEqual(
    missing.map(([link]) => link),
    [],
  );
});

test("every folder and file in the text of the contributors' pages exists", () => {
  const paths = [...page.matchAll(/\b(?:bench|docs|lib|scenarios|scripts|test)\/[\w./-]*\w/g)].map(([path]) => path);
  assert.deepEqual(
    paths.filter((path) => !existsSync(join(ROOT, path))),
    [],
  );
});
