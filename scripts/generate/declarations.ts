import { readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type Comment, type Node, parseSync, type Span } from "oxc-parser";

const ROOT = resolve(import.meta.dirname, "../..");

/** A method, property or option. */
export interface Member {
  readonly name: string;
  /** The member's signatures, one for each overload and each on one line. */
  readonly signatures: readonly string[];
  /** The doc comment without its stars; empty if there is none. */
  readonly comment: string;
}

/** A top-level class, interface, type, function or constant. */
export interface Declaration extends Member {
  /** Path from the root. */
  readonly file: string;
  readonly members: readonly Member[];
  /** Names in its `extends` clause. */
  readonly bases: readonly string[];
}

interface Module {
  readonly declarations: ReadonlyMap<string, Declaration>;
  /** Where each imported or re-exported name comes from. */
  readonly origins: ReadonlyMap<string, readonly [file: string, name: string]>;
  /** Files of `export *`. */
  readonly spread: readonly string[];
  readonly exported: readonly string[];
}

const modules = new Map<string, Module>();

/** Returns the declaration that a name means in a file; undefined for names from outside the project. */
export function lookUp(file: string, name: string): Declaration | undefined {
  const { declarations, origins, spread } = moduleOf(file);
  const origin = origins.get(name);
  if (origin) return lookUp(...origin);
  const source = spread.find((other) => exportsOf(other).includes(name));
  return declarations.get(name) ?? (source === undefined ? undefined : lookUp(source, name));
}

/** Returns the names that a file exports. */
export function exportsOf(file: string): readonly string[] {
  const { exported, spread } = moduleOf(file);
  return [...exported, ...spread.flatMap(exportsOf)];
}

function moduleOf(file: string): Module {
  const known = modules.get(file) ?? readModule(file, readFileSync(join(ROOT, file), "utf8"));
  modules.set(file, known);
  return known;
}

/** Reads the declarations of a file from its syntax alone, which is much quicker than asking the compiler. */
export function readModule(file: string, text: string): Module {
  const { program, comments } = parseSync(file, text);
  const source = new Source(text, comments);
  const declarations = new Map<string, Declaration>();
  const origins = new Map<string, readonly [string, string]>();
  const spread: string[] = [];
  const exported: string[] = [];
  for (const statement of program.body) {
    const from = "source" in statement && statement.source?.value.startsWith(".") ? statement.source.value : undefined;
    const other = from === undefined ? undefined : join(dirname(file), from);
    if (statement.type === "ExportAllDeclaration" && other) spread.push(other);
    for (const specifier of "specifiers" in statement ? statement.specifiers : []) {
      const local = source.of(specifier.local);
      if (specifier.type === "ImportSpecifier" && other) origins.set(local, [other, source.of(specifier.imported)]);
      if (specifier.type !== "ExportSpecifier") continue;
      exported.push(source.of(specifier.exported));
      if (other) origins.set(source.of(specifier.exported), [other, local]);
    }
    const node = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
    const declared = node && source.declaration(node);
    if (!declared || declarations.has(declared.name)) continue;
    declarations.set(declared.name, { file, comment: source.commentOn(statement), ...declared });
    if (node !== statement) exported.push(declared.name);
  }
  return { declarations, origins, spread, exported };
}

class Source {
  readonly #text: string;
  readonly #comments: readonly Comment[];

  constructor(text: string, comments: readonly Comment[]) {
    this.#text = text;
    this.#comments = comments;
  }

  /** Returns a piece of code on one line, without its comments. */
  of({ start, end }: Span): string {
    return this.#text
      .slice(start, end)
      .replaceAll(/\/\*[^]*?\*\/|\s\/\/.*|\b(?:readonly|async|override) /g, "")
      .replaceAll(/\s+/g, " ")
      .replaceAll(/(?<=[(<]) |, (?=\))| (?=[)])|;(?= \})/g, "")
      .replace(/[;,]? ?$/, "");
  }

  commentOn({ start }: Span): string {
    const last = this.#comments.findLast(({ end }) => end <= start);
    if (!last?.value.startsWith("*") || this.#text.slice(last.end, start).trim() !== "") return "";
    return last.value.replaceAll(/^\s*\* ?/gm, "").trim();
  }

  declaration(node: Node): Omit<Declaration, "file" | "comment"> | undefined {
    const plain = { signatures: [], members: [], bases: [] };
    if (node.type === "ClassDeclaration" && node.id) {
      const bases = node.superClass ? [this.of(node.superClass)] : [];
      return { ...plain, name: node.id.name, members: this.#members(node.body.body), bases };
    }
    if (node.type === "TSInterfaceDeclaration") {
      const bases = node.extends.map((base) => this.of(base));
      return { ...plain, name: node.id.name, members: this.#members(node.body.body), bases };
    }
    if (node.type === "TSTypeAliasDeclaration") {
      const { id, typeAnnotation: type } = node;
      if (type.type === "TSTypeLiteral") return { ...plain, name: id.name, members: this.#members(type.members) };
      return { ...plain, name: id.name, signatures: [this.of(node)] };
    }
    if ((node.type === "FunctionDeclaration" || node.type === "TSDeclareFunction") && node.id) {
      const signature = this.of({ start: node.id.start, end: node.body?.start ?? node.end });
      return { ...plain, name: node.id.name, signatures: [signature] };
    }
    const [first] = node.type === "VariableDeclaration" ? node.declarations : [];
    if (first?.init?.type !== "ArrowFunctionExpression") return undefined;
    const signature = this.of({ start: first.start, end: first.init.body.start }).replace(/ =>$/, "");
    return { ...plain, name: this.of(first.id), signatures: [signature] };
  }

  /** Joins the overloads of a method. The body of an overloaded method has a signature that callers can't use. */
  #members(nodes: readonly Node[]): Member[] {
    const named = nodes.flatMap((node) => {
      if ("accessibility" in node && (node.accessibility === "private" || node.accessibility === "protected"))
        return [];
      const name = "key" in node ? this.of(node.key) : node.type === "TSCallSignatureDeclaration" ? "()" : "#";
      const comment = this.commentOn(node);
      const isHidden = name.startsWith("#") || name === "constructor" || ("computed" in node && node.computed);
      if ((isHidden && !name.startsWith("Symbol.")) || comment.includes("@internal")) return [];
      const body = node.type === "MethodDefinition" ? node.value.body : null;
      const signature = this.of({ start: node.start, end: body?.start ?? node.end });
      return [{ name: name === "()" ? signature : name, comment, signature, hasBody: body !== null }];
    });
    return [...Map.groupBy(named, ({ name }) => name)].map(([name, forms]) => ({
      name,
      signatures: forms.filter(({ hasBody }) => !hasBody || forms.length === 1).map(({ signature }) => signature),
      comment: forms.flatMap(({ comment }) => comment || []).join("\n\n"),
    }));
  }
}
