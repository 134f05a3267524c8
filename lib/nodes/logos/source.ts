import type { ProgramSource } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { Variables } from "../real/ask-program.ts";
import { programSource } from "../real/source.ts";
import type { Place } from "./builds.ts";

/**
 * Returns the place of the program that nodes run unless the scenario names another.
 * @param flag the file of `--node-bin`, which beats a checkout's program and the environment
 */
export function usualPlace(plan: Plan, env: Variables, flag: string | undefined): Place {
  if (flag === undefined && plan.nodeSource !== undefined) return { type: "checkout", name: plan.nodeSource };
  const { nodeBinary: file, nodeImage: image } = readEnvironment(env).values;
  const source = programSource(plan, { flag, file, image });
  if (source.type === "image") return source;
  const name = flag ?? file;
  return name === undefined ? undefined : { type: "file", name };
}

/** Summarises where a plan's programs come from. The result is `file` only if all can be checked on this machine. */
export function logosSource(plan: Plan, env: Variables, flag: string | undefined): ProgramSource {
  const usual = usualPlace(plan, env, flag);
  const places = plan.programs?.map(({ source }) => source ?? usual) ?? [usual];
  const image = places.find((place) => place?.type === "image");
  if (image) return { type: "image", name: image.name };
  return { type: places.includes(undefined) ? "search" : "file" };
}
