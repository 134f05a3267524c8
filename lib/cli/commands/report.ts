import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { keepYoungGenerationSmall } from "../../host/runtime/lean-heap.ts";
import { documentDifferences } from "../../report/differences.ts";
import { pageHtml } from "../../report/page/html.ts";
import { runData } from "../../report/page/run-data.ts";
import { printable } from "../../report/printable.ts";
import { PAGE_FILE } from "../../report/reporter.ts";
import type { RunRecord } from "../../run/start.ts";
import type { CommandDetail } from "../command.ts";
import { notes } from "../notes.ts";
import { readRecordedRun } from "../recorded-run.ts";
import { valueError } from "../refusals.ts";
import { builtIn } from "../registry.ts";
import { findRunFolder, OUT_OPTION } from "../run-places.ts";
import type { World } from "../world.ts";

/** Writes the HTML report of a recorded run, or a comparison of two. */
export const reportCommand: CommandDetail = {
  options: [
    { flags: "--open", summary: "Open the page in the browser that BROWSER names, or in the default one" },
    { flags: "--to <file>", summary: "Write a new file instead of one in the run folder" },
    OUT_OPTION,
  ],
  examples: [
    ["report latest --open", "regenerate report.html and open it"],
    ["report ./main/run latest", "compare two runs; writes comparison.html into the second one's folder"],
  ],
  async run(args, world) {
    const to = args.value("to");
    if (to !== undefined && existsSync(resolve(world.folder, to))) {
      throw valueError(`--to ${to} already exists`, "Name a new file.");
    }
    keepYoungGenerationSmall();
    const records = args.positionals.map((run): RunRecord => {
      const folder = findRunFolder(run, args, world);
      const { lock, report, events } = readRecordedRun(folder);
      return { folder, plan: lock.plan, command: lock.environment.command, events, report };
    });
    const [first, second] = records as [RunRecord, RunRecord?];
    const differences = documentDifferences(first.plan, (second ?? first).plan).map(({ path, before, after }) => [
      path,
      JSON.stringify(before) ?? "-",
      JSON.stringify(after) ?? "-",
    ]);
    const { registry } = builtIn();
    const usual = second ? join(second.folder, "comparison.html") : join(first.folder, PAGE_FILE);
    const path = resolve(world.folder, to ?? usual);
    const runs = records.map((record) => runData(record, registry));
    await writeFileAtomically(path, pageHtml({ runs, differences }));
    world.output.write(`${printable(path)}\n`);
    if (args.has("open")) await open(path, world);
  },
};

async function open(path: string, { env }: World): Promise<void> {
  const program = env["BROWSER"] || (process.platform === "darwin" ? "open" : "xdg-open");
  const browser = spawn(program, [path], { detached: true, stdio: "ignore" });
  await once(browser, "spawn").catch(() =>
    notes.warn(`${program} can't be started; open the file by hand, or set BROWSER`),
  );
  browser.unref();
}
