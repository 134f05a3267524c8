import { join } from "node:path";
import { after, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { type Browser, chromium, type Page } from "playwright-core";

export const PATIENCE_MS = 180_000;

let started: Promise<Browser> | undefined;
after(async () => await (await started)?.close());

/** Returns the Chromium that the tests of a file share, and closes its pages after the test. */
export async function launch(t: TestContext): Promise<Browser> {
  // The browser itself must not make network requests either.
  const args = [
    "--disable-background-networking",
    "--disable-quic",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  ];
  started ??= chromium.launch({ executablePath: "/usr/bin/chromium", args, timeout: PATIENCE_MS });
  const browser = await started;
  t.after(() => Promise.all(browser.contexts().map((context) => context.close())));
  return browser;
}

/** Opens a page on a screen of 1280 x 800. `troubles` collects its errors and any external requests. */
export async function open(browser: Browser, url: string) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(PATIENCE_MS);
  const troubles: string[] = [];
  page.on("console", (message) => message.type() === "error" && troubles.push(message.text()));
  page.on("pageerror", ({ message }) => troubles.push(message));
  page.on("request", (request) => request.url().startsWith(url) || troubles.push(request.url()));
  await page.goto(url);
  return { page, troubles };
}

export const part = (page: Page, name: string) => page.locator(`section[aria-label="${name}"]`);

export const rowsOf = async (page: Page, name: string) =>
  (await part(page, name).locator("tbody tr").allInnerTexts()).map((row) => row.split("\t").map((cell) => cell.trim()));

export const pageOf = (folder: string) => pathToFileURL(join(folder, "report.html")).href;
