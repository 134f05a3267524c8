import { CodedError } from "../core/errors.ts";
import { pause } from "../core/wait.ts";
import { findStranger } from "../host/machine/callers.ts";
import { systemClock } from "../host/machine/system-clock.ts";
import type { BoundNode } from "../model/backend/binding.ts";

/** A look costs about 10 ms of CPU time, whatever the number of nodes. */
const LOOK_MS = 1_000;

/**
 * Looks for connections of other users to the APIs of real nodes, which accept payments from anybody. A connection
 * that opens and closes between two looks goes unnoticed.
 * @throws CodedError NR-RUN-STRANGER
 */
export async function watchStrangers(nodes: readonly BoundNode[], over: AbortSignal): Promise<void> {
  const apis = nodes.flatMap((node) =>
    [node, node.reach ?? node].map(({ host, apiPort }) => ({ node: node.name, host, port: apiPort })),
  );
  for (; !over.aborted; await pause(systemClock, LOOK_MS, over)) {
    const found = await findStranger(apis);
    if (!found) continue;
    const message = `the user with the id ${found.uid} has connected to the API of ${found.node}, and may have changed the run's result`;
    throw new CodedError("NR-RUN-STRANGER", message, {
      hint: "If that program is yours, run it as the user who runs nomos-run. Otherwise, repeat the run where other users can't reach it, such as in a container.",
    });
  }
}
