import { writeSync } from "node:fs";
import { BUILD } from "../host/runtime/build-stamp.ts";
import { RUNTIME } from "../host/runtime/runtime.ts";

/** The output of `--version`. */
export const VERSION_LINE = `nomos-run ${BUILD} ${process.platform}-${process.arch} ${RUNTIME.name} ${RUNTIME.version}\n`;

/**
 * Prints the version without opening a stream, which would take longer than everything else. Returns false on failure,
 * in which case the full CLI retries and explains the error.
 */
export function printVersion(): boolean {
  try {
    // This throws if the current folder was deleted; the full CLI then reports that, as for any other command.
    process.cwd();
    return writeSync(1, VERSION_LINE) === VERSION_LINE.length;
  } catch {
    return false;
  }
}
