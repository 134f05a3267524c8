import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import test from "node:test";
import { pages } from "./extract.ts";

const ROOT = join(import.meta.dirname, "../../..");
const REFERENCE = "docs/reference/README.md";

/** Returns the anchors that GitHub gives a page's headings. */
function anchorsOf(page: string): readonly string[] {
  const text = readFileSync(join(ROOT, page), "utf8").replaceAll(/^```.*?^```/gms, "");
  const anchors = [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );
  return anchors.map((anchor, i) => {
    const earlier = anchors.slice(0, i).filter((other) => other === anchor).length;
    return earlier === 0 ? anchor : `${anchor}-${earlier}`;
  });
}

test("links between README and docs lead to files and headings that exist", () => {
  const broken = pages().flatMap((page) =>
    [...readFileSync(join(ROOT, page), "utf8").matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)]
      .filter(([, path = "", anchor]) => {
        const target = path === "" ? page : relative(ROOT, join(ROOT, dirname(page), path));
        return !existsSync(join(ROOT, target)) || (anchor !== undefined && !anchorsOf(target).includes(anchor));
      })
      .map(([link]) => `${page}: ${link}`),
  );
  assert.deepEqual(broken, []);
});

test("README links to every page, or to an index that does", () => {
  const isLinked = (page: string, index: string) =>
    page === index || readFileSync(join(ROOT, index), "utf8").includes(`](${relative(dirname(index), page)})`);
  const indexOf = (page: string) => {
    if (page.startsWith("docs/contributing/")) return "CONTRIBUTING.md";
    return page !== REFERENCE && page.startsWith(dirname(REFERENCE)) ? REFERENCE : "README.md";
  };
  assert.deepEqual(
    pages().filter((page) => !isLinked(page, indexOf(page))),
    [],
  );
});

test("every page named in the sources exists", () => {
  const named = globSync("lib/**/*.ts", { cwd: ROOT }).flatMap((file) =>
    [...readFileSync(join(ROOT, file), "utf8").matchAll(/docs\/[\w/-]+\.md/g)].map(([page]) => page),
  );
  assert.ok(named.length > 0);
  assert.deepEqual(
    named.filter((page) => !existsSync(join(ROOT, page))),
    [],
  );
});
