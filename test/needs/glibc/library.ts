import { homedir } from "node:os";
import { join } from "node:path";

const CACHE = join(process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache"), "nomos-run-glibc");
const LOADER = process.arch === "x64" ? "ld-linux-x86-64.so.2" : "ld-linux-aarch64.so.1";

/** The script `install` unpacks these versions of the C library. */
export const GLIBCS = ["2.34", "2.41"].map((version) => ({ version, loader: join(CACHE, version, LOADER) }));
