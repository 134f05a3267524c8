/** Resolves the programs that a scenario names: where each comes from, and which nodes start with it. */

import type { PlannedProgram, PlannedTask } from "../../model/plan.ts";
import { kindName, nodeKindHas } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { RosterEntry } from "../../model/workload.ts";
import type { Inputs } from "../inputs.ts";
import { available } from "../nearest.ts";
import { shown } from "../shown.ts";
import type { Source, WrittenProgram } from "../written.ts";

/** The flag that gives a program each type of source. */
export const SOURCE_FLAGS = {
  file: "node-bin",
  image: "node-image",
  release: "node-release",
  checkout: "node-source",
} as const;

/**
 * The only node kind whose images and releases can be mixed in one network. A file of unknown kind is assumed to be of
 * this kind too.
 */
const RELEASED_KIND = "logos";

/** Returns the scenario's programs, with the sources that flags give them. */
function filledPrograms({ document, settings }: Inputs): readonly WrittenProgram[] {
  const { nodeBinary, nodeBinaryKind, nodeKind = nodeBinaryKind, programs: filled = [] } = settings;
  // For embedded nodes, turn `--node-bin` into a named program, because only that way can they run another executable.
  const isOwn =
    nodeBinary !== undefined && [nodeKind, nodeBinaryKind].every((kind = "") => kindName(kind) === "embedded");
  const usual = isOwn ? ({ type: "file", name: nodeBinary } as const) : undefined;
  const written: readonly WrittenProgram[] = document.programs ?? (usual ? [{ name: "nomos-run", nodes: [] }] : []);
  return written.map((program) => ({
    ...program,
    source: filled.find(({ name }) => name === program.name)?.source ?? program.source ?? usual,
  }));
}

/** Returns the node kind of a source; undefined for a file that doesn't show its kind. */
function kindOfSource({ type, name }: Source, { settings }: Inputs): string | undefined {
  return type === "file" ? settings.kindOfFile?.(name) : RELEASED_KIND;
}

/** Returns the node kind that the programs' sources imply; undefined if none has a source. */
export function kindOfPrograms(inputs: Inputs): string | undefined {
  const kinds = filledPrograms(inputs).flatMap(({ source }) => (source ? [kindOfSource(source, inputs)] : []));
  return kinds.length === 0 ? undefined : (kinds.find((kind) => kind !== undefined) ?? RELEASED_KIND);
}

/** Returns the plan's programs, and its nodes with the program that each starts with. */
export function planPrograms(inputs: Inputs, nodeKind: string, roster: readonly RosterEntry[]) {
  for (const { name, at } of inputs.settings.programs ?? []) inputs.sources.override(`programs.${name}`, at);
  const written = filledPrograms(inputs);
  const programs = written.map(({ name, source, patch, embeddedPatch = patch, mayBeTwin }): PlannedProgram => {
    const configPatch = nodeKindHas(nodeKind, "isEmbedded") && !source ? embeddedPatch : patch;
    return { name, ...(source && { source }), ...(configPatch && { configPatch }), ...(mayBeTwin && { mayBeTwin }) };
  });
  const nodes = roster.map((node): RosterEntry => {
    const program = written.find((one) => one.nodes.includes(node.name)) ?? written[0];
    return program ? { ...node, program: program.name } : node;
  });
  const validationErrors = [
    ...checkFilled(inputs),
    ...checkNodes(written, nodes),
    ...checkKinds(written, nodeKind, inputs),
  ];
  return { programs, nodes, validationErrors };
}

/** Returns the folder of a release, relative to the home folder. */
export function releaseFolder(version: string): string {
  return `.logos-blockchain-node-${version}`;
}

/** Returns the task that installs a release. */
export function installOf(version: string): PlannedTask {
  return { task: "setup-node", options: { version, dir: `~/${releaseFolder(version)}` }, custom: false };
}

/** Returns the scenario's tasks, followed by those that install the programs' releases. */
export function withInstalls(own: readonly PlannedTask[], programs: readonly PlannedProgram[], { sources }: Inputs) {
  const tasks = [...own];
  for (const { name, source } of programs) {
    if (source?.type !== "release") continue;
    const install = installOf(source.name);
    if (tasks.some((task) => task.options["dir"] === install.options["dir"])) continue;
    sources.override(`setup.${tasks.length}`, sources.at(`programs.${name}`) ?? `the program ${name}`);
    tasks.push(install);
  }
  return tasks;
}

/** Returns a validation error if no program has this name, and nothing otherwise. */
export function unknownProgram(name: string, programs: readonly { name: string }[] = [], path = ""): ValidationError[] {
  const known = programs.map((program) => program.name);
  if (known.includes(name)) return [];
  const hint = known.length > 0 ? available(name, known) : 'Name its programs: .program("old").program("new").';
  return [{ code: "NR-PLAN-PROGRAM", path, message: `the scenario has no program ${shown(name)}`, hint }];
}

function checkFilled({ document, settings: { programs = [] } }: Inputs): ValidationError[] {
  return programs.flatMap(({ name }) => unknownProgram(name, document.programs, `programs.${name}`));
}

function checkNodes(programs: readonly WrittenProgram[], nodes: readonly RosterEntry[]): ValidationError[] {
  const given = new Map(nodes.map(({ name, program }) => [name, program]));
  return programs.flatMap(({ name, nodes: own }) =>
    own.flatMap((node): ValidationError[] => {
      const first = given.get(node);
      if (first === name) return [];
      const [why, hint] =
        first === undefined
          ? ["the network has no such node", available(node, [...given.keys()])]
          : [`that node already starts with ${first}`, "Give each node one program."];
      const message = `the program ${name} names ${shown(node)}, but ${why}`;
      return [{ code: "NR-PLAN-PROGRAM", path: `programs.${name}.nodes`, message, hint }];
    }),
  );
}

function checkKinds(programs: readonly WrittenProgram[], nodeKind: string, inputs: Inputs): ValidationError[] {
  return programs.flatMap(({ name, source }): ValidationError[] => {
    const kind = source && kindOfSource(source, inputs);
    if (!source || kind === undefined || kind === nodeKind) return [];
    const message = `the program ${name} (${source.name}) is a ${kind} node, which can't share a chain with ${kindName(nodeKind)} nodes`;
    return [{ code: "NR-PLAN-PROGRAM", path: `programs.${name}`, message, hint: "Use builds of the same node." }];
  });
}
