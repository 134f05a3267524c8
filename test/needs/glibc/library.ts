import { homedir } from "node:os";
import { join } from "node:path";

/** The script `install` unpacks the C library of Debian 13 into this folder. */
export const GLIBC = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "nomos-run-glibc/trixie");
export const GLIBC_LOADER = join(GLIBC, process.arch === "x64" ? "ld-linux-x86-64.so.2" : "ld-linux-aarch64.so.1");
