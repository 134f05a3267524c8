import { realpath } from "node:fs/promises";
import { resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { NotCopyable } from "../../host/dev-proofs/embedded-keys.ts";
import { COPY_NAME, writeTestCopy } from "../../host/dev-proofs/test-copy.ts";
import { ifExists } from "../../host/files/paths.ts";
import { task } from "../../plan/task.ts";

/**
 * Writes a copy of the node's executable that makes cheap development proofs. This is for a wrapper script or an image,
 * whose executable a run can't copy by itself.
 */
export const testCopy = task("test-copy", {
  description: "Write a test copy of logos-blockchain-node with dev proofs, for your own script or image",
  options: {
    from: {
      summary: "the node's executable",
      default: "~/.logos-blockchain-node/logos-blockchain-node",
      variable: "LOGOS_BLOCKCHAIN_NODE_BIN",
    },
    to: { summary: "file to create", default: COPY_NAME },
  },
  inputs: ({ options }) => [options["from"] as string],
  outputs: ({ options }) => ({ copy: options["to"] as string }),
  steps: ({ options }) => [`copy ${options["from"]}, and replace its keys with light ones`],
  recipe: "1",
  async run(ctx) {
    const from = resolve(ctx.folder, ctx.options["from"] as string);
    // Reject a target that is the original executable, because `--force` would overwrite it.
    if ((await ifExists(realpath(resolve(ctx.folder, ctx.options["to"] as string)))) === (await realpath(from))) {
      throw new CodedError("NR-NODE-PROOFS", `the test copy would replace its original, ${from}`, {
        hint: "Name another file with to=FILE.",
      });
    }
    await writeTestCopy(from, ctx.out["copy"] as string).catch((thrown: unknown) => {
      if (!(thrown instanceof NotCopyable)) throw thrown;
      throw new CodedError("NR-NODE-PROOFS", `no test copy can be made, because ${from} ${thrown.message}`, {
        hint: "Name the node's own executable with from=FILE.",
      });
    });
    ctx.note(`anyone can forge the proofs of ${ctx.options["to"]}, so never let it join a real network`);
  },
});
