import { errorText } from "../../../core/errors.ts";
import { wrongUse } from "../failure.ts";

/** The response of a route whose format only the user knows. Pass a type argument to get a stricter type. */
// biome-ignore lint/suspicious/noExplicitAny: with `unknown`, every access to a field would need a cast
export type Loose = any; // oxlint-disable-line typescript/no-explicit-any

/** TypeScript's declarations lack `JSON.rawJSON` and the reviver's `source`, which give access to the raw JSON text. */
const EXACT = JSON as unknown as {
  parse(text: string, reviver: (key: string, value: unknown, context: { source?: string }) => unknown): unknown;
  rawJSON(text: string): unknown;
};

/** Parses JSON, with a bigint for each integer that isn't safe as a number. Returns any other text as it is. */
export function readBody(text: string): Loose {
  try {
    return EXACT.parse(text, (_key, value, { source = "" }) =>
      typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value,
    );
  } catch {
    return text;
  }
}

/** Writes JSON, with all digits of bigints. @throws CodedError NR-STEP-USE if JSON can't hold the value */
export function writeBody(body: unknown): string {
  const hint = "Use texts, numbers, bigints, booleans, null, arrays and plain objects.";
  let text: string | undefined;
  try {
    text = JSON.stringify(body, (_key, value: unknown) =>
      typeof value === "bigint" ? EXACT.rawJSON(String(value)) : value,
    );
  } catch (thrown) {
    throw wrongUse(`the body can't be written as JSON: ${errorText(thrown).split("\n")[0]}`, hint);
  }
  if (text === undefined) throw wrongUse(`the body is a ${typeof body}, which JSON can't hold`, hint);
  return text;
}
