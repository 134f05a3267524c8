import { isCollection, parseDocument, type Node as YamlNode } from "yaml";
import { DecodeError, type Decoder } from "../config/decode.ts";
import { Refusal, text } from "./answer.ts";

export interface Request {
  /** The path segment that matched `:id`. */
  id: string;
  query: Record<string, string>;
  body: string;
  type: string | undefined;
}

const decode = <T>(decoder: Decoder<T>, value: unknown): T => decoder(value, { path: "", unknown: [] });

export function readQuery<T>({ query }: Request, decoder: Decoder<T>): T {
  try {
    return decode(decoder, query);
  } catch (error) {
    throw refusal(error, 400, () => `Failed to deserialize query string: ${(error as Error).message}`);
  }
}

export function readId<T>({ id }: Request, decoder: Decoder<T>): T {
  try {
    return decode(decoder, id);
  } catch (error) {
    throw refusal(error, 400, () => `Invalid URL: ${(error as Error).message}`);
  }
}

export function readBody<T>({ body, type }: Request, decoder: Decoder<T>): T {
  if (!type?.startsWith("application/json")) {
    throw new Refusal(text(415, "Expected request with `Content-Type: application/json`"));
  }
  try {
    return decode(decoder, parseJson(body));
  } catch (error) {
    throw refusal(error, 422, ({ path, message }) => {
      const place = `at line 1 column ${columnOf(body, path, message)}`;
      const subject = path ? `${path}: ${message}` : message;
      return `Failed to deserialize the JSON body into the target type: ${subject} ${place}`;
    });
  }
}

function refusal(error: unknown, status: number, words: (error: DecodeError) => string): unknown {
  return error instanceof DecodeError ? new Refusal(text(status, words(error))) : error;
}

/** The real parser reads an integer beyond 64 bits as a floating-point number, which no field takes. */
function withoutHugeIntegers(_key: string, value: unknown, { source = "" }: { source?: string } = {}): unknown {
  return /^\d{20,}$/.test(source) && BigInt(source) >= 2n ** 64n ? Number.POSITIVE_INFINITY : value;
}

function parseJson(body: string): unknown {
  try {
    return JSON.parse(body, withoutHugeIntegers);
  } catch {
    const key = /"(\w+)":\s*$/.exec(body)?.[1];
    const reason = `EOF while parsing a value at line 1 column ${body.length}`;
    throw new Refusal(text(400, `Failed to parse the request body as JSON: ${key ? `${key}: ` : ""}${reason}`));
  }
}

/**
 * The real node reports the column where it noticed the error: the end of the value or, for an id, of its container.
 */
function columnOf(body: string, path: string, message: string): number {
  if (message.startsWith("invalid type: map, expected a sequence")) return 0;
  const keys = path.split(/[.[\]]+/).filter(Boolean);
  if (/^(odd number|invalid string length|invalid character)/.test(message)) keys.pop();
  let node: unknown = parseDocument(body, { logLevel: "silent" }).contents;
  for (const key of keys) if (isCollection(node)) node = node.get(/^\d+$/.test(key) ? Number(key) : key, true);
  return (node as YamlNode | null)?.range?.[1] ?? 0;
}
