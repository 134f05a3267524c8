import { resolve } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { linuxProgram } from "../../host/programs/elf.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import type { Executable } from "../../model/node/node-program.ts";
import type { PlannedService } from "../../model/plan.ts";
import { runsIn } from "../../model/traits.ts";
import type { Run } from "../run.ts";
import { titleOf } from "./render.ts";

/** A service's own program, or the node whose program it runs. */
export type ServiceProgram = Executable | { readonly of: string };

/** @throws CodedError NR-SERVICE-PROGRAM */
export async function findProgram(run: Run, { name, program, image }: PlannedService): Promise<ServiceProgram> {
  if (typeof program !== "string") return program;
  const needsImage = !runsIn(run.deployer.name, "processes");
  if (needsImage && image !== undefined) return { path: program, image };
  const { folder = "", env = {} } = run.place?.() ?? {};
  const isPath = program.includes("/");
  const wanted = isPath ? resolve(folder, program) : program;
  const path = findTool(wanted, env);
  if (path === null) {
    const message = `${titleOf(run, name)} needs ${wanted}, which is ${isPath ? "no executable file" : "not on the PATH"}`;
    const other = image === undefined ? `name it with --set services.${name}.program=FILE` : "use --backend compose";
    throw new CodedError("NR-SERVICE-PROGRAM", message, { hint: `Install it, or ${other}.` });
  }
  if (!needsImage || (await linuxProgram(path))) return { path: resolve(path) };
  throw new CodedError(
    "NR-SERVICE-PROGRAM",
    `no image can be built for ${titleOf(run, name)}: ${path} is not a Linux binary`,
    {
      hint: "Give the service an image. For a script, make its interpreter the program, and put the script into files.",
    },
  );
}
