import * as v from "valibot";
import { CodedError } from "../../lib/core/errors.ts";
import { type AnswerOf, type BodyOf, type CallName, CONTROL_CALLS } from "../../lib/model/control-calls.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { Controller } from "../../lib/workloads/control/controller.ts";
import { type Steps, toolsOf } from "../../lib/workloads/steps/steps.ts";
import type { FastTime } from "../../lib/workloads/steps/tools.ts";
import { simulate } from "./simulate.ts";

export interface ControlledNetwork {
  readonly seed?: string;
  readonly layout?: "full" | "star" | "chain";
  readonly nodes?: number;
  readonly k?: number;
  readonly f?: number;
  readonly maySplit?: boolean;
}

/** The control API as a user's command sees it. A string in place of the body names the node in the call's path. */
export interface Client {
  call<Name extends CallName>(call: Name, body?: BodyOf<Name> | string): Promise<AnswerOf<Name>>;
  /** Returns the error of a call; undefined if it succeeds. */
  errorOf<Name extends CallName>(call: Name, body?: BodyOf<Name> | string): Promise<CodedError | undefined>;
  /** Returns true while a call is fast-forwarding the clock. */
  isSkipping(): boolean;
  readonly steps: Steps;
}

/** Simulates `up --clock fast -- COMMAND`. Virtual time never waits, so `skip` only counts the open skips. */
export function simulateControl(network: ControlledNetwork, command: (client: Client) => Promise<void>) {
  const { seed = "control", layout = "full", nodes = 3, k = 15, f = 0.4, maySplit = false } = network;
  let skips = 0;
  const fastTime: FastTime = {
    holdRealPace: async () => ({ [Symbol.dispose]: () => undefined }),
    skip(work) {
      skips++;
      return work().finally(() => skips--);
    },
    apart: (work) => work(),
  };
  const run = (steps: Steps) => {
    const tools = { ...toolsOf(steps), fastTime };
    return tools.step({ title: "run the tests", nodes: [], isGroup: true, isCommand: true }, async () => {
      const controller = new Controller(tools, { runId: "sim-test", maySplit });
      const call: Client["call"] = async (name, given) => {
        const [node, body] = typeof given === "string" ? [given, {}] : ["", given ?? {}];
        const read = v.parse(CONTROL_CALLS[name].body, body);
        return (await controller.call(name, node, read, new AbortController().signal)) as never;
      };
      const errorOf: Client["errorOf"] = (name, given) =>
        call(name, given).then(
          () => undefined,
          (thrown: unknown) => (thrown instanceof CodedError ? thrown : Promise.reject(thrown)),
        );
      await command({ call, errorOf, isSkipping: () => skips > 0, steps });
      await controller.close(true);
    });
  };
  const written = scenario("net")
    .topologyWith((t) => {
      const linked = { full: () => t.networkFull(), star: () => t.networkStar(), chain: () => t.networkChain() };
      return linked[layout]().validators(nodes).slotDuration("2s").activeSlotCoeff(f).securityParam(k);
    })
    .wallet("alice", { notes: [100_000, 100_000] })
    .wallet("bob")
    .wallet("carol")
    .allowFaults("partition", "delay")
    .withRunDuration("6h")
    .steps(run)
    .build();
  return simulate(written, { seed });
}
