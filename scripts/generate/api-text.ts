/** Puts declarations and their comments into Markdown. */
import type { Declaration, Member } from "./declarations.ts";

/** Returns the paragraphs that describe a declaration, without its name. */
export function bodyOf({ signatures, comment, bases, members }: Declaration): string[] {
  const lead = [
    signatures.length > 0 ? `${signatures.map((one) => code(brief(one))).join(", ")}:` : "",
    prose(comment),
    bases.length > 0 ? `This type also has all members of ${bases.map(code).join(", ")}.` : "",
  ];
  const text = lead.filter(Boolean).join(" ").replace(/:$/, "");
  return [text, listOf(members)].filter(Boolean);
}

/** Returns a declaration as a paragraph that begins with its name, and the list of its members. */
export function blockOf(declaration: Declaration): string {
  const { name, signatures, comment, bases } = declaration;
  const body = bodyOf({ ...declaration, bases: [] }).join("\n\n");
  if (signatures.length > 0) return body;
  const extension = bases.length > 0 ? ` extends ${bases.map(code).join(", ")}` : "";
  return `**${name}**${extension}:${comment === "" ? "\n\n" : " "}${body}`;
}

/** Returns a list of members. @param receiver the value that has them, such as `node` or `expect(nodes)` */
export function listOf(members: readonly Member[], receiver?: string): string {
  const form = (signature: string) => {
    const text = brief(signature);
    if (receiver === undefined) return text;
    // Omit the options and the result that all waits share, because their page states them once.
    const short = receiver.startsWith("expect(")
      ? text.replace(/(?:, )?options\?: WaitOptions|: Promise<void>$/g, "")
      : text;
    return `${receiver}.${short}`;
  };
  return members
    .map(({ signatures, comment }) => `- ${signatures.map((one) => code(form(one))).join(", ")}: ${prose(comment)}`)
    .join("\n");
}

/** Leaves out the parts of a signature that only the compiler needs, and the plain types of arguments. */
function brief(signature: string): string {
  return signature
    .replace(/^get (\w+)\(\)/, "$1")
    .replace(/^(\w+)<[^(]*\bextends\b[^(]*>\(/, "$1(")
    .replace(/^(\w+\??)<\w+ = Loose>\(/, "$1(")
    .replace(/\((\w+): \(\w+: (\w+)\) => [\w |]+\bvoid\)/, "($1: ($2) => ...)")
    .replace(/(\w+)(: (?:\w+|\{[^{}]*\})) = \{\}/, "$1?$2")
    .replace(/^(\w+\?: .*) \| undefined$/, "$1")
    .replaceAll(/Readonly<(Record<[^<>]*>)>/g, "$1")
    .replace(/\): (?:this|void|ScenarioBuilder<.*>)$/, ")")
    .replace(/^\w+\??\([^{]*/, (start) => start.replaceAll(/: (?:string|number|AbortSignal)(?=[,)])/g, ""))
    .replace(" = | ", " = ")
    .replace(/\[(?:\.\.\.Four, )+\.\.\.(StepNode\[\])\]/, "$1")
    .replaceAll(/\bNodeRef\b/g, "StepNode")
    .replaceAll("<Loose>", "");
}

/** Joins a doc comment into one line, and turns its tags into sentences. */
function prose(comment: string): string {
  return comment
    .replaceAll(/\{@link ([^}]+)\}/g, "`$1`")
    .split(/\n\n|\s*(?=@(?:example|param|typeParam|throws|returns|deprecated)\b)/)
    .map((part) => {
      const [, tag, rest = ""] = /^(?:@(\w+) ?)?(.*)$/.exec(part.replaceAll(/\s+/g, " ")) ?? [];
      if (tag === undefined) return rest;
      // Drop examples, because each topic's page has its own.
      if (tag === "example") return "";
      const text = rest.replace(/\.?$/, ".").replace(/^CodedError /, "");
      const isParameter = tag === "param" || tag === "typeParam";
      return isParameter ? text.replace(/^[\w.]+/, "`$&`:") : `${tag[0]?.toUpperCase()}${tag.slice(1)} ${text}`;
    })
    .filter(Boolean)
    .join(" ")
    .trim();
}

function code(text: string): string {
  return text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``;
}
