import { orAbort } from "../../../core/wait.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { SignAhead, Wallet } from "../../../model/sign-ahead.ts";
import { loadStages, peakRate, ratePerMs } from "./load.ts";
import { paysOthers, type TransactionsOptions } from "./options.ts";

/**
 * Transactions are pre-signed from this rate on. Signing takes about 25 us, so lower rates cost the generator at most
 * 0.5 % of its time.
 */
const AHEAD_FROM_PER_SECOND = 200;

const POLL_MS = 10;
/** Timeout for the first batch of pre-signed transfers. */
const FIRST_BATCH_MS = 2_000;

/**
 * Starts signing transfers ahead if the rate calls for it and the run supports it. This works only if every note stays
 * with its owner, because the transfers must be known in advance. Resolves once half a second's worth is signed, or
 * after 2 s.
 */
export async function signingAhead(
  options: TransactionsOptions,
  ctx: Pick<RunContext, "signAhead" | "clock" | "signal">,
  wallets: readonly Wallet[],
  blockIntervalMs: number,
): Promise<SignAhead | undefined> {
  const perSecond = peakPerSecond(options, blockIntervalMs);
  if (paysOthers(options) || perSecond < AHEAD_FROM_PER_SECOND) return undefined;
  const ahead = ctx.signAhead?.(wallets);
  if (!ahead) return undefined;
  const { clock, signal } = ctx;
  const until = clock.now() + FIRST_BATCH_MS;
  const enough = Math.min(wallets.length, perSecond / 2);
  while (ahead.waiting < enough && clock.now() < until && !ahead.failed.aborted && !signal.aborted) {
    await clock.sleep(POLL_MS);
  }
  return ahead;
}

function peakPerSecond(options: TransactionsOptions, blockIntervalMs: number): number {
  const peaks = loadStages(options).map((stage) => ratePerMs(peakRate(stage), stage.per, blockIntervalMs));
  return 1_000 * Math.max(...peaks);
}

/**
 * Runs `work`, which uses the transfers signed ahead, and stops the signing afterwards.
 * @throws CodedError NR-HOST-SIGNER if the signing fails first, otherwise what `work` throws
 */
export async function whileSigning(ahead: SignAhead | undefined, work: () => Promise<void>): Promise<void> {
  if (!ahead) return await work();
  try {
    ahead.failed.throwIfAborted();
    await orAbort(work(), ahead.failed);
  } finally {
    await ahead.close();
  }
}
