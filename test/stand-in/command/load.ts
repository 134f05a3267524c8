import { readFileSync } from "node:fs";
import { DecodeError } from "../config/decode.ts";
import { type Deployment, decodeDeployment } from "../config/deployment.ts";
import { decodeUser, type UserConfig } from "../config/user.ts";
import { readYaml } from "../config/yaml.ts";
import { type Command, override, redirectLog } from "./options.ts";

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

/**
 * Reads the user configuration. On an error, a real start also announces that it is exiting; `--check-config` doesn't.
 */
export function loadUser(path: string, command: Command, checks: boolean): UserConfig {
  const config = load(path, "60:14", !checks, (value) => decodeUser(override(value ?? {}, command)));
  redirectLog(config, command);
  return config;
}

export const loadDeployment = (path: string): Deployment => load(path, "66:18", false, decodeDeployment);
