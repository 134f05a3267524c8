/**
 * Node.js reports the exit code 0 for a process that a real-time signal has killed. So a shell starts each of the user's
 * commands and waits for it, and turns such a death into 128 plus the signal's number.
 */

import type { SpawnOptions } from "node:child_process";
import { constants } from "node:os";
import { basename } from "node:path";

const { SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM, SIGTERM } = constants.signals;
const REAL_TIME = Array.from({ length: 31 }, (_, index) => 34 + index).join(" ");

/**
 * The shell is in the command's process group, so it must outlive the signals that the group gets. If one of them has
 * ended the command, the shell ends by it too, as `sh` because bash ignores SIGQUIT. The shell's own notices, such as
 * "Killed", are dropped.
 */
const SCRIPT = `nomos_got=
for nomos_n in ${[SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM, SIGTERM].join(" ")}; do trap "nomos_got=\\"\\$nomos_got $nomos_n\\"" $nomos_n; done
trap : ${REAL_TIME}
[ -z "$BASH_VERSION" ] || { set +p; SHLVL=$((SHLVL - 1)); }
exec 9>&2 2>/dev/null
(exec "$@" 2>&9 9>&-)
nomos_code=$?
for nomos_n in $nomos_got; do
  [ $nomos_code = $((128 + nomos_n)) ] && exec /bin/sh -c "kill -$nomos_n $$; exit $nomos_code"
done
exit $nomos_code`;

/** Returns the arguments of `spawn` that run a program below the waiting shell. Only Linux has real-time signals. */
export function watched(
  shell: string | null,
  program: string,
  args: readonly string[],
  options: SpawnOptions,
): [program: string, args: string[], SpawnOptions] {
  if (shell === null || process.platform !== "linux") return [program, [...args], options];
  // With these flags, bash reads no start-up file, and takes no options from its environment.
  const flags = basename(shell) === "bash" ? ["--norc", "-p"] : [];
  return [shell, [...flags, "-c", SCRIPT, basename(shell), program, ...args], options];
}
