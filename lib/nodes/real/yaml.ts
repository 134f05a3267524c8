import { Document, isNode } from "yaml";

/** Gives a value a YAML tag, which names the variant of a Rust enum. Patches write tags in the same way. */
export function tagged<Value>(tag: string, value: Value): { readonly [tag: string]: Value } {
  return { [`!${tag}`]: value };
}

/**
 * Writes a configuration file. All texts are quoted, because YAML reads some hex values as numbers. The keys of an object
 * are texts; a `Map` can have numbers.
 */
export function toYaml(value: object): string {
  const document = new Document();
  const nodeOf = (part: unknown): unknown => {
    if (isNode(part) || typeof part !== "object" || part === null) return part;
    if (Array.isArray(part)) return part.map(nodeOf);
    if (part instanceof Map) return new Map([...part].map(([key, inner]) => [key, nodeOf(inner)]));
    const entries = Object.entries(part).map(([key, inner]) => [key, nodeOf(inner)] as const);
    // A patch that names another variant adds it after the first.
    const [tag, inner] = entries.at(-1) ?? [];
    return tag?.startsWith("!") ? Object.assign(document.createNode(inner), { tag }) : Object.fromEntries(entries);
  };
  document.contents = document.createNode(nodeOf(value)) as unknown as typeof document.contents;
  return document.toString({ defaultStringType: "QUOTE_DOUBLE", defaultKeyType: "QUOTE_DOUBLE", lineWidth: 0 });
}
