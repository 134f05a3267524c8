import { signalCommands } from "../host/processes/command-groups.ts";

/**
 * Forwards the signals that don't interrupt this program to its commands. The commands run in their own sessions, so
 * the terminal's signals don't reach them. Returns a function that stops the forwarding.
 */
export function passSignalsToCommands(): () => void {
  const listeners = Object.entries({
    SIGTSTP() {
      // Send SIGSTOP instead, because the system discards SIGTSTP for a process group whose parent is in another
      // session.
      signalCommands("SIGSTOP");
      process.kill(process.pid, "SIGSTOP");
    },
    SIGQUIT() {
      if (signalCommands("SIGQUIT")) return;
      stop();
      process.kill(process.pid, "SIGQUIT");
    },
    SIGCONT: () => signalCommands("SIGCONT"),
    SIGWINCH: () => signalCommands("SIGWINCH"),
    SIGUSR1: () => signalCommands("SIGUSR1"),
    SIGUSR2: () => signalCommands("SIGUSR2"),
  });
  function stop(): void {
    for (const [name, listener] of listeners) process.off(name, listener);
  }
  for (const [name, listener] of listeners) process.on(name, listener);
  return stop;
}
