import { builtFile } from "../../../lib/host/runtime/self.ts";

/**
 * The flags for a run whose test isn't about timing. The fast clock slows down while nodes wait for a CPU, so a busy
 * machine can't change the verdict. A build of nomos-run without the fast clock uses real time.
 */
export const STEADY_CLOCK: readonly string[] = builtFile(`clock-keeper-linux-${process.arch}`)
  ? ["--clock", "fast"]
  : [];
