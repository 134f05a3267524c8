import { CodedError, crashText } from "../../../core/errors.ts";
import { placeCarried } from "../../../host/docker/containers/carried-files.ts";
import { OWNER_TOKEN } from "../../../model/node/owner-token.ts";
import { loadConfig } from "./config.ts";
import { serveNode } from "./node.ts";

/** The parts of the process that a node uses. */
export interface NodeProcess {
  /** The arguments after `node`: `--config FILE`. */
  readonly args: readonly string[];
  /** The environment variables. They may contain files to write to the node's working directory. */
  readonly env: NodeJS.ProcessEnv;
  readonly folder: string;
  /** The stream for the node's log. */
  readonly output: { write(text: string): unknown };
  /** Receives the error that stopped the node, if any. */
  readonly errors: { write(text: string): unknown };
  /** The node shuts down when this signal aborts. */
  readonly terminate: AbortSignal;
}

const NODE_EXIT = {
  ended: 0,
  /** NR-NODE-PORT has its own exit code, so that the caller can retry with another port. */
  portTaken: 3,
  /** The configuration is invalid. */
  refused: 64,
  /** Any other error: EX_SOFTWARE in sysexits.h. */
  internal: 70,
} as const;

/**
 * Implements `nomos-run node --config FILE`: runs one embedded node until `terminate` aborts. An error is written to
 * `errors` as one line with its code and message.
 * @returns the exit code of the process
 */
export async function runNode({ args, env, folder, output, errors, terminate }: NodeProcess): Promise<number> {
  try {
    placeCarried(env, folder);
    const config = await loadConfig(configPath(args));
    await serveNode(config, (text) => output.write(text), terminate, env[OWNER_TOKEN.variable]);
    return NODE_EXIT.ended;
  } catch (error) {
    if (!(error instanceof CodedError)) {
      errors.write(`${crashText(error)}\n`);
      return NODE_EXIT.internal;
    }
    errors.write(`${error.code} ${error.message}\n`);
    if (error.code === "NR-NODE-PORT") return NODE_EXIT.portTaken;
    return error.class === "refused" ? NODE_EXIT.refused : NODE_EXIT.internal;
  }
}

function configPath([flag, path, ...rest]: readonly string[]): string {
  if (flag === "--config" && path !== undefined && rest.length === 0) return path;
  throw new CodedError("NR-NODE-CONFIG", "`node` needs --config FILE and takes no other arguments");
}
