import { homedir } from "node:os";
import { join } from "node:path";

const cache = process.env.XDG_CACHE_HOME || join(homedir(), ".cache");

/** The linter of GitHub workflows, where the script `install` puts it. */
export const ACTIONLINT = join(cache, "nomos-run-actionlint/1.7.12/bin/actionlint");

/** A linter that looks for security flaws in GitHub workflows. */
export const ZIZMOR = join(cache, "nomos-run-zizmor/1.23.1/bin/zizmor");
