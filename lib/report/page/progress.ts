import { type LiveRun, leftText } from "../live-run.ts";
import type { Progress } from "./data.ts";

/** Says how far a run has come, as the terminal does. */
export function progressOf(run: LiveRun): Progress {
  const time = run.timeLeft();
  const faults = run.faults();
  const seen = run.lastSeen();
  const parts = [
    run.step() ?? `stage ${run.now.stage}`,
    ...(seen === null ? [] : [`last seen: ${seen}`]),
    ...(time ? [leftText(time.leftMs)] : []),
    ...(faults.length > 0 ? [`in force: ${faults.join("; ")}`] : []),
  ];
  return { text: parts.join(" · "), time };
}
