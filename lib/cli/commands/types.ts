import { statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { valueError } from "../../core/refusals.ts";
import { DECLARATIONS_FOLDER, writeDeclarations } from "../../scenario/loader/declarations.ts";
import type { CommandDetail } from "../command.ts";

/** Updates the type declarations that `init` wrote, after an upgrade of the program. */
export const typesCommand: CommandDetail = {
  options: [],
  examples: [
    ["types", "refresh the declarations in this folder"],
    ["types tests/network", "refresh the declarations in another folder"],
  ],
  async run(args, { output, folder }) {
    const written = args.positionals[0] ?? ".";
    const target = resolve(folder, written);
    if (!statSync(target, { throwIfNoEntry: false })?.isDirectory()) {
      throw valueError(`there is no folder ${written}`, "nomos-run init creates one.");
    }
    const count = await writeDeclarations(target);
    output.write(`wrote ${relative(folder, join(target, DECLARATIONS_FOLDER))}: ${count} files of type declarations\n`);
  },
};
