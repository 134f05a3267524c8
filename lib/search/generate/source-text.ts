/** Writes values and builder calls as TypeScript. */
import { parseDuration } from "../../core/duration.ts";
import type { Json } from "../../model/plan.ts";
import type { JsonObject } from "../../plan/written.ts";

/** A chain of a few thousand calls overflows the stack when it is compiled. */
const MAX_CHAINED = 200;
const COLUMNS = 100;
const SECRET = /\[secret:(\w+)\]/;

export function literal(value: Json): string {
  if (typeof value === "string") return textLiteral(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(literal).join(", ")}]`;
  const members = Object.entries(value).map(([key, part]) => `${keyText(key)}: ${literal(part)}`);
  return members.length === 0 ? "{}" : `{ ${members.join(", ")} }`;
}

function keyText(key: string): string {
  if (key === "__proto__") return '["__proto__"]';
  return /^[A-Za-z_]\w*$/.test(key) ? key : JSON.stringify(key);
}

/** Prints a string literal. A placeholder for a secret becomes a call that reads the secret's environment variable. */
function textLiteral(text: string): string {
  const parts = text.split(SECRET);
  const written = parts.map((part, i) => (i % 2 === 1 ? `secret("${part}")` : JSON.stringify(part)));
  return written.filter((part) => part !== '""').join(" + ") || '""';
}

/** Returns the lines that define `secret`, if a text of these values needs it. */
export function secretReader(values: unknown): readonly string[] {
  if (!SECRET.test(JSON.stringify(values))) return [];
  return [
    'function secret(name = "") {',
    "  const value = process.env[name];",
    '  if (value === undefined) throw new Error("this scenario needs the environment variable " + name);',
    "  return value;",
    "}",
    "",
  ];
}

/** Returns a duration as people write it, without losing precision. */
export function durationText(ms: number): string {
  const size = Math.abs(ms);
  return size >= 1_000 && parseDuration(`${size / 1_000}s`) === size ? `${ms / 1_000}s` : `${ms}ms`;
}

/** Writes each option `xMs` as the duration `x`. */
export function withDurations(options: JsonObject): JsonObject {
  const written = Object.entries(options).map(([key, value]) =>
    key.endsWith("Ms") && typeof value === "number" && value > 0
      ? [key.slice(0, -2), durationText(value)]
      : [key, value],
  );
  return Object.fromEntries(written);
}

export function call(method: string, ...args: readonly Json[]): string {
  return `.${method}(${args.map(literal).join(", ")})`;
}

/** Writes a call whose closure makes further calls. Each gets its own line if they don't fit into one. */
export function closureCall(method: string, parameter: string, calls: readonly string[]): string {
  const line = `.${method}((${parameter}) => ${parameter}${calls.join("")})`;
  if (line.length + 2 <= COLUMNS) return line;
  const chain = (first: number) => [parameter, ...calls.slice(first, first + MAX_CHAINED)].join("\n      ");
  if (calls.length <= MAX_CHAINED) return `.${method}((${parameter}) =>\n    ${chain(0)},\n  )`;
  const statements = calls.flatMap((_, i) => (i % MAX_CHAINED === 0 ? `    ${chain(i)};\n` : []));
  return `.${method}((${parameter}) => {\n${statements.join("")}  })`;
}

/** Writes a comment that no line break in the text can end. */
export function comment(text: string): string {
  return `// ${text.replace(/[\p{Cc}\u2028\u2029]+/gu, " ")}`;
}
