import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { checkNames, checkWithout } from "../../plan/checks/expectations.ts";
import { checkFunds, checkNodeCount, checkNodeIndices } from "../../plan/checks/network.ts";
import { knownWorkloads } from "../../plan/components.ts";
import { within } from "../../plan/problem.ts";
import { roster } from "../../plan/topology/topology.ts";
import type { Draft } from "./draft.ts";
import { checkMarks } from "./marks.ts";
import { checkStepsJudged } from "./steps.ts";
import { BUILT_IN_WORKLOADS } from "./workloads.ts";

export const BUILT_IN = { workloads: BUILT_IN_WORKLOADS, expectations: BUILT_IN_EXPECTATIONS };

/**
 * Finds the problems of a scenario that don't depend on the backend. Skips checks that need a value that was already
 * rejected.
 */
export function checkDocument(draft: Draft): ValidationError[] {
  const { document } = draft;
  const { topology, wallets } = document;
  const accepted = (...paths: readonly string[]) => !paths.some((path) => draft.log.isRefused(path));
  const hasCounts = accepted("topology.validators", "topology.executors");
  return [
    ...(hasCounts ? [...checkNodeCount(topology), ...checkNodeIndices(topology)] : []),
    ...(accepted("wallets") ? checkFunds(wallets) : []),
    ...checkNames(document, BUILT_IN),
    ...checkWithout(document, BUILT_IN),
    ...checkStepsJudged(draft),
    ...checkMarks(draft),
    ...(accepted("nodeControl") ? checkNodeControl(draft) : []),
    ...knownWorkloads(document, BUILT_IN)
      .filter(({ kind }) => accepted(...kind.reads))
      .flatMap(({ path, kind, options }) =>
        within(
          path,
          kind.checkWritten(options, { nodes: roster(topology), services: document.services, wallets: wallets.count }),
        ),
      ),
  ];
}

function checkNodeControl({ document, customWorkloads }: Draft): ValidationError[] {
  if (document.nodeControl) return [];
  return document.workloads.flatMap(({ kind, name, custom }): ValidationError[] => {
    const needs = customWorkloads.get(name)?.needs ?? [];
    const own = needs.length > 0 ? `the workload ${name} needs ${needs.join(", ")}` : undefined;
    const who = custom ? own : BUILT_IN_WORKLOADS.get(kind)?.controlsNodes;
    if (who === undefined) return [];
    const message = `${who}, but node control is off`;
    return [{ code: "NR-PLAN-NODE-CONTROL", path: `workloads.${name}`, message, hint: "Call enableNodeControl()." }];
  });
}
