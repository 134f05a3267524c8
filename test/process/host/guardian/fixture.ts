/**
 * A runner and its guardian in one small program, so that a hundred of them start in seconds. `guardian ...` is the
 * real guardian; `run RUN_ID FOLDER` is a runner that boots nodes, then restarts them for ever.
 */
import { mkdirSync } from "node:fs";
import process from "node:process";
import { startGuardian } from "../../../../lib/host/guardian/client.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { runGuardian } from "../../../../lib/runner/guardian/main.ts";

const [command, ...rest] = process.argv.slice(2);

if (command === "guardian") {
  const terminate = new AbortController();
  process.on("SIGTERM", () => terminate.abort());
  await runGuardian({
    args: rest,
    env: process.env,
    input: process.stdin,
    output: process.stdout,
    terminate: terminate.signal,
  });
} else {
  const [runId = "", folder = "", mode = "churn"] = rest;
  const guardian = await startGuardian({
    runId,
    clock: systemClock,
    logFile: `${folder}/guardian.log`,
    cwd: folder,
    self: (args) =>
      args[0] === "guardian"
        ? { command: process.execPath, args: [process.argv[1] ?? "", ...args] }
        : { command: "/bin/sh", args },
  });
  if (mode === "die-before-nodes") process.kill(process.pid, "SIGKILL");
  // The clean-up command creates a file to show that it ran. In the mode `keep`, it sleeps first, so that `clean` scans
  // the processes several times while it runs.
  const work = mode === "keep" ? "sleep 1" : "true";
  await guardian.atEnd(["-c", `${work} && : > "$0"`, `${folder}/cleaned-up`], {});
  mkdirSync(`${folder}/logs`, { recursive: true });
  const start = (name: string) =>
    guardian.spawn({
      name,
      // One child process stays in the node's session, and the other starts its own.
      command: "/bin/sh",
      args: ["-c", "sleep 600 & setsid sleep 600 & sleep 600"],
      cwd: folder,
      env: { PATH: "/usr/bin:/bin" },
      // As in a real run, the log file's path identifies a process while `exec` hides its environment.
      logFile: `${folder}/logs/${name}.log`,
    });
  const nodes = await Promise.all([0, 1, 2].map((i) => start(`node-${i}`)));
  console.log("booted");
  if (mode === "create-in-flight") {
    // Die with a request in flight, before reading its answer.
    void start("node-late");
    process.kill(process.pid, "SIGKILL");
  }
  if (mode === "keep") {
    await guardian.keep();
    process.exit(0);
  }
  if (mode === "stop") {
    console.log(JSON.stringify(await guardian.stop()));
    process.exit(0);
  }
  if (mode === "hold" || mode === "outlive") {
    console.log((await guardian.died).code);
    if (mode === "outlive") await systemClock.sleep(600_000);
    process.exit(3);
  }
  for (let i = 0; ; i = (i + 1) % nodes.length) {
    const node = nodes[i];
    if (!node) break;
    await guardian.signal(node.pid, "SIGKILL");
    await node.exited;
    nodes[i] = await start(`node-${i}`);
    // Without a pause, ten of these runners would saturate the CPU.
    await systemClock.sleep(20);
  }
}
