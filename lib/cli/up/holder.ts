/**
 * `up` without a command. The runner must outlive the command line to take calls, so it is a process of its own: the
 * holder. The command line shows the holder's output until the network is up.
 */

import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";
import { CodedError } from "../../core/errors.ts";
import { selfCommand } from "../../host/runtime/self.ts";
import type { CliContext } from "../context.ts";
import { SIGNAL_EXIT } from "../exit-codes.ts";
import { listenForSignals } from "../interrupts.ts";
import type { Output } from "../output.ts";

/** The holder writes this text last to standard output and standard error, once the network is up. */
const UP = "\0\0up\n";

/** What the holder must know of the terminal that shows its standard error. */
export interface Terminal extends Pick<Output, "isTerminal" | "color"> {
  readonly columns: number;
}

/** Runs this command line in a holder. Resolves with the exit code when the network is up, or the holder has ended. */
export async function startHolder(argv: readonly string[], context: CliContext): Promise<number> {
  const { env, errors, folder, output } = context;
  const terminal: Terminal = { isTerminal: errors.isTerminal, color: errors.color, columns: errors.columns() };
  const { command, args } = selfCommand(["hold-network", JSON.stringify(terminal), ...argv]);
  const child = spawn(command, args, { cwd: folder, env, detached: true });
  const interrupts = listenForSignals(context, (signal) => child.kill(signal));
  interrupts.second.addEventListener("abort", () => child.kill(interrupts.signal ?? "SIGINT"));
  try {
    const exited = once(child, "exit");
    exited.catch(() => undefined); // If the process can't start, `await exited` below throws the error.
    const [isUp] = await Promise.all([show(child.stdout, output), show(child.stderr, errors)]);
    // If a signal arrived just now, exit with its code: the network is up, but the signal has ended the control API.
    if (isUp) return interrupts.signal ? SIGNAL_EXIT[interrupts.signal] : 0;
    await exited;
    if (child.exitCode !== null) return child.exitCode;
    throw new CodedError("NR-RUN-FORCED", `the runner was killed by ${child.signalCode} before the network was up`);
  } finally {
    interrupts.release();
    child.stdin.destroy();
    child.unref();
  }
}

/** Copies an output of the holder. Returns true if it ends with {@link UP}. */
async function show(from: Readable, to: Output): Promise<boolean> {
  let text = "";
  for await (const chunk of from.setEncoding("utf8")) {
    text += chunk;
    const end = text.includes("\0") ? text.indexOf("\0") : text.length;
    to.write(text.slice(0, end));
    text = text.slice(end);
    if (text.includes(UP)) return true;
  }
  return false;
}

/** Tells the process that started the holder to exit. Any later output of the holder is lost. */
export function sayUp({ output, errors }: CliContext): void {
  for (const stream of [errors, output]) stream.write(UP);
}

/** Calls `act` when the command line has ended, however it did. */
export function onCommandLineGone(act: () => void): void {
  process.stdin.once("end", act).once("error", act).resume();
}
