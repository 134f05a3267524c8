import * as v from "valibot";
import { formatDuration } from "../../core/duration.ts";
import { DISK_FAULTS } from "../../model/backend/capability.ts";
import { foldFaults } from "../../model/evidence/folds/faults.ts";
import { NO_LEADER } from "../../model/evidence/folds/leaders.ts";
import { programsIn } from "../../model/programs.ts";
import { STEPS } from "../../model/steps.ts";
import { isExpectationThat, kindName } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { checkCuts, checkSilence } from "../faults/checks/cuts.ts";
import { checkNames } from "../faults/checks/faults.ts";
import { readOneChoice } from "../faults/fields.ts";
import { missingFor, whyNoChange } from "../faults/fit.ts";
import type { FaultTimes, Field } from "../faults/kind.ts";
import { FAULT_KINDS, type FaultInputs, type FaultName, faultHas, faultMethod, kindOf } from "../faults/kinds.ts";
import { withServices } from "../faults/members.ts";
import { type FaultOptions, FaultSchema } from "../faults/options.ts";
import { FaultRun, type Meanwhile } from "../faults/run/fault-run.ts";
import { linkFaultsOf } from "../faults/run/links.ts";
import { newestLeader } from "../faults/run/workload.ts";
import { occurrence, type PlannedFault } from "../faults/schedule.ts";
import { checkServiceLinks, checkServiceTargets } from "../faults/services.ts";
import { checkKeys } from "./check.ts";
import { argument, StepFailure, strictMethods, wrongUse } from "./failure.ts";
import { Launch } from "./nodes/launch.ts";
import { isStepNode } from "./nodes/node.ts";
import { settingsWith, startsOf } from "./nodes/start-options.ts";
import type { StartOptions, StepNode } from "./nodes/step-node.ts";
import { nodesText, runningNode } from "./nodes/views.ts";
import { isStepService, type StepService } from "./service.ts";
import type { StepTools } from "./tools.ts";

/** Widens the type of a fault's options, so that they accept node objects wherever they accept node names. */
type WithNodes<T> = T extends string
  ? T | StepNode | StepService
  : T extends readonly unknown[]
    ? { [I in keyof T]: WithNodes<T[I]> }
    : T;
type InStep<Options> = {
  [Name in keyof Options as Exclude<Name, keyof FaultTimes>]: Name extends "targets" | "groups" | "links" | "rollback"
    ? WithNodes<Options[Name]> | StepNode
    : Options[Name];
};

/** Injects a fault, verifies it, ends it and waits until the nodes have recovered. */
type Inject<Options> = (options?: InStep<Options>) => Promise<void>;
/** @param meanwhile steps that run once the fault has taken effect. It lasts until they end, and at least `for` */
type Hold<Options> = (options?: InStep<Options>, meanwhile?: () => Promise<unknown>) => Promise<void>;

/** The faults of `chaosWith`, with the same options except for their times. */
export type StepFaults = {
  readonly [Method in keyof FaultInputs]: "for" extends keyof FaultInputs[Method]
    ? Hold<FaultInputs[Method]>
    : Inject<FaultInputs[Method] & (Method extends "join" ? Pick<StartOptions, "peers"> : unknown)>;
};

/** A custom workload that injects faults directly, without steps. */
interface Owner {
  readonly name: string;
  /** Gets each fault as it begins. */
  readonly runs: FaultRun[];
}

export function stepFaults(tools: StepTools, owner?: Owner): StepFaults {
  let count = 0;
  const method =
    (kind: FaultName) =>
    (written: object = {}, meanwhile?: () => Promise<unknown>) => {
      const id = `${owner?.name ?? STEPS} ${++count}`;
      const options = readFault(tools, kind, written);
      const faults = drawFaults(tools, id, options);
      // Without `for`, only the steps decide how long the fault lasts.
      const isOpen = meanwhile !== undefined && !("for" in written) && !faultHas(kind, "endsByItself");
      if (!isOpen) refuse(tooLong(tools, faults));
      const nodes = [...new Set(faults.flatMap(({ targets }) => targets))];
      const time = !isOpen && "forMs" in options ? ` for ${formatDuration(options.forMs)}` : "";
      const title = `inject ${kind} of ${nodes.length > 0 ? nodesText(nodes) : "the newest leader"}${time}`;
      return tools.step({ title, nodes, isGroup: meanwhile !== undefined }, async () => {
        for (const [i, fault] of faults.entries()) {
          if (i > 0 && "pauseMs" in options) await tools.ctx.clock.sleep(options.pauseMs, tools.ctx.signal);
          if (kindOf(fault).joins) admit(tools, fault.targets, written);
          await inject(tools, fault, meanwhile && { run: meanwhile, isOpen }, owner);
        }
      });
    };
  const kinds = Object.keys(FAULT_KINDS) as FaultName[];
  return strictMethods(
    Object.fromEntries(kinds.map((kind) => [faultMethod(kind), method(kind)])),
  ) as unknown as StepFaults;
}

