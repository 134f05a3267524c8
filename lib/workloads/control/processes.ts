/** The calls that stop, pause and start nodes and services. */

import { waitFor } from "../../core/wait.ts";
import type { BodyOf } from "../../model/control-calls.ts";
import { doneIf, orNotYet } from "../faults/run/processes.ts";
import { lifecycle } from "../steps/nodes/lifecycle.ts";
import { viewOf } from "../steps/nodes/views.ts";
import { stepService } from "../steps/service.ts";
import type { StepTools } from "../steps/tools.ts";
import { checkKnown, type Members } from "./members.ts";

const EFFECT_MS = 60_000;
const LOOK_MS = 10;

export class Processes {
  readonly #tools: StepTools;
  readonly #members: Members;

  constructor(tools: StepTools, members: Members) {
    this.#tools = tools;
    this.#members = members;
  }

  async change(verb: "stop" | "kill" | "start" | "restart", name: string): Promise<void> {
    const members = this.#members;
    if (verb === "start") members.require(verb, name, "stopped");
    else members.require(verb, name, "running", "paused");
    members.requireAble(verb === "kill" ? "node.kill" : "node.stop");
    const member = members.nodes.includes(name) ? lifecycle(this.#tools, name) : stepService(this.#tools, name);
    await member[verb]().finally(() => members.paused.delete(name));
  }

  async pause(name: string): Promise<void> {
    const { ctx, leftDown } = this.#tools;
    this.#members.require("pause", name, "running");
    this.#members.requireAble("node.pause");
    await this.#tools.step({ title: `pause ${name}`, nodes: [name] }, async () => {
      // Mark the node as deliberately down, so that healing the links doesn't wait for it to recover.
      leftDown.add(name);
      this.#members.paused.add(name);
      await this.#tools.control.pause(name, ctx.signal);
      await this.#until(`${name} to be frozen`, async () =>
        doneIf((await ctx.cluster.observe(name)).paused, "its process still runs"),
      );
    });
  }

  async resume(name: string): Promise<void> {
    const { ctx, leftDown } = this.#tools;
    this.#members.require("resume", name, "paused");
    await this.#tools.step({ title: `resume ${name}`, nodes: [name] }, async () => {
      await this.#tools.control.resume(name, ctx.signal);
      leftDown.delete(name);
      this.#members.paused.delete(name);
      await this.#until(`${name} to answer`, () => orNotYet(ctx.signal, () => this.#answers(name)));
    });
  }

  /** Forwards an attached run's action to the backend, and returns as soon as the backend has performed it. */
  async act(name: string, { act }: BodyOf<"act">): Promise<void> {
    const { control, ctx, leftDown } = this.#tools;
    const members = this.#members;
    members.stateOf(name);
    if (typeof act === "object") {
      // Refuse services here: the backend would keep the offset, and every later change of links would then fail.
      checkKnown("node", name, members.nodes);
      members.requireAble("clock.offset");
    }
    const verb = typeof act === "object" ? "shift the clock of" : act;
    // An action that doesn't fit the node's state is the caller's mistake.
    const about = { title: `${verb} ${name} for an attached run`, nodes: [name], call: "asks" } as const;
    await this.#tools.step(about, async () => {
      if (typeof act === "object") return await control.setClockOffset(name, act.clockOffsetMs, ctx.signal);
      await control[act](name, ctx.signal);
      members.paused[act === "pause" ? "add" : "delete"](name);
      leftDown[members.stateOf(name) === "running" ? "delete" : "add"](name);
    });
  }

  async #answers(name: string) {
    const { cluster, health, signal } = this.#tools.ctx;
    const node = cluster.node(name);
    if (node.state === "stopped") return doneIf(false, `it has ended: ${node.why}`);
    if (!this.#members.nodes.includes(name)) {
      const lacking = await cluster.service(name).lacks(signal);
      return doneIf(lacking === null, lacking ?? "");
    }
    await health.answer(node, signal);
    const view = viewOf(this.#tools, name);
    return "holds" in view && !this.#tools.ctx.nodeKind.service ? doneIf(false, view.seen) : doneIf(true, "");
  }

  async #until(what: string, look: () => Promise<ReturnType<typeof doneIf>>): Promise<void> {
    const { clock, signal } = this.#tools.ctx;
    await waitFor({ clock, signal, what, look, timeoutMs: EFFECT_MS, intervalMs: LOOK_MS });
  }
}
