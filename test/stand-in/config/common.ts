import { parseMultiaddr } from "../chain/multiaddr.ts";
import { isSince } from "../command/version.ts";
import { fromHex } from "../crypto/bytes.ts";
import { fromLittleEndian } from "../crypto/keys.ts";
import { FIELD } from "../crypto/poseidon2.ts";
import { any, DecodeError, type Decoder, describe, or, parsed, struct, wrongType } from "./decode.ts";

/** Seconds and nanoseconds as two integers joined by a dot, so "1.5" is one second plus five nanoseconds. */
const nanoseconds: Decoder<bigint> = (value, place) => {
  if (typeof value !== "string") return wrongType(value, "a `Duration`", place);
  const parts = /^(\d+)\.(\d+)$/.exec(value);
  if (!parts) throw new DecodeError(`invalid value: ${describe(value)}, expected a decimal point`, place.path);
  return BigInt(parts[1] as string) * 1_000_000_000n + BigInt(parts[2] as string);
};

const UNITS: Record<string, bigint> = { ns: 1n, us: 1_000n, ms: 1_000_000n, s: 1_000_000_000n, m: 60_000_000_000n };

/** A number with its unit, such as "1s". */
const nanosecondsWithUnit: Decoder<bigint> = (value, place) => {
  if (typeof value === "string" && /^[\d.]+$/.test(value)) {
    throw new DecodeError("time unit needed, for example 1sec or 1ms", place.path);
  }
  const [, count, unit = ""] = (typeof value === "string" && /^(\d+)([a-z]+)$/.exec(value)) || [];
  const length = UNITS[unit];
  if (count !== undefined && length !== undefined) return BigInt(count) * length;
  throw new DecodeError(`invalid value: ${describe(value)}, expected a duration`, place.path);
};

/** A duration as the release spells it. */
export const duration: Decoder<bigint> = (value, place) =>
  (isSince("0.3.3") ? nanosecondsWithUnit : nanoseconds)(value, place);

const milliseconds: Decoder<number> = (value, place) => Number(duration(value, place)) / 1e6;

/** An optional duration in the user configuration, which is decoded to milliseconds. */
export const orSeconds = (seconds: number) =>
  or((value, place) => (value === undefined ? 1_000 * seconds : milliseconds(value, place)), undefined);

export const multiaddr = parsed((text) => {
  if (!parseMultiaddr(text)) throw new Error("invalid multiaddr");
  return text;
});

/** Describes what is wrong with the hex text of an id, or returns null. */
function wrongHex(text: string, length: number): string | null {
  const position = text.search(/[^0-9a-fA-F]/);
  if (text.length % 2) return "odd number of digits";
  if (text.length !== length) return "invalid string length";
  return position < 0 ? null : `invalid character '${text[position]}' at position ${position}`;
}

export const hex = (length = 64): Decoder<string> =>
  parsed((text) => {
    const wrong = wrongHex(text, length);
    if (wrong) throw new Error(wrong);
    return text.toLowerCase();
  });

/** Decodes a field element. The real node capitalises these error messages, but not those for ids. */
export const fieldElement = parsed((text) => {
  const wrong = wrongHex(text, 64);
  if (wrong) throw new Error(wrong[0]?.toUpperCase() + wrong.slice(1));
  const value = fromLittleEndian(fromHex(text));
  if (value >= FIELD) throw new Error(`Parsed bytes are bigger than the modulus, got ${value}, expected ${FIELD}`);
  return text.toLowerCase();
});

/** Settings that the stand-in accepts but ignores. */
export const ignored = (names: string) =>
  or(struct(Object.fromEntries(names.split(/\s+/).map((name) => [name, or(any, null)]))), {});