function readFault(tools: StepTools, kind: FaultName, written: object): FaultOptions {
  const { nodeKind, plan } = tools.ctx;
  const call = `faults.${faultMethod(kind)}`;
  const { needs, fields, joins, checkWritten, check } = kindOf({ kind });
  if (!needs.every((need) => nodeKind.program.capabilities.includes(need))) {
    throw wrongUse(
      `${kindName(nodeKind.name)} nodes can't take the fault ${kind}`,
      "Remove it, or use another node kind.",
    );
  }
  // Link, clock and disk faults must be declared in the scenario. They may need proxies or packet filters, which can
  // only be set up before the network starts.
  if (
    needs.some((need) => (/^(link|clock)\./.test(need) || DISK_FAULTS.includes(need)) && !tools.needs.includes(need))
  ) {
    throw wrongUse(
      `the network was not prepared for ${call}`,
      `Add .allowFaults("${faultMethod(kind)}") to the scenario.`,
    );
  }
  checkKeys(call, written, [...Object.keys(fields), ...(joins ? ["peers"] : [])]);
  argument(readOneChoice(call, written));
  const entries = Object.entries<Field>(fields).flatMap(([name, { key, read, schema }]) => {
    const given = (written as Readonly<Record<string, unknown>>)[name];
    if (given !== undefined) return [[key, argument(read(`${call} ${name}`, withNames(given)))]];
    if (schema.type === "optional") return [];
    throw wrongUse(`${call}: ${name} is missing`, `Add the option ${name}.`);
  });
  const options = v.parse(FaultSchema, { kind, ...Object.fromEntries(entries) });
  const { nodes } = plan.topology;
  const ofServices = checkServiceTargets(options, plan.services);
  refuse([...(ofServices ?? []), ...checkNames(options, nodes, plan.services), ...checkServiceLinks(options, plan)]);
  refuse([
    ...(checkWritten?.(options, ofServices ? withServices(nodes, plan.services) : nodes) ?? []),
    ...(check?.(options, plan) ?? []),
  ]);
  return options;
}

function withNames(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withNames);
  return isStepNode(value) || isStepService(value) ? value.name : value;
}

function refuse([first]: readonly ValidationError[]): void {
  if (first) throw wrongUse(first.message, first.hint);
}

/** Chooses the targets among the nodes that run now. */
function drawFaults({ ctx }: StepTools, id: string, options: FaultOptions): readonly PlannedFault[] {
  const { nodes } = ctx.plan.topology;
  const stopped = ctx.cluster.nodes().filter(({ state }) => state === "stopped");
  const absent = new Set(stopped.map(({ planned }) => planned.name));
  const drawn = occurrence(options, id, 0, { nodes, absent, programs: programsIn(ctx.cluster) }, ctx.random(id));
  return drawn.map(({ sequence: _sequence, ...fault }, i) => {
    return { ...fault, fault: drawn.length === 1 ? id : `${id}.${i + 1}` };
  });
}

function tooLong({ ctx: { nodeKind, plan } }: StepTools, faults: readonly PlannedFault[]): readonly ValidationError[] {
  if (plan.expectations.some(isExpectationThat("expectsForks"))) return [];
  return [...checkSilence(faults, plan, nodeKind), ...checkCuts(faults, plan, nodeKind)];
}

/** Gives the nodes that are about to join the same peers as `node.start` would. */
function admit(tools: StepTools, targets: readonly string[], options: Pick<StartOptions, "peers">): void {
  for (const name of targets.filter((target) => tools.ctx.cluster.node(target).state === "stopped")) {
    const settings = settingsWith(tools, "faults.join", name, options);
    startsOf(tools, "faults.join").choose(name, settings);
    new Launch(tools, name, settings).join();
  }
}

async function inject(
  tools: StepTools,
  drawn: PlannedFault,
  meanwhile: Meanwhile | undefined,
  owner?: Owner,
): Promise<void> {
  const { ctx, leftDown, recovery } = tools;
  const planned = drawn.targets.length > 0 ? drawn : { ...drawn, targets: [await leader(tools, drawn)] };
  const { fault, kind, options, targets } = planned;
  const down = ctx.cluster.nodes().filter(({ state }) => state === "stopped");
  const stopped = new Set(down.map((node) => node.planned.name));
  const { joins } = kindOf(planned);
  const missing = joins ? null : missingFor(planned, { stopped, toJoin: new Set() }, ctx.plan.topology.nodes);
  for (const name of missing ?? []) runningNode(tools, name);
  if (missing) throw wrongUse(`no link of this ${kind} has a running node at both ends`, "Start the nodes first.");
  const same = whyNoChange(planned, programsIn(ctx.cluster));
  if (same !== null) throw wrongUse(`faults.${kind}: ${same}`, "Choose other nodes or another program.");
  ctx.events.emit("fault.planned", {
    fault,
    kind,
    target: targets.join(", "),
    at: ctx.clock.now(),
    ...(owner ? { by: owner.name } : { inStep: true }),
  });
  const act = kindOf(planned).act(options, targets, linkFaultsOf(ctx.cluster), planned.program);
  // A node that the steps have stopped can't recover.
  const affected: typeof act.affected = (now) =>
    recovery?.isPossible() === false ? [] : act.affected(now).filter((name) => !leftDown.has(name));
  const judged = {
    ...act,
    affected,
    get backlogMs() {
      return (act.backlogMs ?? 0) + (recovery?.extraMs() ?? 0);
    },
  };
  const run = new FaultRun(planned, judged, () => new Set(), meanwhile);
  owner?.runs.push(run);
  await run.run(ctx);
  const life = foldFaults(tools.recorded).find((one) => one.fault === fault);
  if (life?.state === "ineffective" && planned.program !== undefined) {
    throw new StepFailure({ nodes: [...targets], expected: `the nodes to run ${planned.program}`, seen: life.seen });
  }
  if (life?.state !== "unhealed") return;
  throw new StepFailure({ nodes: [...targets], expected: `the nodes to recover from the ${kind}`, seen: life.seen });
}

async function leader({ ctx }: StepTools, { kind, options }: PlannedFault): Promise<string> {
  if (!options || Array.isArray(options.targets) || options.targets.pick !== "leaders") {
    throw wrongUse(`no running node can be the target of this ${kind}`, "Name its targets.");
  }
  const name = await newestLeader(ctx);
  if (name === null) throw wrongUse(`the leader of the newest block is unknown (${NO_LEADER})`, "Name the targets.");
  return name;
}
