import {
  closeSync,
  fstatSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { errorText, systemCode } from "../../core/errors.ts";
import { Secrets } from "../../core/secrets.ts";
import { withRegular } from "./regular-file.ts";

const CHUNK_BYTES = 1 << 16;
/** These are written without secrets, and digests protect them against changes. */
const SEALED = ["events.ndjson", "plan.lock.json", "run.json", "report.html", "sources"];

/**
 * Replaces secrets in the files that nodes have read or written: their logs, configuration and state. Call it only
 * when the nodes are gone.
 * @returns a warning for each file or folder that may still have a secret
 */
export function hideSecretsIn(runFolder: string, secrets: Secrets): readonly string[] {
  const warnings: string[] = [];
  const visit = (path: string, work: () => void) => {
    try {
      work();
    } catch (thrown) {
      if (systemCode(thrown) !== "ENOENT") warnings.push(`${path} may still have secrets: ${errorText(thrown)}`);
    }
  };
  const binaries: string[] = [];
  let isFound = false;
  const hideIn = (path: string) => {
    if (withRegular(path, isBinary)) binaries.push(path);
    else if (hideInText(path, secrets)) isFound = true;
  };
  const walk = (folder: string) => {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name);
      if (folder === runFolder && SEALED.includes(entry.name)) continue;
      if (entry.isDirectory()) visit(path, () => walk(path));
      if (entry.isFile()) visit(path, () => hideIn(path));
    }
  };
  if (!secrets.isEmpty) visit(runFolder, () => walk(runFolder));
  // Databases can be large, so they are searched only if there is a sign that the nodes got a secret.
  if (isFound) for (const path of binaries) visit(path, () => maskInBinary(path, secrets));
  return warnings;
}

/** The command `hide-secrets FOLDER`. A guardian runs it after it has removed the nodes of a killed or kept run. */
export function runHideSecrets(
  [folder]: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  print: (line: string) => void,
): number {
  const warnings = folder === undefined ? ["the run folder is missing"] : hideSecretsIn(folder, new Secrets(env));
  for (const warning of warnings) print(warning);
  return warnings.length === 0 ? 0 : 1;
}

/** @returns true if the file had a secret */
function hideInText(path: string, { hide }: Secrets): boolean {
  return withRegular(path, (file) => {
    if (!hasSecret(file, hide)) return false;
    const temporary = `${path}.${process.pid}.hidden`;
    const copy = openSync(temporary, "wx", fstatSync(file).mode);
    try {
      for (const piece of piecesOf(file)) writeFileSync(copy, hide(piece));
      renameSync(temporary, path);
      return true;
    } finally {
      closeSync(copy);
      rmSync(temporary, { force: true });
    }
  });
}

function hasSecret(file: number, hide: Secrets["hide"]): boolean {
  for (const piece of piecesOf(file)) if (hide(piece) !== piece) return true;
  return false;
}

/** Yields the text of a file in pieces of whole lines. */
function* piecesOf(file: number): Generator<string> {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
  const decoder = new StringDecoder("utf8");
  let rest = "";
  for (let position = 0; ; ) {
    const length = readSync(file, chunk, 0, CHUNK_BYTES, position);
    if (length === 0) break;
    position += length;
    const text = decoder.write(chunk.subarray(0, length));
    const end = text.lastIndexOf("\n") + 1;
    if (end > 0) yield rest + text.slice(0, end);
    rest = end > 0 ? text.slice(end) : rest + text;
  }
  yield rest + decoder.end();
}

/** Overwrites each secret with as many stars, so that the file's structure stays intact. */
function maskInBinary(path: string, { variables }: Secrets): void {
  const secrets = Object.values(variables).map((value) => Buffer.from(value.trim()));
  // Chunks overlap, so that each secret lies wholly within one.
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES + Math.max(...secrets.map(({ length }) => length)));
  const file = openSync(path, "r+");
  try {
    for (let position = 0; position < fstatSync(file).size; position += CHUNK_BYTES) {
      const bytes = chunk.subarray(0, readSync(file, chunk, 0, chunk.length, position));
      for (const secret of secrets) {
        for (let at = bytes.indexOf(secret); at >= 0; at = bytes.indexOf(secret, at + 1)) {
          writeSync(file, Buffer.alloc(secret.length, "*"), 0, secret.length, position + at);
        }
      }
    }
  } finally {
    closeSync(file);
  }
}

function isBinary(file: number): boolean {
  const start = Buffer.alloc(1_024);
  return start.subarray(0, readSync(file, start, 0, start.length, 0)).includes(0);
}
