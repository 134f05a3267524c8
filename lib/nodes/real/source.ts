import type { ProgramSource } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { runsIn } from "../../model/traits.ts";

/** The ways in which a user named a real node's program. */
interface Named {
  /** The file of `--node-bin`. */
  readonly flag: string | undefined;
  /** The file and the image that variables name. */
  readonly file: string | undefined;
  readonly image: string | undefined;
}

/**
 * Decides where the program comes from. A flag overrides the environment variables. Container backends prefer an image
 * to a file.
 */
export function programSource({ deployer }: Plan, { flag, file, image }: Named): ProgramSource {
  if (flag === undefined && image !== undefined && !runsIn(deployer, "processes"))
    return { type: "image", name: image };
  return { type: (flag ?? file) === undefined ? "search" : "file" };
}
