import { Document, isNode } from "yaml";

/**
 * Adds a YAML tag to a value, which selects the variant of a Rust enum. Configuration patches use the same notation.
 */
export function tagged<Value>(tag: string, value: Value): { readonly [tag: string]: Value } {
  return { [`!${tag}`]: value };
}

/**
 * Serialises a configuration as YAML. All strings are quoted, because YAML would parse some hex values as numbers. Use
 * a `Map` for numeric keys.
 */
export function toYaml(value: object): string {
  const document = new Document();
  const nodeOf = (part: unknown): unknown => {
    if (isNode(part) || typeof part !== "object" || part === null) return part;
    if (Array.isArray(part)) return part.map(nodeOf);
    if (part instanceof Map) return new Map([...part].map(([key, inner]) => [key, nodeOf(inner)]));
    const entries = Object.entries(part).map(([key, inner]) => [key, nodeOf(inner)] as const);
    // If a patch selects another variant, its tag is merged in after the original one, so the last tag wins.
    const [tag, inner] = entries.at(-1) ?? [];
    return tag?.startsWith("!") ? Object.assign(document.createNode(inner), { tag }) : Object.fromEntries(entries);
  };
  document.contents = document.createNode(nodeOf(value)) as unknown as typeof document.contents;
  return document.toString({ defaultStringType: "QUOTE_DOUBLE", defaultKeyType: "QUOTE_DOUBLE", lineWidth: 0 });
}
