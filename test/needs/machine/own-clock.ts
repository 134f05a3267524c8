import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** A wall clock for a single run. */
export interface OwnClock {
  /** The prefix of the command line; append the program's path and arguments. */
  readonly program: readonly [command: string, ...args: string[]];
  /** Sets the clock this many seconds ahead of the machine's, or behind it if negative. */
  set(seconds: number): void;
}

/**
 * Creates a wall clock for a run, shared by all its processes. The run sees a changed `/etc`, which makes every program
 * load a library that offsets its clock. Needs root and a C compiler.
 * @param folder receives the clock's files
 */
export function ownClock(folder: string): OwnClock {
  const offset = join(folder, "offset");
  const library = join(folder, "offset.so");
  const source = join(import.meta.dirname, "clock-offset.c");
  execFileSync("cc", ["-shared", "-fPIC", `-DOFFSET_FILE="${offset}"`, "-o", library, source, "-ldl"]);
  const etc = join(folder, "etc");
  mkdirSync(etc);
  const shell = `mount -t tmpfs tmpfs ${etc}; mkdir ${etc}/upper ${etc}/work
    mount -t overlay overlay -o lowerdir=/etc,upperdir=${etc}/upper,workdir=${etc}/work /etc
    echo ${library} > /etc/ld.so.preload; exec "$@"`;
  return {
    program: ["unshare", "--mount", "/bin/bash", "-ec", shell, "bash"],
    set: (seconds) => writeFileSync(offset, String(seconds)),
  };
}
