import { appendFile, readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { errorText } from "../core/errors.ts";
import { wrongUse } from "../workloads/steps/failure.ts";
import type { CommandFile } from "../workloads/steps/tools.ts";

/** A result is cut off after this many characters. */
const LONGEST_RESULT = 2_000;

/**
 * Opens the file from which the step `byHand` reads a user's commands, and creates it if it is absent.
 * @throws CodedError NR-STEP-USE
 */
export async function openCommands(name: string): Promise<CommandFile> {
  const path = resolve(name);
  const read = () =>
    readFile(path, "utf8").catch(async (error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
      await appendFile(path, "");
      return "";
    });
  const lines = async () => {
    const text = await read().catch((error: unknown) => {
      throw wrongUse(`byHand can't use ${path}: ${errorText(error)}`, "Name a file in a folder that you can write to.");
    });
    // Drop the text after the last line break, because that line may be incomplete.
    return text.split(/\r?\n/).slice(0, -1);
  };
  await lines();
  return { path, lines, run: async (text, line, scope) => describe(await compile(text, path, line)(namesIn(scope))) };
}

/** Compiles a line so that stacks show its place in the file. */
function compile(text: string, filename: string, line: number): (names: object) => Promise<unknown> {
  const { compileFunction } = process.getBuiltinModule("node:vm");
  // Turn a variable declaration into an assignment, so that later lines can use the variable.
  const code = text.replace(/^\s*(const|let|var)\b/, (word) => " ".repeat(word.length)).replace(/;\s*$/, "");
  const between = (open: string, close: string) =>
    compileFunction(`with (arguments[0]) return (async () => ${open}\n${code}\n${close})();`, [], {
      filename,
      lineOffset: line - 2,
    }) as (names: object) => Promise<unknown>;
  try {
    return between("(", ")");
  } catch {
    return between("{", "}");
  }
}

/** Returns a scope that captures every name that isn't a global, so that no assignment creates a global. */
function namesIn(scope: Record<string, unknown>): object {
  return new Proxy(scope, {
    has: (_, name) => Object.hasOwn(scope, name) || !(name in globalThis),
    get(_, name) {
      if (typeof name === "symbol") return undefined;
      if (Object.hasOwn(scope, name)) return scope[name];
      throw new ReferenceError(`${name} is not defined; the names are ${Object.keys(scope).join(", ")}`);
    },
  });
}

function describe(value: unknown): string | undefined {
  if (value === undefined) return undefined;
  const { inspect } = process.getBuiltinModule("node:util");
  const text = inspect(value, { breakLength: Number.POSITIVE_INFINITY, compact: true, maxArrayLength: 20 });
  return text.length > LONGEST_RESULT ? `${text.slice(0, LONGEST_RESULT)}...` : text;
}
