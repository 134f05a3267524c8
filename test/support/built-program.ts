/** Starts guardians and nodes from the executable, which takes a third of the time that the sources need. */

import { join } from "node:path";
import { type Guardian, startGuardian } from "../../lib/host/guardian/client.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";
import type { NodeKind } from "../../lib/model/node/node-kind.ts";
import { referenceKind } from "../../lib/nodes/embedded/kind.ts";
import { withRendered } from "./node-kinds.ts";
import { EXECUTABLE } from "./program.ts";

export function startBuiltGuardian(runId: string, folder: string): Promise<Guardian> {
  return startGuardian({
    runId,
    clock: systemClock,
    logFile: join(folder, "guardian.log"),
    cwd: folder,
    self: (args) => ({ command: EXECUTABLE, args }),
  });
}

/** The embedded node, for the local backend. */
export const builtKind: NodeKind = withRendered(referenceKind, { program: { path: EXECUTABLE } });
