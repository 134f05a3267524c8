import { existsSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { DecodeError } from "../config/decode.ts";
import { type Deployment, decodeDeployment } from "../config/deployment.ts";
import { overlay, settingsOfKeystore } from "../config/keystore.ts";
import { decodeUser, type UserConfig } from "../config/user.ts";
import { readYaml } from "../config/yaml.ts";
import { isChanged } from "./formats.ts";
import { type Command, override, redirectLog } from "./options.ts";
import { isSince, version } from "./version.ts";

/** Thrown for a file that the real node would reject. */
export class FileError extends Error {
  readonly report: string;

  constructor(message: string, place: string, announced: boolean) {
    super(message);
    const error = `Error: ${message}\n\nLocation:\n    nodes/node/binary/src/main.rs:${place}`;
    this.report = announced ? `Exiting... ${message}.\n${error}` : error;
  }
}

function load<T>(path: string, place: string, announced: boolean, decode: (value: unknown) => T): T {
  try {
    return decode(readYaml(readFileSync(path, "utf8")));
  } catch (error) {
    if (error instanceof DecodeError) throw new FileError(error.message, place, announced);
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new FileError("No such file or directory (os error 2)", place, announced);
  }
}

/** Since 0.4, a file names the release that wrote it. A build from source is newer than every release. */
function withoutVersion(file: object): object {
  if (!isSince("0.4.0") || !("version" in file)) return file;
  const { version: written, ...rest } = file;
  if (isChanged("from-source") || (written !== "master" && isSince(String(written)))) return rest;
  throw new DecodeError(`the config was written by a newer node, ${written}; this one is ${version()}`);
}

/** Since 0.3.3, a keystore beside the file supplies every setting with a key that the file leaves out. */
function withKeystore(path: string, file: { kms?: { keystore?: string } }): unknown {
  const keystore = resolve(dirname(path), file.kms?.keystore ?? "keystore.yaml");
  if (!isSince("0.3.3") || !existsSync(keystore)) return file;
  return overlay(settingsOfKeystore(readYaml(readFileSync(keystore, "utf8"))), file);
}

/**
 * Reads the user configuration. On an error, a real start also announces that it is exiting; `--check-config` doesn't.
 */
export function loadUser(path: string, command: Command, checks: boolean): UserConfig {
  const config = load(path, "60:14", !checks, (value) =>
    decodeUser(override(withKeystore(path, withoutVersion(value ?? {})), command)),
  );
  redirectLog(config, command);
  return config;
}

export const loadDeployment = (path: string): Deployment => load(path, "66:18", false, decodeDeployment);
