import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { errorText } from "../../core/errors.ts";
import { SUCCESSOR } from "../../host/guardian/launch.ts";
import type { GuardianRequest } from "../../host/guardian/protocol.ts";
import { markVariables, type RunMarks } from "../../host/processes/run-marks.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import type { GuardianLog } from "./log-watch.ts";

const SHELL = "/bin/sh";

/**
 * Returns a shell script that buffers requests until its input closes, then execs a new guardian and replays them to
 * it. The guardian's command is passed in a variable, because otherwise `pkill -f nomos-run` would kill this standby
 * shell too.
 */
function script(guardian: RunMarks): string {
  const marks = Object.entries(markVariables(guardian)).map(([name, value]) => `${name}=${quoteWord(value)}`);
  return `# looks after run ${guardian.runId} when its guardian is killed
while IFS= read -r line; do said="$said$line
"; done
export ${marks.join(" ")}
eval "exec $${SUCCESSOR}" <<END
$said
END`;
}

/** A small standby process that starts a new guardian, which cleans up the run, if the first guardian is killed. */
export interface Deputy {
  /** Stores a request, so that it can be replayed to a replacement guardian. */
  forward(request: GuardianRequest): void;
  /** Ends the standby process when the run has nothing left to clean up. */
  dismiss(): Promise<void>;
}

/**
 * Starts the guardian's standby process, which is a shell. Without a shell, the nodes of a killed guardian stay until
 * `clean` removes them.
 */
export function startDeputy(guardian: RunMarks, successor: string | undefined, log: GuardianLog): Deputy {
  if (successor === undefined || !existsSync(SHELL))
    return { forward: () => undefined, dismiss: async () => undefined };
  const child = spawn(SHELL, ["-c", script(guardian)], {
    env: { ...markVariables({ runId: guardian.runId, role: "deputy" }), [SUCCESSOR]: successor },
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  const ended = once(child, "exit").catch((error: unknown) => log(`the deputy could not start: ${errorText(error)}`));
  // Ignore write errors, because the standby process may have been killed.
  child.stdin.on("error", () => undefined);
  return {
    forward: (request) => void child.stdin.write(`${JSON.stringify(request)}\n`),
    async dismiss() {
      child.kill("SIGKILL");
      await ended;
      child.stdin.destroy();
    },
  };
}
