import { CodedError } from "../../core/errors.ts";
import { engineAddress } from "../../host/docker/engine/address.ts";
import { sweepArguments, sweepEnvironment } from "../../host/docker/runs/sweep.ts";
import type { ImageChecks } from "../../model/backend/deployer.ts";
import type { Spawner } from "../../model/backend/spawner.ts";
import { dockerRunner, type Variables } from "../../nodes/real/ask-program.ts";

/** Runs a program's checks in containers. They are removed with the run, even if the run ends before it deploys. */
export function openImageChecks(runId: string, spawner: Spawner, env: Variables): ImageChecks {
  const run = dockerRunner(runId, env);
  const checks: Promise<unknown>[] = [];
  let guarded: Promise<void> | undefined;
  let isClosed = false;
  return {
    async runInImage(...call) {
      guarded ??= spawner.atEnd(sweepArguments(runId, engineAddress(env)), sweepEnvironment(env));
      await guarded;
      if (isClosed) throw new CodedError("NR-CORE-INTERRUPTED", "the run is being removed");
      const check = run(...call);
      checks.push(check);
      return await check;
    },
    async close() {
      isClosed = true;
      // Waiting for the running checks is enough: each has a deadline, and removes its own container.
      await Promise.allSettled(checks);
    },
  };
}
