import { builtFile } from "../../../lib/host/runtime/self.ts";

/**
 * The flags for a run whose timing isn't the point. The fast clock slows down while nodes wait for a CPU, so a busy
 * machine can't change the verdict. A build without that clock keeps real time.
 */
export const STEADY_CLOCK: readonly string[] = builtFile(`clock-keeper-linux-${process.arch}`)
  ? ["--clock", "fast"]
  : [];
