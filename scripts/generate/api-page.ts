/** Generates docs/reference/api.md from the doc comments of the exports of `nomos-run`. */
import { EXPLAINED, LISTED_TYPES, PARTS, type Part, UNLISTED_MEMBERS, UNLISTED_TYPES } from "./api-places.ts";
import { entryOf, exampleOf, listOf, prose } from "./api-text.ts";
import { type Declaration, lookUp, type Member } from "./declarations.ts";
import { readPage } from "./marked-tables.ts";
import { publicDeclarations, typeNames } from "./public-api.ts";

export const API_PAGE = "docs/reference/api.md";

/** A public function, method or property. */
export interface Item extends Member {
  /** The file that declares the function, method or property. */
  readonly file: string;
  /** The name of the object on which the API page shows the member, such as `node`. */
  readonly receiver: string | undefined;
}

/** @param read returns a guide's text, by its path from the root */
export function apiPage(read = readPage): readonly [page: string, text: string] {
  const parts = PARTS.map((part) => ({ ...part, methods: itemsOf(part).filter(isMethod) }));
  const blocks = [
    "<!-- Made by scripts/generate.ts from the types and comments that lib/index.ts exports. -->\n# The API",
    "This page has an example of each function and method. After [`init`](../install.md#set-up-your-editor-and-shell), your editor also shows the types of the arguments, and describes every option, property, result and error.",
    ...parts.flatMap(({ title, about, methods }) => [
      `## ${title}`,
      about,
      ...methods.map((method) => entryOf(method, method.receiver)),
    ]),
    "## Options",
    ...optionBlocks(optionTypesOf(parts.flatMap(({ methods }) => methods)), read),
  ];
  return [API_PAGE, `${blocks.filter(Boolean).join("\n\n")}\n`];
}

/** Returns the items of a part, without former names. @throws Error if a name isn't that of one declaration */
export function itemsOf({ names }: Part): readonly Item[] {
  const all = publicDeclarations();
  return names.split(" ").flatMap((written) => {
    const [, receiver, name = ""] = /^(?:(.+)\.)?(\w+)$/.exec(written) ?? [];
    const [one, ...others] = all.filter((declaration) => declaration.name === name);
    if (!one || others.length > 0) throw new Error(`${name} isn't the name of exactly one public declaration`);
    return (one.members.length > 0 ? listedMembers(one) : [one]).map((item) => ({ ...item, file: one.file, receiver }));
  });
}

/** Returns true if a member is a method. A property with an example counts as one, because it holds a function. */
export function isMethod(member: Member): boolean {
  return /^\w+\??[(<]/.test(member.signatures[0] ?? "") || exampleOf(member) !== undefined;
}

function listedMembers({ name, members }: Declaration): readonly Member[] {
  return members.filter(
    (member) => !UNLISTED_MEMBERS[name]?.includes(member.name) && !/^(?:A|The) former /.test(member.comment),
  );
}

/** Returns the types that the methods' parameters refer to, directly or indirectly, in alphabetical order. */
export function optionTypesOf(methods: readonly Item[]): readonly Declaration[] {
  const known = new Set(publicDeclarations());
  const inParts = PARTS.flatMap(({ names }) => names.match(/\b[A-Z]\w+/g) ?? []);
  const namedIn = (file: string, texts: readonly string[]) =>
    typeNames(texts.join(" "))
      .flatMap((name) => lookUp(file, name) ?? [])
      .filter((one) => known.has(one) && !inParts.includes(one.name) && !UNLISTED_TYPES.includes(one.name));
  const withoutResult = (signature: string) => signature.replace(/^(.*\))(?::| =>) .*$/, "$1");
  const found = new Set(methods.flatMap(({ file, signatures }) => namedIn(file, signatures.map(withoutResult))));
  for (const one of found) {
    const fields = listedMembers(one).filter((member) => !isMethod(member));
    for (const other of namedIn(one.file, [
      ...one.bases,
      ...one.signatures,
      ...fields.flatMap(({ signatures }) => signatures),
    ]))
      found.add(other);
  }
  return [...found].filter((one) => one.members.length > 0).toSorted((a, b) => a.name.localeCompare(b.name, "en"));
}

function optionBlocks(types: readonly Declaration[], read: typeof readPage): readonly string[] {
  const guideOf = ({ name }: Declaration) =>
    Object.keys(EXPLAINED).find((page) => EXPLAINED[page]?.split(" ").includes(name));
  const entries = types.flatMap((one) => {
    const guide = guideOf(one);
    if (!guide && !LISTED_TYPES.includes(one.name)) return [];
    const text = guide ? read(`docs/${guide}`) : "";
    const members = listedMembers(one).filter(
      ({ name }) => !new RegExp(`(?:[\`.]|[{,] |^ +)${name}\\b`, "m").test(text),
    );
    if (members.length === 0) return [];
    const lead = guide ? `[The guide](../${guide}) describes the rest of \`${one.name}\`.` : prose(one.comment);
    return [`### ${one.name}`, lead, listOf(members)];
  });
  return ["The guides describe the usual options, and this section adds some that they leave out.", ...entries];
}
