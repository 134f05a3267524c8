import { readFileSync, statSync } from "node:fs";
import { parseEnv } from "node:util";
import { attempt } from "../../host/files/attempt.ts";
import { decodeText } from "../../host/files/text-file.ts";

const loadPlainFile = process.loadEnvFile.bind(process);

/** Lets `process.loadEnvFile` read a byte-order mark. Node takes the mark for a part of the first variable's name. */
export function acceptMarkedEnvFiles(): void {
  process.loadEnvFile = loadEnvFile;
}

function loadEnvFile(path: Parameters<typeof loadPlainFile>[0] = ".env"): void {
  // Look for a byte-order mark only in a regular file, because a pipe can be read only once.
  const bytes = attempt(() => (statSync(path).isFile() ? readFileSync(path) : null));
  if (!bytes || !/^(efbbbf|fffe|feff)/.test(bytes.toString("hex", 0, 3))) return loadPlainFile(path);
  for (const [name, value] of Object.entries(parseEnv(decodeText(bytes, String(path))))) process.env[name] ??= value;
}
