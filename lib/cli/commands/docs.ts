import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { valueError } from "../../core/refusals.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { counted } from "../../model/evidence/text.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { printable } from "../../report/printable.ts";
import { builtTexts } from "../../scenario/loader/declarations.ts";
import type { CommandDetail } from "../command.ts";

/** Gives the manual and the shipped scenarios to someone who has no checkout. */
export const docsCommand: CommandDetail = {
  options: [{ flags: "--to <folder>", summary: "Copy the files into this folder", isOwn: true }],
  examples: [
    ["docs", "list all pages and scenarios"],
    ["docs tasks", "print docs/tasks.md"],
    ["docs scenarios --to .", "copy the example scenarios into ./scenarios"],
  ],
  async run(args, { output, folder }) {
    const all = [...builtTexts("manual.br", "the pages of the manual")];
    const [written = ""] = args.positionals;
    const wanted = shortName(written.replace(/#.*|\/$/, ""));
    const to = args.value("to");
    const named = all.find(([path]) => shortName(path) === wanted);
    // The listing of a folder also includes the page that has the same name as the folder.
    const isWanted = (path: string) =>
      `/${path}`.includes(`/${wanted}/`) || (to === undefined && path.endsWith(`/${wanted}.md`));
    const files = named ? [named] : all.filter(([path]) => wanted === "" || isWanted(path));
    const [file] = named || (files.length === 1 && files[0]?.[0].endsWith(`/${wanted}.md`)) ? files : [];
    if (files.length === 0) {
      const names = all.map(([path]) => shortName(path));
      const hint = `${didYouMean(wanted, names)}\`nomos-run docs\` lists them all.`;
      throw valueError(`there is no page or scenario ${JSON.stringify(written)}`, hint);
    }
    if (to === undefined) return output.write(file ? file[1] : files.map(([path]) => `${path}\n`).join(""));
    const taken = files.find(([path]) => existsSync(resolve(folder, to, path)));
    if (taken) throw valueError(`${join(to, taken[0])} already exists`, "Choose another folder.");
    for (const [path, text] of files) {
      const target = resolve(folder, to, path);
      await orWriteError(makeFolder(dirname(target)), target, "file");
      await orWriteError(writeFile(target, text, { flag: "wx" }), target, "file");
    }
    output.write(`wrote ${counted(files.length, "file")} below ${printable(resolve(folder, to))}\n`);
  },
};

function shortName(path: string): string {
  return path.replace(/^docs\/|\.(md|scenario\.ts)$/g, "");
}
