import { bytesToHex } from "../../../core/bytes.ts";
import type { Clock } from "../../../core/clock.ts";
import { CodedError } from "../../../core/errors.ts";
import { withDeadline } from "../../../core/wait.ts";
import { encodeBlock } from "../../../model/chain/binary.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import { type HeaderId, ZERO_ID } from "../../../model/chain/types.ts";
import type { DownloadAnswer, PeerLink } from "../../../model/peer.ts";
import { Answers } from "../../peer/answers.ts";
import { writeMessage } from "../io/message-codec.ts";
import type { Frame } from "../io/transport/framing.ts";
import type { Message } from "../machine/types.ts";

/** A connection to an embedded node: a socket, or its equivalent in a simulation. */
export interface Channel {
  send(frame: Frame): void;
  close(): void;
}
export type OpenChannel = (on: { message(message: Message): void; close(): void }) => Promise<Channel>;

type Reply = Extract<Message, { type: "sync-reply" }>;
const REPLY_MS = 15_000;

/** Speaks the embedded node's protocol. A node hangs up on a frame that it can't read, so the link connects again. */
export class EmbeddedLink implements PeerLink {
  readonly #open: OpenChannel;
  readonly #genesis: HeaderId;
  readonly #clock: Clock;
  readonly #answers = new Answers();
  /** The node answers requests in their order. */
  readonly #waiting: ((reply: Reply | null) => void)[] = [];
  #channel: Promise<Channel> | undefined;

  constructor(open: OpenChannel, genesis: HeaderId, clock: Clock) {
    this.#open = open;
    this.#genesis = genesis;
    this.#clock = clock;
  }

  /** @param message the frame's type and body */
  async publish(_topic: string, message: string): Promise<void> {
    const bytes = Buffer.from(message, "hex");
    (await this.#connected()).send({ type: bytes[0] ?? 0, body: bytes.subarray(1) });
  }

  async download(want: HeaderId, have: readonly HeaderId[]): Promise<readonly string[] | null> {
    const channel = await this.#connected();
    const { promise, resolve } = Promise.withResolvers<Reply | null>();
    this.#waiting.push(resolve);
    channel.send(writeMessage({ type: "sync-request", want, have }));
    const limit = { clock: this.#clock, what: "the node's reply", timeoutMs: REPLY_MS, code: "NR-PEER-LINK" } as const;
    const reply = await withDeadline(limit, () => promise);
    return reply?.blocks.length ? reply.blocks.map((block) => bytesToHex(encodeBlock(block))) : null;
  }

  async prepare(answer: DownloadAnswer): Promise<void> {
    await this.#connected();
    this.#answers.prepare(answer);
  }

  async fateOf(want: HeaderId) {
    return this.#answers.fateOf(want);
  }

  async flush(): Promise<void> {
    await this.download(ZERO_ID, []);
  }

  async close(): Promise<void> {
    (await this.#channel)?.close();
  }

  #connected(): Promise<Channel> {
    this.#channel ??= this.#connect();
    return this.#channel;
  }

  async #connect(): Promise<Channel> {
    const channel = await this.#open({
      message: (message) => {
        if (message.type === "sync-reply") this.#waiting.shift()?.(message);
        if (message.type === "sync-request") void this.#answers.give(message.want, (answer) => this.#send(answer));
      },
      close: () => {
        this.#channel = undefined;
        for (const resolve of this.#waiting.splice(0)) resolve(null);
      },
    });
    // A node requests blocks only from peers that have greeted it.
    channel.send(writeMessage({ type: "hello", genesis: this.#genesis, tip: this.#genesis, height: 0 }));
    return channel;
  }

  async #send({ want, delayMs, blocks, ending }: DownloadAnswer): Promise<boolean> {
    if (ending === "overlong") throw new CodedError("NR-CORE-INTERNAL", "embedded nodes get no overlong messages");
    const channel = await this.#channel;
    if (delayMs) await this.#clock.sleep(delayMs);
    if (ending === "silence" && blocks.length === 0) return false;
    // Write the reply by hand. Its blocks may be malformed on purpose, so the normal encoder can't write it.
    const { type } = writeMessage({ type: "sync-reply", want, blocks: [], more: false });
    const out = new Writer().id(want).u8(0).u16(blocks.length);
    for (const block of blocks) out.u32(block.length / 2).bytes(Buffer.from(block, "hex"));
    const body = out.finish();
    // To simulate a peer that falls silent, set the flag that announces more blocks. The node then asks again, and that
    // second request gets no answer.
    if (ending === "silence") {
      body[32] = 1;
      this.#answers.prepare({ want, blocks: [], ending });
    }
    channel?.send({ type, body: ending === "break" ? body.subarray(0, -1) : body });
    return false;
  }
}
