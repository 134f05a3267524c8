import type { History } from "../../expectations/diagnosis/history.ts";
import { counted, names, seconds } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import { hasSteps, isSteps } from "../../model/steps.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import { kindText } from "../../plan/topology/check-program.ts";
import type { RunRecord } from "../../runner/start.ts";
import { loadStages } from "../../workloads/traffic/transactions/load.ts";
import { transactionsIn } from "../../workloads/traffic/transactions/options.ts";
import { valueText } from "../metrics.ts";
import type { RunHeader } from "../reporter.ts";
import type { RunData } from "./data.ts";

type Words = Omit<RunData["description"][number], "name">;

/** Says what a run tested: its nodes, their software, the load, the faults, and when. */
export function descriptionOf(record: RunRecord, history: History): RunData["description"] {
  const parts = {
    Nodes: nodesOf(record.plan),
    Software: softwareOf(record, history),
    Load: loadOf(record.plan, history),
    Faults: faultsOf(history),
    When: timeOf(record),
  };
  return Object.entries(parts).map(([name, words]) => ({ name, ...words }));
}

function nodesOf({ topology, deployer, customNodeKind, services }: Plan): Words {
  const byRole = Map.groupBy(topology.nodes, ({ role }) => (customNodeKind ? "node" : role));
  const text = [...byRole, ...(services ? [["service", services] as const] : [])]
    .map(([role, { length }]) => counted(length, role))
    .join(", ");
  return { text, detail: `${topology.layout} layout, on ${deployer}` };
}

function softwareOf({ plan, report, program }: RunRecord & Pick<RunHeader, "program">, { nodes }: History): Words {
  const named = new Set(
    nodes.flatMap(({ programs = [] }) => programs.map(({ name, version }) => `${name} ${version}`)),
  );
  const found = (report && "nodeProgram" in report ? report.nodeProgram : undefined) ?? program;
  const text = kindText(plan.nodeKind, found);
  if (named.size > 0) return { text, detail: [...named].join(", ") };
  const detail = found ? `${found.program.split("/").at(-1)} ${found.version}` : "version not recorded";
  return { text, detail };
}

function loadOf(plan: Plan, { transactions, blobs }: History): Words {
  const sent = Object.entries({ transaction: transactions, blob: blobs }).flatMap(([noun, all]) => {
    const { length } = all.filter(({ sentAt }) => sentAt !== null);
    return length > 0 ? counted(length, noun) : [];
  });
  const detail = sent.length > 0 ? `${sent.join(", ")} sent` : "";
  const options = transactionsIn(plan);
  if (!options) {
    const others = plan.workloads
      .filter(({ kind }) => !isWorkloadThat("injectsFaults")({ kind }) && !isSteps({ kind }))
      .map(({ name }) => name);
    return { text: names(others) || (hasSteps(plan) ? "only steps" : "none"), detail };
  }
  const rates = loadStages(options).flatMap(({ rate, to }) => [rate, to]);
  const [least, most] = [Math.min(...rates), Math.max(...rates)];
  const from = options.limit ? "up to " : least < most ? `${valueText(least, "")} to ` : "";
  return { text: from + valueText(most, options.per === "block" ? "tx/block" : "tx/s"), detail };
}

function faultsOf({ faults }: History): Words {
  if (faults.length === 0) return { text: "none", detail: "" };
  const started = faults.filter(({ inForce }) => inForce !== null).length;
  const kinds = [...Map.groupBy(faults, ({ kind }) => kind)];
  return {
    text: `${started < faults.length ? `${started} of ` : ""}${counted(faults.length, "fault")}`,
    detail: kinds.map(([kind, { length }]) => (length > 1 ? `${length} × ${kind}` : kind)).join(", "),
  };
}

function timeOf({ events, plan }: RunRecord): Words {
  const wallTime = events.find((event) => event.type === "run.started")?.wallTime;
  // A simulation records no date, so that equal seeds give equal files.
  const text = wallTime ? `${wallTime.slice(0, 10)} ${wallTime.slice(11, 16)} UTC` : "in virtual time";
  return { text, detail: `for ${seconds(events.at(-1)?.t ?? 0)}${plan.clock ? " on the fast clock" : ""}` };
}
