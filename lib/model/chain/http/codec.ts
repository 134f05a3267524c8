import * as v from "valibot";

/** Converts a value to and from its JSON. */
export interface Codec<T> {
  readonly schema: v.GenericSchema<unknown, T>;
  encode(value: T): unknown;
  /** An optional fast path that serialises the value directly to JSON text or its UTF-8 bytes. */
  write?(value: T): string | Uint8Array;
}

/** Returns a codec for a value that `schema` validates and converts, with `encode` for the other direction. */
export function codec<T>(schema: v.GenericSchema<unknown, T>, encode: (value: T) => unknown): Codec<T> {
  return { schema, encode };
}

/** Returns a codec for a value that is the same in memory and in JSON. */
export function plain<T>(schema: v.GenericSchema<unknown, T>): Codec<T> {
  return codec(schema, (value) => value);
}

/** Returns a codec that also accepts `null`, which nodes send for missing values. */
export function nullable<T>(inner: Codec<T>): Codec<T | null> {
  return codec(v.nullable(inner.schema), (value) => (value === null ? null : inner.encode(value)));
}

export function list<T>(inner: Codec<T>): Codec<readonly T[]> {
  return codec(v.array(inner.schema), (values) => values.map((value) => inner.encode(value)));
}

/** Returns a codec for an object whose fields have different names in JSON. Fields are written in the given order. */
export function renamed<T extends object>(
  fields: {
    readonly [K in keyof T]: readonly [name: string, codec: Codec<T[K]>];
  },
): Codec<T> {
  const all = Object.entries<readonly [name: string, codec: Codec<unknown>]>(fields);
  const schema = v.pipe(
    v.object(Object.fromEntries(all.map(([, [name, field]]) => [name, field.schema]))),
    v.transform((json) => Object.fromEntries(all.map(([key, [name]]) => [key, json[name]])) as T),
  );
  return codec(schema, (value) => {
    const values = new Map<string, unknown>(Object.entries(value));
    return Object.fromEntries(all.map(([key, [name, field]]) => [name, field.encode(values.get(key))]));
  });
}

/** Returns the decoded value. Otherwise throws the error that `errorOf` creates for the first problem and its path. */
export function check<T>(schema: v.GenericSchema<unknown, T>, json: unknown, errorOf: (problem: string) => Error): T {
  const result = v.safeParse(schema, json, { abortEarly: true });
  if (result.success) return result.output;
  const [issue] = result.issues;
  const path = v.getDotPath(issue);
  throw errorOf(path === null ? issue.message : `${path}: ${issue.message}`);
}
