/** Tells what a scenario does, as the steps that a person would follow. */

import { formatDuration } from "../../core/duration.ts";
import { listedActions } from "../../model/actions.ts";
import { names } from "../../model/evidence/text.ts";
import { hasSteps, isSteps } from "../../model/steps.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import type { WrittenComponent, WrittenDocument } from "../../plan/written.ts";
import { faultHas, kindOf } from "../../workloads/faults/kinds.ts";
import { FIRST_WAIT_MS } from "../../workloads/faults/moments.ts";
import type { FaultOptions } from "../../workloads/faults/options.ts";
import { chaosOf, isChaos } from "../generate/document.ts";
import { ownOptions, searched } from "../generate/workloads.ts";
import { networkText, optionsText, valueText } from "./network-in-words.ts";

const PICKS = {
  one: "one node",
  minority: "a minority of the nodes",
  majority: "a majority of the nodes",
  all: "all nodes",
  leaders: "the newest leader",
  share: "a share of the nodes",
};

const MOMENTS: Readonly<Record<NonNullable<FaultOptions["when"]>, string>> = {
  downloading: "while it downloads the chain",
  proposed: "just after it has made a block",
  finalized: "as soon as it has a final block",
  "epoch-change": "at a change of epoch",
  stopping: "while it shuts down",
  writing: "while it writes to its disk",
};

/** A longer list of actions becomes one step, because it would bury the faults. */
const MAX_TOLD = 12;

interface Step {
  readonly atMs: number;
  readonly text: string;
}

/**
 * Returns one sentence, without a full stop, for the network and for each workload, action and fault, in their order.
 * They name every setting that differs from its default.
 * @param check the name of the check that failed. With it, a last sentence says when and how the run is judged
 */
export function stepsInWords(document: WrittenDocument, check?: string): string[] {
  const steps = [
    ...document.workloads.filter((one) => !isChaos(one)).flatMap(stepsOfWorkload),
    ...chaosOf(document).faults.map(stepOfFault),
    ...(chaosOf(document).restart ? [{ atMs: 0, text: "restart nodes at random times" }] : []),
  ];
  return [
    networkText(document),
    ...steps.toSorted((a, b) => a.atMs - b.atMs).map(({ text }) => text),
    ...(check === undefined ? [] : endText(document, check)),
  ].map((text) => text.charAt(0).toUpperCase() + text.slice(1));
}

function endText(document: WrittenDocument, check: string): string[] {
  const { durationMs, expectations } = document;
  const limits = optionsText(expectations.find(({ name }) => name === check)?.options ?? {});
  const parts = [
    // Don't mention a duration for a scenario with steps, because it ends when its steps do.
    ...(durationMs === null || hasSteps(document)
      ? []
      : [`let it run until ${formatDuration(durationMs)} and then until the chain has settled`]),
    ...(limits === "" ? [] : [`check ${check}${limits}`]),
  ];
  return parts.length > 0 ? [parts.join(", and ")] : [];
}

function stepsOfWorkload(workload: WrittenComponent): Step[] {
  if (isSteps(workload)) return [{ atMs: 0, text: "run the scenario's own steps" }];
  if (workload.custom) return [{ atMs: 0, text: `run the workload ${workload.name}${optionsText(workload.options)}` }];
  const { about, list } = searched(workload);
  const actions = listedActions(workload.options);
  if (!actions || !list) return [{ atMs: 0, text: about + trafficText(workload) }];
  if (actions.length > MAX_TOLD) {
    const lastMs = actions.findLast(({ atMs }) => atMs !== undefined)?.atMs;
    const period = lastMs ? `during the first ${formatDuration(1_000 * Math.ceil(lastMs / 1_000))}, ` : "";
    return [
      {
        atMs: 0,
        text: `${period}send the ${actions.length} ${workload.name.replace("-", " ")} that the scenario lists`,
      },
    ];
  }
  let latestMs = 0;
  return actions.map((action) => {
    latestMs = action.atMs ?? latestMs;
    return { atMs: latestMs, text: timed(action.atMs, list.inWords(action)) };
  });
}

function trafficText(workload: WrittenComponent): string {
  const { rate, per, ...others } = ownOptions(workload);
  if (rate === undefined && per === undefined) return optionsText(others);
  const unit = per ?? (isWorkloadThat("sendsOddRequests")(workload) ? "second" : "block");
  return `, ${valueText(rate ?? 1)} per ${valueText(unit)}${optionsText(others)}`;
}

function stepOfFault(fault: FaultOptions): Step {
  const { atMs, everyMs, maxDelayMs, when } = fault;
  const size = kindOf(fault).size?.(fault);
  const lasts = "forMs" in fault ? ` for ${formatDuration(fault.forMs)}` : "";
  const details = [
    ...(size ? [size] : []),
    ...("to" in fault ? [`to ${fault.to}`] : []),
    ...("oneWay" in fault && fault.oneWay ? ["in one direction"] : []),
  ];
  const text = [
    whatHappens(fault) + (details.length > 0 ? ` (${details.join(", ")})` : "") + lasts,
    ...(when ? [MOMENTS[when]] : []),
    ...(faultHas(fault.kind, "fillsDisk") ? ["and end that with a restart"] : []),
    ...(everyMs ? [`every ${formatDuration(everyMs)}`] : maxDelayMs ? ["at random times"] : []),
  ].join(", ");
  return { atMs: atMs ?? 0, text: when && atMs === FIRST_WAIT_MS ? text : timed(atMs, text) };
}

function whatHappens(fault: FaultOptions): string {
  const { kind, targets } = fault;
  if ("groups" in fault && fault.groups) {
    return `split the network into ${fault.groups.map((side) => side.join(" and ")).join(" | ")}`;
  }
  if ("links" in fault && fault.links)
    return kindOf({ kind }).words(names(fault.links.map((ends) => ends.join(" with "))));
  return kindOf({ kind }).words(Array.isArray(targets) ? names(targets) : PICKS[targets.pick]);
}

function timed(atMs: number | null | undefined, text: string): string {
  return atMs ? `at ${formatDuration(atMs)}, ${text}` : text;
}
