/**
 * Makes the manual's pictures from a simulated run that fails: the verdict in the terminal, and the report's first
 * screen. It needs Chromium, and looks best with the font Inter: apt-get install chromium fonts-inter
 *
 * With the page of a search, it makes only the picture of that page. The page must hold no private finding.
 *
 * usage: node scripts/pictures.ts [SEARCH.html]
 */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium, type Page } from "playwright-core";

const REPOSITORY = resolve(import.meta.dirname, "..");
const PICTURES = join(REPOSITORY, "docs/pictures");
const COLUMNS = 100;
const ARGS = ["run", "outage.scenario.ts", "--backend", "sim", "--seed", "7"];
const SCENARIO = `import { scenario } from "nomos-run";

export default scenario("outage")
  .topologyWith((t) => t.networkStar().validators(5).securityParam(12))
  .wallets(100)
  .transactionsWith((txs) => txs.rate(6))
  .enableNodeControl()
  .chaosWith((chaos) =>
    chaos
      .kill({ at: "25s", for: "14s", targets: "validator-0" })
      .partition({ at: "80s", for: "14s", targets: "validator-3" })
      .restart({ at: "135s", targets: "validator-2" }),
  )
  .expectConsensusLiveness()
  .expectConvergence()
  .expect("transaction-inclusion", { p95: "5s" })
  .withRunDuration("180s")
  .build();
`;

/** The CSS of each escape code that starts a style. All other codes end the last style. */
const STYLES: Readonly<Record<string, string>> = {
  1: "font-weight: bold",
  2: "opacity: .6",
  31: "color: #ff7b7b",
  32: "color: #4ec97f",
  33: "color: #e8b64a",
  34: "color: #8ab0ff",
  35: "color: #d2a8ff",
  36: "color: #6fd3e0",
};

function terminalHtml(output: string): string {
  // The verdict starts after the last progress line. Progress lines begin with a time.
  const lines = output.trimEnd().split(/\r?\n/);
  const verdict = lines.slice(lines.findLastIndex((line) => /^\S*\[ *[\d.]+s\]/.test(line)) + 1).join("\n");
  const [plain = "", ...styled] = verdict.replaceAll("&", "&amp;").replaceAll("<", "&lt;").split("\x1b[");
  const spans = styled.map((part) =>
    part.replace(/^(\d+)m/, (_, code: string) => (STYLES[code] ? `<span style="${STYLES[code]}">` : "</span>")),
  );
  const style = `width: ${COLUMNS + 1}ch; margin: 0; padding: 20px 24px; border-radius: 10px; color: #e8ecf2;
    background: #12161d; font: 14px/1.4 "DejaVu Sans Mono", monospace; white-space: pre-wrap`;
  return `<pre style='${style}'><span style="opacity: .6">$</span> nomos-run ${ARGS.join(" ")}\n${plain}${spans.join("")}</pre>`;
}

async function inBrowser(use: (page: Page) => Promise<void>): Promise<void> {
  mkdirSync(PICTURES, { recursive: true });
  const browser = await chromium.launch({ executablePath: "/usr/bin/chromium", args: ["--disable-lcd-text"] });
  try {
    await use(await browser.newPage({ viewport: { width: 1280, height: 800 } }));
  } finally {
    await browser.close();
  }
}

async function drawRun(): Promise<void> {
  execFileSync(process.execPath, [join(REPOSITORY, "build.mjs")], { stdio: "inherit" });
  const cwd = mkdtempSync(join(tmpdir(), "nomos-run-pictures-"));
  try {
    writeFileSync(join(cwd, "outage.scenario.ts"), SCENARIO);
    // `script` provides a terminal. In CI, nomos-run prints its progress there as lines, and redraws nothing.
    const env = { PATH: `${join(REPOSITORY, "dist")}:${process.env["PATH"]}`, HOME: cwd, TERM: "xterm", CI: "true" };
    const command = `stty cols ${COLUMNS} rows 35; nomos-run ${ARGS.join(" ")}`;
    const { status, stdout, stderr } = spawnSync("script", ["-qec", command, "/dev/null"], {
      cwd,
      env,
      encoding: "utf8",
    });
    if (status !== 1) throw new Error(`the run must fail, but its exit code was ${status}\n${stdout}${stderr}`);
    await inBrowser(async (page) => {
      await page.setContent(terminalHtml(stdout.replaceAll(`${cwd}/`, "")));
      await page.locator("pre").screenshot({ path: join(PICTURES, "terminal.png"), omitBackground: true });
      await page.goto(pathToFileURL(join(cwd, ".nomos-run/latest/report.html")).href);
      await page.screenshot({ path: join(PICTURES, "report.png") });
    });
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
  console.log(`wrote terminal.png and report.png to ${PICTURES}`);
}

async function drawSearch(file: string): Promise<void> {
  await inBrowser(async (page) => {
    await page.goto(pathToFileURL(file).href);
    if ((await page.locator(".private").count()) > 0) throw new Error(`${file} holds private findings`);
    await page.screenshot({ path: join(PICTURES, "search.png") });
  });
  console.log(`wrote search.png to ${PICTURES}`);
}

const [searchPage] = process.argv.slice(2);
await (searchPage === undefined ? drawRun() : drawSearch(searchPage));
