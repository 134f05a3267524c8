/**
 * Reads the values that a service is started with. A value that is given as a function is known only during the run.
 */

import { isNot, isPlainObject, type Read } from "../read.ts";
import { shown } from "../shown.ts";

/** Returns true for a relative path that stays inside its folder. */
export function isInnerPath(path: unknown): path is string {
  return typeof path === "string" && isWord(path) && path.split("/").every((part) => !["", ".", ".."].includes(part));
}

function isWord(value: unknown): boolean {
  return (typeof value === "string" && !value.includes("\0")) || Number.isFinite(value);
}

function readArgs(call: string, value: unknown = []): Read<readonly string[]> {
  const hint = 'Write a list such as ["--port", ports.http].';
  if (!Array.isArray(value)) return isNot(call, value, "a list", hint);
  const wrong = value.findIndex((arg) => !isWord(arg));
  return wrong === -1
    ? { value: value.map(String) }
    : isNot(`${call}[${wrong}]`, value[wrong], "text or a number", hint);
}

function readEnv(call: string, value: unknown = {}): Read<Readonly<Record<string, string>>> {
  const hint = "Write an object such as { PORT: ports.http }.";
  if (!isPlainObject(value)) return isNot(call, value, "an object", hint);
  const entries = Object.entries(value as Record<string, unknown>);
  for (const [name, text] of entries) {
    if (!/^[^=]+$/.test(name) || !isWord(name)) return isNot(call, name, "the name of a variable", hint);
    if (!isWord(text)) return isNot(`${call} ${name}`, text, "text or a number", hint);
  }
  return { value: Object.fromEntries(entries.map(([name, text]) => [name, String(text)])) };
}

type Files = Readonly<Record<string, string | Uint8Array | URL>>;

function readFiles(call: string, value: unknown = {}): Read<Files> {
  const hint = 'Write an object such as { "app.conf": "text", "app.js": new URL("app.js", import.meta.url) }.';
  if (!isPlainObject(value)) return isNot(call, value, "an object", hint);
  for (const [path, content] of Object.entries(value as Record<string, unknown>)) {
    if (!isInnerPath(path)) return isNot(call, path, "a path inside the service's folder", hint);
    const isFile = content instanceof URL && content.protocol === "file:";
    if (typeof content === "string" || content instanceof Uint8Array || isFile) continue;
    return isNot(`${call} ${shown(path)}`, content, "text, bytes or the URL of a file", hint);
  }
  return { value: value as Files };
}

/** Reads the option `input`. Returns the initial text for standard input, or null if standard input stays closed. */
function readInput(call: string, value: unknown = false): Read<string | null> {
  if (typeof value === "boolean") return { value: value ? "" : null };
  if (typeof value === "string") return { value };
  return isNot(call, value, "text, true or false", "Write input: true to keep the standard input open.");
}

export const SERVICE_VALUES = { args: readArgs, env: readEnv, files: readFiles, input: readInput } as const;
