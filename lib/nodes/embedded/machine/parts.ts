import type { Chain } from "./chain.ts";
import type { Mempool } from "./mempool.ts";
import type { NodeContext } from "./outbox.ts";
import type { Sampler } from "./sampler.ts";
import type { Verifier } from "./verifier.ts";

/** The parts of a machine that importing and producing blocks depend on. */
export interface MachineParts extends NodeContext {
  readonly chain: Chain;
  readonly verifier: Verifier;
  readonly mempool: Mempool;
  readonly sampler: Sampler;
}
