/**
 * Generates files from the code: JSON schemas and pages of the documentation. With --check it writes nothing, and fails
 * if a file isn't up to date.
 *
 * usage: node scripts/generate.ts [--check]
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { parseArgs } from "node:util";
import { apiPage } from "./generate/api-page.ts";
import { checksPage } from "./generate/checks-page.ts";
import { commandsPage } from "./generate/commands-page.ts";
import { contributingPage } from "./generate/contributing-page.ts";
import { faultsPage } from "./generate/faults-page.ts";
import { knownFaultsPage } from "./generate/known-faults-page.ts";
import { readPage } from "./generate/marked-tables.ts";
import { schemaFiles } from "./generate/schemas.ts";
import { searchPage } from "./generate/search-page.ts";
import { tasksPage } from "./generate/tasks-page.ts";
import { testPeerPage } from "./generate/test-peer-page.ts";

const ROOT = resolve(import.meta.dirname, "..");

const { values } = parseArgs({ options: { check: { type: "boolean", default: false } } });
const stale: string[] = [];
const files = new Map<string, string>([
  ...schemaFiles(),
  contributingPage(),
  searchPage(),
  ["docs/reference/commands.md", await commandsPage()] as const,
  checksPage(),
  faultsPage(),
  knownFaultsPage(),
  tasksPage(),
  testPeerPage(),
]);
// This page comes last, because it lists the options that the guides leave out.
files.set(...apiPage((path) => files.get(path) ?? readPage(path)));
for (const [path, content] of files) {
  const file = resolve(ROOT, path);
  if (existsSync(file) && readFileSync(file, "utf8") === content) continue;
  stale.push(path);
  if (values.check) continue;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
}
for (const path of stale) console.log(`${values.check ? "stale" : "wrote"} ${path}`);
if (values.check && stale.length > 0) {
  console.log("To update them: node scripts/generate.ts");
  process.exitCode = 1;
}
