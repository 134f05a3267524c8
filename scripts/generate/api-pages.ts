import { type Declaration, exportsOf, lookUp, type Member } from "./declarations.ts";

const ENTRY = "lib/index.ts";

/** A declaration goes to the first page whose pattern matches its file. */
const PAGES = [
  {
    file: "api-builder.md",
    title: "The builder",
    about: "Every method and option of a scenario. [Describe a network](../network.md) shows how to use them.",
    first: ["scenario", "ScenarioBuilder"],
    from: /^lib\/(?:scenario|faults)\//,
  },
  {
    file: "api-steps.md",
    title: "The calls of steps",
    about: "Everything that the function of `steps` gets. [Test step by step](../step-by-step.md) shows how to use it.",
    first: ["Steps", "Expect", "StepNode", "StepWallet"],
    from: /^lib\/steps\//,
  },
  {
    file: "api-library.md",
    title: "The library",
    about: "What programs and custom parts use. [Add your own checks and parts](../extending.md) shows how to use it.",
    first: ["run", "deploy"],
    from: /^/,
  },
] as const;

/** Types in these files are public if a public signature names them. Others must be exported, or be extended. */
const FOLLOWED = /^lib\/(?:scenario|faults|steps|run\/library)\//;

/** Returns what the module `nomos-run` exports, and the types that its signatures name. */
export function publicDeclarations(): readonly Declaration[] {
  const found = new Set(exportsOf(ENTRY).flatMap((name) => lookUp(ENTRY, name) ?? []));
  for (const { file, signatures, members, bases } of found) {
    const named = (texts: readonly string[]) => typeNames(texts.join(" ")).flatMap((name) => lookUp(file, name) ?? []);
    const used = named([...signatures, ...members.flatMap((member) => member.signatures)]);
    for (const other of [...named(bases), ...used.filter((one) => FOLLOWED.test(one.file))]) found.add(other);
  }
  return [...found];
}

/** Names each public function, method and option that has no comment, with its file. */
export function withoutComment(declarations: readonly Declaration[]): string[] {
  return declarations.flatMap(({ file, name, comment, members }) => [
    ...(comment === "" && /^[a-z]/.test(name) ? [`${file}: ${name}`] : []),
    ...members.filter((member) => member.comment === "").map((member) => `${file}: ${name}.${member.name}`),
  ]);
}

/** Returns the reference of builder, steps and library, by output path. */
export function apiPages(): (readonly [path: string, text: string])[] {
  const all = publicDeclarations();
  return PAGES.map((page) => {
    const text = [
      "<!-- Made by scripts/generate.ts from the types and comments that lib/index.ts exports. -->",
      `# ${page.title}`,
      "",
      page.about,
      "Your editor shows the same comments.",
      "",
      ...declarationsOn(page, all).flatMap((declaration) => sectionOf(declaration, all)),
    ];
    return [`docs/reference/${page.file}`, text.join("\n")];
  });
}

function pageOf({ file }: Declaration) {
  return PAGES.find(({ from }) => from.test(file));
}

function declarationsOn(page: (typeof PAGES)[number] | undefined, all: readonly Declaration[]): Declaration[] {
  const first: readonly string[] = page?.first ?? [];
  const rank = ({ name }: Declaration) => (first.includes(name) ? first.indexOf(name) : first.length);
  return all
    .filter((declaration) => pageOf(declaration) === page)
    .toSorted((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, "en"));
}

/** GitHub ignores case in anchors, and numbers the later headings of one name. */
function anchorOf(declaration: Declaration, all: readonly Declaration[]): string {
  const anchor = declaration.name.toLowerCase();
  const alike = all.filter(({ name }) => name.toLowerCase() === anchor);
  const index = declarationsOn(pageOf(declaration), alike).indexOf(declaration);
  return index > 0 ? `${anchor}-${index}` : anchor;
}

function typeNames(code: string): string[] {
  return [...new Set(code.replaceAll(/"[^"]*"/g, "").match(/\b[A-Z]\w*/g))];
}

function sectionOf(declaration: Declaration, all: readonly Declaration[]): string[] {
  const { file, name, comment, signatures, members, bases } = declaration;
  const links = (texts: readonly string[]) =>
    typeNames(texts.join(" "))
      .flatMap((other) => lookUp(file, other) ?? [])
      .filter((other) => other !== declaration && all.includes(other))
      .map((other) => {
        const page = pageOf(other) === pageOf(declaration) ? "" : pageOf(other)?.file;
        return `[${other.name}](${page}#${anchorOf(other, all)})`;
      });
  const used = links([...bases, ...signatures, ...members.flatMap((member) => member.signatures)]);
  const paragraphs = [
    `## ${name}`,
    signatures.map(code).join(", "),
    prose(comment),
    bases.length > 0 ? `It extends ${bases.map(code).join(", ")}.` : "",
    members.map(itemOf).join("\n"),
    used.length > 0 ? `See ${used.join(", ")}.` : "",
  ];
  return paragraphs.filter((text) => text !== "").flatMap((text) => [text, ""]);
}

function itemOf({ signatures, comment }: Member): string {
  return `- ${signatures.map(code).join("<br>")}<br>\n  ${prose(comment)}`;
}

/** Puts a doc comment on one line, and its tags into words. */
function prose(comment: string): string {
  return comment
    .replaceAll(/\{@link ([^}]+)\}/g, "`$1`")
    .split(/\s*(?=@(?:example|param|throws|returns|deprecated)\b)/)
    .map((part) => {
      const [, tag, rest = ""] = /^(?:@(\w+) ?)?(.*)$/.exec(part.replaceAll(/\s+/g, " ")) ?? [];
      if (tag === undefined) return rest;
      if (tag === "example") return `Example: ${code(rest)}.`;
      const text = rest.replace(/\.?$/, ".");
      return tag === "param" ? text.replace(/^\w+/, "`$&`:") : `${tag[0]?.toUpperCase()}${tag.slice(1)} ${text}`;
    })
    .join(" ")
    .trim();
}

function code(text: string): string {
  return text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``;
}
