import { MAX_NODES } from "../bounds.ts";
import type { SetField } from "../inputs.ts";
import type { Problem } from "../problem.ts";
import { shown } from "../shown.ts";
import type { Sources } from "../sources.ts";
import type { WrittenDocument } from "../written.ts";
import { roster } from "./topology.ts";

type Topology = WrittenDocument["topology"];

const COUNT_PATH = /^(?:plan\.)?(?:topology\.)?(validators|executors|nodes)$/;

/** A scenario with the numbers of nodes that flags asked for. */
export interface Resized {
  readonly document: WrittenDocument;
  /** The remaining `--set` flags, which change other fields than the numbers of nodes. */
  readonly sets: readonly SetField[];
  readonly problems: readonly Problem[];
}

/**
 * Applies `--set validators=N`, `executors=N` and `nodes=N`. They come before all other fields, because names, peers
 * and defaults follow from the numbers. `nodes` is the total: it keeps the executors, and changes the validators.
 */
export function withNodeCounts(document: WrittenDocument, sets: readonly SetField[], sources: Sources): Resized {
  const written = document.topology;
  const problems: Problem[] = [];
  const refuse = ({ at }: SetField, message: string, hint: string) =>
    problems.push({ code: "NR-PLAN-SET-VALUE", message, hint, at });
  const counts = sets.filter(({ path }) => COUNT_PATH.test(path));
  const lastOf = (...what: string[]) => counts.findLast(({ path }) => what.some((end) => path.endsWith(end)));
  const read = (set: SetField | undefined, least: number): number | undefined => {
    if (!set) return undefined;
    const count = /^\d+$/.test(set.value) ? Number(set.value) : Number.NaN;
    if (count >= least && count <= MAX_NODES) return count;
    const hint = `It must be a whole number from ${least} to ${MAX_NODES}.`;
    refuse(set, `${shown(set.path)} can't be ${shown(set.value)}`, hint);
    return undefined;
  };
  const last = counts.at(-1);
  if (!last) return { document, sets, problems };

  const executors = read(lastOf("executors"), 0) ?? written.executors;
  const sized = lastOf("validators", "nodes");
  const included = sized?.path.endsWith("nodes") ? executors : 0;
  const asked = read(sized, Math.max(included, executors === 0 ? 1 : 0));
  const validators = asked === undefined ? written.validators : asked - included;
  for (const path of ["topology", "topology.validators", "topology.executors"]) sources.override(path, last.at);

  const topology = { ...written, validators, executors };
  const moved = <T>(byIndex: Readonly<Record<number, T>>, call: string) => {
    const { kept, lost } = byName(byIndex, written, topology);
    for (const name of lost) {
      const hint = `Keep that node, or remove its ${call}() from the scenario.`;
      refuse(last, `the scenario calls ${call}() for ${name}, which the network would no longer have`, hint);
    }
    return kept;
  };
  const stakes = moved(written.stakes, "stake");
  const configPatches = moved(written.configPatches, "nodeConfigPatch");
  return {
    document: { ...document, topology: { ...topology, stakes, configPatches } },
    sets: sets.filter((set) => !counts.includes(set)),
    problems,
  };
}

/**
 * Renumbers the per-node settings so that each stays with its node. An executor's index changes with the number of
 * validators.
 */
function byName<T>(byIndex: Readonly<Record<number, T>>, before: Topology, after: Topology) {
  const positions = new Map(roster(after).map(({ name, index }) => [name, index]));
  const kept: Record<number, T> = {};
  const lost: string[] = [];
  for (const { name, index } of roster(before)) {
    const [value, position] = [byIndex[index], positions.get(name)];
    if (value === undefined) continue;
    if (position === undefined) lost.push(name);
    else kept[position] = value;
  }
  return { kept, lost };
}
