/** The nodes and services that calls of the control API name, and their states. */

import { CodedError } from "../../core/errors.ts";
import { apiUrlOf } from "../../model/backend/binding.ts";
import type { Capability } from "../../model/backend/capability.ts";
import type { NetworkStatus } from "../../model/control-calls.ts";
import { serviceNames } from "../../model/service.ts";
import { kindName } from "../../model/traits.ts";
import { nearestOrAll } from "../../plan/nearest.ts";
import { shown } from "../../plan/shown.ts";
import { finalHeight, viewOf } from "../steps/nodes/views.ts";
import type { StepTools } from "../steps/tools.ts";
import type { NodeRef } from "../steps/wallets/arguments.ts";

type Reason = "REQUEST" | "DENIED" | "UNKNOWN" | "STATE" | "SIZE" | "ENDED" | "FAILED";
type State = NetworkStatus["nodes"][number]["state"];

export function refusal(reason: Reason, message: string, hint?: string): CodedError {
  return new CodedError(`NR-CONTROL-${reason}`, message, hint === undefined ? {} : { hint });
}

export function checkKnown(noun: string, name: string, known: readonly string[]): void {
  if (known.includes(name)) return;
  const hint = known.length === 0 ? "The scenario has none." : nearestOrAll(name, known);
  throw refusal("UNKNOWN", `there is no ${noun} ${shown(name)}`, hint);
}

export class Members {
  readonly nodes: readonly string[];
  readonly all: readonly string[];
  readonly paused = new Set<string>();
  readonly #tools: StepTools;

  constructor(tools: StepTools) {
    const { plan } = tools.ctx;
    this.#tools = tools;
    this.nodes = plan.topology.nodes.map(({ name }) => name);
    this.all = [...this.nodes, ...serviceNames(plan)];
  }

  /** @throws CodedError NR-CONTROL-UNKNOWN */
  stateOf(name: string): State {
    checkKnown(this.all.length > this.nodes.length ? "node or service" : "node", name, this.all);
    if (this.#tools.ctx.cluster.node(name).state === "stopped") return "stopped";
    return this.paused.has(name) ? "paused" : "running";
  }

  /** @throws CodedError NR-CONTROL-STATE unless the member is in one of these states */
  require(verb: string, name: string, ...states: readonly State[]): void {
    const state = this.stateOf(name);
    if (states.includes(state)) return;
    const hints = { running: "Leave this call out.", paused: "Resume it first.", stopped: "Start it first." };
    throw refusal("STATE", `can't ${verb} ${name}, because it is ${state}`, hints[state]);
  }

  /** @throws CodedError NR-CONTROL-STATE if this network can't take a fault */
  requireAble(capability: Capability): void {
    const { ctx, able } = this.#tools;
    if (able.includes(capability)) return;
    const { deployer, nodeKind } = ctx.plan;
    const message = `this network of ${kindName(nodeKind)} nodes on the backend ${deployer} lacks ${capability}`;
    throw refusal("STATE", message, "Add the fault to the scenario's .allowFaults(...), or use another backend.");
  }

  /** Returns the blockchain nodes with these names, which must be running. Without names, returns all running nodes. */
  answering(verb: string, names?: readonly string[]): readonly [NodeRef, ...NodeRef[]] {
    for (const name of names ?? []) {
      checkKnown("node", name, this.nodes);
      this.require(verb, name, "running");
    }
    const chosen = [...new Set(names ?? this.nodes.filter((name) => this.stateOf(name) === "running"))];
    const [first, ...others] = chosen.map((name) => ({ name, isRunning: true }));
    if (!first) throw refusal("STATE", "all nodes are stopped or paused", "Start or resume one.");
    return [first, ...others];
  }

  describe(): NetworkStatus["nodes"] {
    const tools = this.#tools;
    return this.all.map((name) => {
      const view = viewOf(tools, name);
      const chain =
        "tip" in view
          ? { height: view.height, finalHeight: finalHeight(tools, view), tip: view.tip }
          : { height: null, finalHeight: null, tip: null };
      return { name, state: this.stateOf(name), api: apiUrlOf(tools.ctx.cluster.node(name).bound), ...chain };
    });
  }
}
