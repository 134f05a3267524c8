import type { Deployment } from "../config/deployment.ts";
import type { UserConfig } from "../config/user.ts";
import { FileError, loadDeployment, loadUser } from "./load.ts";
import { parseCommand, UsageError } from "./options.ts";
import { versionText } from "./version.ts";

/** The result of parsing the command line: either a message to exit with, or a node to start. */
type Beginning = { code: number; output: string } | { user: UserConfig; deployment: Deployment };

export function begin(args: string[], environment: NodeJS.ProcessEnv): Beginning {
  try {
    const command = parseCommand(args, environment);
    const { config, values } = command;
    if (values.has("--version")) return { code: 0, output: versionText() };
    if (values.has("--help")) return { code: 0, output: "Usage: logos-blockchain-node [OPTIONS] [CONFIG]" };
    if (config === undefined) return withoutConfig();
    const checks = values.has("--check-config");
    const user = loadUser(config, command, checks);
    const path = values.get("--deployment")?.[0];
    const deployment = path === undefined ? null : loadDeployment(path);
    if (checks) return { code: 0, output: "Configs are valid! ✅" };
    if (deployment) return { user, deployment };
    return { code: 1, output: "Error: the stand-in can't join the public network. It needs --deployment." };
  } catch (error) {
    if (error instanceof FileError) return { code: 1, output: error.report };
    if (!(error instanceof UsageError)) throw error;
    return { code: 2, output: `error: ${error.message}\n\nFor more information, try '--help'.` };
  }
}

function withoutConfig(): Beginning {
  const place = `thread 'main' (${process.pid}) panicked at nodes/node/binary/src/cli/mod.rs:103:14:`;
  const note = "note: run with `RUST_BACKTRACE=1` environment variable to display a backtrace";
  return { code: 101, output: `${place}\nconfig path is required when not using a subcommand\n${note}` };
}
