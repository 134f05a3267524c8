import { digestOf } from "../../core/canonical-json.ts";
import type { PreparedProgram } from "../../model/node/node-program.ts";
import type { Plan, PlannedProgram } from "../../model/plan.ts";
import { kindName, runsIn } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { DEFAULT_DEPLOYER } from "../choose.ts";
import { unknownProgram } from "../topology/programs.ts";
import type { CheckContext } from "./context.ts";

/** Checks that the backend and the node kind can run the plan's programs, and that no two programs are the same. */
export function checkPrograms(context: CheckContext): ValidationError[] {
  const { plan, deployer, nodeKind } = context;
  const { programs = [], topology } = plan;
  const [first] = programs;
  if (!first) return [];
  if (deployer.attaches) {
    const hint = "Remove program(), or run the scenario on a network of its own.";
    return [validationError(first, "attached nodes are already up, so the run can't give them programs", hint)];
  }
  if (!nodeKind.program.programSources) {
    const hint = "Use embedded or logos nodes, or remove program().";
    return [validationError(first, `${kindName(nodeKind.name)} nodes can't run programs by name`, hint)];
  }
  return [
    ...programs.flatMap((program) => checkSource(program, context)),
    ...topology.nodes.flatMap(({ name, program = first.name }) =>
      unknownProgram(program, programs, `topology.nodes.${name}.program`),
    ),
    ...checkDistinct(programs, ({ source }) => (source ? `the ${source.type} ${source.name}` : "the same executable")),
  ];
}

/** Refuses programs whose files have different names, but the same bytes. */
export function checkBuilds({ programs = [] }: Plan, found: readonly PreparedProgram[] = []): ValidationError[] {
  return checkDistinct(programs, ({ name }) => {
    const { sha256, genesisDigest, scriptPath } = found.find(({ build }) => build.name === name)?.build ?? {};
    const inputs = genesisDigest ? ` and genesis inputs (${genesisDigest})` : "";
    const place = scriptPath ? `, from ${scriptPath}` : "";
    return sha256 && `the same bytes (SHA-256 ${sha256})${inputs}${place}`;
  });
}

/**
 * Finds named programs that have the same content.
 * @param contentOf returns a key for a program's content; undefined if that is unknown
 */
function checkDistinct(
  programs: readonly PlannedProgram[],
  contentOf: (program: PlannedProgram) => string | undefined,
): ValidationError[] {
  const known = programs.filter((program) => !program.mayBeTwin && contentOf(program) !== undefined);
  const alike = Map.groupBy(known, (program) => digestOf([contentOf(program), program.configPatch ?? {}]));
  return [...alike.values()].flatMap(([first, ...twins]) =>
    twins.map((twin) =>
      validationError(
        twin,
        `the programs ${first?.name} and ${twin.name} don't differ: both run ${contentOf(twin)} with the same configuration`,
        `Name another build with --node-bin ${twin.name}=FILE, or give one of them a patch.`,
      ),
    ),
  );
}

function checkSource(program: PlannedProgram, { deployer, nodeKind }: CheckContext): ValidationError[] {
  const { name, source } = program;
  if (!source) return [];
  const refuse = (why: string, hint: string) => [
    validationError(program, `the program ${name} is the ${source.type} ${source.name}, but ${why}`, hint),
  ];
  if (deployer.nodeKinds) {
    const hint = `Use --backend ${DEFAULT_DEPLOYER}, or let the programs differ only by a patch.`;
    return refuse(`the backend ${deployer.name} only runs the node in this executable`, hint);
  }
  const giveFile = `a file with --node-bin ${name}=FILE.`;
  if (!nodeKind.program.programSources?.includes(source.type)) {
    return refuse(`${kindName(nodeKind.name)} nodes can't come from one`, `Name ${giveFile}`);
  }
  if (source.type !== "image" || !runsIn(deployer.name, "processes")) return [];
  return refuse("local processes can't use an image", `Use --backend compose, or name ${giveFile}`);
}

function validationError({ name }: PlannedProgram, message: string, hint: string): ValidationError {
  return { code: "NR-PLAN-PROGRAM", path: `programs.${name}`, message, hint };
}
