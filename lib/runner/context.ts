import * as v from "valibot";
import { copyOf } from "../core/copy.ts";
import { CodedError, errorText } from "../core/errors.ts";
import { randomStream } from "../core/random.ts";
import { NO_GENESIS } from "../model/chain/genesis.ts";
import { EVENT_SCHEMAS, type EventData, type EventSink, type EventType } from "../model/events/events.ts";
import type { NodeChain } from "../model/node/node-chain.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { BoundNodes, NodeAccess } from "../model/node/node-program.ts";
import type { RunContext, RunningKind } from "../model/run-context.ts";
import type { SignAhead } from "../model/sign-ahead.ts";
import { nearestOrAll } from "../plan/nearest.ts";
import { isPlainObject } from "../plan/read.ts";
import { shown } from "../plan/shown.ts";
import { guardListeners } from "./own-listeners.ts";
import { withRecordedControl } from "./recorded-control.ts";
import type { Network, Run } from "./run.ts";
import { prometheusAt } from "./telemetry/prometheus.ts";

/** Placeholder chain properties, which custom code sees if the nodes have no blockchain. */
const NO_CHAIN: NodeChain = {
  predictableMessageIds: false,
  slotStepMs: 1,
  occupancy: () => 0,
  da: () => null,
  genesis: () => NO_GENESIS,
};

/**
 * Returns `ctx.nodeKind`. It also has the members of `program` and `chain` at its top level, for older scenario files.
 */
function runningKind(
  kind: NodeKind,
  { connect, blobCode, chainLedger, identityOf }: NodeAccess & Pick<BoundNodes, "identityOf">,
): RunningKind {
  const { prepare: _prepare, attach: _attach, ...program } = kind.program;
  return {
    ...program,
    ...(kind.chain ?? NO_CHAIN),
    ...kind,
    connect,
    ...(blobCode && { blobCode: () => blobCode }),
    ...(chainLedger && { chainLedger }),
    ...(identityOf && { identityOf }),
  };
}

/**
 * Creates the context of one workload or expectation, with its own random streams and metrics.
 * @param isSteps true for steps, which record events as built-in workloads do
 */
export function contextFor(
  run: Run,
  network: Network,
  driveEnds: number,
  component: string,
  signal: AbortSignal,
  isSteps = false,
): RunContext {
  const { clock, fetch, nodeKind, plan, recorder, runId } = run;
  const { chainStart, cluster, feed, health, wallets } = network;
  const own = [...plan.workloads, ...plan.expectations].filter(({ name }) => name === component);
  const declared = own.flatMap(({ metrics }) => metrics ?? []);
  const isObserver = own.length === 0 && component === run.observer?.name;
  const custom = own.every((each) => each.custom) && !isSteps && !isObserver;
  const isWorkload = plan.workloads.some(({ name }) => name === component);
  const queryUrl = plan.observability?.metricsQueryUrl;
  let shell: RunContext["$"] | undefined;
  return {
    // Custom code gets a copy, so that it can't change the plan that expectations are judged against.
    plan: custom ? copyOf(plan) : plan,
    events: custom ? customEvents(component, recorder) : recorder,
    ...(!custom && { recorded: recorder.events }),
    nodeKind: runningKind(nodeKind, network.access),
    wallAtStart: run.wallAtStart,
    chainStart,
    driveEnds,
    ...(custom
      ? guardListeners(
          { cluster: withRecordedControl(run, cluster, { by: component }), feed },
          { name: component, isWorkload },
          recorder,
        )
      : { cluster, feed }),
    health,
    wallets,
    signal,
    clock: {
      now: () => clock.now(),
      sleep(ms, sleepSignal) {
        // Reject a duration that isn't a number. That mistake is easy to make, because scenario files otherwise use
        // strings.
        if (typeof ms !== "number" || Number.isNaN(ms)) {
          throw new TypeError(`ctx.clock.sleep(${shown(ms)}): pass a number of milliseconds`);
        }
        const sleep = () => clock.sleep(ms, sleepSignal);
        // If the signal has already aborted, wait 1 ms before rejecting. Otherwise a loop that catches the abort and
        // sleeps again would block everything else.
        return custom && sleepSignal?.aborted ? clock.sleep(1).then(sleep) : sleep();
      },
    },
    get $() {
      shell ??= run.shell(signal, loopbackHosts(network));
      return shell;
    },
    telemetry: { prometheus: fetch && queryUrl ? prometheusAt(queryUrl, { fetch, clock, runId, signal }) : null },
    ...signingAhead(run),
    metric: (name, value, node) => {
      if (!declared.includes(name))
        throw new TypeError(`ctx.metric(${shown(name)}): ${undeclared(component, name, declared)}`);
      if (!Number.isFinite(value)) {
        throw new TypeError(`ctx.metric(${shown(name)}, ${shown(value)}): a sample must be a finite number`);
      }
      recorder.emit("metric.recorded", { by: component, name, value, ...(node !== undefined && { node }) });
    },
    random: (name) => randomStream(plan.seed, component, name),
  };
}

