import { getOrMake } from "../../../core/get-or-make.ts";
import { counted } from "../../../model/evidence/text.ts";
import type { Inscribed } from "../../../model/node/ledger.ts";
import { readFlag } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import type { Check, WaitOptions } from "../check.ts";
import { argument, StepFailure, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { valueText } from "../values.ts";
import { blocksToInclude, ledgerOn } from "../wallets/reading.ts";
import { blocksFrom } from "../wallets/under-way.ts";
import { channelId } from "../wallets/verbs.ts";
import { askEach } from "./state-waits.ts";
import { finalHeight, nodesText, viewOf } from "./views.ts";

/** An inscription in a node's chain. */
export interface ChannelMessage {
  /** Its bytes, read as UTF-8. */
  readonly text: string;
  /** Its content. */
  readonly bytes: Uint8Array;
  /** The hash of its transaction. */
  readonly tx: string;
  /** The height of its block. */
  readonly height: number;
  /** True if its block is final. */
  readonly isFinal: boolean;
}

/** Reads channels from a node's own chain. These calls aren't steps, so `expect(() => ...)` can repeat them. */
export interface ChannelReads {
  /**
   * Returns the ids of all channels that have a message, oldest channel first.
   * @example const channels = await node.channels();
   */
  channels(): Promise<readonly string[]>;
  /**
   * Returns the inscriptions of a channel, oldest first.
   * @param channel a name, or an id of 64 hex digits
   * @example const messages = await node.messages("news");
   */
  messages(channel: string): Promise<readonly ChannelMessage[]>;
}

/** The options of `toHaveMessages`. */
export interface MessageOptions extends WaitOptions {
  /** If true, the messages must be in final blocks. */
  readonly final?: boolean;
  /** If true, the messages may be in any order. */
  readonly anyOrder?: boolean;
}

export interface ChannelWaits {
  /**
   * Waits until a channel has exactly these texts in each node's chain.
   * @example await expect(nodes).toHaveMessages("news", ["hello"]);
   */
  toHaveMessages(channel: string, texts: readonly string[], options?: MessageOptions): Promise<void>;
}

export function channelReads(tools: StepTools, name: string): ChannelReads {
  return {
    channels: async () => [
      ...new Set(chainOf(tools, name).blocks.flatMap(({ messages }) => messages.map(({ channel }) => channel))),
    ],
    messages: async (channel) => await messagesOn(tools, name, channelId(tools, channel)),
  };
}

export function channelWaits(tools: StepTools, nodes: readonly string[], check: Check): ChannelWaits {
  return {
    toHaveMessages(channel, texts, options) {
      const id = channelId(tools, channel);
      if (!Array.isArray(texts) || !texts.every((text) => typeof text === "string")) {
        throw wrongUse(`toHaveMessages needs a list of texts, not ${shown(texts)}`, 'Write ["first", "second"].');
      }
      const needsFinal = argument(readFlag("final", options?.final ?? false));
      const isAnyOrder = argument(readFlag("anyOrder", options?.anyOrder ?? false));
      const compared = (all: readonly string[]) => JSON.stringify(isAnyOrder ? all.toSorted() : all);
      const look = () =>
        askEach(tools, nodes, async ({ planned: { name } }) => {
          const messages = await messagesOn(tools, name, id);
          const found = messages.map(({ text }) => text);
          const final = messages.filter(({ isFinal }) => isFinal).length;
          const isSame = compared(found) === compared(texts);
          const lacksFinality = isSame && needsFinal && final < found.length;
          return {
            holds: isSame && !lacksFinality,
            needs: lacksFinality ? undefined : "transaction",
            seen: `${name} has ${counted(found.length, "message")}, ${final} final: ${valueText(found)}`,
          };
        });
      const place = `in the channel ${channel === id ? id.slice(0, 8) : channel}${isAnyOrder ? ", in any order" : ""}`;
      const verb = `have the ${needsFinal ? "final " : ""}messages ${valueText(texts)} ${place}`;
      // Allow one extra block for each message, because a wallet with a single note can pay for only one message per
      // block.
      const blocks = blocksToInclude(tools) + texts.length + (needsFinal ? tools.ctx.plan.consensus.k : 0);
      return check({
        subject: nodesText(nodes),
        verb,
        nodes,
        blocks,
        options,
        ownOptions: ["final", "anyOrder"],
        look,
      });
    },
  };
}

/**
 * Returns a node's blocks, oldest first, and its final height. Leaves out the genesis, whose message only holds the
 * chain's parameters.
 */
function chainOf(tools: StepTools, node: string) {
  const view = viewOf(tools, node);
  if ("holds" in view) throw new StepFailure({ nodes: [node], expected: `${node} to show its chain`, seen: view.seen });
  const blocks = [...blocksFrom(tools, view.tip)].filter(({ height }) => height > 0).reverse();
  return { blocks, final: finalHeight(tools, view) };
}

/** The inscriptions of each block that was read. A wait polls many times, and blocks can be large. */
const contents = new WeakMap<StepTools, Map<string, readonly Inscribed[]>>();

async function messagesOn(tools: StepTools, node: string, channel: string): Promise<readonly ChannelMessage[]> {
  const known = getOrMake(contents, tools, () => new Map<string, readonly Inscribed[]>());
  const isOwn = (message: { readonly channel: string }) => message.channel === channel;
  const { blocks, final } = chainOf(tools, node);
  const found: ChannelMessage[] = [];
  for (const { id, height } of blocks.filter(({ messages }) => messages.some(isOwn))) {
    const all = known.get(id) ?? (await ledgerOn(tools, node).inscriptions(id, tools.ctx.signal));
    if (!all) {
      const expected = `${node} to serve block ${id.slice(0, 8)} of its own chain`;
      throw new StepFailure({ nodes: [node], expected, seen: "it doesn't have that block" });
    }
    known.set(id, all);
    for (const { tx, bytes } of all.filter(isOwn)) {
      found.push({ text: new TextDecoder().decode(bytes), bytes, tx, height, isFinal: height <= final });
    }
  }
  return found;
}
