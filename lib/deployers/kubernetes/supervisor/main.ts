import { once } from "node:events";
import { copyFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { gunzipSync } from "node:zlib";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { timeServer } from "../../../host/machine/time-server.ts";
import { readExportedBoot } from "./exported-boot.ts";
import { awaitPeers } from "./peers.ts";
import { type Autostart, type Boot, SECRET, SUPERVISOR_PORT } from "./protocol.ts";
import { supervisorServer } from "./server.ts";
import { SupervisedProgram, type SupervisorContext } from "./supervised-program.ts";

/** This file survives a restart of the container, but not the replacement of the pod. */
const STARTED_MARK = "/tmp/.nomos-run-started";
/** Time for the last output to reach the runner. */
const FLUSH_MS = 100;
/**
 * A supervisor kills its program after this long without a runner. A live runner gives up on the cluster much sooner.
 */
const ABANDON_MS = 15 * 60_000;

/**
 * Runs `nomos-run supervise`, the first process of a pod. That process can't be paused or killed from inside its
 * container, so the node must be its child.
 * @returns the exit code
 */
export async function runSupervisor(
  args: readonly string[],
  context: SupervisorContext,
  terminate: AbortSignal,
): Promise<number> {
  const text = { type: "string" } as const;
  const { values } = parseArgs({
    args: [...args],
    strict: false,
    options: { start: text, release: text, install: text },
  });
  if (typeof values.install === "string") return install(values.install);
  if (!existsSync(SECRET.folder)) {
    context.output.write("nomos-run supervise runs only in the pods that --backend k8s creates\n");
    return 64;
  }
  const autostart = values.start as Autostart;
  const boot = readBoot(String(values.release), context.env);
  const program = new SupervisedProgram(context);
  const abandonAfterMs = boot && autostart !== "always" ? ABANDON_MS : undefined;
  const server = supervisorServer({
    program,
    folder: context.folder,
    token: readSecret(SECRET.token),
    port: boot?.port,
    abandonAfterMs,
  });
  await once(server.listen(SUPERVISOR_PORT), "listening");
  await timeServer("127.0.0.1", SUPERVISOR_PORT);

  if (boot && (autostart === "always" || (autostart === "once" && !existsSync(STARTED_MARK)))) {
    context.output.write("[nomos-run] waiting for the pods of the other nodes\n");
    await program.prepare(boot.launch);
    await awaitPeers(boot.after, terminate);
    writeFileSync(STARTED_MARK, "");
    if (!terminate.aborted) program.start(1, boot.launch);
  }
  const exit = await program.changes
    .until(() => autostart === "always" && program.state.exit, terminate)
    .catch(() => null);
  if (exit) return exit.code ?? 1;

  // No SIGKILL is needed here, because the kubelet kills both processes at the end of the pod's grace period.
  program.signal("SIGTERM");
  program.signal("SIGCONT");
  await program.changes.until(() => !program.isRunning);
  await systemClock.sleep(FLUSH_MS);
  return 0;
}

function readSecret(name: string): Buffer | null {
  const path = join(SECRET.folder, name);
  return existsSync(path) ? readFileSync(path) : null;
}

function readBoot(release: string, env: SupervisorContext["env"]): Boot | null {
  const packed = readSecret(SECRET.boot);
  return packed ? (JSON.parse(gunzipSync(packed).toString()) as Boot) : readExportedBoot(SECRET.folder, release, env);
}

/** Copies this program with its C libraries and their loader, so that it can run in any other image. */
function install(folder: string): number {
  copyFileSync(process.execPath, join(folder, "nomos-run"));
  for (const library of new Set(readFileSync("/proc/self/maps", "utf8").match(/\/\S+\.so[.\d]*$/gm))) {
    // Library files have the full version in their names, but programs link against the major version only.
    const name = basename(library).replace(/(\.so\.\d+)[.\d]*$/, "$1");
    copyFileSync(library, join(folder, name.startsWith("ld-") ? "ld.so" : name));
  }
  return 0;
}
