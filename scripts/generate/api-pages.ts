/**
 * Generates the reference for all exports of `nomos-run`, with each declaration in exactly one place. A page includes
 * declarations between `<!-- api: StartOptions node.Lifecycle -->` and `<!-- /api -->`. A prefix such as `node.` shows
 * the members on that value. The remaining declarations go to two generated pages.
 */
import { globSync } from "node:fs";
import { basename, resolve } from "node:path";
import { EXPLAINED, INTERNAL_MEMBERS, INTERNAL_TYPES } from "./api-places.ts";
import { blockOf, bodyOf, listOf } from "./api-text.ts";
import { type Declaration, lookUp } from "./declarations.ts";
import { readPage } from "./marked-tables.ts";
import { publicDeclarations, typeNames } from "./public-api.ts";

const FOLDER = "docs/reference";
const MARKED = /(<!-- api: (.+?) -->\n)[^]*?(<!-- \/api -->)/g;

/** The fallback pages. A declaration that no other page includes goes to the first whose pattern matches its file. */
const PAGES = [
  {
    file: "api-builder.md",
    title: "The builder",
    about:
      "This page lists the methods with which you describe a scenario. [Scenarios](scenarios.md) has the rules for all scenarios, and [Describe a network](../network.md) shows how to use the methods.",
    first: ["scenario", "ScenarioBuilder"],
    from: /^lib\/(?:scenario\/builder|workloads\/faults)\//,
  },
  {
    file: "api-library.md",
    title: "Shared types",
    about:
      "This page lists the types that [steps](steps.md), [custom parts](own-pieces.md) and [the library](library.md) have in common.",
    first: [],
    from: /^/,
  },
] as const;

/** Returns the reference's pages with their lists filled in. @param made pages that other generators have just made */
export function apiPages(made: ReadonlyMap<string, string>): (readonly [path: string, text: string])[] {
  const paths = globSync(`${FOLDER}/*.md`, { cwd: resolve(import.meta.dirname, "../..") }).toSorted();
  const pages = new Map(paths.map((path) => [basename(path), made.get(path) ?? readPage(path)]));
  const all = publicDeclarations()
    .filter(({ name }) => !INTERNAL_TYPES.includes(name))
    .map((one) => without(one, (member) => INTERNAL_MEMBERS[one.name]?.includes(member) ?? false));
  const places = placesOf(pages, all);
  const rest = all.flatMap((one) => unexplained(one, places.get(one.name), pages));
  for (const one of rest) if (!places.has(one.name)) places.set(one.name, `${pageOf(one)}#${one.name.toLowerCase()}`);
  return [
    ...[...pages].flatMap(([file, text]) =>
      text.includes("<!-- api:") ? [[file, fillLists(text, all)] as const] : [],
    ),
    ...PAGES.map((page) => [page.file, restPage(page, rest, places)] as const),
  ].map(([file, text]) => [`${FOLDER}/${file}`, text]);
}

/**
 * Returns the link to each declaration that a page includes or explains.
 * @throws Error if a name doesn't match exactly one declaration, or appears in two places
 */
export function placesOf(pages: ReadonlyMap<string, string>, all: readonly Declaration[]): Map<string, string> {
  const explained = Object.entries(EXPLAINED).flatMap(([link, names]) => names.map((name) => ({ name, link })));
  const taken = [...pages].flatMap(([file, text]) =>
    [...text.matchAll(MARKED)].flatMap(({ 2: names = "", index }) => {
      const heading = [...text.slice(0, index).matchAll(/^#+ (.*)$/gm)].at(-1)?.[1] ?? "";
      const anchor = heading
        .toLowerCase()
        .replaceAll(/[^\w -]/g, "")
        .replaceAll(" ", "-");
      return entriesOf(names).map(({ name }) => ({ name, link: `${file}#${anchor}` }));
    }),
  );
  const places = new Map<string, string>();
  for (const { name, link } of [...explained, ...taken]) {
    const { length } = all.filter((one) => one.name === name);
    if (length !== 1) throw new Error(`${link} describes ${name}, but ${length} public declarations have that name`);
    if (places.has(name)) throw new Error(`${name} is described twice: in ${places.get(name)} and in ${link}`);
    places.set(name, link);
  }
  return places;
}

function entriesOf(names: string): { name: string; receiver: string | undefined }[] {
  return names.split(" ").map((entry) => {
    const [, receiver, name = ""] = /^(?:(.+)\.)?(\w+)$/.exec(entry) ?? [];
    return { name, receiver };
  });
}

function without(declaration: Declaration, isLeftOut: (member: string) => boolean): Declaration {
  const bases = declaration.bases.filter((base) => !INTERNAL_TYPES.includes(base));
  return { ...declaration, bases, members: declaration.members.filter(({ name }) => !isLeftOut(name)) };
}

/** Returns the part of a declaration that no page documents, if there is one. */
function unexplained(one: Declaration, place: string | undefined, pages: ReadonlyMap<string, string>): Declaration[] {
  if (place === undefined) return [one];
  if (!EXPLAINED[place]?.includes(one.name)) return [];
  const text = pages.get(place.replace(/#.*/, "")) ?? "";
  const left = without(one, (member) => new RegExp(`(?:[\`.]|[{,] )${member}\\b`).test(text));
  return left.members.length > 0
    ? [
        {
          ...left,
          comment: `${one.comment} This list has only the members that [the main page on the subject](${place}) leaves out.`,
        },
      ]
    : [];
}

function fillLists(text: string, all: readonly Declaration[]): string {
  return text.replaceAll(MARKED, (_, open: string, names: string, close: string) => {
    const blocks = entriesOf(names).flatMap(({ name, receiver }) =>
      all.filter((one) => one.name === name).map((one) => (receiver ? listOf(one.members, receiver) : blockOf(one))),
    );
    // The members of several types with a prefix form one list.
    const joined = blocks.map((block, i) => (i === 0 || block.startsWith("- ") ? block : `\n${block}`)).join("\n");
    return `${open}${joined}\n${close}`;
  });
}

function pageOf({ file }: Declaration) {
  return PAGES.find(({ from }) => from.test(file))?.file;
}

function restPage(page: (typeof PAGES)[number], rest: readonly Declaration[], places: ReadonlyMap<string, string>) {
  const first: readonly string[] = page.first;
  const rank = ({ name }: Declaration) => (first.includes(name) ? first.indexOf(name) : first.length);
  const sections = rest
    .filter((one) => pageOf(one) === page.file)
    .toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, "en"))
    .flatMap((one) => [`## ${one.name}`, ...bodyOf(one), ...linksOf(one, page.file, places)]);
  const head = "<!-- Made by scripts/generate.ts from the types and comments that lib/index.ts exports. -->";
  return `${[`${head}\n# ${page.title}`, page.about, ...sections].join("\n\n")}\n`;
}

/** Returns a paragraph with links to the types that a declaration uses from other pages, if there are any. */
function linksOf({ file, signatures, members }: Declaration, page: string, places: ReadonlyMap<string, string>) {
  const links = typeNames([...signatures, ...members.flatMap((member) => member.signatures)].join(" "))
    .flatMap((name) => lookUp(file, name)?.name ?? [])
    .filter((name) => places.get(name)?.startsWith(page) === false)
    .map((name) => `[${name}](${places.get(name)})`);
  return links.length > 0 ? [`Other pages describe these types: ${links.join(", ")}.`] : [];
}
