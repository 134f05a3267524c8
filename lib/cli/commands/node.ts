import { CodedError } from "../../core/errors.ts";
import type { CommandDetail } from "../command.ts";

/** Provides only the help for `node`. The entry point starts the embedded node directly, without loading the CLI. */
export const nodeCommand: CommandDetail = {
  options: [
    { flags: "--config <file>", summary: "The node's configuration; runs write one into nodes/<name>/", isOwn: true },
  ],
  examples: [["node --config node.json", "run a node until SIGTERM"]],
  async run() {
    throw new CodedError("NR-CORE-INTERNAL", "the program's entry point must start a node, not the command line");
  },
};
