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
  // A builder's example starts with a dot, so put the receiver's name in front of it.
  const shown = receiver && example.startsWith(".") ? receiver + example : example;
  const forms = [...new Set(signatures.map(withoutTypes))].map(code).join(", ");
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

/** Returns a list of options with their types. */
export function listOf(members: readonly Member[]): string {
  const forms = ({ signatures }: Member) => signatures.map((one) => code(brief(one))).join(", ");
  return members.map((member) => `- ${forms(member)}: ${prose(member.comment)}`).join("\n");
}

/** Returns a method's name with the names of its arguments. A property that holds a function has only its name. */
function withoutTypes(signature: string): string {
  const [, name = "", rest = ""] = /^(\w+)\??(.*)$/s.exec(brief(signature).replaceAll("=>", "")) ?? [];
  if (rest.startsWith(":")) return name;
  const open: string[] = [];
  let list = "";
  for (const character of rest) {
    if (")]}>".includes(character) && open.pop() === "(" && open.length === 0) break;
    if (open.join("") === "(") list += character;
    if ("([{<".includes(character)) open.push(character);
  }
  const names = list.split(",").flatMap((one) => {
    const [written] = /[.\w]+/.exec(one) ?? [];
    return written === undefined ? [] : written + (/^\s*\w+\?|=/.test(one) ? "?" : "");
  });
  return `${name}(${names.join(", ")})`;
}

/** Leaves out the parts of a signature that only the compiler needs, and the last argument that all waits share. */
function brief(signature: string): string {
  return signature
    .replace(/(\w+)(: (?:\w+|\{[^{}]*\})) = \{\}/, "$1?$2")
    .replace(/^(\w+\?: .*) \| undefined$/, "$1")
    .replaceAll(/Readonly<(Record<[^<>]*>)>/g, "$1")
    .replace(/(?:, )?(?:options\?: WaitOptions|\.\.\.rest: Rest|signal\?: AbortSignal)\)/, ")")
    .replaceAll(/\bNodeRef\b/g, "StepNode");
}

/** Joins a doc comment into one line, and turns its tags into sentences. Leaves out examples and errors. */
export function prose(comment: string): string {
  return comment
    .replaceAll(/\{@link ([^}]+)\}/g, "`$1`")
    .split(/\n\n|\s*(?=@(?:example|param|typeParam|throws|returns|deprecated)\b)/)
    .map((part) => {
      const [, tag, rest = ""] = /^(?:@(\w+) ?)?(.*)$/.exec(part.replaceAll(/\s+/g, " ")) ?? [];
      if (tag === undefined) return rest;
      if (tag === "example" || tag === "throws") return "";
      const text = rest.replace(/\.?$/, ".");
      if (tag === "param" || tag === "typeParam") return text.replace(/^[\w.]+/, "Argument `$&`:");
      return `${tag[0]?.toUpperCase()}${tag.slice(1)} ${text}`;
    })
    .filter(Boolean)
    .join(" ")
    .trim();
}

function code(text: string): string {
  return text.includes("`") ? `\`\` ${text} \`\`` : `\`${text}\``;
}
