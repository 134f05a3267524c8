import { processContext } from "../context.ts";
import { outcome } from "../main.ts";
import type { Terminal } from "./holder.ts";

/** Runs `up` as the process that stays in the background. The first argument describes the user's terminal. */
export async function mainOfHolder([terminal = "", ...argv]: readonly string[]): Promise<number> {
  const { isTerminal, color, columns } = JSON.parse(terminal) as Terminal;
  const context = processContext();
  const shown = { isTerminal: { value: isTerminal }, color: { value: color }, columns: { value: () => columns } };
  return await outcome(argv, { ...context, errors: Object.create(context.errors, shown), isHolder: true });
}
