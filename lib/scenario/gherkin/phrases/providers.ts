import { must } from "../../../core/errors.ts";
import { wrongUse } from "../../../workloads/steps/failure.ts";
import type { StepNode } from "../../../workloads/steps/nodes/step-node.ts";
import type { Cast } from "../cast.ts";
import { type Action, acting, onLogos, type Phrase, planning } from "../phrase.ts";
import { within } from "../sentence.ts";
import type { Stage } from "../stage.ts";
import { send } from "./payments.ts";

const TOOL = "logos-blockchain-tools-api";
/** The deadlines that the node's own tests use for a payment and for a provider's declaration, in seconds. */
const PAYMENT_SECONDS = 120;
const DECLARATION_SECONDS = 30;

export const PROVIDER_PHRASES: readonly Phrase[] = [
  planning("the first {int} nodes are declared as blend providers", setProviders),
  planning("no nodes are declared as blend providers", (cast) => setProviders(cast, 0)),

  ...onLogos(
    planning(
      "I send {int} transactions of {amount} LGO/LOGOS each from wallet {wallet} to blend core zk key of node {node}",
      (cast, count, amount, name, node) => {
        cast.fundsBlendKey = true;
        return async (stage) => {
          const from = stage.holder(name);
          for (let i = 0; i < count; i++) {
            const payment = await send(stage, from, stage.node(node).blendKey, 1, amount);
            await stage.steps.expect(payment).toBeIncluded({ on: from.home, ...within(PAYMENT_SECONDS) });
          }
        };
      },
    ),
    planning("I declare node {node} as blend core node via the API", (cast, name) => {
      return declareByApi(cast, name, !cast.fundsBlendKey);
    }),
    planning("I declare node {node} as blend core node via the API without a service note", (cast, name) =>
      declareByApi(cast, name, true),
    ),
    planning("I declare node {node} as blend core node via the CLI binary", (cast, name) => {
      cast.usesBlend = true;
      cast.needs.add("local");
      return (stage) => declareByTool(stage, stage.node(name));
    }),
    acting("blend core SDP declaration for node {node} is included on node {node}", ({ steps }, node, on) =>
      steps.expect(node).toBeDeclared({ on, ...within(DECLARATION_SECONDS) }),
    ),
    planning("I submit prepared transaction {transaction} through Blend on node {node}", (cast, alias, node) => {
      cast.usesBlend = true;
      return (stage) => stage.signed(stage.transaction(alias)).submit({ via: stage.node(node), blend: true });
    }),
  ),
];

function setProviders(cast: Cast, count: number): void {
  cast.checkUnstarted();
  if (count > 0) cast.needs.add("logos");
  cast.providers = cast.sited(count);
}

function declareByApi(cast: Cast, name: string, nodeChoosesNote: boolean): Action {
  cast.usesBlend = true;
  return async (stage) => {
    const node = stage.node(name);
    await stage.steps
      .expect(nodeChoosesNote ? node.wallet : node.blendWallet)
      .toHaveNotes({ atLeast: 1 }, within(DECLARATION_SECONDS));
    await node.declare({ nodeChoosesNote });
  };
}

async function noteToLock({ steps }: Stage, node: StepNode): Promise<string> {
  await steps.expect(node.blendWallet).toHaveNotes({ atLeast: 1 }, within(DECLARATION_SECONDS));
  return must((await node.blendWallet.notes()).at(-1), "a note of the Blend key").id;
}

async function declareByTool(stage: Stage, node: StepNode): Promise<void> {
  const { ctx, expect } = stage.steps;
  const $ = ctx.$({ quiet: true, nothrow: true, timeout: "2m" });
  // Releases name this option differently.
  const help = await $`${TOOL} sdp post-blend-declaration --help`;
  const [noteOption = "--locked-note-id"] = /--\w+-note-id/.exec(help.stdout) ?? [];
  const options = [
    ["--user-config-path", `${node.folder}/user.yaml`],
    ["--blend-addr", node.blendAddress],
    stage.cast.fundsBlendKey ? [noteOption, await noteToLock(stage, node)] : [],
    ["--node-address", node.apiUrl],
  ].flat();
  const { exitCode, stdall } = await $`${TOOL} sdp post-blend-declaration ${options}`;
  if (exitCode === 127)
    throw wrongUse(`${TOOL} is not in PATH`, "Build it with cargo build -p logos-blockchain-tools.");
  expect({ exitCode, output: stdall }, `the result of ${TOOL}`).toMatchObject({ exitCode: 0 });
}
