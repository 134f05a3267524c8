import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { BUILT_IN_EXPECTATIONS } from "../../../lib/expectations/built-in.ts";

const PAGE = readFileSync(new URL("../../../docs/reference/expectations.md", import.meta.url), "utf8");
const PARTS = ["What it catches", "A failure as printed", "Options", "What it doesn't see"];

for (const check of BUILT_IN_EXPECTATIONS.keys()) {
  test(`the manual's entry for ${check} has the same four parts as every check`, () => {
    const entry = PAGE.split(/^## /m).find((section) => section.startsWith(`${check}\n`)) ?? "";
    const labels = [...entry.matchAll(/^\*\*(.+?)\.\*\*/gm)].map(([, label]) => label);
    assert.deepEqual(labels, PARTS, `give ${check} an entry in docs/reference/expectations.md`);

    const [, catches = "", failure = "", options = "", blindSpots = ""] = entry.split(/^\*\*.+?\.\*\*/m);
    for (const prose of [catches, options, blindSpots]) assert.match(prose, /^ \S/, "each label begins a paragraph");
    assert.match(failure, new RegExp(`^\\s+\`\`\`text\\n(?:[x?] ${check} |${check}:) \\S`));
  });
}
