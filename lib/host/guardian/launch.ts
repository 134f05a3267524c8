import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import type { Clock } from "../../core/clock.ts";
import { birthMark, bornWith } from "../processes/birth-mark.ts";
import { identify } from "../processes/processes.ts";
import { markVariables } from "../processes/run-marks.ts";
import { quoteWord } from "../programs/command-words.ts";
import { type SelfCommand, selfCommand } from "../runtime/self.ts";

export interface GuardianOptions {
  readonly runId: string;
  readonly clock: Clock;
  /** The guardian's own log, which it appends to. */
  readonly logFile: string;
  /** The guardian's working directory. */
  readonly cwd: string;
  /** True if the runner stays in the background to keep a network running, as after `nomos-run up`. */
  readonly isHeld?: boolean;
  /** Returns the command that starts this program; only tests set it. */
  readonly self?: (args: readonly string[]) => SelfCommand;
}

/** The environment variable that holds the shell command for replacing a killed guardian. */
export const SUCCESSOR = "NOMOS_RUN_SUCCESSOR";

/** Starts a guardian in its own session, marked as part of the run. It runs until its standard input closes. */
export function launchGuardian({ runId, logFile, cwd, isHeld, self = selfCommand }: GuardianOptions): ChildProcess {
  const runner = identify(process.pid);
  const { command, args } = self(["guardian", "--log", logFile]);
  const successor = self(["guardian", "--log", logFile, "--successor"]);
  const mark = process.platform === "linux" && existsSync("/bin/sh") ? birthMark(runId) : null;
  const [program = command, ...rest] = mark ? bornWith(mark, command, args) : [command, ...args];
  const log = openSync(logFile, "a");
  try {
    return spawn(program, rest, {
      cwd,
      env: {
        ...markVariables({ runId, role: "guardian", ...(runner ? { runner } : {}), ...(isHeld && { isHeld }) }),
        [SUCCESSOR]: [successor.command, ...successor.args].map(quoteWord).join(" "),
      },
      detached: true,
      stdio: ["pipe", "pipe", log],
    });
  } finally {
    closeSync(log);
  }
}
