import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { dirname, relative, resolve, sep } from "node:path";
import { valueError } from "../../core/refusals.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { latestSearchPage } from "../../host/run-folder/latest.ts";
import { keepYoungGenerationSmall } from "../../host/runtime/lean-heap.ts";
import { writePage } from "../../report/page/write.ts";
import { printable } from "../../report/printable.ts";
import type { RunRecord } from "../../runner/start.ts";
import { readRunSoFar } from "../../suites/recorded/recorded-run.ts";
import type { Arguments } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { notes } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { findRunFolder, OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";

/** Writes the HTML report of a recorded run, or a comparison of two. After a search, `latest` is that search's page. */
export const reportCommand: CommandDetail = {
  options: [
    { flags: "--open", summary: "Open the report in the browser set in BROWSER, or in the default browser" },
    { flags: "--to <file>", summary: "Write the report to this new file instead of the run folder" },
    OUT_OPTION,
  ],
  examples: [
    ["report latest --open", "open the page of the last search, or regenerate report.html and open it"],
    ["report ./main/run latest", "compare two runs; writes comparison.html into the second one's folder"],
  ],
  async run(args, context) {
    const to = args.value("to");
    if (to !== undefined && existsSync(resolve(context.folder, to))) {
      throw valueError(`--to ${to} already exists`, "Name a new file.");
    }
    const page = args.positionals.join() === "latest" && latestSearchPage(outFolder(args, context));
    const path = page ? await searchPageAt(to, page, context) : await writeReport(to, args, context);
    context.output.write(`${printable(path)}\n`);
    if (args.has("open")) await open(path, context);
  },
};

/** Returns the path of a search's page, or of a copy whose links still lead to the reports of its runs. */
async function searchPageAt(to: string | undefined, page: string, { folder }: CliContext): Promise<string> {
  if (to === undefined) return page;
  const copy = resolve(folder, to);
  const back = relative(dirname(copy), dirname(page)).split(sep).map(encodeURIComponent).join("/") || ".";
  await orWriteError(makeFolder(dirname(copy)), to, "file");
  await writeFileAtomically(copy, readFileSync(page, "utf8").replaceAll(/<a href="(?!#)/g, `$&${back}/`));
  return copy;
}

async function writeReport(to: string | undefined, args: Arguments, context: CliContext): Promise<string> {
  keepYoungGenerationSmall();
  const records: RunRecord[] = [];
  for (const run of args.positionals) {
    const folder = await findRunFolder(run, args, context);
    const { lock, report, events } = readRunSoFar(folder);
    // The logs of a run that goes on, or that was kept, still have its secrets.
    const { hide } = ownSecrets(context.env).withCode(lock.environment.variables ?? []);
    records.push({ folder, plan: lock.plan, command: lock.environment.command, events, report, hide });
  }
  if (to !== undefined) await orWriteError(makeFolder(dirname(resolve(context.folder, to))), to, "file");
  return await writePage(records, builtIn().registry, to && resolve(context.folder, to));
}

async function open(path: string, { env }: CliContext): Promise<void> {
  const program = env["BROWSER"] || (process.platform === "darwin" ? "open" : "xdg-open");
  const browser = spawn(program, [path], { detached: true, stdio: "ignore" });
  await once(browser, "spawn").catch(() =>
    notes.warn(`${program} can't be started; open the file by hand, or set BROWSER`),
  );
  browser.unref();
}
