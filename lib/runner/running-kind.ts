import { NO_GENESIS } from "../model/chain/genesis.ts";
import type { NodeChain } from "../model/node/node-chain.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { BoundNodes, NodeAccess } from "../model/node/node-program.ts";
import type { RunningKind } from "../model/run-context.ts";

/** Custom code reads these values if the nodes make no chain. */
const NO_CHAIN: NodeChain = {
  predictableMessageIds: false,
  slotStepMs: 1,
  occupancy: () => 0,
  da: () => null,
  genesis: () => NO_GENESIS,
};

/** Returns `ctx.nodeKind`. Scenario files written before kinds had two parts use its flat members. */
export function runningKind(
  kind: NodeKind,
  { connect, blobCode, chainLedger, identityOf }: NodeAccess & Pick<BoundNodes, "identityOf">,
): RunningKind {
  const { prepare: _prepare, attach: _attach, ...program } = kind.program;
  return {
    ...program,
    ...(kind.chain ?? NO_CHAIN),
    ...kind,
    connect,
    ...(blobCode && { blobCode: () => blobCode }),
    ...(chainLedger && { chainLedger }),
    ...(identityOf && { identityOf }),
  };
}
