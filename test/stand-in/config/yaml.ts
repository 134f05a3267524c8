import { isAlias, isMap, isScalar, isSeq, parseDocument } from "yaml";
import { DecodeError, KEYS, Tagged } from "./decode.ts";

/** Reads YAML and keeps the tags, which a plain JavaScript value would lose. */
export function readYaml(source: string): unknown {
  const document = parseDocument(source, { intAsBigInt: true, logLevel: "silent" });
  const [error] = document.errors;
  if (error) {
    const { line, col } = error.linePos?.[0] ?? { line: 1, col: 1 };
    const place = `line ${line} column ${col}`;
    throw new DecodeError(`did not find expected node content at ${place}, while parsing a flow node`);
  }
  const plain = (node: unknown): unknown => {
    if (isAlias(node)) return plain(node.resolve(document));
    if (isMap(node)) {
      const map = Object.fromEntries(node.items.map(({ key, value }) => [keyText(key), plain(value)]));
      return tag(node, Object.assign(map, { [KEYS]: node.items.map(({ key }) => plain(key)) }));
    }
    if (isSeq(node)) return tag(node, node.items.map(plain));
    if (isScalar(node)) return tag(node, small(node.value));
    return null;
  };
  return plain(document.contents);
}

/** Keys keep their source text, because a key made of digits would lose its leading zeros as a number. */
const keyText = (key: unknown): string => (isScalar(key) ? (key.source ?? String(key.value)) : String(key));

const small = (value: unknown): unknown =>
  typeof value === "bigint" && value >= Number.MIN_SAFE_INTEGER && value <= Number.MAX_SAFE_INTEGER
    ? Number(value)
    : value;

const tag = (node: { tag?: string | undefined }, value: unknown): unknown =>
  node.tag?.startsWith("!") ? new Tagged(node.tag.slice(1), value) : value;
