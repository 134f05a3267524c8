import { readSubject, type ThresholdLimit } from "./threshold.ts";

/** The metrics that count how much of the traffic got through, by expectation. */
const COUNTS: Readonly<Record<string, readonly string[]>> = {
  "transaction-inclusion": ["planned", "started", "accepted", "included", "final"],
  "data-availability": ["planned", "sent", "dispersed", "included", "readBack"],
};

/** Returns true if a limit requires a certain amount of traffic, so that a run at a lower rate might break it. */
export function demandsLoad({ subject, op }: Pick<ThresholdLimit, "subject" | "op">): boolean {
  const read = readSubject(subject);
  if ("message" in read || read.kind !== "figure" || op.startsWith("<")) return false;
  return COUNTS[read.expectation]?.includes(read.figure) ?? false;
}
