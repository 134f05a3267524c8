import { isNot, type Read, readJsonObject, readName } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { SOURCE_FLAGS } from "../../plan/topology/programs.ts";
import type { JsonObject, WrittenProgram } from "../../plan/written.ts";
import { readNames } from "../../workloads/faults/fields.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

/** A build or a configuration of the nodes. By default, a program uses the run's own node binary. */
export interface ProgramOptions {
  /** The program's executable, relative to the working directory. `--node-bin NAME=FILE` overrides this option. */
  readonly file?: string;
  /** The program's image, for containers and pods. `--node-image NAME=IMAGE` overrides this option. */
  readonly image?: string;
  /** The release that `setup-node` installs. `--node-release NAME=VERSION` overrides this option. */
  readonly release?: string;
  /** A checkout in which the node and its genesis tool are built. `--node-source NAME=FOLDER` overrides this option. */
  readonly checkout?: string;
  /** Settings to merge into the configuration of the nodes that run this program, after their `nodeConfigPatch`. */
  readonly patch?: JsonObject;
  /** The patch to use instead of `patch` when you try the scenario on embedded nodes, without a real build. */
  readonly embeddedPatch?: JsonObject;
  /** The nodes that start with this program. All other nodes start with the scenario's first program. */
  readonly nodes?: string | readonly string[];
}

const SOURCES = Object.keys(SOURCE_FLAGS) as (keyof typeof SOURCE_FLAGS)[];

export function addProgram(draft: Draft, name: string, options: ProgramOptions, at: Site): void {
  const { programs = [] } = draft.document;
  const call = `program(${shown(name)})`;
  const part = draft.part("programs", at).child(name);
  if (part.take(readName(call, name)) === undefined) return;
  if (programs.some((program) => program.name === name)) {
    return part.refuse(`two programs have the name ${name}`, "Give each program its own name.", "NR-PLAN-DUPLICATE");
  }
  const given = part.options(call, options, [...SOURCES, "patch", "embeddedPatch", "nodes"]);
  const option = <T>(key: keyof ProgramOptions, read: (call: string, value: unknown) => Read<T>) =>
    given[key] === undefined ? undefined : part.child(key).take(read(`${call} ${key}`, given[key]));
  const [source, second] = SOURCES.flatMap((type) => {
    const text = option(type, readText);
    return text === undefined ? [] : [{ type, name: text }];
  });
  if (source && second) part.refuse(`${call} has both ${source.type} and ${second.type}`, "Keep one of them.");
  const program: WrittenProgram = {
    name,
    source,
    patch: option("patch", readJsonObject),
    embeddedPatch: option("embeddedPatch", readJsonObject),
    nodes: option("nodes", readNames) ?? [],
  };
  draft.document.programs = [...programs, program];
}

function readText(call: string, value: unknown): Read<string> {
  if (typeof value === "string" && value !== "" && !value.includes("\0")) return { value };
  return isNot(call, value, "a path, an image or a version", "Write it as text, or leave it to a flag.");
}
