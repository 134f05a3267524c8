import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test, { after } from "node:test";
import type { Page } from "playwright-core";
import { pages } from "../../unit/docs/extract.ts";
import { launch, open } from "../browser/page.ts";
import { fileAt, serve } from "./serve.ts";

const ROOT = join(import.meta.dirname, "../../..");
const BUILT = join(ROOT, "dist/site");

/** Everyday questions, each with the places that answer it. */
const QUESTIONS: readonly (readonly [string, RegExp])[] = [
  ["How do I install nomos-run?", /docs\/install\.|#install-run-and-test/],
  ["How do I write my first test?", /docs\/tutorial\./],
  ["Why did my run fail?", /docs\/failures\./],
  ["How can I crash a node during a test?", /docs\/inject-faults\.|#(chaos|node)kill|#start-stop-and-connect-nodes/],
  ["How do I run the tests in GitHub Actions?", /docs\/ci\./],
  ["How do I use my own node binary?", /docs\/real-nodes\.|\/#test-real-nodes/],
  ["What does exit code 2 mean?", /failures\.html#verdicts-and-exit-codes/],
  ["How do I compare two builds?", /docs\/compare-builds\./],
  ["Can I run it on Kubernetes?", /docs\/docker-and-kubernetes\./],
  ["How do I check the balance of a wallet?", /docs\/wallets\.|api\.html#(walletbalance|tohavebalance)/],
];

execFileSync("npm", ["run", "build", "--prefix", "site"], { cwd: ROOT, stdio: "pipe", encoding: "utf8" });
const html = new Map(
  globSync("**/*.html", { cwd: BUILT }).map((file) => [file, readFileSync(join(BUILT, file), "utf8")]),
);
const { url, close } = await serve(BUILT);
after(close);

const linksIn = (text: string, file: string) =>
  [...text.matchAll(/<\w[^<>]* (?:href|src)="([^"]+)"/g)].map(([, link = ""]) => new URL(link, url + file));

/** Types a question into the open search box, and returns the addresses of the first three hits. */
async function ask(page: Page, question: string): Promise<string[]> {
  const [input, hits] = [page.locator("#localsearch-input"), page.locator("a.result")];
  await input.clear();
  await hits.first().waitFor({ state: "detached" });
  await input.fill(question);
  // Wait for the highlighted search terms, which appear only once the list of hits no longer changes.
  await hits.locator("mark").first().waitFor({ state: "attached" });
  return Promise.all((await hits.all()).slice(0, 3).map(async (hit) => (await hit.getAttribute("href")) ?? ""));
}

test("the site's configuration has no type errors", () => {
  const { status, stdout } = spawnSync("node_modules/.bin/tsc", ["-p", "site"], { cwd: ROOT, encoding: "utf8" });
  assert.equal(status, 0, stdout);
});

test("every link, anchor and picture of the site exists", () => {
  const exists = (link: URL) =>
    link.hash === ""
      ? existsSync(join(BUILT, fileAt(link)))
      : html.get(fileAt(link))?.includes(` id="${decodeURIComponent(link.hash.slice(1))}"`);
  const broken = [...html].flatMap(([file, text]) =>
    linksIn(text, file)
      .filter((link) => link.href.startsWith(url) && !exists(link))
      .map(({ pathname, hash }) => `${file}: ${pathname}${hash}`),
  );
  assert.deepEqual(broken, []);
});

test("the site has every page of the manual, and the sidebar lists each page once", () => {
  const missing = pages().filter((page) => !html.has(page.replace("README", "index").replace(/md$/, "html")));
  assert.deepEqual(missing, []);
  const [sidebar = ""] = /<aside class="VPSidebar".*?<\/aside>/s.exec(html.get("index.html") ?? "") ?? [];
  assert.deepEqual([...linksIn(sidebar, "").map(fileAt), "404.html"].toSorted(), [...html.keys()].toSorted());
});

test("the site's search answers common questions in its first three hits, and contacts no other host", async (t) => {
  const { page, troubles } = await open(await launch(t), url);
  // The button does nothing until Vue has taken over the page.
  await page.waitForFunction("document.querySelector('#app').__vue_app__ !== undefined");
  await page.getByRole("button", { name: "Search" }).click();
  for (const [question, answer] of QUESTIONS) {
    await t.test(question, async () => assert.match((await ask(page, question)).join("\n"), answer));
  }
  await t.test("the site's search finds an error code, and Enter opens its page", async () => {
    const [first = ""] = await ask(page, "NR-HOST-LOOPBACK");
    await page.keyboard.press("Enter");
    await page.waitForURL(new URL(first, url).href);
    await page.locator("main").getByText("NR-HOST-LOOPBACK").first().waitFor();
  });
  assert.deepEqual(troubles, []);
});

test("pages with pictures, tables and long code fit the screen of a phone", async (t) => {
  const { page, troubles } = await open(await launch(t), url);
  await page.setViewportSize({ width: 390, height: 844 });
  for (const file of ["index.html", "docs/reference/commands.html", "docs/reference/api.html"]) {
    await page.goto(url + file);
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390, file);
  }
  assert.deepEqual(troubles, []);
});
