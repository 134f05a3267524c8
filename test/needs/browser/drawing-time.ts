import type { Browser } from "playwright-core";

const LOAD_MS = 180_000;

/** Returns the CPU time in which a page is loaded and drawn, in ms. Unlike real time, it hardly depends on other work. */
export async function drawingMs(browser: Browser, url: string): Promise<number> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  await page.goto(url, { timeout: LOAD_MS });
  await page.evaluate("new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)))");
  const { metrics } = await session.send("Performance.getMetrics");
  await page.close();
  return 1_000 * (metrics.find(({ name }) => name === "ThreadTime")?.value ?? Number.NaN);
}
