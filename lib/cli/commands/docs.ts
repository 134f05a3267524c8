import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { valueError } from "../../core/refusals.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { counted } from "../../model/evidence/text.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { printable } from "../../report/printable.ts";
import { fit, paintFor, type Screen } from "../../report/screen.ts";
import { builtTexts } from "../../scenario/loader/declarations.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { successorOf } from "../manual/former-pages.ts";
import { allEntries, entriesNamed } from "../manual/glossary.ts";
import { type Hit, searchSections, sectionsOf, sectionText } from "../manual/search.ts";

/** A picture's content is in base64. */
type File = readonly [path: string, content: string];

const MAX_HITS = 6;

/** Prints or exports the manual and the files that it links to, for users who have no checkout. */
export const docsCommand: CommandDetail = {
  options: [{ flags: "--to <folder>", summary: "Copy the files into this folder", isOwn: true }],
  examples: [
    ["docs", "list all pages and examples"],
    ["docs tasks", "print docs/tasks.md"],
    ["docs restart a node", "search the manual"],
    ["docs scenarios --to .", "copy the example scenarios into ./scenarios"],
  ],
  async run(args, context) {
    const { output } = context;
    const all = [...builtTexts("manual.br", "the pages of the manual")];
    const written = args.positionals.join(" ").trim();
    const [path = "", anchor] = written.split("#");
    const name = shortName(path.replace(/\/$/, ""));
    // Today's pages and folders come before former pages: `scenarios` is both a folder and a former page.
    const exists = all.some(([own]) => shortName(own) === name || own.startsWith(`${name}/`));
    const wanted = exists ? name : (successorOf(name) ?? name);
    const to = args.value("to");
    const named = all.find(([own]) => shortName(own) === wanted);
    // The listing of a folder also includes the page that has the same name as the folder.
    const isWanted = (own: string) =>
      `/${own}`.includes(`/${wanted}/`) || (to === undefined && own.endsWith(`/${wanted}.md`));
    const files = named ? [named] : all.filter(([own]) => wanted === "" || isWanted(own));
    if (files.length === 0) {
      const isQuestion = to === undefined && !/^\S*(\/|\.(md|ts)$)\S*$/.test(written);
      const hits = isQuestion ? searchSections(all.filter(isPage).flatMap(sectionsIn), written, MAX_HITS) : [];
      const [entry] = isQuestion ? entriesNamed(written, allEntries()) : [];
      const found = [
        ...(entry ? [{ title: entry.name, excerpt: entry.summary, command: `explain ${entry.name}` }] : []),
        ...hits.map(pointerTo),
      ];
      if (found.length > 0) return output.write(pointersText(found, output));
      const names = all.map(([own]) => shortName(own));
      const hint = `${didYouMean(wanted, names)}\`nomos-run docs\` lists them all.`;
      throw valueError(`there is no page or scenario ${JSON.stringify(written)}`, hint);
    }
    if (to !== undefined) return await copy(files, to, context);
    const [file] = named || (files.length === 1 && files[0]?.[0].endsWith(`/${wanted}.md`)) ? files : [];
    if (!file) return output.write(files.map(([own]) => `${own}\n`).join(""));
    if (isPicture(file)) throw valueError(`${file[0]} is a picture`, "Copy it with --to FOLDER.");
    output.write((anchor && isPage(file) && sectionText(sectionsIn(file), anchor)) || file[1]);
  },
};

const isPage = ([path]: File) => path.endsWith(".md");
const isPicture = ([path]: File) => path.endsWith(".png");
const sectionsIn = ([path, text]: File) => sectionsOf(path, text);

function shortName(path: string): string {
  return path.replace(/^docs\/|\.(md|scenario\.ts)$/g, "");
}

/** One result of a search, with the command that prints it. */
interface Pointer {
  readonly title: string;
  readonly excerpt: string;
  readonly command: string;
}

function pointerTo({ page, anchor, level, headings, excerpt }: Hit): Pointer {
  return { title: headings.join(": "), excerpt, command: `docs ${shortName(page)}${level > 1 ? `#${anchor}` : ""}` };
}

function pointersText(pointers: readonly Pointer[], screen: Screen): string {
  const paint = paintFor(screen);
  const blocks = pointers.map(({ title, excerpt, command }) => {
    return `${paint("bold", title)}\n  ${fit(excerpt, screen.columns() - 2)}\n  ${paint("dim", `nomos-run ${command}`)}\n`;
  });
  return blocks.join("\n");
}

async function copy(files: readonly File[], to: string, { folder, output }: CliContext): Promise<void> {
  const taken = files.find(([path]) => existsSync(resolve(folder, to, path)));
  if (taken) throw valueError(`${join(to, taken[0])} already exists`, "Choose another folder.");
  for (const file of files) {
    const target = resolve(folder, to, file[0]);
    await orWriteError(makeFolder(dirname(target)), target, "file");
    const encoding = isPicture(file) ? "base64" : "utf8";
    await orWriteError(writeFile(target, file[1], { flag: "wx", encoding }), target, "file");
  }
  output.write(`wrote ${counted(files.length, "file")} below ${printable(resolve(folder, to))}\n`);
}
