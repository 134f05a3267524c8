/** Finds the programs that can't follow a fast clock, because they don't ask the C library for the time. */
import { readlinkSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { basename } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { noFastClock } from "../../plan/clock.ts";
import { attempt } from "../files/attempt.ts";
import { readSystemFile } from "../machine/system-file.ts";
import { descendantsOf } from "../processes/process-table.ts";
import { isGoProgram, linuxProgram } from "../programs/elf.ts";

const IN_GO = "is written in Go";
/** Matches glibc's dynamic loader. It looks like a static program, but preloads libraries for the program it starts. */
const LOADER = /^ld-linux.*\.so/;

/**
 * Returns why a program can't use the fast clock, or null. The Docker CLI is written in Go, so this also catches a
 * wrapper script that starts a container.
 */
async function obstacleIn(path: string): Promise<string | null> {
  try {
    const program = await linuxProgram(path);
    if (!program) return null;
    if (await isGoProgram(path)) return IN_GO;
    if (program.dynamic) return null;
    return LOADER.test(basename(await realpath(path).catch(() => path))) ? null : "is linked statically";
  } catch (thrown) {
    // Ignore system errors: the process may have exited, and a missing program is reported when it is started.
    if (systemCode(thrown) === undefined) throw thrown;
    return null;
  }
}

/** Checks that a program file can follow a fast clock. Scripts always pass. @throws CodedError NR-CLOCK-UNSUPPORTED */
export async function checkProgram(path: string): Promise<void> {
  const obstacle = await obstacleIn(path);
  if (obstacle) throw noFastClock(`${basename(path)} ${obstacle}`);
}

/** Returns a fingerprint of the programs that a process and its children run. It is far cheaper than a full check. */
export function programsUnder(pid: number | string): string {
  const children = readSystemFile(`/proc/${pid}/task/${pid}/children`)?.match(/\d+/g) ?? [];
  return [pid, attempt(() => readlinkSync(`/proc/${pid}/exe`)), ...children.map(programsUnder)].join(" ");
}

/** Checks a running process and all that it has started. @throws CodedError NR-CLOCK-UNSUPPORTED */
export async function checkProcess(name: string, root: number): Promise<void> {
  const hasChildren = readSystemFile(`/proc/${root}/task/${root}/children`);
  for (const pid of [root, ...(hasChildren ? descendantsOf(root).map((child) => child.pid) : [])]) {
    const read = (file: string) => readSystemFile(`/proc/${pid}/${file}`) ?? "";
    const lacksClock = () => read("maps") !== "" && !read("maps").includes("memfd:nomos-run-clock");
    // Conclude that a process lacks the clock library only while it sleeps. Otherwise it may still be loading
    // libraries.
    const sleeps = () => read("stat").includes(") S ");
    const isOutside = lacksClock() && sleeps() && lacksClock() && sleeps();
    const program = read("comm").trim();
    const own = `/proc/${pid}/exe`;
    // If the process is the dynamic loader, the real program is among the files that it has mapped as code.
    const isLoader = LOADER.test(basename(attempt(() => readlinkSync(own)) ?? ""));
    for (const path of (isLoader && read("maps").match(/(?<= r-xp [^/\n]*)\/.*/g)) || []) {
      if ((await obstacleIn(path)) === IN_GO) throw noFastClock(`the program ${basename(path)} of ${name} ${IN_GO}`);
    }
    const obstacle = (await obstacleIn(own)) ?? (isOutside ? "runs without the clock's library" : null);
    if (obstacle) throw noFastClock(`the program ${program} of ${name} ${obstacle}`);
  }
}
