/**
 * Generates files from the code: JSON schemas and pages of the documentation. With --check it writes nothing, and fails
 * if a file isn't up to date.
 *
 * usage: node scripts/generate.ts [--check]
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { parseArgs } from "node:util";
import { apiPages } from "./generate/api-pages.ts";
import { commandsPage } from "./generate/commands-page.ts";
import { contributingPage } from "./generate/contributing-page.ts";
import { environmentPage } from "./generate/environment-page.ts";
import { errorsPage } from "./generate/errors-page.ts";
import { eventsPage } from "./generate/events-page.ts";
import { expectationsPage } from "./generate/expectations-page.ts";
import { faultsPage } from "./generate/faults-page.ts";
import { knownFaultsPage } from "./generate/known-faults-page.ts";
import { schemaFiles } from "./generate/schemas.ts";
import { searchPage } from "./generate/search-page.ts";
import { selftestPage } from "./generate/selftest-page.ts";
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
  ["docs/reference/environment.md", environmentPage()] as const,
  ["docs/reference/errors.md", errorsPage()] as const,
  eventsPage(),
  expectationsPage(),
  faultsPage(),
  knownFaultsPage(),
  selftestPage(),
  tasksPage(),
  testPeerPage(),
]);
// These come last, because a page can have both generated tables and lists of calls.
for (const [path, content] of apiPages(files)) files.set(path, content);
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
