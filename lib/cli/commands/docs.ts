import { existsSync, readFileSync, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import type { CodedError } from "../../core/errors.ts";
import { valueError } from "../../core/refusals.ts";
import { attempt } from "../../host/files/attempt.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { makeFolder, obstacleTo } from "../../host/files/paths.ts";
import { counted } from "../../model/evidence/text.ts";
import { didYouMean } from "../../plan/nearest.ts";
import { printable } from "../../report/printable.ts";
import { fit, paintFor, type Screen } from "../../report/screen.ts";
import { builtTexts } from "../../scenario/loader/declarations.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { successorOf } from "../manual/former-pages.ts";
import { allEntries, entriesNamed } from "../manual/glossary.ts";
import {
  addressOf,
  type Hit,
  searchSections,
  sectionsOf,
  sectionText,
  shortName,
  withoutComments,
} from "../manual/search.ts";
import { corrected, termsOf } from "../manual/terms.ts";
import { notesTo } from "../notes.ts";

/** A picture's content is in base64. */
type File = readonly [path: string, content: string];

const MAX_HITS = 6;

/** Prints or exports the manual and the files that it links to, for users who have no checkout. */
export const docsCommand: CommandDetail = {
  options: [{ flags: "--to <folder>", summary: "Copy the files into this folder", isOwn: true }],
  takesOthers: true,
  examples: [
    ["docs", "list all pages and examples"],
    ["docs tasks", "print docs/tasks.md"],
    ["docs restart a node", "search the manual"],
    ["docs scenarios --to .", "copy the example scenarios into ./scenarios"],
  ],
  async run(args, context) {
    const { output, errors } = context;
    const all = [...builtTexts("manual.br", "the pages of the manual")];
    const written = args.positionals.join(" ").trim();
    const [path = "", anchor] = written.split("#");
    const to = args.value("to");
    const { files, file } = lookUp(path, all, to !== undefined);
    const isPath = /^\S*(\/|\.(md|ts)$)\S*$/.test(written);
    const isQuestion = to === undefined && !isPath && (files.length === 0 || written === "");
    // A question may be about a flag of another command. Any other unknown flag is a mistake.
    const isExplained = (flag: string) => all.some(([, text]) => text.split(/[^\w-]+/).includes(`--${flag}`));
    const mistake = args.others.find(({ name }) => !(isQuestion && isExplained(name)));
    if (mistake) throw mistake.unknown([]);
    const question = [written, ...args.others.map(({ name }) => `--${name}`)].join(" ").trim();
    if (isQuestion && question !== "") return answer(question, all, context);
    if (files.length === 0) throw unknownPage(written, all);
    if (to !== undefined) return await copy(withNeeded(files, all), to, context);
    if (file) return output.write(textOf(file, anchor, context));
    output.write(files.map(([own]) => `${own}\n`).join(""));
    if (written === "")
      errors.write("Begin with `nomos-run docs tutorial`, or give the command any words to search for.\n");
  },
};

const isPage = ([path]: File) => path.endsWith(".md");
const isPicture = ([path]: File) => path.endsWith(".png");
const bytesOf = (file: File) => Buffer.from(file[1], isPicture(file) ? "base64" : "utf8");
const sectionsIn = ([path, text]: File) => sectionsOf(path, text);

/** Returns the files that a path stands for, and `file` if the path names one file and no folder. */
function lookUp(path: string, all: readonly File[], isCopy: boolean): { files: readonly File[]; file?: File } {
  const [only, ...others] = all.filter(([own]) => `/${own}`.toLowerCase().endsWith(`/${path.toLowerCase()}`));
  if (only && others.length === 0) return { files: [only], file: only };
  const name = shortName(path.replace(/\/$/, ""));
  // Current pages and folders take precedence over former pages: `scenarios` is both a folder and a former page.
  const exists = all.some(([own]) => shortName(own) === name || own.startsWith(`${name}/`));
  const wanted = exists ? name : (successorOf(name) ?? name);
  const named = all.find(([own]) => shortName(own).toLowerCase() === wanted.toLowerCase());
  if (named) return { files: [named], file: named };
  // The listing of a folder also includes the page that has the same name as the folder.
  const hasName = (own: string) => !isCopy && own.endsWith(`/${wanted}.md`);
  const files = all.filter(([own]) => wanted === "" || `/${own}`.includes(`/${wanted}/`) || hasName(own));
  const [file] = files;
  return files.length === 1 && file && hasName(file[0]) ? { files, file } : { files };
}

function suggestion(written: string, all: readonly File[]): string {
  const names = all.map(([own]) => shortName(own));
  return didYouMean(shortName(written.replace(/#.*/, "")), names);
}

function unknownPage(written: string, all: readonly File[], more = ""): CodedError {
  const hint = `${suggestion(written, all)}\`nomos-run docs\` lists them all.`;
  return valueError(`there is no page or scenario ${JSON.stringify(written)}${more}`, hint);
}

/** Returns a file, or the section with this anchor. An unknown anchor gives the whole page, because headings change. */
function textOf(file: File, anchor: string | undefined, { errors }: CliContext): string {
  const [path, text] = file;
  if (isPicture(file)) throw valueError(`${path} is a picture`, "Copy it with --to FOLDER.");
  if (!isPage(file)) return text;
  if (!anchor) return withoutComments(text);
  const sections = sectionsIn(file);
  const section = sectionText(sections, anchor.toLowerCase());
  if (section) return section;
  const anchors = sections.map((one) => one.anchor);
  const warning = `${path} has no section ${JSON.stringify(anchor)}, so this is the whole page. ${didYouMean(anchor, anchors)}`;
  notesTo(errors).warn(warning.trimEnd());
  return withoutComments(text);
}

/** Prints the sections that answer a question. @throws CodedError NR-CLI-VALUE if there are none */
function answer(written: string, all: readonly File[], { output, errors }: CliContext): void {
  const sections = all.filter(isPage).flatMap(sectionsIn);
  const [entry] = entriesNamed(written, allEntries());
  const manual = sections.flatMap(({ lines }) => lines).join("\n");
  const question = entry || filesAbout(written, all).length > 0 ? written : corrected(written, manual);
  const isMisspeltPage = question !== written && !written.includes(" ") && suggestion(written, all) !== "";
  if (isMisspeltPage) throw unknownPage(written, all);
  const found = [
    ...(entry ? [{ title: entry.name, excerpt: entry.summary, command: `explain ${entry.name}` }] : []),
    ...searchSections(sections, question, MAX_HITS).map(pointerTo),
    ...filesAbout(question, all),
  ];
  if (found.length === 0) throw unknownPage(written, all, ", and a search of the manual found nothing");
  if (question !== written) notesTo(errors).info(`searching for ${JSON.stringify(question)} instead`);
  output.write(pointersText(found, output));
}

/** One result of a search, with the command that prints it. */
interface Pointer {
  readonly title: string;
  readonly excerpt: string;
  readonly command: string;
}

function pointerTo(hit: Hit): Pointer {
  return { title: hit.headings.join(": "), excerpt: hit.excerpt, command: `docs ${addressOf(hit)}` };
}

/** Finds the examples and schemas whose file name consists of exactly the question's words. */
function filesAbout(question: string, all: readonly File[]): Pointer[] {
  const wordsOf = (text: string) => termsOf(text.replace(/[-_]|\..*/g, " ")).join(" ");
  const asked = wordsOf(question);
  return all
    .filter((file) => !isPage(file) && !isPicture(file) && wordsOf(basename(file[0])) === asked)
    .map(([path]) => ({ title: path, excerpt: "", command: `docs ${shortName(path)}` }));
}

function pointersText(pointers: readonly Pointer[], screen: Screen): string {
  const paint = paintFor(screen);
  const blocks = pointers.map(({ title, excerpt, command }) => {
    const quote = excerpt && `  ${fit(excerpt, screen.columns() - 2)}\n`;
    return `${paint("bold", title)}\n${quote}  ${paint("dim", `nomos-run ${command}`)}\n`;
  });
  return blocks.join("\n");
}

/** Adds the files that an example names in its code, such as the script of a service. */
function withNeeded(files: readonly File[], all: readonly File[]): readonly File[] {
  const named = files
    .filter(([path]) => /\.(ts|mjs)$/.test(path))
    .flatMap(([path, text]) => [...text.matchAll(/"([\w./-]+)"/g)].map(([, name = ""]) => join(dirname(path), name)));
  const more = all.filter((file) => named.includes(file[0]) && !files.includes(file));
  return more.length === 0 ? files : withNeeded([...files, ...more], all);
}

async function copy(files: readonly File[], to: string, { folder, output }: CliContext): Promise<void> {
  const obstacle = files.map(([path]) => obstacleTo(resolve(folder, to, dirname(path)))).find(Boolean);
  if (obstacle) throw valueError(`${obstacle} is not a folder`, "Choose another folder.");
  const missing = files.filter((file) => !isCopyOf(file, resolve(folder, to, file[0])));
  const taken = missing.find(([path]) => existsSync(resolve(folder, to, path)));
  if (taken) throw valueError(`${join(to, taken[0])} already exists with other content`, "Choose another folder.");
  for (const file of missing) {
    const target = resolve(folder, to, file[0]);
    await orWriteError(makeFolder(dirname(target)), target, "file");
    await orWriteError(writeFile(target, bytesOf(file), { flag: "wx" }), target, "file");
  }
  const kept = files.length - missing.length;
  const more = kept === 0 ? "" : `; ${kept} ${kept === 1 ? "was" : "were"} already there`;
  output.write(`wrote ${counted(missing.length, "file")} below ${printable(resolve(folder, to))}${more}\n`);
}

function isCopyOf(file: File, path: string): boolean {
  const bytes = bytesOf(file);
  // The size comes first, so that a pipe or a huge file with the same name is never read.
  return attempt(() => statSync(path).size === bytes.length && readFileSync(path).equals(bytes)) ?? false;
}
