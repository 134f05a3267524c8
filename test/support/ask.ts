import type { CliContext } from "../../lib/cli/context.ts";
import { inContext } from "../../lib/cli/main.ts";
import type { Output } from "../../lib/cli/output.ts";

/** Exit code and output of a command. */
export interface Answer {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Runs a command line within this process, in a fiftieth of the time that the executable needs to start. For tests that
 * aren't about the process: the command must neither print help nor start a run.
 */
export async function ask(
  args: readonly string[],
  options: { readonly cwd: string; readonly env?: Readonly<Record<string, string>> },
): Promise<Answer> {
  const printed = { stdout: "", stderr: "" };
  const print = (name: keyof typeof printed) => (text: string) => {
    printed[name] += text;
  };
  const output = (name: keyof typeof printed): Output => ({
    write: print(name),
    writeNow: print(name),
    columns: () => 120,
    color: false,
    isTerminal: false,
    closed: new AbortController().signal,
    lost: null,
    drained: async () => undefined,
  });
  const context: CliContext = {
    output: output("stdout"),
    errors: output("stderr"),
    env: { ...options.env },
    folder: options.cwd,
    onUncaught: () => () => undefined,
    // Report an early exit as a failure. Otherwise a scenario that calls process.exit would make the test file pass.
    onExit: (meaning) => {
      const fail = () => {
        console.error(meaning());
        process.exitCode = 1;
      };
      process.on("exit", fail);
      return () => void process.off("exit", fail);
    },
  };
  const code = await inContext(args, context);
  return { code, ...printed };
}
