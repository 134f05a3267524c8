import { setTimeout as sleep } from "node:timers/promises";

/** The time of one proof. Tests set it to imitate a real prover. */
const PROOF_MS = Number(process.env["STAND_IN_PROOF_MS"] ?? 0);

let last = Promise.resolve();

/** Waits for a proof. Like the real node, the stand-in makes one at a time. */
export function prove(): Promise<void> {
  if (PROOF_MS > 0) last = last.then(() => sleep(PROOF_MS));
  return last;
}
