/** A YAML value with a tag such as `!Zk`. */
export class Tagged {
  readonly tag: string;
  readonly value: unknown;

  constructor(tag: string, value: unknown) {
    this.tag = tag;
    this.value = value;
  }
}

/** Thrown for an invalid value in a file or request. The message matches the real node's. */
export class DecodeError extends Error {
  /** The path of the value, for example `[0]` or `mantle_tx.ops`. */
  readonly path: string;

  constructor(message: string, path = "") {
    super(message);
    this.path = path;
  }
}

export interface Place {
  path: string;
  /** Collects the paths of unknown keys. */
  unknown: string[];
}
export type Decoder<T> = (value: unknown, place: Place) => T;
export type Decoded<D> = D extends Decoder<infer T> ? T : never;

/** Describes a value in the same words as the real node's error messages. */
export function describe(value: unknown): string {
  if (value === null || value === undefined) return "unit value";
  if (Array.isArray(value)) return "sequence";
  if (typeof value === "string") return `string ${JSON.stringify(value)}`;
  if (typeof value === "boolean") return `boolean \`${value}\``;
  if (typeof value === "bigint") return `integer \`${value}\``;
  if (typeof value === "number") return `${Number.isInteger(value) ? "integer" : "floating point"} \`${value}\``;
  return value instanceof Tagged ? "enum" : "map";
}

export function wrongType(value: unknown, expected: string, place: Place): never {
  throw new DecodeError(`invalid type: ${describe(value)}, expected ${expected}`, place.path);
}

function wrongValue(value: unknown, expected: string, place: Place): never {
  throw new DecodeError(`invalid value: ${describe(value)}, expected ${expected}`, place.path);
}

export const inside = (place: Place, key: string): Place => ({
  path: key.startsWith("[") || !place.path ? place.path + key : `${place.path}.${key}`,
  unknown: place.unknown,
});

/** Holds a map's keys with their YAML types, to distinguish the number 0 from the string "0". */
export const KEYS = Symbol("keys");

const isMap = (value: unknown): value is Record<string, unknown> & { [KEYS]?: unknown[] } => describe(value) === "map";

export const any: Decoder<unknown> = (value) => value;
export const string: Decoder<string> = (value, place) =>
  typeof value === "string" ? value : wrongType(value, "a string", place);
export const boolean: Decoder<boolean> = (value, place) =>
  typeof value === "boolean" ? value : wrongType(value, "a boolean", place);
export const float: Decoder<number> = (value, place) =>
  typeof value === "number" ? value : wrongType(value, "f64", place);

/** Decodes an integer between `least` and the maximum of the Rust type that error messages mention. */
export const integer =
  (type: string, largest: number, least = 0): Decoder<number> =>
  (value, place) => {
    if (typeof value !== "bigint" && !Number.isInteger(value)) return wrongType(value, type, place);
    const number = Number(value);
    return number < least || number > largest ? wrongValue(value, type, place) : number;
  };
export const u8 = integer("u8", 255);
export const u16 = integer("u16", 2 ** 16 - 1);
export const u32 = integer("u32", 2 ** 32 - 1);
export const u64 = integer("u64", 2 ** 64);

export const optional =
  <T>(inner: Decoder<T>): Decoder<T | null> =>
  (value, place) =>
    value === null || value === undefined ? null : inner(value, place);

export const list =
  <T>(inner: Decoder<T>): Decoder<T[]> =>
  (value, place) =>
    Array.isArray(value)
      ? value.map((item, index) => inner(item, inside(place, `[${index}]`)))
      : wrongType(value, "a sequence", place);

/** Decodes a map. Its keys are strings unless a key decoder is given. */
export const record =
  <T>(inner: Decoder<T>, keys?: Decoder<unknown>): Decoder<Record<string, T>> =>
  (value, place) => {
    if (!isMap(value)) return wrongType(value, "a map", place);
    if (keys) for (const key of value[KEYS] ?? []) keys(key, place);
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, inner(item, inside(place, key))]));
  };

/** Decodes a string with a custom parser. The parser's errors contain only the message, without a path. */
export const parsed =
  <T>(parse: (text: string) => T): Decoder<T> =>
  (value, place) => {
    const text = string(value, place);
    try {
      return parse(text);
    } catch (error) {
      throw new DecodeError((error as Error).message, place.path);
    }
  };

export const choice = (...names: [string, string, ...string[]]): Decoder<string> =>
  parsed((text) => {
    if (names.includes(text)) return text;
    const quoted = names.map((name) => `\`${name}\``);
    throw new Error(`unknown variant \`${text}\`, expected ${quoted.join(names.length > 2 ? ", " : " or ")}`);
  });

export interface Field<T> {
  decode: Decoder<T>;
  /** The default value. A field without one is required. */
  otherwise?: unknown;
}
type Fields = Record<string, Decoder<unknown> | Field<unknown>>;
type Struct<F extends Fields> = {
  -readonly [K in keyof F]: F[K] extends Field<infer T> ? T : F[K] extends Decoder<infer T> ? T : never;
};

/** An optional field. Its default value also goes through the decoder. */
export const or = <T>(decode: Decoder<T>, otherwise: unknown): Field<T> => ({ decode, otherwise });

export function struct<const F extends Fields>(fields: F, name = "struct"): Decoder<Struct<F>> {
  return (value, place) => {
    if (!isMap(value)) return wrongType(value, name === "struct" ? "a map" : `struct ${name}`, place);
    const result: Record<string, unknown> = {};
    for (const [key, item] of Object.entries(value)) {
      const field = Object.hasOwn(fields, key) ? fields[key] : undefined;
      if (!field) place.unknown.push(inside(place, key).path);
      else result[key] = (typeof field === "function" ? field : field.decode)(item, inside(place, key));
    }
    for (const [key, field] of Object.entries(fields)) {
      if (key in result) continue;
      if (typeof field === "function") throw new DecodeError(`missing field \`${key}\``, place.path);
      result[key] = field.decode(field.otherwise, inside(place, key));
    }
    return result as Struct<F>;
  };
}

/** Decodes a complete file, and rejects unknown keys. */
export function decodeFile<T>(decoder: Decoder<T>, value: unknown): T {
  const place: Place = { path: "", unknown: [] };
  const result = decoder(value ?? {}, place);
  if (place.unknown.length) {
    throw new DecodeError(`Unrecognized fields in value: ${JSON.stringify(place.unknown)}`);
  }
  return result;
}
