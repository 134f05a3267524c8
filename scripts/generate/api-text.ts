/** Puts members and their comments into Markdown. */
import type { Member } from "./declarations.ts";

/**
 * Returns a method's entry: its heading, signatures, description and example.
 * @param receiver the value that has the method, such as `node`
 * @throws Error if its comment has no example
 */
export function entryOf(member: Member, receiver: string | undefined): string {
  const { name, signatures, comment } = member;
  const example = exampleOf(member);
  if (example === undefined) throw new Error(`the comment of ${name} needs an @example`);
  // The example in a builder's comment continues a chain of calls.
  const shown = receiver && example.startsWith(".") ? receiver + example : example;
  const forms = signatures.map((one) => code(brief(one))).join(", ");
  return [
    `### ${receiver ? `${receiver}.` : ""}${name}`,
    `${forms}: ${prose(comment)}`,
    shown.replaceAll(/^/gm, "    "),
  ].join("\n\n");
}

/** Returns the first example in a member's comment. */
export function exampleOf({ comment }: Member): string | undefined {
  return /@example\s([^]*?)(?=\n@|\n\n|$)/.exec(comment)?.[1];
}

/** Returns a list of members. @param receiver the value that has them, such as `node` */
export function listOf(members: readonly Member[], receiver?: string): string {
  const form = (signature: string) => code(`${receiver ? `${receiver}.` : ""}${brief(signature)}`);
  return members.map(({ signatures, comment }) => `- ${signatures.map(form).join(", ")}: ${prose(comment)}`).join("\n");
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
    .replace(/\): (?:this|void|Promise<void>|Result|ScenarioBuilder<.*>)$/, ")")
    .replace(/(?:, )?(?:options\?: WaitOptions|\.\.\.rest: Rest|signal\?: AbortSignal)\)$/, ")")
    .replace(": T extends Amount ? Amount : T", "")
    .replace(/^\w+\??\([^{]*/, (start) => start.replaceAll(/: (?:string|number|AbortSignal)(?=[,)])/g, ""))
    .replace(" = | ", " = ")
    .replace(/\[(?:\.\.\.Four, )+\.\.\.(StepNode\[\])\]/, "$1")
    .replaceAll(/\bNodeRef\b/g, "StepNode")
    .replaceAll("<Loose>", "");
}

/** Joins a doc comment into one line, and turns its tags into sentences. */
export function prose(comment: string): string {
  return comment
    .replaceAll(/\{@link ([^}]+)\}/g, "`$1`")
    .split(/\n\n|\s*(?=@(?:example|param|typeParam|throws|returns|deprecated)\b)/)
    .map((part) => {
      const [, tag, rest = ""] = /^(?:@(\w+) ?)?(.*)$/.exec(part.replaceAll(/\s+/g, " ")) ?? [];
      if (tag === undefined) return rest;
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
