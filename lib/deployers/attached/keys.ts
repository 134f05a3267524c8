import { hexToBytes } from "../../core/bytes.ts";
import { parseExactly } from "../../core/canonical-json.ts";
import { CodedError, systemCode } from "../../core/errors.ts";
import { spelledPath } from "../../host/files/paths.ts";
import { readText } from "../../host/files/text-file.ts";
import { walletOf } from "../../model/chain/wallet.ts";
import type { Wallet } from "../../model/sign-ahead.ts";

const HEX = /^[0-9a-fA-F]{64}$/;
const AMOUNT = /^[1-9]\d*$/;
/** The value of a note is an unsigned 64-bit integer. */
const MOST_AMOUNT = 2n ** 64n - 1n;

/**
 * Reads wallets with their secret keys: `[{ "secret": ..., "note": ..., "value": ... }]`. To protect the secrets, error
 * messages never quote the file, except for an amount that is too large.
 * @throws CodedError NR-ATTACH-KEYS, NR-HOST-ENCODING
 */
export function readKeys(path: string): readonly Wallet[] {
  const entries = readEntries(path);
  return entries.map((entry, index): Wallet => {
    const { secret, note, value } = entry as Readonly<Record<string, unknown>>;
    const wrong = (field: string, form: string) => refused(path, `${field} of entry ${index + 1} is not ${form}`);
    if (typeof secret !== "string" || !HEX.test(secret)) throw wrong("secret", "64 hex digits");
    if (typeof note !== "string" || !HEX.test(note)) throw wrong("note", "64 hex digits");
    const amount = readAmount(value);
    if (amount === undefined) throw wrong("value", "a positive whole number, written as a string or a number");
    if (amount > MOST_AMOUNT) {
      throw refused(path, `value of entry ${index + 1} is ${amount}; the maximum is ${MOST_AMOUNT}`);
    }
    const bytes = hexToBytes(secret.toLowerCase());
    const { pk, signer } = walletOf(bytes);
    return {
      index,
      label: `wallet-user-${index}`,
      pk,
      secret: bytes,
      key: signer.key,
      isSecret: true,
      note: note.toLowerCase(),
      value: amount,
    };
  });
}

/**
 * Parses an amount. Integers that are too large for a number arrive as strings. Values that JSON parsing has rounded,
 * such as `1.234567890123456789e18`, are refused.
 */
function readAmount(value: unknown): bigint | undefined {
  const digits = String(value);
  if (!AMOUNT.test(digits) || (typeof value === "number" && BigInt(value) !== BigInt(digits))) return undefined;
  return BigInt(digits);
}

function readEntries(path: string): readonly object[] {
  let text: string;
  try {
    text = readText(spelledPath(path));
  } catch (error) {
    if (error instanceof CodedError) throw error;
    throw refused(path, `the file can't be read (${systemCode(error) ?? "unknown"})`);
  }
  let entries: unknown;
  try {
    entries = parseExactly(text, (digits) => digits);
  } catch {
    // The parser's own message would quote the file.
    throw refused(path, "it is not JSON");
  }
  if (!Array.isArray(entries) || entries.length === 0) throw refused(path, "it is not a list of wallets");
  return entries.map((entry: unknown, index): object => {
    if (typeof entry === "object" && entry !== null) return entry;
    throw refused(path, `entry ${index + 1} is not an object`);
  });
}

function refused(path: string, why: string): CodedError {
  return new CodedError("NR-ATTACH-KEYS", `the keys in ${path} can't be used: ${why}`, {
    hint: 'Write [{ "secret": "64 hex digits", "note": "64 hex digits", "value": "100" }].',
  });
}
