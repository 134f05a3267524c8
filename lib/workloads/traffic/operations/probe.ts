/**
 * Sends the simplest operations before the traffic starts, so that our own encoding mistakes aren't reported as node
 * bugs.
 */

import { hexToBytes } from "../../../core/bytes.ts";
import { CodedError, errorText } from "../../../core/errors.ts";
import { waitFor } from "../../../core/wait.ts";
import { signerOf } from "../../../model/chain/keys.ts";
import type { EventData } from "../../../model/events/events.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";
import type { BuiltTx } from "../../../model/operations.ts";
import { blockIntervalMs } from "../../../plan/forecast.ts";
import { Abandoned, type ActionRun } from "./action-run.ts";
import { ACT_NAMES, type PlainSender } from "./plainest.ts";

/**
 * The run waits this many blocks for a trial transaction, which tests whether the node supports a type of operation. By
 * then the transaction was resent three times, once to another node.
 */
const PATIENCE_BLOCKS = 16;
/** Funding is tried this many times, because a wallet refuses while it processes a block. */
const FUNDING_ATTEMPTS = 3;
const QUOTED = 200;

export type Probed = keyof typeof ACT_NAMES;
type Result = Pick<EventData<"operation.probed">, "outcome" | "said">;
type Built = { readonly tx: BuiltTx; readonly change: OwnedNote } | { readonly refusal: string };

/**
 * Sends one wallet's trial transactions, which test whether the node supports a type of operation. Each method throws
 * `Abandoned` unless a block includes its transaction.
 */
export class Probe {
  readonly #action: ActionRun;
  readonly #taken: Map<Probed, boolean>;

  /**
   * Prepares a wallet's probes.
   * @param taken records for each type of operation whether blocks included all its probes
   */
  constructor(action: ActionRun, taken: Map<Probed, boolean>) {
    this.#action = action;
    this.#taken = taken;
  }

  get sender(): PlainSender {
    const action = this.#action;
    return {
      pk: action.wallet.key,
      at: action.node.bound,
      // Derive the key from the note, because a run from a snapshot repeats the same seed.
      signer: signerOf(hexToBytes(action.note.id)),
      send: (act, outputs = []) =>
        this.#try(act?.type ?? "transfer", async () => {
          const acts = act ? [act] : [];
          const tx = await action.build(await action.paid({ acts, outputs }));
          return { tx, change: tx.noteOf(acts.length, outputs.length) };
        }),
    };
  }

  async fund(): Promise<void> {
    const { client, ctx, wallet } = this.#action;
    const output = { value: 1, pk: this.#action.unknownId() };
    await this.#try("fund", async () => {
      for (let attempt = 1; ; attempt++) {
        const funded = (await client.fund?.(wallet.key, output, ctx.signal)) ?? { refusal: "it has no wallet" };
        if ("tx" in funded || attempt === FUNDING_ATTEMPTS) return funded;
      }
    });
  }

  async #try(act: Probed, build: () => Promise<Built>): Promise<BuiltTx> {
    const { ctx, node } = this.#action;
    let built: Built | undefined;
    let result: Result;
    try {
      built = await build();
      result = "tx" in built ? await this.#send(built.tx, built.change) : { outcome: "refused", said: built.refusal };
    } catch (thrown) {
      if (ctx.signal.aborted || !(thrown instanceof CodedError)) throw thrown;
      result = { outcome: "undecided", said: errorText(thrown) };
    }
    ctx.events.emit("operation.probed", {
      act,
      node: node.planned.name,
      ...(built && "tx" in built && { tx: built.tx.id }),
      ...result,
      said: result.said.slice(0, QUOTED),
    });
    this.#taken.set(act, result.outcome === "taken" && this.#taken.get(act) !== false);
    if (result.outcome !== "taken" || !built || "refusal" in built) {
      this.#action.wallet.isSpoilt = result.outcome !== "refused";
      throw new Abandoned(`no block took ${ACT_NAMES[act]}`);
    }
    return built.tx;
  }

  async #send(tx: BuiltTx, change: OwnedNote): Promise<Result> {
    const { client, ctx, node, wallet } = this.#action;
    const { clock, feed, plan, signal } = ctx;
    const { name } = node.planned;
    const answer = await client.submit(tx, signal);
    if (answer.type !== "accepted") {
      return { outcome: answer.type === "busy" ? "undecided" : "refused", said: `${answer.status}: ${answer.text}` };
    }
    wallet.outbox.add([{ tx, node: name, takers: new Set([name]) }]);
    [wallet.note, wallet.last] = [change, undefined];
    const until = feed.head().height + PATIENCE_BLOCKS;
    return await waitFor<Result>({
      clock,
      signal,
      what: "a block with it",
      timeoutMs: 2 * PATIENCE_BLOCKS * blockIntervalMs(plan, ctx.nodeKind),
      intervalMs: plan.consensus.slotMs / 10,
      look: () => {
        if (this.#action.isAtNode(tx)) return { done: true, value: { outcome: "taken", said: "" } };
        const { height } = feed.head();
        if (height < until || feed.txDepth(tx.id) !== undefined) return { done: false, seen: `height ${height}` };
        return { done: true, value: { outcome: "left-out", said: `${PATIENCE_BLOCKS} blocks left it out` } };
      },
    });
  }
}