/** End the signing thread with the run, even if the workload that started it never stops. */
function signingAhead({ signAhead, teardown }: Run): Pick<RunContext, "signAhead"> {
  if (!signAhead) return {};
  return {
    signAhead(rows) {
      let started: SignAhead | undefined;
      teardown.pushWork("the transaction signer", async () => started?.close());
      started = signAhead(rows);
      return started;
    },
  };
}

function undeclared(component: string, name: string, declared: readonly string[]): string {
  if (declared.length === 0) return `${component} declares no metrics; add metrics: [${shown(name)}]`;
  return `${component} declares no such metric. ${nearestOrAll(String(name), declared)}`;
}

/** Events that custom code may emit. Only the run itself may record the others. */
const CUSTOM_EVENTS: Readonly<Partial<Record<EventType, v.GenericSchema>>> = {
  observation: v.strictObject(EVENT_SCHEMAS.observation.entries),
  warning: v.strictObject(EVENT_SCHEMAS.warning.entries),
};

/**
 * Returns a sink for the events of a custom workload or expectation. It refuses data that would read back differently,
 * because a recheck would mistake such a line for tampering.
 */
function customEvents(component: string, events: EventSink): EventSink {
  return {
    emit<T extends EventType>(type: T, data: EventData<T>): void {
      const refuse = (why: string) =>
        new CodedError("NR-RUN-EMIT", `ctx.events.emit(${shown(type)}) of ${component}: ${why}`, {
          hint: `Write emit("observation", { by: "${component}", data: { ... } }); record samples with ctx.metric(name, value).`,
        });
      const schema = Object.hasOwn(CUSTOM_EVENTS, type) ? CUSTOM_EVENTS[type] : undefined;
      if (!schema) throw refuse(`custom code may emit only ${Object.keys(CUSTOM_EVENTS).join(" and ")}`);
      let read: unknown;
      try {
        read = readBack(data);
      } catch (thrown) {
        throw refuse(errorText(thrown));
      }
      const [issue] = v.safeParse(schema, read).issues ?? [];
      if (issue) throw refuse(`${v.getDotPath(issue) ?? "its data"}: ${issue.message}`);
      events.emit(type, read as EventData<T>);
    },
  };
}

/**
 * Returns the data after a round trip through JSON. Undefined properties are dropped, which is harmless.
 * @throws TypeError for a value that JSON would change
 */
function readBack(data: unknown): unknown {
  const text = JSON.stringify({ data }, function (this: Readonly<Record<string, unknown>>, key, value: unknown) {
    const given = this[key]; // For a Date, `value` is already a string.
    const isAbsent = given === undefined && !Array.isArray(this);
    if (isAbsent || isJson(given)) return value;
    throw new TypeError(`${key} is ${shown(given)}, which JSON can't represent`);
  });
  return (JSON.parse(text) as { readonly data?: unknown }).data;
}

function isJson(value: unknown): boolean {
  if (typeof value === "object") return value === null || Array.isArray(value) || isPlainObject(value);
  return typeof value === "string" || typeof value === "boolean" || Number.isFinite(value);
}

/** Returns the loopback hosts of nodes and services. They bypass the proxy, which attached nodes may need. */
function loopbackHosts({ access }: Network): readonly string[] {
  return [...access.binding.nodes, ...(access.binding.services ?? [])]
    .map((node) => (node.reach ?? node).host)
    .filter((host) => host.startsWith("127."));
}
