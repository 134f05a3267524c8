import { isNot, type Read, readJsonObject, readName } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import { SOURCE_FLAGS } from "../../plan/topology/programs.ts";
import type { JsonObject, WrittenProgram } from "../../plan/written.ts";
import { readNames } from "../../workloads/faults/fields.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

/** A build or a configuration of the nodes. Without a source such as `file`, it is the run's usual program. */
export interface ProgramOptions {
  /** Its executable, relative to the working directory. `--node-bin NAME=FILE` overrides it. */
  readonly file?: string;
  /** Its image, for containers and pods. `--node-image NAME=IMAGE` overrides it. */
  readonly image?: string;
  /** The release that `setup-node` installs for it. `--node-release NAME=VERSION` overrides it. */
  readonly release?: string;
  /** A built checkout of the node, whose own tool makes the genesis. `--node-source NAME=FOLDER` overrides it. */
  readonly checkout?: string;
  /** Merged into the configuration of the nodes that run it, after their `nodeConfigPatch`. */
  readonly patch?: JsonObject;
  /** Replaces `patch` if this executable's embedded node stands in for the program, so that no build is needed. */
  readonly embeddedPatch?: JsonObject;
  /** The nodes that start with it. All others start with the scenario's first program. */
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
