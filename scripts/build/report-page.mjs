import { readFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { textOf } from "./files.mjs";

/** Name of the script in the executable and in `dist`. */
export const PAGE_SCRIPT = "report-page.js";

/**
 * Bundles the script of `report.html` for browsers.
 * @param {string} root the checkout
 * @returns {Promise<{text: string, inputs: string[]}>} the script, and the paths of the bundled files
 */
export async function pageScript(root) {
  const ofCharts = (/** @type {string} */ path) => readFileSync(join(root, "node_modules/uplot", path), "utf8");
  const built = await build({
    absWorkingDir: root,
    entryPoints: ["lib/report/browser/main.ts"],
    // Every report contains a copy of uPlot, so it must contain its licence.
    banner: { js: `/* uPlot: ${ofCharts("LICENSE").replaceAll("\r", "")} */` },
    define: { CHART_STYLE: JSON.stringify(ofCharts("dist/uPlot.min.css")) },
    // Ignore tsconfig.json, because the result must not depend on files that aren't inputs of the build.
    tsconfigRaw: {},
    bundle: true,
    minify: true,
    format: "iife",
    target: "es2023",
    metafile: true,
    write: false,
  });
  return { text: textOf(built), inputs: Object.keys(built.metafile.inputs) };
}
