import { spawnSync } from "node:child_process";
import { kindByName } from "../../plan/choose.ts";

/** A program that takes longer is taken for the newer kind, whose check then reports the delay. */
const VERSION_MS = 5_000;

/** Returns the kind of node that a program is. Asks the program if its name doesn't show that. */
export function kindOfFile(path: string): string | undefined {
  const named = kindByName(path);
  if (named !== undefined || path === "") return named;
  const { stdout } = spawnSync(path, ["--version"], {
    env: {},
    encoding: "utf8",
    timeout: VERSION_MS,
    killSignal: "SIGKILL",
  });
  return kindByName(String(stdout).split(" ")[0] ?? "");
}
