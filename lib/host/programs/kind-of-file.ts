import { spawnSync } from "node:child_process";
import { statSync } from "node:fs";
import { plainLine } from "../../model/logs/log-text.ts";
import { kindByName } from "../../plan/choose.ts";
import { attempt } from "../files/attempt.ts";
import { withoutProfile } from "../line-counts/counting-program.ts";

/** Timeout for `--version`. A slower program is assumed to be of the newer node kind, whose check reports the delay. */
const VERSION_MS = 5_000;

/** Caches each file's node kind until the file changes. A search makes hundreds of plans, and each needs the kind. */
const answers = new Map<string, string>();

/** Returns a program's node kind. If the file name doesn't show the kind, runs the program with `--version`. */
export function kindOfFile(path: string): string | undefined {
  const named = kindByName(path);
  if (named !== undefined || path === "") return named;
  const file = attempt(() => statSync(path));
  const key = [path, file?.ino, file?.size, file?.ctimeMs].join(" ");
  const kind = answers.get(key) ?? askForKind(path);
  // Don't cache an unknown result, so that a program that answered too slowly is asked again next time.
  if (kind !== undefined) answers.set(key, kind);
  return kind;
}

function askForKind(path: string): string | undefined {
  const env = withoutProfile(path);
  // The types don't list `detached` for spawnSync, but it works as for spawn.
  const options = { env, encoding: "utf8", timeout: VERSION_MS, killSignal: "SIGKILL", detached: true } as const;
  const { pid, error, stdout, stderr } = spawnSync(path, ["--version"], options);
  // On a timeout, `spawnSync` kills only the direct child, so also kill its process group.
  if (error && pid > 0) attempt(() => process.kill(-pid, "SIGKILL"), ["ESRCH"]);
  const words = `${stdout}\n${stderr}`.split("\n").map((line) => plainLine(line).split(" ")[0] ?? "");
  return words.map(kindByName).find((kind) => kind !== undefined);
}
