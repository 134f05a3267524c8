import { type Declaration, exportsOf, lookUp } from "./declarations.ts";

const ENTRY = "lib/index.ts";

/** Types in these files are public if a public signature uses them. Other types must be exported or extended. */
const FOLLOWED = /^lib\/(?:scenario\/builder|workloads\/(?:faults|steps)|runner\/library)\//;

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

export function typeNames(code: string): string[] {
  return [...new Set(code.replaceAll(/"[^"]*"/g, "").match(/\b[A-Z]\w*/g))];
}
